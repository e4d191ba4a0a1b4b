// SPDX-License-Identifier: Apache-2.0
// Task<T>, the coroutine of all modules that are not pure (ADR 0008). It begins when it is awaited,
// as a call on the stack of its caller, and costs no turn of the event loop unless it suspends. An
// exception is rethrown where the Task is awaited. Owner of the frame: the Task, until its result
// is taken.
#pragma once

#include <coroutine>
#include <cstddef>
#include <optional>
#include <type_traits>
#include <utility>

#include <boost/asio/awaitable.hpp>

namespace cairn::runtime {

struct TaskState;

template <class T = void>
class Task;

namespace detail {

/// Each thread caches freed frames by size, for reuse.
void* allocate_frame(std::size_t size);
void free_frame(void* frame, std::size_t size) noexcept;

/// REQUIRES: an exception is being handled.
[[noreturn]] void stop_for_exception() noexcept;
[[noreturn]] void rethrow_from(TaskState& state);

/// Specialized for what a Task can await only through a bridge (await_asio.hpp).
template <class Awaited>
struct FromAsio {};
template <class T>
struct ToAsio;  // spawn_on_asio.hpp

struct Frame {
  static void* operator new(std::size_t size) { return allocate_frame(size); }
  static void operator delete(void* frame, std::size_t size) noexcept { free_frame(frame, size); }

  std::suspend_always initial_suspend() const noexcept { return {}; }
  void unhandled_exception() const noexcept { stop_for_exception(); }

  TaskState* state = nullptr;  // of the spawned task that this frame is a part of
};

struct CalledFrame : Frame {
  struct BackToCaller : std::suspend_always {
    std::coroutine_handle<> await_suspend(std::coroutine_handle<>) const noexcept { return caller; }

    std::coroutine_handle<> caller;
  };

  BackToCaller final_suspend() const noexcept { return {{}, caller}; }
  void unhandled_exception() noexcept;

  template <class Awaited>
  Awaited&& await_transform(Awaited&& awaited) const noexcept {
    return static_cast<Awaited&&>(awaited);
  }
  template <class Awaited>
    requires FromAsio<std::remove_cvref_t<Awaited>>::exists
  auto await_transform(Awaited&& awaited) const {
    return FromAsio<std::remove_cvref_t<Awaited>>::adapt(*state, std::forward<Awaited>(awaited));
  }

  /// Set at the first suspension: a frame that ends before returns like a function.
  std::coroutine_handle<> caller = std::noop_coroutine();
  bool failed = false;  // the exception is in the TaskState
};

template <class T>
struct Promise : CalledFrame {
  Task<T> get_return_object() noexcept { return Task<T>(*this); }
  template <class Value = T>
  void return_value(Value&& value) {
    result.emplace(std::forward<Value>(value));
  }

  std::optional<T> result;
};

template <>
struct Promise<void> : CalledFrame {
  Task<> get_return_object() noexcept;
  void return_void() const noexcept {}
};

/// The awaiting coroutine without its type, so that await_suspend is compiled once per awaiter.
struct Caller {
  template <class CallerPromise>
  Caller(std::coroutine_handle<CallerPromise> caller) noexcept  // NOLINT(*-explicit-constructor)
      : frame(caller), state(caller.promise().state) {}

  std::coroutine_handle<> frame;
  TaskState* state;
};

}  // namespace detail

/// Awaits a Task of any type, and leaves its result or exception in it for take_result(). With
/// this, one coroutine can serve many result types. A default TaskEnd is ready at once.
class TaskEnd {
 public:
  TaskEnd() = default;
  TaskEnd(std::coroutine_handle<> frame, detail::CalledFrame& promise) noexcept
      : frame_(frame), promise_(&promise) {}

  bool await_ready() const noexcept { return !frame_; }
  bool await_suspend(detail::Caller caller) const noexcept {
    promise_->state = caller.state;
    frame_.resume();
    if (frame_.done()) return false;
    promise_->caller = caller.frame;
    return true;
  }
  void await_resume() const noexcept {}

 private:
  std::coroutine_handle<> frame_;
  detail::CalledFrame* promise_ = nullptr;
};

template <class T>
class [[nodiscard]] Task {
 public:
  using promise_type = detail::Promise<T>;
  using value_type = T;

  Task() = default;
  explicit Task(promise_type& promise) noexcept : frame_(Handle::from_promise(promise)) {}
  Task(Task&& other) noexcept : frame_(std::exchange(other.frame_, nullptr)) {}
  Task& operator=(Task&& other) noexcept {
    std::swap(frame_, other.frame_);
    return *this;
  }
  ~Task() {
    if (frame_) frame_.destroy();
  }

  // A Task and an Asio awaitable can stand in for each other.
  // NOLINTBEGIN(google-explicit-constructor)
  template <class Executor>
  Task(boost::asio::awaitable<T, Executor> awaitable) : Task(await(std::move(awaitable))) {}
  template <class Executor>
  operator boost::asio::awaitable<T, Executor>() && {
    return detail::ToAsio<T>::template as_awaitable<Executor>(std::move(*this));
  }
  // NOLINTEND(google-explicit-constructor)
  /// How an awaitable awaits a Task. Programs use co_await or co_spawn instead.
  template <class Token>
    requires(!std::is_pointer_v<std::decay_t<Token>>)
  auto operator()(Token&& token) && {
    return detail::ToAsio<T>::initiate(std::move(*this), std::forward<Token>(token));
  }

  bool valid() const noexcept { return static_cast<bool>(frame_); }

  bool await_ready() const noexcept { return false; }
  bool await_suspend(detail::Caller caller) noexcept { return end().await_suspend(caller); }
  T await_resume() { return take_result(); }

  /// The Task must outlive the wait.
  TaskEnd end() noexcept { return {frame_, frame_.promise()}; }
  /// REQUIRES: end() was awaited, by the coroutine that calls this.
  T take_result() {
    const Task ended = std::move(*this);
    promise_type& promise = ended.frame_.promise();
    if (promise.failed) detail::rethrow_from(*promise.state);
    if constexpr (!std::is_void_v<T>) return *std::move(promise.result);
  }

 private:
  using Handle = std::coroutine_handle<promise_type>;

  template <class Executor>
  static Task await(boost::asio::awaitable<T, Executor> awaitable) {
    co_return co_await std::move(awaitable);
  }

  Handle frame_;
};

inline Task<> detail::Promise<void>::get_return_object() noexcept { return Task<>(*this); }

}  // namespace cairn::runtime
