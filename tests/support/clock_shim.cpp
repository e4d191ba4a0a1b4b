// SPDX-License-Identifier: Apache-2.0
// Shifts the wall clock of the process that preloads it. The file CAIRN_CLOCK_SKEW holds the shift
// in seconds, as 64 bits in the machine's order, and a test may change it at any time.
#include <cstdint>
#include <cstdlib>
#include <ctime>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

const volatile std::int64_t* skew = nullptr;

[[gnu::constructor]] void map_skew() {
  const char* const path = getenv("CAIRN_CLOCK_SKEW");
  if (path == nullptr) return;
  const int descriptor = open(path, O_RDONLY | O_CLOEXEC);
  void* const mapped = mmap(nullptr, sizeof *skew, PROT_READ, MAP_SHARED, descriptor, 0);
  if (mapped == MAP_FAILED) abort();
  close(descriptor);
  skew = static_cast<const volatile std::int64_t*>(mapped);
}

}  // namespace

extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, time));
  if (result == 0 && clock == CLOCK_REALTIME && skew != nullptr) time->tv_sec += *skew;
  return result;
}
