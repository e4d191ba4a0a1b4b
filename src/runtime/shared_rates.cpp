// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/runtime/shared_rates.hpp>

namespace cairn::runtime {

void SharedRate::set_rate(Rate rate, Instant now) {
  pay_until(now);
  per_second_ = std::max(rate.per_second, 1.0);
  burst_ = rate.burst;
}

double SharedRate::owed(Instant now) const {
  const double seconds = std::max(to_seconds(now - paid_until_.load()), 0.0);
  return std::max(owed_ - per_second_ * seconds, 0.0);
}

/// The thread that advances `paid_until_` credits that interval, so no time is credited twice.
void SharedRate::pay_until(Instant now) {
  Instant from = paid_until_;
  do {
    if (from >= now) return;
  } while (!paid_until_.compare_exchange_weak(from, now));
  const double paid = per_second_ * to_seconds(now - from);
  double before = owed_;
  while (!owed_.compare_exchange_weak(before, std::max(before - paid, 0.0))) {
  }
}

Duration SharedRate::wait(Instant now) const {
  constexpr std::chrono::duration<double> longest = std::chrono::hours(1);
  const std::chrono::duration<double> time(std::max(owed(now) - burst_, 0.0) / per_second_);
  return std::chrono::round<Duration>(std::min(time, longest));
}

Duration SharedRate::take(double amount, Instant now) {
  pay_until(now);
  owed_ += amount;
  return wait(now);
}

bool SharedRate::take_if_free(double amount, Instant now, Duration& until_free) {
  until_free = wait(now);
  if (until_free > Duration::zero()) return false;
  take(amount, now);
  return true;
}

std::shared_ptr<SharedRate> NamedRates::find(const std::string& name, Rate rate, Instant now) {
  if (const auto known = rates_.find(name); known != rates_.end()) {
    known->second->set_rate(rate, now);
    return known->second;
  }
  if (rates_.size() >= forget_at_) forget_paid(now);
  return rates_[name] = std::make_shared<SharedRate>(rate);
}

/// An unused rate without debt is equivalent to a new one, so it is removed. The cleanup runs when
/// the map has doubled, so its amortized cost is constant.
void NamedRates::forget_paid(Instant now) {
  std::erase_if(rates_, [now](const auto& entry) {
    return entry.second.use_count() == 1 && entry.second->is_paid(now);
  });
  constexpr std::size_t least = 64;
  forget_at_ = std::max(rates_.size() * 2, least);
}

}  // namespace cairn::runtime
