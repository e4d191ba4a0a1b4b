// SPDX-License-Identifier: Apache-2.0
#include "common/measure.hpp"

#include <algorithm>
#include <cstdio>
#include <cstring>

#include <fmt/format.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

namespace cairn::bench {
namespace {

constexpr std::int64_t second = 1'000'000'000;

std::int64_t read_clock(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return time.tv_sec * second + time.tv_nsec;
}

/// To the nanosecond: /proc counts in hundredths of a second, a fiftieth of a light run.
double cpu_of(pid_t pid) {
  clockid_t clock = 0;
  if (clock_getcpuclockid(pid, &clock) != 0) return 0;
  return static_cast<double>(read_clock(clock)) / second;
}

}  // namespace

std::int64_t now_ns() { return read_clock(CLOCK_MONOTONIC); }

std::int64_t wall_us() { return read_clock(CLOCK_REALTIME) / 1000; }

void sleep_until_ns(std::int64_t at) {
  const timespec time{.tv_sec = at / second, .tv_nsec = at % second};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, nullptr) == EINTR) {
  }
}

double own_cpu() { return static_cast<double>(read_clock(CLOCK_PROCESS_CPUTIME_ID)) / second; }

double process_cpu(std::span<const pid_t> pids) {
  double seconds = 0;
  for (const pid_t pid : pids) seconds += cpu_of(pid);
  return seconds;
}

double Samples::percentile_us(double fraction) const {
  if (values_.empty()) return 0;
  if (!sorted_) std::ranges::sort(values_);
  sorted_ = true;
  const auto rank = static_cast<std::size_t>(fraction * static_cast<double>(values_.size()));
  return static_cast<double>(values_[std::min(rank, values_.size() - 1)]) / 1000;
}

Row::Row(std::string_view what) : line_(fmt::format(R"({{"what":"{}")", what)) {}

Row& Row::number(std::string_view key, double value) {
  line_ += fmt::format(R"(,"{}":{:.4g})", key, value);
  return *this;
}

Row& Row::latency(const Samples& samples) {
  return number("p50_us", samples.percentile_us(0.5))
      .number("p99_us", samples.percentile_us(0.99))
      .number("p999_us", samples.percentile_us(0.999));
}

void Row::print() {
  std::printf("%s}\n", line_.c_str());
  std::fflush(stdout);
}

WarmMemory::WarmMemory(std::size_t bytes) : size_(bytes) {
  if (size_ == 0) return;
  void* const at = mmap(nullptr, size_, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (at == MAP_FAILED) {
    size_ = 0;
    return;
  }
  // Small pages: what is given back must be what the page cache takes first.
  madvise(at, size_, MADV_NOHUGEPAGE);
  memory_ = static_cast<std::byte*>(at);
  std::memset(memory_, 1, size_);
}

WarmMemory::~WarmMemory() {
  if (memory_ != nullptr) munmap(memory_, size_);
}

bool WarmMemory::is_behind(std::uint64_t written) const {
  constexpr std::size_t ahead = std::size_t{256} << 20;
  return released_ < size_ && released_ < written + ahead;
}

void WarmMemory::follow(std::uint64_t written) {
  constexpr std::size_t step = std::size_t{64} << 20;
  while (is_behind(written)) {
    const std::size_t more = std::min(step, size_ - released_);
    madvise(memory_ + released_, more, MADV_DONTNEED);
    released_ += more;
  }
}

}  // namespace cairn::bench
