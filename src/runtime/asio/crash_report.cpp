// SPDX-License-Identifier: Apache-2.0
// The handler allocates nothing and takes no lock, because the heap or a lock's owner may be what
// has failed. It prints code addresses, never the contents of memory.
#include "crash_report.hpp"

#include <atomic>
#include <bit>
#include <cstdlib>
#include <exception>
#include <span>
#include <typeinfo>

#include <cxxabi.h>
#include <execinfo.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <ucontext.h>
#include <unistd.h>

#include <cairn/base/fatal.hpp>
#include <cairn/runtime/process_output.hpp>

namespace cairn::runtime::asio {
namespace {

constexpr std::size_t signal_stack_bytes = std::size_t{128} << 10;
constexpr int most_frames = 64;

using CrashLine = std::array<char, 1024>;

CrashLine crashed_program{};
thread_local CrashLine crash_cause{};  // of an abort
std::atomic<int> first_fatal_signal = 0;

template <class... Values>
void format_line(CrashLine& line, fmt::format_string<Values...> format, Values&&... values) {
  *fmt::format_to_n(line.data(), line.size() - 1, format, std::forward<Values>(values)...).out = 0;
}

/// Another process may have made standard error non-blocking.
void await_stderr() {
  pollfd errors{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
  ::poll(&errors, 1, -1);
}

template <class... Values>
void print_line(fmt::format_string<Values...> format, Values&&... values) {
  CrashLine line{};
  format_line(line, format, std::forward<Values>(values)...);
  const std::string_view text(line.data());
  await_stderr();
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, text.data(), text.size());
}

const char* name_of_signal(int number) {
  constexpr std::array names{"SIGSEGV", "SIGBUS", "SIGILL",  "SIGFPE", "SIGABRT",
                             "SIGTRAP", "SIGSYS", "SIGQUIT", "SIGXCPU"};
  static_assert(names.size() == fatal_signals.size());
  return names[static_cast<std::size_t>(std::ranges::find(fatal_signals, number) -
                                        fatal_signals.begin())];
}

void unblock_signal(int number) {
  sigset_t one;
  sigemptyset(&one);
  sigaddset(&one, number);
  ::pthread_sigmask(SIG_UNBLOCK, &one, nullptr);
}

/// Process 1 of a container cannot send itself a fatal signal, so it exits as a shell would report.
[[noreturn]] void end_by_signal(int number) {
  ::signal(number, SIG_DFL);
  unblock_signal(number);
  ::raise(number);
  ::_exit(128 + number);
}

/// After a call through a wild pointer, the unwinder would fail at that address. It can begin at
/// the caller, whose address is on top of the stack. Returns whether it has changed the context.
bool return_from_wild_call([[maybe_unused]] const siginfo_t& origin,
                           [[maybe_unused]] ucontext_t& context) {
#ifdef __x86_64__
  auto& registers = context.uc_mcontext.gregs;
  if (origin.si_signo != SIGSEGV || origin.si_code <= 0 || origin.si_code == SI_KERNEL ||
      std::bit_cast<greg_t>(origin.si_addr) != registers[REG_RIP])
    return false;
  registers[REG_RIP] = *std::bit_cast<const greg_t*>(registers[REG_RSP]);
  registers[REG_RSP] += sizeof(greg_t);
  return true;
#else
  return false;
#endif
}

void report_crash(int number, siginfo_t* origin, void* context) {
  int none = 0;
  while (!first_fatal_signal.compare_exchange_strong(none, number)) ::pause();
  // Standard error may be blocked, and the other threads must not go on for long.
  ::signal(SIGALRM, [](int) { end_by_signal(first_fatal_signal); });
  unblock_signal(SIGALRM);
  ::alarm(2);
  if (const std::uint64_t left = drain_logs(std::chrono::milliseconds(300)); left > 0)
    print_line("\nup to {} of the last log lines are missing, because the log is slow\n", left);
  std::array<char, 16> thread{};
  ::prctl(PR_GET_NAME, thread.data());
  if (crash_cause[0] != 0) print_line("{}\n", crash_cause.data());
  print_line("{} crashed: signal={} thread={}; see \"A node keeps crashing\" in RUNBOOK.md\n",
             crashed_program.data(), name_of_signal(number), thread.data());
  const bool is_wild = return_from_wild_call(*origin, *static_cast<ucontext_t*>(context));
  if (is_wild) print_line("a call to the invalid address {}\n", origin->si_addr);
  std::array<void*, most_frames> frames{};
  const auto depth = static_cast<std::size_t>(::backtrace(frames.data(), most_frames));
  for (void* const& frame : std::span(frames).first(depth)) {
    await_stderr();
    ::backtrace_symbols_fd(&frame, 1, STDERR_FILENO);
  }
  const bool is_of_instruction = origin->si_code > 0 && (number == SIGSEGV || number == SIGBUS ||
                                                         number == SIGILL || number == SIGFPE);
  if (!is_of_instruction || is_wild) end_by_signal(number);
  ::signal(number, SIG_DFL);  // the instruction fails again, which ends process 1 too
}

/// The text of an exception can quote a record, so only its type is printed.
[[noreturn]] void abort_for_exception() {
  if (const std::type_info* const type = abi::__cxa_current_exception_type()) {
    int status = 0;
    const char* const name = abi::__cxa_demangle(type->name(), nullptr, nullptr, &status);
    format_line(crash_cause, "uncaught exception of type {}", status == 0 ? name : type->name());
  }
  std::abort();
}

}  // namespace

SignalStack::SignalStack() {
  stack_t stack{};
  if (::sigaltstack(nullptr, &stack) != 0 || (stack.ss_flags & SS_DISABLE) == 0) return;
  void* const memory = ::mmap(nullptr, signal_stack_bytes, PROT_READ | PROT_WRITE,
                              MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
  if (memory == MAP_FAILED) return;
  stack = {.ss_sp = memory_ = memory, .ss_flags = 0, .ss_size = signal_stack_bytes};
  ::sigaltstack(&stack, nullptr);
}

SignalStack::~SignalStack() {
  if (memory_ == nullptr) return;
  const stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
  ::sigaltstack(&none, nullptr);
  ::munmap(memory_, signal_stack_bytes);
}

void report_crashes(std::string_view program) {
  static const SignalStack of_main_thread;
  format_line(crashed_program, "{}", program);
  void* frame = nullptr;
  ::backtrace(&frame, 1);  // the first call loads the unwinder, which allocates
  set_fatal_sink([](const char* message) { format_line(crash_cause, "{}", message); });
  std::set_terminate(abort_for_exception);
  struct sigaction action{};
  action.sa_sigaction = report_crash;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  sigfillset(&action.sa_mask);
  for (const int number : fatal_signals) {
    struct sigaction inherited{};
    ::sigaction(number, nullptr, &inherited);
    if (number == SIGQUIT && inherited.sa_handler == SIG_IGN) continue;  // a background job
    ::sigaction(number, &action, nullptr);
    unblock_signal(number);
  }
}

}  // namespace cairn::runtime::asio
