// SPDX-License-Identifier: Apache-2.0
// A function that another thread runs for a task. A Job lives in the frame of the task that waits
// for it, so submitting allocates nothing; the task cannot be cancelled meanwhile.
#pragma once

#include <functional>
#include <thread>

#include <cairn/runtime/asio.hpp>

namespace cairn::runtime::asio {

struct Job {
  virtual void run() = 0;

  Context* context = nullptr;  // of the task that waits; null: the job ends itself
  Waiter waiter;

 protected:
  ~Job() = default;
};

/// Runs the job on this thread, and resumes its task.
void run_job(Job& job);
/// The thread receives no signals, which are for the main thread. Throws std::system_error.
std::thread start_job_thread(std::function<void()> body);
/// The same for a thread that the process cannot work without: a failure ends the process.
std::thread start_required_thread(std::function<void()> body);

}  // namespace cairn::runtime::asio
