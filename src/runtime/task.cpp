// SPDX-License-Identifier: Apache-2.0
#include <boost/asio/post.hpp>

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
  frame_.resume();
}

void Waiter::leave_lists() {
  static_cast<Hook<InEvent>&>(*this).unlink();
  static_cast<Hook<InTask>&>(*this).unlink();
}

/// A task that waits counts as work: Asio's run() does not return meanwhile.
TaskState::TaskState(Context& on, std::coroutine_handle<> outermost)
    : context(on), outermost(outermost) {
  context.tasks_.push_back(*this);
  if (context.is_run_by_asio()) context.get_executor().on_work_started();
}

TaskState::~TaskState() {
  if (context.is_run_by_asio()) context.get_executor().on_work_finished();
}

void TaskState::cancel() {
  if (std::exchange(cancelled, true)) return;
  if (Waiter* const waiter = waiting.first()) waiter->wake(Wake::cancelled);
  to_asio.emit(boost::asio::cancellation_type::terminal);
}

Context::~Context() { destroy_tasks(); }

void Context::resume_later(std::coroutine_handle<> frame) {
  if (scheduler_ != nullptr) return scheduler_->resume_later(frame);
  boost::asio::post(get_executor(), [frame] { frame.resume(); });
}

void Context::resume_after_poll(std::coroutine_handle<> frame) {
  if (scheduler_ != nullptr) return scheduler_->resume_after_poll(frame);
  resume_later(frame);  // Asio polls after each turn
}

void Context::enqueue(std::unique_ptr<Posted> function) {
  if (scheduler_ != nullptr) return scheduler_->post(std::move(function));
  boost::asio::post(get_executor(), [function = std::move(function)] { function->run(); });
}

void Context::destroy_tasks() {
  destroying_tasks_ = true;
  // The youngest first: it may refer to the frames of the task that spawned it.
  while (!tasks_.empty()) tasks_.back().outermost.destroy();
  // Both drop what is posted, resumptions of those frames among it.
  if (scheduler_ != nullptr) scheduler_->clear();
  shutdown();
}

}  // namespace cairn::runtime
