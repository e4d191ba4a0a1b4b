// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <utility>

#include <cairn/log/journal_policy.hpp>

namespace cairn::log {
namespace {

constexpr Duration comparison_window = std::chrono::seconds(1);
/// The flushes of a trial's first window also write what the journal had deferred.
constexpr int windows_of_flush = 2;

Duration longer(Duration time) { return std::min<Duration>(4 * time, std::chrono::hours(1)); }

}  // namespace

bool is_behind(const CheckpointProgress& progress) {
  constexpr double head_start = 0.25;
  return static_cast<double>(progress.added) >
         static_cast<double>(progress.allowance) * (progress.done + head_start);
}

/// A step that met a stall of the device must not halt the checkpoint for as long again.
Duration pause_after(Duration step) {
  return std::min<Duration>(step, std::chrono::milliseconds(20));
}

void JournalMeter::note_appends(const AppendVolume& volume) {
  interval_.bytes += volume.bytes;
  interval_.large_bytes += volume.large_bytes;
}

void JournalMeter::note_write(Duration time) {
  ++interval_.writes;
  interval_.busy += time;
  fastest_write_ = std::min(fastest_write_, time);
}

/// Group commit keeps the journal busy under a light load too, if the device has a high latency.
/// Only writes that take much longer than the fastest one show a lack of throughput.
std::optional<JournalLoad> JournalMeter::take(Instant now) {
  if (!began_) began_ = now;
  const Duration elapsed = now - *began_;
  if (elapsed < interval) return std::nullopt;
  began_ = now;
  const Interval ended = std::exchange(interval_, {});
  const bool is_saturated =
      ended.busy * 10 >= elapsed * 7 && ended.busy / ended.writes / 3 >= fastest_write_;
  return JournalLoad{.bytes = ended.bytes, .delayed_bytes = is_saturated ? ended.large_bytes : 0};
}

void WritePath::observe(Instant now, const JournalLoad& load) {
  if (!window_began_) {
    window_began_ = now;
    return;
  }
  load_.bytes += load.bytes;
  load_.delayed_bytes += load.delayed_bytes;
  const Duration elapsed = now - *window_began_;
  if (elapsed < comparison_window) return;
  window_began_ = now;
  const JournalLoad ended = std::exchange(load_, {});
  const Window window{.end = now,
                      .rate = static_cast<double>(ended.bytes) / to_seconds(elapsed),
                      .is_saturated = ended.delayed_bytes * 2 > ended.bytes};
  state_ = std::visit([&](const auto& state) { return this->after(state, window); }, state_);
}

AppendPath WritePath::path() const {
  if (const auto* direct = std::get_if<Direct>(&state_)) return direct->path;
  const auto* trial = std::get_if<Trial>(&state_);
  if (trial == nullptr) return AppendPath::journal;
  return trial->windows < windows_of_flush ? AppendPath::flush : AppendPath::grouped_flush;
}

/// The first saturated window may include a burst that the device allows, so the second one counts.
WritePath::State WritePath::after(Journaled state, const Window& window) {
  if (window.is_saturated && state.was_saturated && window.end >= state.next_trial) {
    return Trial{.limit = window.rate};
  }
  state.was_saturated = window.is_saturated;
  return state;
}

WritePath::State WritePath::after(Trial state, const Window& window) {
  constexpr double least_gain = 1.1;
  if (++state.windows <= windows_of_flush) {
    state.flush_rate = window.rate;
    return state;
  }
  if (std::max(state.flush_rate, window.rate) < least_gain * state.limit) {
    hold_ = first_hold;
    return Journaled{.next_trial = window.end + std::exchange(retry_, longer(retry_))};
  }
  retry_ = first_retry;
  const bool groups = window.rate >= least_gain * state.flush_rate;
  return Direct{.path = groups ? AppendPath::grouped_flush : AppendPath::flush,
                .limit = state.limit,
                .until = window.end + std::exchange(hold_, longer(hold_))};
}

WritePath::State WritePath::after(Direct state, const Window& window) {
  constexpr double fitting_share = 0.7;  // of the limit
  if (window.rate < fitting_share * state.limit || window.end >= state.until) return Journaled{};
  return state;
}

}  // namespace cairn::log
