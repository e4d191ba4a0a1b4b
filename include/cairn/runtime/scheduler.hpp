// SPDX-License-Identifier: Apache-2.0
// A function in the run queue or the inbox of a Context (context.hpp). It is allocated like a
// coroutine frame, so a post costs no call to the allocator. Owner: the queue that holds it.
#pragma once

#include <cstddef>
#include <utility>

#include <cairn/runtime/coroutine.hpp>

namespace cairn::runtime {

/// A function on its way to a Context.
struct Posted {
  static void* operator new(std::size_t size) { return detail::allocate_frame(size); }
  static void operator delete(void* at, std::size_t size) noexcept { detail::free_frame(at, size); }

  virtual ~Posted() = default;
  virtual void run() = 0;

  Posted* next = nullptr;  // link in the queue that holds it
};

template <class F>
struct PostedCall final : Posted {
  explicit PostedCall(F f) : function(std::move(f)) {}
  void run() override { function(); }

  F function;
};

}  // namespace cairn::runtime
