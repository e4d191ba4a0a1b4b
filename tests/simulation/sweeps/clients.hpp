// SPDX-License-Identifier: Apache-2.0
// The native clients, with functions that run the world until the request has ended. Each notes
// its outcome in the ledger, and a failure as a problem of the case. Invariant: after the first
// problem they do nothing. Owner: a sweep.
#pragma once

#include <cairn/client/admin.hpp>
#include <cairn/client/producer.hpp>

#include "testbed.hpp"

namespace cairn::sweeps {

inline const std::string client_host = "client";
inline const TopicPartition led{"plain", PartitionIndex(0)};
inline const TopicPartition trimmed{"plain", PartitionIndex(1)};
inline const TopicPartition compacted{"compacted", PartitionIndex(0)};
inline const TopicPartition tiered{"tiered", PartitionIndex(0)};
inline const std::vector<TopicPartition> all_partitions{led, trimmed, compacted, tiered};

enum class Ending : std::uint8_t { commit, abort, none };

class Clients {
 public:
  explicit Clients(Testbed& testbed);
  ~Clients();

  /// Replaces the clients with new ones, which have no connections or producer IDs.
  void restart(const std::string& transactional_id = "writer");
  /// The victim is the preferred leader of all partitions but `trimmed`.
  void create_topics();
  /// Each round writes one batch to each partition, and waits for the acknowledgements.
  void append(int rounds, const std::vector<TopicPartition>& partitions = all_partitions);
  void append_tombstone();
  /// One round in a transaction.
  void transact(Ending ending, const std::vector<TopicPartition>& partitions = all_partitions);
  void commit_group_offset();
  void delete_records(const TopicPartition& partition, Offset before);
  /// Has the nodes delete all local segments of `tiered` that the store holds.
  void lower_local_retention();
  /// Makes the victim the leader of every partition. REQUIRES: it is in every ISR.
  void elect_victim();
  /// Reads every partition from its start, and skips the offsets at which a fetch fails.
  Readout read();

  const Ledger& ledger() const { return ledger_; }

 private:
  struct Connections;

  void run(std::string_view what, runtime::Task<Result<>> task);
  /// For the requests that the admin client does not repeat after every retriable error.
  void retry(std::string_view what, std::function<runtime::Task<Result<>>()> attempt);
  std::size_t add_round(const std::vector<TopicPartition>& partitions, Visibility visibility);
  runtime::Task<Result<>> send_from(client::Producer& producer, std::size_t first);
  runtime::Task<Result<>> run_transaction(Ending ending, std::vector<TopicPartition> partitions);

  Testbed& testbed_;
  Ledger ledger_;
  Connections* connections_ = nullptr;  // the clients' process owns them
};

}  // namespace cairn::sweeps
