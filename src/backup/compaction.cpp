// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/backup/compaction.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/text.hpp>

namespace cairn::backup {

std::optional<bool> is_compacted(const Topic& topic) {
  const auto policy = topic.effective.find("cleanup.policy");
  if (policy == topic.effective.end()) return std::nullopt;
  return policy->second.contains("compact");
}

std::int64_t tombstone_retention(const Topic& topic) {
  constexpr std::int64_t default_ms = 86'400'000;
  const auto value = topic.effective.find("delete.retention.ms");
  if (value == topic.effective.end()) return default_ms;
  return text::number<std::int64_t>(value->second).value_or(default_ms);
}

std::int64_t retention_for(std::int64_t copy_ms) {
  constexpr std::int64_t minute_ms = 60'000;
  return ((2 * copy_ms / minute_ms) + 1) * minute_ms;
}

bool is_oversized(const Copy& copy, std::optional<std::uint64_t> log_bytes) {
  if (!copy.bytes) return log_bytes.has_value();
  std::uint64_t needed = log_bytes.value_or(0);
  if (!log_bytes || (copy.has_unreported_bytes && !MUTANT("CPY4")))
    needed = std::max(needed, copy.first_bytes);
  return *copy.bytes > (2 * needed) + least_surplus_bytes;
}

}  // namespace cairn::backup
