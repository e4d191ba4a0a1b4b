// SPDX-License-Identifier: Apache-2.0
// Each way in which a server can fail prints its release, the thread and a trace, and ends by its
// signal.
#include <bit>
#include <csignal>
#include <stdexcept>

#include <gtest/gtest.h>

#include <cairn/base/assert.hpp>
#include <cairn/runtime/asio.hpp>
#include <cairn/runtime/process_output.hpp>

namespace cairn::runtime::crash_report_test {

using ::testing::KilledBySignal;

/// Runs it on a thread that is started as a server's are.
void crash_by(void (*failure)()) {
  asio::report_crashes("server 1.2.3");
  asio::log_in_background(logging::Level::info);
  asio::ShardThread thread(0, 1);
  thread.start("data-7");
  post(thread.shard(), [failure] {
    logging::info("the last line");
    failure();
  });
  ::sleep(60);
}

std::string report_of(const std::string& cause, const std::string& signal) {
  return "info the last line\n.*" + cause + "server 1.2.3 crashed: signal=" + signal +
         " thread=data-7.*\n.*\\[0x[0-9a-f]+\\]\n.*\\[0x[0-9a-f]+\\]\n";
}

// NOLINTNEXTLINE(misc-no-recursion)
int recurse(const volatile char* outer) {
  const volatile char frame[1024] = {*outer};  // NOLINT(modernize-avoid-c-arrays)
  return *outer == 0 ? 0 : recurse(frame) + frame[0];
}

TEST(CrashReportDeathTest, follows_a_stack_overflow) {
  EXPECT_EXIT(crash_by([] { recurse("x"); }), KilledBySignal(SIGSEGV), report_of("", "SIGSEGV"));
}

#ifdef __x86_64__
void call_a_wild_pointer() {
  void (*const volatile wild)() = std::bit_cast<void (*)()>(std::uintptr_t{0x10000});
  wild();
  logging::info("this line keeps the call from becoming a jump");
}

TEST(CrashReportDeathTest, has_the_callers_of_a_wild_pointer) {
  EXPECT_EXIT(crash_by(call_a_wild_pointer), KilledBySignal(SIGSEGV), report_of("", "SIGSEGV"));
}
#endif

TEST(CrashReportDeathTest, names_a_failed_assertion) {
  EXPECT_EXIT(crash_by([] { ASSERT(::getpid() == 0, "the reason"); }), KilledBySignal(SIGABRT),
              report_of("invariant violated at .*the reason.*\n", "SIGABRT"));
}

TEST(CrashReportDeathTest, names_the_type_of_an_exception_but_not_its_text) {
  EXPECT_EXIT(crash_by([] { throw std::out_of_range("a record"); }), KilledBySignal(SIGABRT),
              report_of("uncaught exception of type std::out_of_range\n", "SIGABRT"));
}

}  // namespace cairn::runtime::crash_report_test
