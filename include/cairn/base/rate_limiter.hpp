// SPDX-License-Identifier: Apache-2.0
// Limits a rate, such as replicated bytes, cleaned bytes or new connections. Usage is recorded as a
// debt that decays with time, so the average holds for any request size, and a burst may follow an
// idle period. Pure. Owner: the throttled acceptor, cleaner or replication; all users of a rate
// share one limiter.
#pragma once

#include <cairn/base/time.hpp>

namespace cairn {

struct Rate {
  static constexpr double none = 9.3e18;

  double per_second = none;  // below one counts as one
  /// The debt that is allowed before throttling begins.
  double burst = 0;
};

class RateLimiter {
 public:
  explicit RateLimiter(Rate rate = {}) { set_rate(rate, at_); }

  /// Existing debt is kept, and decays at the new rate.
  void set_rate(Rate rate, Instant now);
  void record(double amount, Instant now);
  bool exceeded(Instant now) const { return owed(now) > rate_.burst; }
  /// When the rate is no longer exceeded. At most an hour from now, because the rate may change.
  Instant free_at(Instant now) const;

 private:
  double owed(Instant now) const;

  Rate rate_;
  double owed_ = 0;  // as of the last update
  Instant at_{};
};

}  // namespace cairn
