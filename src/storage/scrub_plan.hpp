// SPDX-License-Identifier: Apache-2.0
// When the scrub runs, in which order it reads the logs, and in which pieces. Invariant: the
// functions are pure; time and randomness are arguments.
// Owner: the Scrubber.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include <cairn/base/ids.hpp>
#include <cairn/base/random.hpp>
#include <cairn/base/time.hpp>

namespace cairn::storage {

struct ScrubOptions {
  std::chrono::milliseconds interval{0};  // between the starts of two passes; 0 disables the scrub
  std::int64_t bytes_per_second = 1;      // of all shards in one log directory

  bool is_enabled() const { return interval > std::chrono::milliseconds::zero(); }
  bool operator==(const ScrubOptions&) const = default;
};

/// When the next pass starts; empty if the scrub is disabled. `previous` is the start of the last
/// pass of this process.
std::optional<Instant> next_scrub_pass(const ScrubOptions& options, Instant node_started,
                                       std::optional<Instant> previous);
/// How much to verify at once.
std::size_t scrub_piece_bytes(const ScrubOptions& options);
/// What a piece counts against the rate. A small read costs the disk as much as a larger one.
std::size_t scrub_charge(std::uint64_t bytes_read);

/// A pass begins here, continues through the following logs, and wraps around. The place is random,
/// so that a node that restarts before a pass ends still covers everything over time.
struct ScrubStart {
  std::size_t log = 0;
  double part = 0;  // of that log's offsets, in [0, 1)

  Offset offset_in(Offset log_start, Offset log_end) const;
};
/// REQUIRES: logs > 0.
ScrubStart choose_scrub_start(std::size_t logs, Random& random);

}  // namespace cairn::storage
