// SPDX-License-Identifier: Apache-2.0
// Lines on their way to a stream or a file, which a thread of its own writes. spdlog's asynchronous
// logger has no limit in bytes, cannot be drained in a signal handler, and blocks when it ends.
// Invariant: each line is written, queued or counted as dropped. It is never destroyed, because its
// thread may be blocked for ever. Any thread.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>

#include <cairn/base/time.hpp>

namespace cairn::runtime::asio {

class LineQueue {
 public:
  struct Options {
    const char* thread_name = "";
    std::size_t most_bytes = 0;
    /// Called on the queue's thread before each write.
    std::function<int()> descriptor = {};
    /// Called there after a write has succeeded again.
    std::function<void(std::uint64_t lines)> on_dropped = {};
    /// Called there when writes begin to fail, with errno.
    std::function<void(int error)> on_failure = {};
    bool begins_mid_line = false;
  };

  static LineQueue& start(Options options);

  /// `line` ends with a newline. The caller waits for the write, so that a line normally precedes
  /// what its event causes, even SIGKILL. All callers together wait at most 20 ms in a second.
  void push(std::string_view line);
  /// Returns once all earlier lines are written, or after the timeout. Safe in a signal handler.
  void drain(Duration timeout) const;
  std::uint64_t dropped() const { return dropped_; }
  /// Of those, the ones that on_dropped has not been given, and now never is.
  std::uint64_t take_unreported();
  /// A blocked write may have written some of them.
  std::uint64_t unfinished() const { return pushed_ - finished_; }

 private:
  using Time = std::chrono::steady_clock::time_point;

  explicit LineQueue(Options options) : options_(std::move(options)) {}
  void run();
  /// Returns errno, and leaves in `text` what was not written.
  int write(std::string_view& text);
  void drop(std::uint64_t lines);
  void wait_for_write(std::unique_lock<std::mutex>& lock);

  const Options options_;
  std::mutex mutex_;
  std::condition_variable has_lines_, has_written_;
  std::string queued_;
  std::atomic<std::uint64_t> pushed_ = 0, finished_ = 0, dropped_ = 0, unreported_ = 0;  // lines
  Time period_end_{};
  Duration wait_left_{};                         // in this period
  bool is_mid_line_ = options_.begins_mid_line;  // a write has failed there
};

}  // namespace cairn::runtime::asio
