// SPDX-License-Identifier: Apache-2.0
// The seam between a Context and an event loop that runs it in Asio's stead (ADR 0009). Invariant:
// what one thread hands over runs in that order, never inside the call. Owner: the ShardThread; it
// outlives the Context.
#pragma once

#include <coroutine>
#include <memory>
#include <utility>

#include <cairn/runtime/coroutine.hpp>

namespace cairn::runtime {

/// A function on its way to a Context.
struct Posted {
  static void* operator new(std::size_t size) { return detail::allocate_frame(size); }
  static void operator delete(void* at, std::size_t size) noexcept { detail::free_frame(at, size); }

  virtual ~Posted() = default;
  virtual void run() = 0;

  Posted* next = nullptr;  // for the queue that it stands in
};

template <class F>
struct PostedCall final : Posted {
  explicit PostedCall(F f) : function(std::move(f)) {}
  void run() override { function(); }

  F function;
};

class Scheduler {
 public:
  /// From the context's thread.
  virtual void resume_later(std::coroutine_handle<> frame) = 0;
  /// The same; before it resumes, sockets and timers are looked at.
  virtual void resume_after_poll(std::coroutine_handle<> frame) = 0;
  /// From any thread.
  virtual void post(std::unique_ptr<Posted> function) = 0;
  /// Drops what has not run. REQUIRES: the loop does not run.
  virtual void clear() = 0;

 protected:
  ~Scheduler() = default;
};

}  // namespace cairn::runtime
