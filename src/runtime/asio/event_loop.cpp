// SPDX-License-Identifier: Apache-2.0
#include "event_loop.hpp"

#include <algorithm>
#include <thread>

#include <sys/epoll.h>
#include <sys/eventfd.h>

namespace cairn::runtime::asio {
namespace {

/// A loop that always has something ready looks at its sockets and timers after the turn in which
/// it has done so much. One request takes fewer, and so costs no poll that finds nothing.
constexpr std::size_t steps_between_polls = 16;

/// In the inbox of a loop that sleeps.
struct Asleep final : Posted {
  void run() override {}
};
constinit Asleep asleep;

constinit thread_local const EventLoop* loop_of_thread = nullptr;

}  // namespace

EventLoop::EventLoop() : bell_(required(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), "eventfd")) {}

/// A message may have run, and ended the shard, before its sender has rung the bell.
EventLoop::~EventLoop() {
  clear();
  while (rings_done_.load(std::memory_order_acquire) != rings_due_) std::this_thread::yield();
}

void EventLoop::run(Poller& poller) {
  require(poller.add(bell_.number(), EPOLLIN, *this), "epoll_ctl");
  const EventLoop* const outer = std::exchange(loop_of_thread, this);
  while (!stopped_) {
    take_inbox();
    if (ready_.empty()) {
      sleep(poller);
    } else if (steps_until_poll_ == 0) {
      poller.poll(Poller::Wait::never);
      steps_until_poll_ = steps_between_polls;
    }
    run_turn();
  }
  loop_of_thread = outer;
  poller.remove(bell_.number());
}

void EventLoop::stop() {
  auto end = [this] { stopped_ = true; };
  post(std::make_unique<PostedCall<decltype(end)>>(end));
}

void EventLoop::run_turn() {
  ready_.swap(running_);
  steps_until_poll_ -= std::min(steps_until_poll_, running_.size());
  for (Step& step : running_) {
    if (step.frame) {
      step.frame.resume();
    } else {
      std::exchange(step.function, nullptr)->run();
    }
  }
  running_.clear();
}

void EventLoop::sleep(Poller& poller) {
  Posted* expected = nullptr;
  if (!inbox_.compare_exchange_strong(expected, &asleep, std::memory_order_relaxed)) return;
  poller.poll(Poller::Wait::for_an_event);
  steps_until_poll_ = steps_between_polls;
  expected = &asleep;
  if (inbox_.compare_exchange_strong(expected, nullptr, std::memory_order_relaxed)) return;
  ++rings_due_;
  take_inbox();
}

void EventLoop::take_inbox() {
  if (inbox_.load(std::memory_order_relaxed) == nullptr) return;
  const auto before = static_cast<std::ptrdiff_t>(ready_.size());
  for (Posted* each = inbox_.exchange(nullptr, std::memory_order_acquire); each != nullptr;
       each = each->next) {
    ready_.push_back({.function = std::unique_ptr<Posted>(each)});
  }
  std::reverse(ready_.begin() + before, ready_.end());
}

void EventLoop::resume_later(std::coroutine_handle<> frame) { ready_.push_back({.frame = frame}); }

void EventLoop::resume_after_poll(std::coroutine_handle<> frame) {
  steps_until_poll_ = 0;
  resume_later(frame);
}

void EventLoop::post(std::unique_ptr<Posted> function) {
  if (loop_of_thread == this) return ready_.push_back({.function = std::move(function)});
  Posted* const message = function.release();
  Posted* newest = inbox_.load(std::memory_order_relaxed);
  do {
    message->next = newest == &asleep ? nullptr : newest;
  } while (!inbox_.compare_exchange_weak(newest, message, std::memory_order_release,
                                         std::memory_order_relaxed));
  if (newest != &asleep) return;
  ::eventfd_write(bell_.number(), 1);
  rings_done_.fetch_add(1, std::memory_order_release);
}

/// What a function holds may wake a task, or post, as it is destroyed.
void EventLoop::clear() {
  for (take_inbox(); !ready_.empty(); take_inbox()) std::exchange(ready_, {}).clear();
}

}  // namespace cairn::runtime::asio
