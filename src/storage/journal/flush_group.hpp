// SPDX-License-Identifier: Apache-2.0
// Lets the direct flushes of several logs share one commit of the file system, which costs a device
// more operations than the data does. Each log writes its data, and all flush once no further log
// arrives. Invariant: it only delays flushes, by at most `longest_wait` after a log's own write.
// Owner: ShardJournal.
#pragma once

#include <chrono>

#include <cairn/runtime/event.hpp>
#include <cairn/storage/log_journal.hpp>

namespace cairn::storage {

class FlushGroup {
 public:
  explicit FlushGroup(runtime::Clock& clock) : clock_(clock) {}

  /// Returns when the log should flush.
  runtime::Task<> join(LogJournal& log);

 private:
  static constexpr Duration quiet_time = std::chrono::microseconds(500);
  static constexpr Duration longest_wait = std::chrono::milliseconds(10);

  runtime::Clock& clock_;
  int writing_ = 0;
  Instant last_written_{};
  bool is_gathering_ = false;  // the first member waits, and wakes the others
  runtime::Event gathered_;
};

}  // namespace cairn::storage
