// SPDX-License-Identifier: Apache-2.0
// Offsets committed in transactions that are still open (KIP-98). They take effect when their
// transaction commits. They are discarded if it aborts, or if a tombstone of their partition
// follows them. Owned by GroupMachine.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/group/records.hpp>

namespace cairn::group {

class PendingOffsets {
 public:
  /// REQUIRES: `committed` has an offset. A later one of the same transaction replaces it.
  void put(ProducerId producer, OffsetCommitted committed);
  void drop(const std::string& group, const TopicPartition& partition);
  /// Removes and returns the offsets of a transaction that has ended.
  std::vector<OffsetCommitted> take(ProducerId producer);

  bool any_of(std::string_view group) const { return !partitions_of(group).empty(); }
  bool holds(const std::string& group, const TopicPartition& partition) const;
  /// In order, each once.
  std::vector<TopicPartition> partitions_of(std::string_view group) const;
  /// Groups with pending offsets, each once.
  std::vector<std::string> groups() const;
  /// Calls visit(group, partition, offset) for the offsets of all transactions.
  void for_each(const auto& visit) const {
    for (const auto& [producer, offsets] : by_producer_) {
      for (const auto& [key, offset] : offsets) visit(key.group, key.partition, offset);
    }
  }

  bool operator==(const PendingOffsets&) const = default;

 private:
  struct Key {
    std::string group;
    TopicPartition partition;

    auto operator<=>(const Key&) const = default;
  };

  void count_down(const Key& key);

  std::map<ProducerId, std::map<Key, CommittedOffset>> by_producer_;
  std::map<Key, std::size_t> counts_;  // transactions that hold an offset of it; never 0
};

}  // namespace cairn::group
