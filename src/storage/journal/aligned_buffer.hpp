// SPDX-License-Identifier: Apache-2.0
// A growing buffer whose address suits direct I/O.
// It does not initialize the bytes that it adds.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>

#include <cairn/base/bytes.hpp>

namespace cairn::storage {

class AlignedBuffer {
 public:
  /// Returns the added bytes. Earlier views of the buffer become invalid.
  MutableBytes extend(std::size_t more) {
    if (size_ + more > capacity_) {
      capacity_ = std::max(2 * capacity_, size_ + more);
      auto larger = std::make_unique_for_overwrite<std::byte[]>(capacity_ + alignment);
      std::byte* const begin = aligned(larger.get());
      std::copy_n(begin_, size_, begin);
      memory_ = std::move(larger);
      begin_ = begin;
    }
    size_ += more;
    return bytes().last(more);
  }
  MutableBytes extend_with_zeros(std::size_t more) {
    const MutableBytes added = extend(more);
    std::ranges::fill(added, std::byte{0});
    return added;
  }
  void clear() { size_ = 0; }

  MutableBytes bytes() const { return {begin_, size_}; }
  std::size_t size() const { return size_; }

 private:
  static constexpr std::size_t alignment = 4096;

  /// By hand: malloc does not reuse a freed aligned block for the next one, and the heap would
  /// grow.
  static std::byte* aligned(std::byte* at) {
    return at + (alignment - reinterpret_cast<std::uintptr_t>(at) % alignment) % alignment;
  }

  std::unique_ptr<std::byte[]> memory_;
  std::byte* begin_ = nullptr;  // within memory_
  std::size_t size_ = 0, capacity_ = 0;
};

}  // namespace cairn::storage
