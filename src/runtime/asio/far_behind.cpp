// SPDX-License-Identifier: Apache-2.0
#include "far_behind.hpp"

#include <algorithm>
#include <cstring>
#include <string>

#include <fcntl.h>
#include <unistd.h>

#include "system_region.hpp"

namespace cairn::runtime::asio {

bool FarBehind::goes_on(int descriptor, std::uint64_t offset, std::size_t size) {
  for (std::uint64_t& place : places_) {
    if (place == 0 || offset > place || place - offset > size) continue;
    place = 0;
    return !is_in_page_cache(descriptor, offset, 1);
  }
  return false;
}

void FarBehind::note_read(std::uint64_t offset, std::size_t size) {
  const Clock::time_point now = Clock::now();
  if (now - last_read_ > together) {
    several_ = false;
    read_to_ = 0;
  }
  last_read_ = now;
  several_ = several_ || offset + size <= read_to_;
  read_to_ = std::max(read_to_, offset + size);
}

void FarBehind::expect(std::uint64_t offset) {
  places_[next_place_] = offset;
  next_place_ = (next_place_ + 1) % places_.size();
}

DirectFile::DirectFile(int descriptor, std::size_t largest_read)
    : descriptor_(::open(("/proc/self/fd/" + std::to_string(descriptor)).c_str(),
                         O_RDONLY | O_CLOEXEC | O_DIRECT)),
      buffer_(static_cast<std::byte*>(std::aligned_alloc(page, largest_read))) {}

DirectFile::~DirectFile() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

std::size_t DirectFile::read(std::uint64_t offset, MutableBytes into) {
  if (descriptor_ < 0 || !buffer_) return 0;
  const std::uint64_t skip = offset % page;
  const std::size_t size = (skip + into.size() + page - 1) / page * page;
  const ssize_t n = ::pread(descriptor_, buffer_.get(), size, static_cast<off_t>(offset - skip));
  if (n <= static_cast<ssize_t>(skip)) return 0;
  const std::size_t bytes = std::min(static_cast<std::size_t>(n) - skip, into.size());
  std::memcpy(into.data(), buffer_.get() + skip, bytes);
  return bytes;
}

}  // namespace cairn::runtime::asio
