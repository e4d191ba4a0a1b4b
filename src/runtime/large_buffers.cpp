// SPDX-License-Identifier: Apache-2.0
#include <new>

#include <sys/mman.h>

#include <cairn/base/assert.hpp>
#include <cairn/runtime/large_buffers.hpp>

namespace cairn::runtime {
namespace {

/// Above the default size of a fetch, whose buffers come and go too often for a mapping each.
constexpr std::size_t smallest_mapped_buffer = std::size_t{2} << 20;

}  // namespace

std::byte* allocate_buffer(std::size_t size) {
  if (size < smallest_mapped_buffer) return static_cast<std::byte*>(::operator new(size));
  void* pages = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  ASSERT(pages != MAP_FAILED, "the process is out of memory");
  return static_cast<std::byte*>(pages);
}

void free_buffer(std::byte* buffer, std::size_t size) {
  if (size < smallest_mapped_buffer) return ::operator delete(buffer);
  ::munmap(buffer, size);
}

}  // namespace cairn::runtime
