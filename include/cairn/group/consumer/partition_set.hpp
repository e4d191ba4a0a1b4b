// SPDX-License-Identifier: Apache-2.0
// Partitions identified by topic ID, as consumer groups (KIP-848) assign them, and their conversion
// from and to the per-topic rows of messages and records. Plain values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include <cairn/base/ids.hpp>

namespace cairn::group {

struct PartitionId {
  TopicId topic;
  std::int32_t index = 0;

  auto operator<=>(const PartitionId&) const = default;
};

/// Sorted, without duplicates.
using PartitionSet = std::vector<PartitionId>;

template <class T>
void sort_unique(std::vector<T>& values) {
  std::ranges::sort(values);
  values.erase(std::ranges::unique(values).begin(), values.end());
}

/// `Row` has the fields `topic_id` and `partitions`.
template <class Row>
PartitionSet from_rows(const std::vector<Row>& rows) {
  PartitionSet partitions;
  for (const Row& row : rows) {
    for (const std::int32_t index : row.partitions) partitions.push_back({row.topic_id, index});
  }
  sort_unique(partitions);
  return partitions;
}

/// `partitions` is a sorted range of PartitionId.
template <class Row>
std::vector<Row> to_rows(const auto& partitions) {
  std::vector<Row> rows;
  for (const PartitionId& partition : partitions) {
    if (rows.empty() || rows.back().topic_id != partition.topic) {
      rows.emplace_back().topic_id = partition.topic;
    }
    rows.back().partitions.push_back(partition.index);
  }
  return rows;
}

}  // namespace cairn::group
