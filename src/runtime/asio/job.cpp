// SPDX-License-Identifier: Apache-2.0
#include "job.hpp"

#include <cstdlib>
#include <system_error>

#include <signal.h>

#include <cairn/base/log.hpp>
#include <cairn/runtime/process_output.hpp>

#include "crash_report.hpp"

namespace cairn::runtime::asio {
namespace {

/// A new thread inherits the signal mask of the thread that starts it.
class BlockedSignals {
 public:
  BlockedSignals() {
    sigset_t all;
    sigfillset(&all);
    for (const int number : fatal_signals) sigdelset(&all, number);
    pthread_sigmask(SIG_BLOCK, &all, &before_);
  }
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;
  ~BlockedSignals() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

 private:
  sigset_t before_{};
};

}  // namespace

void run_job(Job& job) {
  Context* const context = job.context;
  job.run();
  // From the post on the job belongs to the other thread, which may end it at once.
  if (context != nullptr) context->run_later([&job] { job.waiter.go_on(); });
}

std::thread start_job_thread(std::function<void()> body) {
  const BlockedSignals blocked;
  return std::thread([body = std::move(body)] {
    const SignalStack stack;
    body();
  });
}

std::thread start_required_thread(std::function<void()> body) {
  try {
    return start_job_thread(std::move(body));
  } catch (const std::system_error& error) {
    logging::error(
        "cannot start a thread: {}; raise the limit of processes (ulimit -u, systemd's TasksMax, "
        "or the container's pids limit) or of memory",
        error.code().message());
    flush_logs();
    std::_Exit(1);
  }
}

}  // namespace cairn::runtime::asio
