// SPDX-License-Identifier: Apache-2.0
// What threads and logs must provide for report_crashes() in process_output.hpp. Private to this
// module.
#pragma once

#include <array>
#include <csignal>

#include <cairn/base/time.hpp>

namespace cairn::runtime::asio {

/// The kernel ends a process without its handler if the failing thread blocks one of these.
inline constexpr std::array fatal_signals{SIGSEGV, SIGBUS, SIGILL,  SIGFPE, SIGABRT,
                                          SIGTRAP, SIGSYS, SIGQUIT, SIGXCPU};

/// A second stack for the calling thread, on which the report of a stack overflow runs.
class SignalStack {
 public:
  SignalStack();
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;
  ~SignalStack();

 private:
  void* memory_ = nullptr;  // null if the thread had one, as under a sanitizer
};

/// Waits for the log and the audit log, each at most so long. Returns the number of lines that are
/// still queued. Safe in a signal handler.
std::uint64_t drain_logs(Duration timeout);

}  // namespace cairn::runtime::asio
