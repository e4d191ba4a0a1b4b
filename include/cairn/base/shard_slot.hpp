// SPDX-License-Identifier: Apache-2.0
// Which partitions belong to one of a node's data shards. Nodes with the same number of shards
// assign partitions identically, so a follower's shard fetches from one leader shard. A value.
#pragma once

#include <string_view>

#include <cairn/base/crc32c.hpp>
#include <cairn/base/ids.hpp>

namespace cairn {

struct ShardSlot {
  int index = 0;
  int shards = 1;

  /// The shard of a partition. Each block of `shards` consecutive partitions covers every shard
  /// once. Of N brokers each leads every Nth partition, which would reach only some shards if N
  /// and `shards` have a common factor, so later blocks are rotated. The steady part of the
  /// rotation spreads small topics; the hashed part keeps large ones from falling into step with
  /// any N.
  static int owner(std::string_view topic, PartitionIndex partition, int shards) {
    if (shards == 1) return 0;
    const auto count = static_cast<std::uint64_t>(shards);
    const std::uint64_t number = static_cast<std::uint32_t>(partition.value());
    const std::uint64_t block = number / count, group = block / 4;
    const std::uint64_t rotation = block / 2 + (group * group * 0x9e3779b97f4a7c15 >> 32);
    return static_cast<int>((crc32c(as_bytes(topic)) + number + rotation) % count);
  }
  bool owns(std::string_view topic, PartitionIndex partition) const {
    return owner(topic, partition, shards) == index;
  }
  bool owns(const TopicPartition& id) const { return owns(id.topic, id.partition); }
  bool is_first() const { return index == 0; }
};

}  // namespace cairn
