// SPDX-License-Identifier: Apache-2.0
// A descriptor of the system: a socket, a timer, an epoll set. Invariant: it is closed once, when
// its last owner ends. Owner: a Socket, a DetachedTcpSocket, a clock, the Poller or the EventLoop.
#pragma once

#include <utility>

#include <unistd.h>

namespace cairn::runtime::asio {

class Descriptor {
 public:
  Descriptor() = default;
  /// Negative: none, as a call that failed returns it.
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

/// For what a shard cannot begin without: ends the process, with errno's reason, if `call` failed.
void require(bool succeeded, const char* call);
/// The same of a call that returns a descriptor.
Descriptor required(int number, const char* call);

}  // namespace cairn::runtime::asio
