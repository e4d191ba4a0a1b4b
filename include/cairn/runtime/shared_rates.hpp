// SPDX-License-Identifier: Apache-2.0
// Rates that several shards count against. SharedRate is a RateLimiter that any thread may use; it
// counts the amount owed, so a change of the rate needs no coordination between threads.
// NamedRates finds them by name. Owner: the node, or the actor that gives the names.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>

#include <cairn/base/rate_limiter.hpp>

namespace cairn::runtime {

class SharedRate {
 public:
  explicit SharedRate(Rate rate = {}) { set_rate(rate, Instant{}); }

  /// Existing debt is kept, and decays at the new rate.
  void set_rate(Rate rate, Instant now);
  /// Records the amount and returns how long the caller must wait, which may be zero.
  Duration take(double amount, Instant now);
  /// Records the amount, however large, if no wait is due. Otherwise sets `wait` and returns false.
  bool take_if_free(double amount, Instant now, Duration& wait);
  /// How long a caller must wait; an hour at most, because the rate may change.
  Duration wait(Instant now) const;
  bool exceeded(Instant now) const { return wait(now) > Duration::zero(); }
  bool is_paid(Instant now) const { return owed(now) == 0; }

 private:
  double owed(Instant now) const;
  void pay_until(Instant now);

  std::atomic<double> per_second_ = 1;
  std::atomic<double> burst_ = 0;
  std::atomic<double> owed_ = 0;
  std::atomic<Instant> paid_until_{};
};

/// Used on one shard.
class NamedRates {
 public:
  /// Returns the named rate, set to `rate`. Earlier usage under that name still counts.
  std::shared_ptr<SharedRate> find(const std::string& name, Rate rate, Instant now);
  std::size_t size() const { return rates_.size(); }

 private:
  void forget_paid(Instant now);

  std::map<std::string, std::shared_ptr<SharedRate>> rates_;
  std::size_t forget_at_ = 64;  // the size that triggers the next cleanup
};

}  // namespace cairn::runtime
