// SPDX-License-Identifier: Apache-2.0
#include "cases.hpp"

#include <cstdio>
#include <ranges>

#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cairn/base/assert.hpp>

namespace cairn::sweeps {
namespace {

constexpr int exit_with_problems = 3;
constexpr rlimit cpu_seconds{.rlim_cur = 300, .rlim_max = 300};  // ends an infinite loop

}  // namespace

bool Cases::begin(const std::string& description) {
  const std::uint64_t number = ++count_;
  const bool is_selected =
      selection_.only ? selection_.only == number : number % selection_.parts == selection_.part;
  if (!is_selected) return false;
  if (selection_.only_lists || selection_.only) fmt::print("case {}: {}\n", number, description);
  if (selection_.only_lists) return false;
  description_ = description;
  ++ran_;
  std::fflush(nullptr);
  const pid_t copy = ::fork();
  ASSERT(copy >= 0, "a process can be created");
  if (copy == 0) {
    ::setrlimit(RLIMIT_CPU, &cpu_seconds);
    is_in_case_ = true;
    return true;
  }
  int status = 0;
  const pid_t ended = ::waitpid(copy, &status, 0);
  ASSERT(ended == copy, "the case has ended");
  if (status == 0) return false;
  ++failed_;
  if (!WIFEXITED(status) || WEXITSTATUS(status) != exit_with_problems) {
    report({fmt::format("the process has crashed, with wait status {}", status)});
  }
  return false;
}

void Cases::finish(const Problems& problems) const {
  if (!problems.empty()) report(problems);
  std::fflush(nullptr);
  ::_exit(problems.empty() ? 0 : exit_with_problems);
}

void Cases::report(const Problems& problems) const {
  fmt::print("FAILED {}\n", description_);
  for (const std::string& problem : problems | std::views::take(4)) fmt::print("  {}\n", problem);
  fmt::print("  replay: {} --case {} --log\n", command_, count_);
}

}  // namespace cairn::sweeps
