// SPDX-License-Identifier: Apache-2.0
// Elections on evidence (ADR 0015, after KIP-966's unclean recovery). While a partition has no
// leader, each replica reports its log to the active controller, which compares the reports.
// Invariant: unless the election is unclean, the log of a replica that cannot prove its state is
// never the only evidence, if another replica is eligible. Pure. Owner: the active controller, as
// soft state; brokers repeat their reports until there is a leader.
#pragma once

#include <map>
#include <span>
#include <vector>

#include <cairn/metadata/brokers.hpp>
#include <cairn/protocol/messages/fetch.hpp>

namespace cairn::metadata {

/// Ordered from the weakest to the strongest.
enum class LogEvidence : std::uint8_t {
  loss,      // records are or may be missing
  unproven,  // restarted after a crash: a restored snapshot would look the same
  proven,    // was in sync during this process, or the controller confirmed a clean shutdown
};

struct LogReport {
  TopicId topic = {};
  PartitionIndex partition = {};
  Epoch leader_epoch = no_epoch;  // of the partition, as the replica knows it
  Epoch last_epoch = no_epoch;    // of the last batch; no_epoch if the log has none
  Offset log_end{0};
  Offset high_watermark{0};  // above log_end if the replica knows what it has lost
  LogEvidence evidence = LogEvidence::unproven;

  bool operator==(const LogReport&) const = default;
};

/// Reports travel as a Fetch request for no bytes, on a controller listener.
protocol::FetchRequest to_request(BrokerId from, BrokerEpoch epoch,
                                  std::span<const LogReport> reports);
bool has_log_reports(const protocol::FetchRequest& request);

/// The controller adds this to a registration whose previous broker epoch proves a clean shutdown.
inline constexpr std::string_view clean_start_feature = "cairn.clean.start";

/// The replicas that must have all committed records: the last ISR, else the ELR, else the last
/// known leader. REQUIRES: the partition has no leader.
const std::vector<BrokerId>& eligible_replicas(const Partition& partition);

/// Whether an ISR of `members` meets the minimum, so that other replicas may leave it of their own
/// accord. A leader that only waits for its handover to be removed does not count.
bool are_enough_in_sync(const Partition& partition, const std::vector<BrokerId>& members,
                        std::int32_t min_isr);

class LogReports {
 public:
  /// A running replica that does not report delays an election for this long at most.
  static constexpr Duration longest_wait = std::chrono::seconds(5);

  /// Stores the reports, and elects where the evidence suffices. A loss in a partition that has a
  /// leader is a request to leave its ISR.
  Decision<protocol::FetchResponse> decide(const Image& image, const Heartbeats& heartbeats,
                                           const BrokerContext& context,
                                           const protocol::FetchRequest& request);
  /// Decides on all stored reports again, and drops obsolete ones.
  std::vector<Record> elect(const Image& image, const Heartbeats& heartbeats,
                            const BrokerContext& context);
  /// The active broker with the most complete log; no_broker if none has reported.
  BrokerId most_complete(const Image& image, const TopicId& topic, PartitionIndex index) const;

  void clear() { partitions_.clear(); }

 private:
  using Key = std::pair<TopicId, PartitionIndex>;
  struct Stored {
    BrokerEpoch broker_epoch;
    LogReport log;
  };
  struct Reports {
    Epoch leader_epoch = no_epoch;
    Instant since = {};
    std::map<BrokerId, Stored> by_broker = {};
  };

  void store(BrokerId from, BrokerEpoch epoch, const LogReport& report, Instant now);
  std::optional<Record> elect_one(const Image& image, const Heartbeats& heartbeats,
                                  const BrokerContext& context, const Key& key);

  std::map<Key, Reports> partitions_;
};

}  // namespace cairn::metadata
