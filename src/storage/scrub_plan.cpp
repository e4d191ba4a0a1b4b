// SPDX-License-Identifier: Apache-2.0
#include "scrub_plan.hpp"

#include <algorithm>

#include <cairn/base/clamp.hpp>

namespace cairn::storage {
namespace {

/// Leaves the disk to recovery and to replicas that catch up.
constexpr std::chrono::milliseconds first_scrub_delay = std::chrono::minutes(10);
/// An unlimited interval would overflow the clock.
constexpr std::chrono::milliseconds longest_scrub_interval = std::chrono::hours(24 * 3650);
constexpr std::int64_t smallest_scrub_piece = std::int64_t{64} << 10;
constexpr std::int64_t largest_scrub_piece = std::int64_t{1} << 20;
constexpr std::int64_t scrub_pieces_per_second = 8;

}  // namespace

std::optional<Instant> next_scrub_pass(const ScrubOptions& options, Instant node_started,
                                       std::optional<Instant> previous) {
  if (!options.is_enabled()) return std::nullopt;
  if (!previous) return node_started + std::min(options.interval, first_scrub_delay);
  return *previous + std::min(options.interval, longest_scrub_interval);
}

std::size_t scrub_piece_bytes(const ScrubOptions& options) {
  return static_cast<std::size_t>(clamp_value(options.bytes_per_second / scrub_pieces_per_second,
                                              smallest_scrub_piece, largest_scrub_piece));
}

std::size_t scrub_charge(std::uint64_t bytes_read) {
  return std::max<std::size_t>(bytes_read, smallest_scrub_piece);
}

Offset ScrubStart::offset_in(Offset log_start, Offset log_end) const {
  return log_start + static_cast<std::int64_t>(part * static_cast<double>(log_end - log_start));
}

ScrubStart choose_scrub_start(std::size_t logs, Random& random) {
  constexpr std::uint64_t parts = 1024;
  const std::size_t log = random.below(logs);
  return {.log = log, .part = static_cast<double>(random.below(parts)) / parts};
}

}  // namespace cairn::storage
