// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>

#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cairn/base/clamp.hpp>
#include <cairn/runtime/asio.hpp>

#include "control_group.hpp"
#include "log.hpp"
#include "lookups.hpp"

namespace cairn::runtime::asio {

namespace {

double seconds_of(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

std::optional<std::string> read_text(const std::string& path) {
  std::ifstream file(path);
  if (!file) return std::nullopt;
  return std::string(std::istreambuf_iterator<char>(file), {});
}

/// As of the first call, which main makes before it does anything that takes time.
double started_at() {
  static const double started = seconds_of(CLOCK_REALTIME);
  return started;
}

}  // namespace

std::uint64_t machine_memory() {
  const long pages = sysconf(_SC_PHYS_PAGES);
  const long page_size = sysconf(_SC_PAGESIZE);
  if (pages <= 0 || page_size <= 0) return 0;
  const auto physical = static_cast<std::uint64_t>(pages) * static_cast<std::uint64_t>(page_size);
  const auto limit = memory_limit(read_text("/proc/self/cgroup").value_or(""), read_text);
  return limit ? std::min(physical, *limit) : physical;
}

std::size_t processors() {
  cpu_set_t mine;
  if (::sched_getaffinity(0, sizeof mine, &mine) != 0) return 1;
  const auto available = static_cast<std::size_t>(CPU_COUNT(&mine));
  const auto limit = processor_limit(read_text("/proc/self/cgroup").value_or(""), read_text);
  return limit ? clamp_value<std::size_t>(*limit / 1000, 1, available) : available;
}

/// Others may not know the machine by the short name that it gives itself (a pod, say).
Task<std::string> host_name(Context& context) {
  std::array<char, 256> name{};
  if (gethostname(name.data(), name.size() - 1) != 0) co_return std::string();
  Lookups lookups(context, look_up_full_name);
  const std::vector<std::string> found = co_await lookups.addresses(name.data());
  co_return found.empty() ? std::string() : found.front();
}

ProcessUsage process_usage() {
  ProcessUsage usage{.cpu_seconds = seconds_of(CLOCK_PROCESS_CPUTIME_ID),
                     .cpu_seconds_here = seconds_of(CLOCK_THREAD_CPUTIME_ID),
                     .started = started_at(),
                     .dropped_log_lines = static_cast<double>(dropped_log_lines()),
                     .dropped_audit_entries = static_cast<double>(dropped_audit_entries())};
  std::uint64_t pages = 0;
  std::uint64_t resident = 0;
  std::ifstream("/proc/self/statm") >> pages >> resident;
  usage.resident_bytes = static_cast<double>(resident) * static_cast<double>(sysconf(_SC_PAGESIZE));
  // Since Linux 6.2 the size of this directory is the count, which saves listing thousands of
  // files.
  if (struct stat status{}; ::stat("/proc/self/fd", &status) == 0 && status.st_size > 0) {
    usage.open_files = static_cast<double>(status.st_size);
    return usage;
  }
  std::error_code error;
  for (std::filesystem::directory_iterator file("/proc/self/fd", error), end; !error && file != end;
       file.increment(error)) {
    ++usage.open_files;
  }
  return usage;
}

}  // namespace cairn::runtime::asio
