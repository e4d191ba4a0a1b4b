// SPDX-License-Identifier: Apache-2.0
// The thread of one kind of Work, which runs its jobs in order. A kind always uses the same thread,
// because malloc keeps freed memory per thread: a cleaner's map would otherwise be kept several
// times. The thread starts with its first job. Owner: asio::Pool.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include "job.hpp"

namespace cairn::runtime::asio {

class WorkThread {
 public:
  WorkThread() = default;
  WorkThread(const WorkThread&) = delete;
  WorkThread& operator=(const WorkThread&) = delete;
  /// Waits for the jobs that are left.
  ~WorkThread();

  /// False: the process may start no further thread, and the job was not taken. Later jobs are
  /// then refused too, because they would overtake that one.
  [[nodiscard]] bool submit(Job& job);

 private:
  void run();

  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<Job*> jobs_;
  bool is_stopping_ = false;
  bool has_failed_to_start_ = false;
  std::thread thread_;
};

}  // namespace cairn::runtime::asio
