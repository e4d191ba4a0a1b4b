// SPDX-License-Identifier: Apache-2.0
// Transactions that keep readers of committed records waiting, and who is to end each. Where
// nothing is undecided the search costs two questions a leader. Owner: the command.
#pragma once

#include <cairn/client/admin.hpp>

namespace cairn::cli {

/// A producer's open transaction, as one partition has it.
struct OpenTransaction {
  enum class Fate : std::uint8_t {
    awaited,  // its coordinator ends it
    overdue,  // its coordinator should have ended it: its time-out is over
    hanging,  // no coordinator knows it as open: nobody ends it
    unknown,  // a coordinator that might know it does not answer
  };

  bool needs_somebody() const { return fate == Fate::overdue || fate == Fate::hanging; }

  TopicPartition partition;
  client::ActiveProducer producer;
  /// Of the transactional id that has this producer id, if a coordinator knows one.
  std::optional<client::TransactionDescription> owner;
  Fate fate = Fate::unknown;
  /// How one that hangs is to end: its coordinator may have committed it, and the marker is lost.
  machine::Outcome outcome = machine::Outcome::abort;
};

struct OpenTransactions {
  std::vector<OpenTransaction> all;  // by partition and offset
  client::Untold untold;
  bool is_judged = true;  // false: a coordinator that may know some did not answer
};

using PartitionsByLeader = std::map<BrokerId, client::Partitions>;
/// Those that have a leader.
PartitionsByLeader by_leader(const std::vector<client::TopicMetadata>& topics);

runtime::Task<Result<OpenTransactions>> find_open_transactions(client::Admin& admin,
                                                               PartitionsByLeader where);

/// Who has left it, since when, and why that does not end: the rest of a sentence.
std::string describe_open(const OpenTransaction& open);
/// The command that ends it.
std::string command_to_end(const OpenTransaction& open);

}  // namespace cairn::cli
