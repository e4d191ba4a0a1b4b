// SPDX-License-Identifier: Apache-2.0
// Until when a coordinator delays new commits, so that a backup can take a cut (ADR 0021).
// Invariant: whatever is requested, the holds of any 10 s add up to at most 250 ms. Pure.
// Owner: the transaction coordinator of a shard.
#pragma once

#include <vector>

#include <cairn/base/time.hpp>

namespace cairn::transaction {

class CommitHold {
 public:
  static constexpr Duration allowance = std::chrono::milliseconds(250);
  static constexpr Duration period = std::chrono::seconds(10);

  /// A hold lasts for what is left of the allowance. One that runs is not extended.
  void begin(Instant now);
  void release(Instant now);
  bool is_held(Instant now) const { return now < end(); }
  Instant end() const { return recent_.empty() ? Instant::min() : recent_.back().end; }

 private:
  struct Span {
    Instant begin, end;
  };

  std::vector<Span> recent_;
};

}  // namespace cairn::transaction
