// SPDX-License-Identifier: Apache-2.0
// The order in which a cut reads end offsets, and the two proofs that make it exact (ADR 0021): no
// commit was under way, and no broker knew of a later leader or another partition. Pure.
// Owner: the writer of a backup.
#pragma once

#include <set>

#include <cairn/backup/selection.hpp>
#include <cairn/backup/state.hpp>
#include <cairn/protocol/messages/metadata.hpp>
#include <cairn/record/batch.hpp>

namespace cairn::backup {

using Offsets = std::map<TopicPartition, Offset>;

struct Leader {
  BrokerId broker = no_broker;
  Epoch epoch = no_epoch;

  bool operator==(const Leader&) const = default;
};

struct ViewedTopic {
  TopicId id = {};
  std::int16_t replication_factor = 0;
  std::vector<Leader> leaders = {};  // by partition
  std::size_t listings = 0;          // the brokers that know it with this ID

  bool operator==(const ViewedTopic& other) const {
    return id == other.id && leaders == other.leaders;
  }
};

/// The newest that any broker knows of the selected topics and of the two coordinators' topics. One
/// broker's metadata would not do, because an isolated leader does not know of its successor.
struct ClusterView {
  std::string cluster_id = {};
  std::map<std::string, ViewedTopic, std::less<>> topics = {};
  std::set<BrokerId> brokers = {};  // that any response lists
  std::set<BrokerId> responded = {};
  bool is_disputed = false;  // brokers have different IDs for one topic name
  bool has_share_groups = false;

  void add(BrokerId from, const protocol::MetadataResponse& response, const Selection& selection);
  bool is_complete() const { return !is_disputed && std::ranges::includes(responded, brokers); }
  /// False while a broker that has responded lags behind the topic's creation or deletion.
  bool is_agreed(const ViewedTopic& topic) const { return topic.listings >= responded.size(); }
  /// no_broker if it has none, or that one has not responded.
  Leader leader_of(const TopicPartition& partition) const;
  /// Empty if `later`, a view from after the cut, confirms that this one was current.
  std::string why_outdated(const ClusterView& later) const;
};

/// A partition's end offset is read after those of the partitions that refer to its records.
enum class CutStep : std::uint8_t { transactions, group_offsets, other_offsets, records, schemas };
CutStep step_of(std::string_view topic);

/// Follows one partition of __transaction_state.
class CommitWatch {
 public:
  /// A record that cannot be parsed counts as a commit that never completes.
  void read(const record::BatchView& batch);
  /// Whether every commit that was read is complete below `before`.
  bool is_quiet_since(Offset before) const { return prepared_.empty() && quiet_from_ <= before; }

 private:
  std::set<std::string> prepared_;  // the keys of their records
  Offset quiet_from_{0};
};

}  // namespace cairn::backup
