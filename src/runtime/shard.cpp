// SPDX-License-Identifier: Apache-2.0
#include <cairn/runtime/shard.hpp>

namespace cairn::runtime::detail {
namespace {

/// The function's captures and its task belong to the called shard, so they are destroyed there,
/// also if that shard destroys its tasks.
struct DiscardsCall {
  ~DiscardsCall() { crossing.discard(); }

  Crossing& crossing;
};

Task<> serve_crossing(std::shared_ptr<Crossing> crossing, Context& caller) {
  {
    const DiscardsCall at_the_end{*crossing};
    const TaskEnd end = crossing->start();
    co_await end;
    crossing->finish();
  }
  crossing->canceller.release();
  caller.run_later([crossing = std::move(crossing)] {
    crossing->finished = true;
    crossing->waiter->wake(Wake::woken);
  });
}

}  // namespace

Task<> cross(Shard& from, Shard& to, const std::shared_ptr<Crossing>& crossing) {
  Waiter waiter;
  crossing->waiter = &waiter;
  // The pointer is moved there and back, so that its count changes on this thread alone.
  post(to, [moved = crossing, &to, &from]() mutable {
    Canceller& canceller = moved->canceller;
    to.tasks().start(serve_crossing(std::move(moved), from.context()), canceller);
  });
  co_await waiter.suspend();
  if (crossing->finished) co_return;
  // The caller was cancelled. The call may use the caller's frame, so the wait continues.
  post(to, [crossing] { crossing->canceller.cancel(); });
  Waiter last;
  crossing->waiter = &last;
  co_await last.suspend(Cancellation::ignored);
}

}  // namespace cairn::runtime::detail
