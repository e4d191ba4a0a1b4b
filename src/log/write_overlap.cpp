// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <bit>
#include <numeric>

#include <cairn/base/assert.hpp>
#include <cairn/base/clamp.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/write_overlap.hpp>

namespace cairn::log {

void WriteDepth::note_write(Duration time) {
  window_.push_back(time);
  if (window_.size() < limits_.window) return;
  const auto middle = window_.begin() + std::ssize(window_) / 2;
  std::ranges::nth_element(window_, middle);
  decide({*middle, std::reduce(window_.begin(), window_.end()) / std::ssize(window_)});
  window_.clear();
}

void WriteDepth::decide(Times window) {
  constexpr int smoothing = 8, longest_wait = 256, windows_to_forgive = 8;
  constexpr int windows_between_measurements = 1024;
  const auto [lower, higher] = std::minmax(single_.median, window.median);
  if (depth_ == 1 && higher > limits_.queueing * lower) {
    // The device itself has changed, so earlier windows say nothing about its queue.
    recent_mean_ = window.mean;
    windows_before_rise_ = 1;
  }
  recent_mean_ += (window.mean - recent_mean_) / smoothing;
  if (depth_ == 1) {
    single_ = {window.median, recent_mean_};
    overlapping_windows_ = 0;
  } else if (const bool queues = is_queueing(window.median);
             queues || ++overlapping_windows_ >= windows_between_measurements) {
    if (queues) windows_before_rise_ = std::min(2 * windows_before_rise_, longest_wait);
    recent_mean_ = single_.mean;
    return change_to(queues ? depth_ / 2 : 1);
  }
  // Overlapping writes cannot raise the latency, or a queue would justify a deeper one.
  const Duration latency = std::min(single_.median, window.median);
  const auto worthwhile = static_cast<int>(
      clamp_value<Duration::rep>(latency / limits_.write_interval, 1, most_overlapping_writes));
  ++calm_windows_;
  if (depth_ < worthwhile) {
    if (calm_windows_ >= windows_before_rise_) change_to(std::min(2 * depth_, worthwhile));
  } else if (depth_ > worthwhile || calm_windows_ >= windows_to_forgive) {
    windows_before_rise_ = std::max(windows_before_rise_ / 2, 1);
    change_to(worthwhile);
  }
}

/// The mean shows a limit that lets most writes pass, and then stalls a few.
bool WriteDepth::is_queueing(Duration median) const {
  return median > limits_.queueing * single_.median ||
         recent_mean_ > limits_.queueing * single_.mean;
}

void WriteDepth::change_to(int depth) {
  depth_ = depth;
  calm_windows_ = 0;
}

void WriteOrder::note_written(std::uint64_t record) {
  if (record <= durable_) return;
  ASSERT(overlap_of(record) < most_overlapping_writes, "a write begins within the depth");
  if (MUTANT("J15")) return skip_to(record);
  written_ |= std::uint32_t{1} << overlap_of(record);
  advance();
}

void WriteOrder::skip_to(std::uint64_t record) {
  if (record <= durable_) return;
  written_ >>= std::min<std::uint64_t>(record - durable_, most_overlapping_writes);
  durable_ = record;
  advance();
}

void WriteOrder::advance() {
  const auto count = static_cast<unsigned>(std::countr_one(written_));
  written_ >>= count;
  durable_ += count;
}

}  // namespace cairn::log
