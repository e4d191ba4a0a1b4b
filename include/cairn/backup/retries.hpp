// SPDX-License-Identifier: Apache-2.0
// What a writer does when a session ends with an error. Pure. Owner: the writer.
//
//   conflict  restart; after repeated ones, stand by (a single run gives up)
//   damage    restart with a verification; after a repeated one, pause (a single run gives up)
//   failure   pause; give up in a single run, and before the writer has ever worked
//
// A repeated loss delays its repair, and a repeated false alarm suspends the check of the packs, so
// neither a full copy nor a verification runs in a loop.
#pragma once

#include <cstdint>
#include <optional>

#include <cairn/base/time.hpp>

namespace cairn::backup {

enum class Schedule : std::uint8_t { continuous, once };

enum class Ending : std::uint8_t {
  conflict,  // another writer has stored a later point
  damage,    // an object seems to be missing or corrupt
  failure,
};

class Retries {
 public:
  enum class Action : std::uint8_t { restart, pause, stand_by, give_up };

  explicit Retries(Schedule schedule) : runs_once_(schedule == Schedule::once) {}

  bool needs_verification() const { return runs_once_ || is_suspicious_; }
  /// A session has found at its start that objects are lost. Returns the delay of the repair.
  Duration note_loss(Instant now);
  /// After the verification and note_loss(). Returns how long the session waits.
  Duration begin_session(Instant now);
  bool checks_packs(Instant now) const { return now >= check_packs_at_; }
  /// The session has stored a point, or found that none is needed.
  void note_round();
  bool has_progressed() const { return rounds_ > 0; }
  Action after(Ending ending);

 private:
  /// No delay for the first event, and a growing one for each further event within a day.
  struct Damping {
    Duration next = {};
    std::optional<Instant> last = {};

    Duration note(Instant now);
  };

  bool runs_once_;
  bool has_started_ = false;
  std::uint64_t rounds_ = 0;                           // of this session
  int conflicts_ = 0, damages_ = 0;                    // in a row
  bool is_suspicious_ = false, is_repairing_ = false;  // until the next round
  Damping losses_, false_alarms_;
  Instant repair_at_{}, check_packs_at_{};
};

}  // namespace cairn::backup
