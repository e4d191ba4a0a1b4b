// SPDX-License-Identifier: Apache-2.0
// The rules that judge a partition. `cluster health`, `info` and `can-stop`, `migrate check` and
// the findings of `doctor` all derive from them, so they agree. Pure.
#pragma once

#include <span>

#include <cairn/diagnosis/health.hpp>

namespace cairn::diagnosis {

enum class Condition : std::uint8_t { whole, under_replicated, under_min_isr, offline };

struct PartitionVerdict {
  Condition condition = Condition::whole;
  std::vector<BrokerId> settled = {};  // the replicas that no reassignment is adding
  std::vector<BrokerId> missing = {};  // those of them that are not in the ISR
  std::int32_t min_isr = 1;            // as configured
  std::size_t required = 1;            // in the ISR, for acks=all
};

/// `storage` tells Cairn's leaders from Kafka's, which also require a replica that is being added.
PartitionVerdict verdict_of(const ClusterStatus& status, const StorageStatus& storage,
                            const std::string& topic, const client::PartitionMetadata& partition);

struct OfflineCause {
  enum class Kind : std::uint8_t { awaits_second_replica, awaits_eligible, disk_replaced, unknown };
  Kind kind = Kind::unknown;
  std::string text = {};  // with the remedy
};
/// `candidates` are those of this partition; Kafka reports none.
OfflineCause offline_cause(const client::ClusterDescription& cluster,
                           const client::PartitionMetadata& partition,
                           std::span<const status::Candidate> candidates);

/// The partitions whose writes stop if one rack fails, although the running brokers allow a spread
/// that prevents it. Empty while only some brokers have a rack.
struct RackRisk {
  std::string rack;
  std::vector<TopicPartition> partitions;
};
enum class WholeInRack : std::uint8_t { intended, risk };
std::vector<RackRisk> rack_risks(const ClusterStatus& status, WholeInRack whole);

}  // namespace cairn::diagnosis
