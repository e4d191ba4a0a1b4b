// SPDX-License-Identifier: Apache-2.0
// Decides how the write-ahead journal uses its device (ADR 0011): how fast a checkpoint proceeds,
// and whether large appends go through the journal or flush their segments. Invariant: no decision
// affects durability, only speed. Pure. Owner: storage::Journal.
#pragma once

#include <chrono>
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
/// How long background work leaves the device to the journal after a step that took `step`.
Duration pause_after(Duration step);

struct AppendVolume {
  std::uint64_t bytes = 0;
  std::uint64_t large_bytes = 0;  // of those, in appends that may take either path
};

/// The appends to one journal during an interval.
struct JournalLoad {
  std::uint64_t bytes = 0;
  /// The bytes of large appends, if the journal's writes were limited by the device's throughput.
  std::uint64_t delayed_bytes = 0;
};

/// Measures the load of a journal.
class JournalMeter {
 public:
  static constexpr Duration interval = std::chrono::milliseconds(100);

  void note_appends(const AppendVolume& volume);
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

enum class AppendPath : std::uint8_t {
  journal,
  flush,          // of the segment, at once
  grouped_flush,  // together with those of other logs, which saves operations and adds a wait
};

/// The journal saves operations and writes each byte twice; a direct flush does the opposite. A
/// device does not tell which of the two it lacks, so trials compare the throughput of each path.
///
///   journaled --large appends are delayed for 2 s--> trial of flush --> trial of grouped_flush
///   trial     --the better one has 10 % more throughput--> direct, otherwise journaled
///   direct    --the load fits the journal again, or the comparison is old--> journaled
///
/// A comparison that confirms the previous one is repeated four times later than that one.
class WritePath {
 public:
  void observe(Instant now, const JournalLoad& load);
  /// For large appends.
  AppendPath path() const;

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
    int windows = 0;        // that have ended
    double flush_rate = 0;  // once its window has ended
  };
  struct Direct {
    AppendPath path = AppendPath::flush;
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
