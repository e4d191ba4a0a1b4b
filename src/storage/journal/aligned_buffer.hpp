// SPDX-License-Identifier: Apache-2.0
// A growing buffer whose address suits direct I/O.
// It does not initialize the bytes that it adds.
#pragma once

#include <algorithm>
#include <memory>
#include <new>

#include <cairn/base/bytes.hpp>

namespace cairn::storage {

class AlignedBuffer {
 public:
  /// Returns the added bytes. Earlier views of the buffer become invalid.
  MutableBytes extend(std::size_t more) {
    if (size_ + more > capacity_) {
      capacity_ = std::max(2 * capacity_, size_ + more);
      Memory larger(static_cast<std::byte*>(::operator new(capacity_, alignment)));
      std::copy_n(memory_.get(), size_, larger.get());
      memory_ = std::move(larger);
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

  MutableBytes bytes() const { return {memory_.get(), size_}; }
  std::size_t size() const { return size_; }

 private:
  static constexpr std::align_val_t alignment{4096};
  struct Free {
    void operator()(std::byte* memory) const { ::operator delete(memory, alignment); }
  };
  using Memory = std::unique_ptr<std::byte, Free>;

  Memory memory_;
  std::size_t size_ = 0, capacity_ = 0;
};

}  // namespace cairn::storage
