// SPDX-License-Identifier: Apache-2.0
#include "lag_rates.hpp"

#include <algorithm>

namespace cairn::console {
namespace {

using diagnosis::LagSample;

constexpr std::size_t least_lag_samples = 6;

/// A large cluster is surveyed rarely, and keeps older samples to have enough.
void drop_old_samples(std::vector<LagSample>& samples, WallTime now) {
  constexpr std::chrono::minutes window(1), longest_gap(2);
  if (!samples.empty() && now - samples.back().time > longest_gap) samples.clear();
  while (samples.size() >= least_lag_samples && now - samples.front().time > window)
    samples.erase(samples.begin());
}

}  // namespace

std::optional<double> lag_slope(std::span<const LagSample> samples) {
  constexpr std::chrono::seconds shortest_span(15);  // three of the default commit intervals
  if (samples.size() < least_lag_samples ||
      samples.back().time - samples.front().time < shortest_span)
    return std::nullopt;
  const auto early = samples.first(samples.size() / 3), late = samples.last(samples.size() / 3);
  const auto before = std::ranges::minmax(early, {}, &LagSample::lag);
  const auto after = std::ranges::minmax(late, {}, &LagSample::lag);
  if (after.min.lag <= before.max.lag && before.min.lag <= after.max.lag) return 0;
  double records = 0, seconds = 0;
  for (std::size_t i = 0; i < early.size(); ++i) {
    records += static_cast<double>(late[i].lag - early[i].lag);
    seconds += to_seconds(late[i].time - early[i].time);
  }
  return seconds > 0 ? std::optional(records / seconds) : std::nullopt;
}

LagRates::Slopes LagRates::add(const diagnosis::Facts& facts) {
  auto previous = std::exchange(samples_, {});
  Slopes slopes;
  for (const diagnosis::GroupFacts& group : facts.groups) {
    std::map<std::string, diagnosis::Lag> lags = {{"", {}}};
    for (const diagnosis::GroupOffset& offset : group.offsets) {
      lags[""].add(offset, facts.taken);
      lags[offset.partition.topic].add(offset, facts.taken);
    }
    for (const auto& [topic, lag] : lags) {
      if (!lag.records) continue;
      const Key key(group.id(), topic);
      std::vector<LagSample>& samples = samples_[key] = std::move(previous[key]);
      drop_old_samples(samples, facts.taken);
      samples.push_back({facts.taken, *lag.records});
      if (const auto slope = lag_slope(samples)) slopes[key] = *slope;
    }
  }
  return slopes;
}

}  // namespace cairn::console
