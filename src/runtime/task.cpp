// SPDX-License-Identifier: Apache-2.0
#include <boost/asio/error.hpp>

#include <cairn/runtime/task.hpp>

namespace cairn::runtime {

void Waiter::park(TaskState& state, std::coroutine_handle<> frame, Cancellation cancellation) {
  if (why_ != Wake::pending) return state.context.resume_later(frame);
  context_ = &state.context;
  frame_ = frame;
  if (cancellation == Cancellation::ignored) return;
  if (state.cancelled) return wake(Wake::cancelled);
  state.waiting.push_back(*this);
}

void Waiter::wake(Wake why) {
  if (why_ != Wake::pending) return;
  why_ = why;
  leave_lists();
  if (context_ != nullptr) context_->resume_later(frame_);
}

void Waiter::go_on() {
  why_ = Wake::woken;
  leave_lists();
  if (context_ != nullptr) context_->run_and_drain([frame = frame_] { frame.resume(); });
}

void Waiter::leave_lists() {
  static_cast<Hook<InEvent>&>(*this).unlink();
  static_cast<Hook<InTask>&>(*this).unlink();
}

/// Tasks count as work, so Asio's run() does not return while one of them waits.
TaskState::TaskState(Context& on, std::coroutine_handle<> outermost)
    : context(on), outermost(outermost) {
  if (context.tasks_.empty()) context.get_executor().on_work_started();
  context.tasks_.push_back(*this);
}

TaskState::~TaskState() {
  unlink();
  if (context.tasks_.empty()) context.get_executor().on_work_finished();
}

void TaskState::cancel(CancellationType type) {
  type &= accepted;
  if (type == CancellationType::none || std::exchange(cancelled, true)) return;
  if (Waiter* const waiter = waiting.first()) waiter->wake(Wake::cancelled);
  if (observer != nullptr) observer->signal.emit(type);
  to_asio.emit(type);
}

void TaskState::throw_if_cancelled() const {
  if (!cancelled || !throws_if_cancelled) return;
  throw boost::system::system_error(boost::asio::error::operation_aborted, "co_await");
}

namespace detail {

void CalledFrame::unhandled_exception() noexcept {
  state->exception = std::current_exception();
  failed = true;
}

void rethrow_from(TaskState& state) { std::rethrow_exception(std::exchange(state.exception, {})); }

IsCancelled::operator Task<bool>() const {
  return []() -> Task<bool> { co_return co_await cancelled(); }();
}

NextTurn::operator Task<>() const {
  return []() -> Task<> { co_await let_others(); }();
}

}  // namespace detail

Waiter::Suspension::operator Task<>() const {
  return [](Suspension suspension) -> Task<> { co_await suspension; }(*this);
}

}  // namespace cairn::runtime
