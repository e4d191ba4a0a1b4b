// SPDX-License-Identifier: Apache-2.0
// Bytes that are still in a file. The pure modules pass them on and know only their size;
// runtime::FileRegion is the one subclass, and can send or read them. Immutable, so any thread may
// hold them.
#pragma once

#include <cstddef>

namespace cairn {

class FileBytes {
 public:
  explicit FileBytes(std::size_t size) : size_(size) {}
  virtual ~FileBytes() = default;

  std::size_t size() const { return size_; }

 private:
  std::size_t size_;
};

}  // namespace cairn
