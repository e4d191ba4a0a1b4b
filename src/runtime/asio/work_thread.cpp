// SPDX-License-Identifier: Apache-2.0
#include "work_thread.hpp"

#include <system_error>

namespace cairn::runtime::asio {

WorkThread::~WorkThread() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  arrived_.notify_one();
  if (thread_.joinable()) thread_.join();
}

bool WorkThread::submit(Job& job) {
  {
    const std::lock_guard lock(mutex_);
    if (has_failed_to_start_) return false;
    try {
      if (!thread_.joinable()) thread_ = start_job_thread([this] { run(); });
    } catch (const std::system_error&) {
      has_failed_to_start_ = true;
      return false;
    }
    jobs_.push_back(&job);
  }
  arrived_.notify_one();
  return true;
}

void WorkThread::run() {
  std::unique_lock lock(mutex_);
  for (;;) {
    arrived_.wait(lock, [this] { return is_stopping_ || !jobs_.empty(); });
    if (jobs_.empty()) return;
    Job& job = *jobs_.front();
    jobs_.pop_front();
    lock.unlock();
    run_job(job);
    lock.lock();
  }
}

}  // namespace cairn::runtime::asio
