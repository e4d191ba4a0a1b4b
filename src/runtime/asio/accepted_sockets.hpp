// SPDX-License-Identifier: Apache-2.0
// The descriptors of a listener and of the connections that it has accepted, so that another thread
// can shut them down. Invariant: a descriptor is removed before it is closed, so a number that was
// reused is never touched. Any thread. Owner: shared by the listener and its connections.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <unordered_set>

#include <cairn/runtime/network.hpp>

namespace cairn::runtime::asio {

class AcceptedSockets : public ConnectionCloser {
 public:
  /// Lists a connection for as long as it lives. It moves with the connection between shards.
  class Entry {
   public:
    Entry(std::shared_ptr<AcceptedSockets> in, int descriptor);
    ~Entry();
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

   private:
    std::shared_ptr<AcceptedSockets> in_;
    int descriptor_;
  };

  /// REQUIRES: the listener's descriptor is non-blocking.
  explicit AcceptedSockets(int listener) : listener_(listener) {}

  /// Call before the listener's descriptor is closed.
  void forget_listener();
  bool is_suspended() const { return suspended_; }

  void close_connections() override;
  void suspend() override { suspended_ = true; }
  void resume() override { suspended_ = false; }

 private:
  std::mutex mutex_;
  int listener_;
  std::unordered_set<int> connections_;
  std::atomic<bool> suspended_ = false;
};

}  // namespace cairn::runtime::asio
