// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <stdexcept>
#include <thread>

#include <boost/asio/post.hpp>

#include <cairn/runtime/context.hpp>
#include <cairn/runtime/waiter.hpp>

namespace cairn::runtime {
namespace {

/// The value of an empty inbox while no drain is running or requested.
struct IdleMark final : Posted {
  void run() override {}
};
constinit IdleMark idle;

constinit thread_local const Context* draining_context = nullptr;

/// Marks an execution context as a Context: io_context has no virtual functions to cast by.
struct ContextMark final : boost::asio::execution_context::service {
  using key_type = ContextMark;

  explicit ContextMark(boost::asio::execution_context& context) : service(context) {}
  void shutdown() override {}
};

}  // namespace

// The hint UNSAFE would save Asio's scheduler lock too, but forbids posts from other threads.
Context::Context() : boost::asio::io_context(BOOST_ASIO_CONCURRENCY_HINT_UNSAFE_IO), inbox_(&idle) {
  boost::asio::make_service<ContextMark>(*this);
}

Context::~Context() { destroy_tasks(); }

Context& Context::of(boost::asio::execution_context& context) {
  if (!boost::asio::has_service<ContextMark>(context)) {
    throw std::invalid_argument(
        "a cairn::runtime::Task needs a cairn::runtime::Context: use one in place of this "
        "io_context or thread pool");
  }
  return static_cast<Context&>(context);
}

void Context::resume_later(std::coroutine_handle<> frame) {
  ready_.push_back({.frame = frame});
  if (!draining_) request_drain();
}

void Context::resume_after_poll(std::coroutine_handle<> frame) {
  yielded_.push_back(frame);
  if (!draining_) request_drain();
}

void Context::enqueue(std::unique_ptr<Posted> function) {
  if (draining_context == this) return ready_.push_back({.function = std::move(function)});
  Posted* const message = function.release();
  Posted* newest = inbox_.load(std::memory_order_relaxed);
  for (;;) {
    const bool wakes = newest == &idle;
    // The message may run, and end the context's owner, before the post below has returned.
    if (wakes) posting_.fetch_add(1, std::memory_order_relaxed);
    message->next = wakes ? nullptr : newest;
    const bool pushed = inbox_.compare_exchange_weak(newest, message, std::memory_order_release,
                                                     std::memory_order_relaxed);
    if (pushed && wakes) boost::asio::post(get_executor(), [this] { run_posted_drain(); });
    if (wakes) posting_.fetch_sub(1, std::memory_order_release);
    if (pushed) return;
  }
}

/// Leaves the inbox empty and busy.
void Context::take_inbox() {
  if (inbox_.load(std::memory_order_relaxed) == nullptr) return;
  Posted* each = inbox_.exchange(nullptr, std::memory_order_acquire);
  if (each == &idle) return;
  const auto before = std::ssize(ready_);
  for (; each != nullptr; each = each->next) {
    ready_.push_back({.function = std::unique_ptr<Posted>(each)});
  }
  std::reverse(ready_.begin() + before, ready_.end());
}

Context::Step Context::take_step() {
  constexpr std::size_t compact_from = 256;
  Step step = std::move(ready_[next_step_++]);
  if (!has_steps() || (next_step_ >= compact_from && 2 * next_step_ >= ready_.size())) {
    ready_.erase(ready_.begin(), ready_.begin() + static_cast<std::ptrdiff_t>(next_step_));
    next_step_ = 0;
  }
  return step;
}

void Context::request_drain() {
  if (std::exchange(drain_requested_, true)) return;
  boost::asio::post(get_executor(), [this] {
    drain_requested_ = false;
    // Only this drain resumes tasks that yielded: the handlers of their poll have run by now.
    for (const auto frame : yielded_) ready_.push_back({.frame = frame});
    yielded_.clear();
    run_posted_drain();
  });
}

void Context::run_posted_drain() { Draining(*this).drain(); }

Context::Draining::Draining(Context& context)
    : context_(context),
      outer_(std::exchange(draining_context, &context)),
      was_draining_(std::exchange(context.draining_, true)) {
  context_.take_inbox();
}

void Context::Draining::drain() {
  for (std::size_t left = context_.step_budget_; left > 0 && !context_.destroying_tasks_; --left) {
    if (!context_.has_steps()) context_.take_inbox();
    if (!context_.has_steps()) return;
    if (context_.stop_draining_.load(std::memory_order_relaxed)) {
      context_.stop_draining_.store(false, std::memory_order_relaxed);
      return;
    }
    const Step step = context_.take_step();
    if (step.frame) {
      step.frame.resume();
    } else {
      step.function->run();
    }
  }
}

Context::Draining::~Draining() {
  draining_context = outer_;
  context_.draining_ = was_draining_;
  Posted* empty = nullptr;
  if (context_.has_steps() || !context_.yielded_.empty() ||
      !context_.inbox_.compare_exchange_strong(empty, &idle, std::memory_order_relaxed)) {
    context_.request_drain();
  }
}

void Context::stop() {
  stop_draining_.store(true, std::memory_order_relaxed);
  io_context::stop();
}

void Context::destroy_tasks() {
  destroying_tasks_ = true;
  // The youngest first: it may refer to the frames of the task that spawned it.
  while (!tasks_.empty()) tasks_.back().outermost.destroy();
  // What a queued function holds may wake a task, or post, as it is destroyed.
  for (take_inbox(); !ready_.empty(); take_inbox()) std::exchange(ready_, {}).clear();
  next_step_ = 0;
  yielded_.clear();
  while (posting_.load(std::memory_order_acquire) != 0) std::this_thread::yield();
  shutdown();
}

}  // namespace cairn::runtime
