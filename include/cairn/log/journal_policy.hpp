// SPDX-License-Identifier: Apache-2.0
// Decides how the write-ahead journal uses its device (ADR 0011): how fast a checkpoint proceeds,
// and whether large appends go through the journal or flush their segments. Invariant: no decision
// affects durability, only speed. Pure. Owner: storage::Journal.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>

#include <cairn/base/time.hpp>

namespace cairn::log {

struct CheckpointProgress {
  double done = 0;              // the fraction of its work
  std::uint64_t added = 0;      // bytes that the journal has gained since the checkpoint began
  std::uint64_t allowance = 0;  // bytes at which the next checkpoint is due
};

/// Whether a checkpoint must stop pausing in order to end before the next one is due.
bool is_behind(const CheckpointProgress& progress);
/// How long a checkpoint leaves the device to the journal after a step that took `step`.
Duration pause_after(Duration step);

/// The appends to one journal during an interval.
struct JournalLoad {
  std::uint64_t bytes = 0;
  /// The bytes of large appends, if the journal's writes were limited by the device's throughput.
  std::uint64_t delayed_bytes = 0;
};

/// Measures the load of one shard's journal.
class JournalMeter {
 public:
  void note_append(std::size_t bytes, bool is_large);
  void note_write(Duration time);
  /// The load since the previous result. Empty until an interval has passed.
  std::optional<JournalLoad> take(Instant now);

 private:
  struct Interval {
    std::uint64_t bytes = 0, large_bytes = 0;
    std::int64_t writes = 0;
    Duration busy{0};
  };

  std::optional<Instant> began_;
  Interval interval_;
  Duration fastest_write_ = Duration::max();
};

/// The journal saves operations and writes each byte twice; a direct flush does the opposite. A
/// device does not tell which of the two it lacks, so a trial compares their throughput.
///
///   journaled --large appends are delayed for 2 s--> trial
///   trial     --its second window has 10 % more throughput--> direct, otherwise journaled
///   direct    --the load fits the journal again, or the comparison is old--> journaled
///
/// A comparison that confirms the previous one is repeated four times later than that one.
class WritePath {
 public:
  /// Takes the loads of all journals on the device.
  void observe(Instant now, const JournalLoad& load);
  /// Whether large appends bypass the journal.
  bool is_direct() const { return !std::holds_alternative<Journaled>(state_); }

 private:
  static constexpr Duration first_retry = std::chrono::seconds(15);
  static constexpr Duration first_hold = std::chrono::seconds(60);

  // Rates are in bytes per second. `limit` is the rate of the saturated journal.
  struct Journaled {
    Instant next_trial{};
    bool was_saturated = false;
  };
  struct Trial {
    double limit = 0;
    bool has_settled = false;
  };
  struct Direct {
    double limit = 0;
    Instant until;
  };
  using State = std::variant<Journaled, Trial, Direct>;
  struct Window {
    Instant end;
    double rate = 0;
    bool is_saturated = false;
  };

  static State after(Journaled state, const Window& window);
  State after(Trial state, const Window& window);
  static State after(Direct state, const Window& window);

  State state_ = Journaled{};
  std::optional<Instant> window_began_;
  JournalLoad load_;
  Duration retry_ = first_retry, hold_ = first_hold;
};

}  // namespace cairn::log
