// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <exception>
#include <new>
#include <utility>

#include <cairn/base/log.hpp>
#include <cairn/runtime/coroutine.hpp>

namespace cairn::runtime::detail {
namespace {

// AddressSanitizer finds the use of a frame that has ended only if it was freed.
constexpr std::size_t largest_kept = __has_feature(address_sanitizer) ? 0 : 4096;
constexpr std::size_t size_step = 64;
// In bytes. Each size class may cache the first amount, and more while the total is below the
// second, because requests that wait for another shard complete in hundreds at a time.
constexpr std::size_t kept_of_a_size = std::size_t{8} << 10;
constexpr std::size_t kept_of_all = std::size_t{512} << 10;

struct FreeFrame {
  FreeFrame* next;
};

struct FreeList {
  FreeFrame* first = nullptr;
  std::size_t bytes = 0;
};

/// Has no destructor, so that an access needs no initialization check.
constinit thread_local std::array<FreeList, largest_kept / size_step + 1> free_lists{};
constinit thread_local std::size_t bytes_of_all = 0;

/// Frees the cached frames at thread exit. Frames that are freed afterwards are not cached.
struct EmptiesFreeLists {
  ~EmptiesFreeLists() {
    for (FreeList& list : free_lists) {
      while (list.first != nullptr) ::operator delete(std::exchange(list.first, list.first->next));
      list.bytes = kept_of_a_size;
    }
    bytes_of_all = kept_of_all;
  }
};

std::size_t steps_of(std::size_t size) { return (size + size_step - 1) / size_step; }

}  // namespace

void* allocate_frame(std::size_t size) {
  if (size > largest_kept) return ::operator new(size);
  const std::size_t steps = steps_of(size);
  FreeList& list = free_lists[steps];
  if (list.first == nullptr) {
    static thread_local const EmptiesFreeLists at_the_end;
    return ::operator new(steps * size_step);
  }
  list.bytes -= steps * size_step;
  bytes_of_all -= steps * size_step;
  return std::exchange(list.first, list.first->next);
}

void free_frame(void* frame, std::size_t size) noexcept {
  const std::size_t steps = steps_of(size);
  if (size > largest_kept ||
      (free_lists[steps].bytes >= kept_of_a_size && bytes_of_all >= kept_of_all)) {
    return ::operator delete(frame);
  }
  FreeList& list = free_lists[steps];
  list.bytes += steps * size_step;
  bytes_of_all += steps * size_step;
  list.first = new (frame) FreeFrame{list.first};
}

void stop_for_exception() noexcept {
  try {
    throw;
  } catch (const std::exception& error) {
    logging::error("a task failed with an exception: {}", error.what());
  } catch (...) {
    logging::error("a task failed with an exception of unknown type");
  }
  std::terminate();
}

}  // namespace cairn::runtime::detail
