// SPDX-License-Identifier: Apache-2.0
// An owned file descriptor: a socket, a file or an epoll set.
// It is closed once, when its last owner is destroyed.
#pragma once

#include <utility>

#include <unistd.h>

namespace cairn::bench {

class Descriptor {
 public:
  Descriptor() = default;
  /// A negative number, as a failed system call returns, means no descriptor.
  explicit Descriptor(int number) : number_(number) {}
  Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  ~Descriptor() {
    if (is_open()) ::close(number_);
  }

  bool is_open() const { return number_ >= 0; }
  int number() const { return number_; }

 private:
  int number_ = -1;
};

}  // namespace cairn::bench
