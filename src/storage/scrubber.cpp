// SPDX-License-Identifier: Apache-2.0
#include "scrubber.hpp"

#include <algorithm>
#include <limits>
#include <vector>

#include <cairn/base/log.hpp>
#include <cairn/storage/log_verification.hpp>

#include "log/segment.hpp"

namespace cairn::storage {
namespace {

/// A pass may take days, so it keeps no deleted log alive.
struct ScrubRange {
  std::weak_ptr<PartitionLog> log;
  Offset from, end;
};

/// The ends are those at the start of the pass, so that it also ends in a busy log.
std::vector<ScrubRange> scrub_ranges(const LogRow& row, const DirectoryHealth& health,
                                     Random& random) {
  std::vector<ScrubRange> ranges;
  for (const auto& log : row) {
    if (&log->health() == &health) ranges.push_back({log, log->log_start(), log->log_end()});
  }
  if (ranges.empty()) return ranges;
  const ScrubStart start = choose_scrub_start(ranges.size(), random);
  std::ranges::rotate(ranges, ranges.begin() + static_cast<std::ptrdiff_t>(start.log));
  ScrubRange head = ranges.front();
  head.end = ranges.front().from = start.offset_in(head.from, head.end);
  ranges.push_back(std::move(head));
  return ranges;
}

/// Closes the flushed segments that it has read, except an active one that was in use before.
runtime::Task<Result<Verified>> verify_and_close(PartitionLog& log, Offset from,
                                                 std::size_t max_bytes) {
  const bool active_was_open = log.files().active().open_file() != nullptr;
  CO_TRY(const Verified verified, co_await verify_batches(log, from, max_bytes));
  const LogFiles::Segments& segments = log.files().segments();
  const std::size_t last = log.files().index_of(verified.next);
  for (std::size_t i = log.files().index_of(from); i <= last; ++i) {
    const bool is_active = i + 1 == segments.size();
    const Offset end = is_active ? log.log_end() : segments[i + 1]->base_offset;
    if (end <= log.flushed() && !(is_active && active_was_open)) segments[i]->close_file();
  }
  co_return verified;
}

}  // namespace

Scrubber::Scrubber(Environment& environment, const DirectoryHealth& health, Metrics& metrics)
    : environment_(environment),
      health_(health),
      throttle_(environment.clock, static_cast<double>(options_.bytes_per_second)),
      bytes_(metrics.counter("cairn_log_scrubbed_bytes_total",
                             "Bytes of record batches that the background scrub has verified.")),
      passes_(metrics.counter("cairn_log_scrub_passes_total",
                              "Completed passes of the background scrub over a log directory.")) {}

void Scrubber::configure(const ScrubOptions& options) {
  if (std::exchange(options_, options) == options) return;
  throttle_.set_rate(static_cast<double>(options.bytes_per_second));
  changed_.set();
}

void Scrubber::stop() {
  configure({.interval = {}, .bytes_per_second = std::numeric_limits<std::int64_t>::max()});
}

void Scrubber::resume() {
  if (std::exchange(is_paused_, false)) changed_.set();
}

runtime::Task<> Scrubber::schedule(std::function<runtime::Task<>()> pass) {
  runtime::Clock& clock = environment_.clock;
  const Instant node_started = clock.now();
  std::optional<Instant> previous;
  while (health_.online()) {
    if (co_await runtime::cancelled()) co_return;
    const std::optional<Instant> due = next_scrub_pass(options_, node_started, previous);
    if (!due) {
      co_await changed_.wait();
    } else if (*due > clock.now()) {
      co_await changed_.wait_until(clock, *due);
    } else {
      previous = clock.now();
      co_await pass();
      if (co_await may_continue()) passes_.add();
    }
  }
}

runtime::Task<> Scrubber::scrub(LogRow logs) {
  const std::vector<ScrubRange> ranges =
      scrub_ranges(std::exchange(logs, {}), health_, environment_.random);
  for (const ScrubRange& range : ranges) {
    if (!co_await scrub_range(range.log, range.from, range.end)) co_return;
  }
}

/// Returns false if the pass must end. A log that was deleted, moved or cannot be read is skipped.
runtime::Task<bool> Scrubber::scrub_range(std::weak_ptr<PartitionLog> log, Offset from,
                                          Offset end) {
  while (from < end) {
    if (!co_await may_continue()) co_return false;
    std::shared_ptr<PartitionLog> held = log.lock();
    if (!held || &held->health() != &health_) break;
    from = std::max(from, held->log_start());
    if (from >= std::min(end, held->log_end())) break;
    const auto verified = co_await verify_and_close(*held, from, scrub_piece_bytes(options_));
    if (!verified && held->usable()) {
      logging::warn("scrub skipped a log: partition={} cause={}", held->partition(),
                    verified.error().why);
    }
    held.reset();
    const std::uint64_t bytes = verified ? verified->bytes : 0;
    bytes_.add(static_cast<double>(bytes));
    if (!co_await throttle_.take(scrub_charge(bytes))) co_return false;
    if (!verified || verified->next <= from) break;
    from = verified->next;
  }
  co_return true;
}

runtime::Task<bool> Scrubber::may_continue() {
  while (is_paused_ && options_.is_enabled()) {
    if (!co_await changed_.wait()) co_return false;
  }
  if (co_await runtime::cancelled()) co_return false;
  co_return options_.is_enabled() && health_.online();
}

}  // namespace cairn::storage
