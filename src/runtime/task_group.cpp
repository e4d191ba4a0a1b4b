// SPDX-License-Identifier: Apache-2.0
#include <coroutine>

#include <cairn/base/assert.hpp>
#include <cairn/runtime/task_group.hpp>

namespace cairn::runtime {

/// The outermost frame of a task, which ends by itself.
struct SpawnedTask : detail::Frame, Hook<TaskGroup> {
  struct Made {
    using promise_type = SpawnedTask;

    SpawnedTask& task;
  };

  static Made around(TaskGroup&, Task<> task) { co_await std::move(task); }

  SpawnedTask(TaskGroup& in, const Task<>&)
      : own_state(in.context_, std::coroutine_handle<SpawnedTask>::from_promise(*this)),
        group(&in) {
    state = &own_state;
    group->tasks_.push_back(*this);
    ++group->size_;
  }
  ~SpawnedTask() {
    if (canceller != nullptr) canceller->task_ = nullptr;
    unlink();
    if (group == nullptr || --group->size_ > 0) return;
    while (!group->joiners_.empty()) group->joiners_.front().wake(Wake::woken);
  }

  Made get_return_object() { return {*this}; }
  std::suspend_never final_suspend() const noexcept { return {}; }
  void return_void() const noexcept {}

  void cancel() { own_state.cancel(); }

  TaskState own_state;
  TaskGroup* group;  // null if it went before its tasks, as destroy_tasks() may make it
  Canceller* canceller = nullptr;
};

void Canceller::cancel() {
  if (task_ != nullptr) task_->cancel();
}

void Canceller::release() {
  if (task_ != nullptr) task_->canceller = nullptr;
  task_ = nullptr;
}

TaskGroup::~TaskGroup() {
  ASSERT(size_ == 0 || context_.destroying_tasks(), "a task group is joined before it dies");
  while (!tasks_.empty()) {
    tasks_.front().group = nullptr;
    tasks_.front().unlink();
  }
}

void TaskGroup::spawn(Task<> task) { context_.resume_later(adopt(std::move(task), nullptr)); }

void TaskGroup::spawn(Task<> task, Canceller& canceller) {
  context_.resume_later(adopt(std::move(task), &canceller));
}

void TaskGroup::start(Task<> task) { adopt(std::move(task), nullptr).resume(); }

void TaskGroup::start(Task<> task, Canceller& canceller) {
  adopt(std::move(task), &canceller).resume();
}

/// The outermost frame, which has not begun.
std::coroutine_handle<> TaskGroup::adopt(Task<> task, Canceller* canceller) {
  SpawnedTask& spawned = SpawnedTask::around(*this, std::move(task)).task;
  spawned.own_state.cancelled = stopping_;
  if (canceller != nullptr) {
    canceller->release();
    canceller->task_ = &spawned;
    spawned.canceller = canceller;
  }
  return spawned.own_state.outermost;
}

void TaskGroup::cancel() {
  stopping_ = true;
  // Cancelling wakes by posting, so the list does not change under us.
  for (SpawnedTask* task = tasks_.first(); task != nullptr; task = tasks_.next(*task)) {
    task->cancel();
  }
}

Task<> TaskGroup::join() {
  while (size_ > 0) {
    Waiter waiter;
    joiners_.push_back(waiter);
    co_await waiter.suspend(Cancellation::ignored);
  }
}

namespace {

/// The tasks that Asio has started on a Context.
struct AsioTasks final : boost::asio::execution_context::service {
  using key_type = AsioTasks;

  explicit AsioTasks(boost::asio::execution_context& context)
      : service(context), group(Context::of(context)) {}
  void shutdown() override {}

  TaskGroup group;
};

}  // namespace

void detail::start_on(Context& context, Task<> task) {
  boost::asio::execution_context& services = context;
  boost::asio::use_service<AsioTasks>(services).group.start(std::move(task));
}

Task<> do_all(Context& context, std::vector<Task<>> works) {
  if (works.size() == 1) co_return co_await std::move(works.front());  // needs no group
  TaskGroup group(context);
  for (Task<>& work : works) group.start(std::move(work));
  co_await group.join();
}

}  // namespace cairn::runtime
