// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <vector>

#include <cairn/balance/pace.hpp>

namespace cairn::balance {
namespace {

constexpr double mebibyte = 1 << 20;
constexpr double first_rate = 50 * mebibyte;
constexpr std::size_t usual_samples = 12;
/// The pauses between the steps of one plan are shorter, so the rate carries over.
constexpr int idle_samples_to_forget = 6;
/// A rise of less than this is noise on a fast broker.
constexpr Duration least_rise = std::chrono::microseconds(500);

}  // namespace

void Pace::observe_idle(const Sample& sample) {
  if (sample.produce_p99) remember(*sample.produce_p99);
  idle_samples_ = std::min(idle_samples_ + 1, idle_samples_to_forget);
  if (idle_samples_ == idle_samples_to_forget) rate_.reset();
}

void Pace::observe_moving(const Sample& sample, Limits limits) {
  idle_samples_ = 0;
  const double rate = bytes_per_second(limits);
  // At the minimum, a high latency has another cause, and becomes the usual one.
  if (sample.produce_p99 && (rate <= limits.min || usual_.empty())) remember(*sample.produce_p99);
  if (is_disturbing(sample)) {
    rate_ = rate / 2;
  } else {
    rate_ = sample.produce_p99 ? rate * 1.1 + mebibyte : rate * 2;
  }
}

double Pace::bytes_per_second(Limits limits) const {
  return std::min(std::max(rate_.value_or(first_rate), limits.min), limits.max);
}

void Pace::remember(Duration p99) {
  if (usual_.size() == usual_samples) usual_.pop_front();
  usual_.push_back(p99);
}

bool Pace::is_disturbing(const Sample& sample) const {
  if (sample.isr_shrank) return true;
  if (!sample.produce_p99 || usual_.empty()) return false;
  std::vector<Duration> sorted(usual_.begin(), usual_.end());
  std::ranges::sort(sorted);
  const Duration median = sorted[(sorted.size() - 1) / 2];
  return *sample.produce_p99 > median + std::max(median / 2, least_rise);
}

}  // namespace cairn::balance
