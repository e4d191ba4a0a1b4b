// SPDX-License-Identifier: Apache-2.0
// The rules for the copy of a compacted partition: when it is too large, and when it may lack
// tombstones. Pure.
#pragma once

#include <cairn/backup/state.hpp>
#include <cairn/base/time.hpp>

namespace cairn::backup {

/// The bytes of each leader's log, where its broker reports them.
using LogSizes = std::map<TopicPartition, std::uint64_t>;

/// A smaller copy is not worth a renewal.
inline constexpr std::uint64_t least_surplus_bytes = 64 << 10;

/// Nothing if the topic's settings are unknown.
std::optional<bool> is_compacted(const Topic& topic);
/// The topic's delete.retention.ms, or Kafka's default.
std::int64_t tombstone_retention(const Topic& topic);
/// The delete.retention.ms to recommend for a copy that took so long.
std::int64_t retention_for(std::int64_t copy_ms);
/// Whether the copy is over twice as large as the log. A renewal then halves it, so all renewals
/// together cost no more than the bytes that were written. Without a reliable size, the copy must
/// have doubled instead.
bool is_oversized(const Copy& copy, std::optional<std::uint64_t> log_bytes);

}  // namespace cairn::backup
