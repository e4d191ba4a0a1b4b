// SPDX-License-Identifier: Apache-2.0
#include "accepted_sockets.hpp"

#include <cerrno>
#include <utility>

#include <sys/socket.h>
#include <unistd.h>

namespace cairn::runtime::asio {

AcceptedSockets::Entry::Entry(std::shared_ptr<AcceptedSockets> in, int descriptor)
    : in_(std::move(in)), descriptor_(descriptor) {
  const std::lock_guard lock(in_->mutex_);
  in_->connections_.insert(descriptor_);
}

AcceptedSockets::Entry::~Entry() {
  const std::lock_guard lock(in_->mutex_);
  in_->connections_.erase(descriptor_);
}

void AcceptedSockets::forget_listener() {
  const std::lock_guard lock(mutex_);
  listener_ = -1;
}

void AcceptedSockets::close_connections() {
  constexpr int most_accepted = 1024;  // clients that reconnect must not keep the caller here
  const std::lock_guard lock(mutex_);
  for (const int descriptor : connections_) ::shutdown(descriptor, SHUT_RDWR);
  connections_.clear();
  for (int i = 0; listener_ >= 0 && i < most_accepted; ++i) {
    const int descriptor = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
    if (descriptor >= 0) {
      ::close(descriptor);
    } else if (errno != ECONNABORTED && errno != EINTR) {
      break;
    }
  }
}

}  // namespace cairn::runtime::asio
