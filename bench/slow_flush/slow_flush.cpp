// SPDX-License-Identifier: Apache-2.0
// A library for LD_PRELOAD that imitates a volume behind a network. Each flush, and each write that
// flushes, takes CAIRN_FLUSH_US microseconds longer (default: 1000). The flushes of several threads
// overlap, as they do on such a volume.
#include <cstdlib>
#include <ctime>

#include <dlfcn.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include <unistd.h>

namespace {

void wait_for_device() {
  static const long microseconds = [] {
    const char* const text = std::getenv("CAIRN_FLUSH_US");
    return text == nullptr ? 1000 : std::strtol(text, nullptr, 10);
  }();
  // The default slack of timers would add up to 50 microseconds.
  [[maybe_unused]] thread_local const int is_exact = ::prctl(PR_SET_TIMERSLACK, 1UL);
  timespec left{.tv_sec = microseconds / 1'000'000, .tv_nsec = microseconds % 1'000'000 * 1000};
  while (microseconds > 0 && ::nanosleep(&left, &left) != 0) {
  }
}

template <class Function>
Function* next_definition(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" int fsync(int descriptor) {
  static auto* const next = next_definition<decltype(fsync)>("fsync");
  wait_for_device();
  return next(descriptor);
}

extern "C" int fdatasync(int descriptor) {
  static auto* const next = next_definition<decltype(fdatasync)>("fdatasync");
  wait_for_device();
  return next(descriptor);
}

extern "C" ssize_t pwritev2(int descriptor, const iovec* parts, int count, off_t offset,
                            int flags) {
  static auto* const next = next_definition<decltype(pwritev2)>("pwritev2");
  if ((flags & RWF_DSYNC) != 0) wait_for_device();
  return next(descriptor, parts, count, offset, flags);
}
