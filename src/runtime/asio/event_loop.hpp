// SPDX-License-Identifier: Apache-2.0
// The event loop of a server's shard (ADR 0009). A turn runs all that was ready at its start. Other
// threads push onto an inbox with one atomic operation, and make a system call only if they find
// the loop asleep:
//
//   empty --post--> holds messages --the loop takes them--> empty
//   empty --nothing to do--> asleep --post, which rings the bell--> holds messages
//   asleep --a socket or a timer--> empty
//
// Owner: the ShardThread.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include <cairn/runtime/scheduler.hpp>

#include "poller.hpp"

namespace cairn::runtime::asio {

class EventLoop final : public Scheduler, private Poller::Source {
 public:
  EventLoop();
  ~EventLoop();

  /// On the calling thread, until stop().
  void run(Poller& poller);
  /// From any thread. What was posted before still runs.
  void stop();

  void resume_later(std::coroutine_handle<> frame) override;
  void resume_after_poll(std::coroutine_handle<> frame) override;
  void post(std::unique_ptr<Posted> function) override;
  void clear() override;

 private:
  struct Step {
    std::coroutine_handle<> frame = {};  // or else
    std::unique_ptr<Posted> function = {};
  };

  void on_events(std::uint32_t) override {}  // of the bell, which only ends the sleep
  void run_turn();
  void sleep(Poller& poller);
  void take_inbox();

  std::vector<Step> ready_, running_;
  std::size_t steps_until_poll_ = 0;
  std::uint64_t rings_due_ = 0;  // posts that have found the loop asleep
  bool stopped_ = false;

  // Other threads use these, so they lie in a cache line of their own.
  alignas(64) std::atomic<Posted*> inbox_ = nullptr;  // the newest first
  std::atomic<std::uint64_t> rings_done_ = 0;
  Descriptor bell_;  // an eventfd. Each write is an edge: it need not be read
};

}  // namespace cairn::runtime::asio
