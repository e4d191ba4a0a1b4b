// SPDX-License-Identifier: Apache-2.0
// The one coordinator actor: a pure Machine over one partition, led without a break.
//
//   loading -> active -> stopped          loading -> stopped
//
// It replays the log into the machine, anew after a while if that fails, then takes one input at a
// time: decide, append the records as one batch, apply them, answer once they are committed. It is
// thrown away with the leadership. Invariants: nothing is answered while loading; every request is
// answered once, when it stops at the latest; the machine sees an input only after the records of
// the one before were applied or refused. Owner: LedActors, by shared_ptr.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include <cairn/base/assert.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/coordinator/actor_options.hpp>
#include <cairn/coordinator/coordinator_log.hpp>
#include <cairn/coordinator/requests.hpp>
#include <cairn/machine/state_machine.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::coordinator {

using machine::Now, machine::When;

template <machine::StateMachine Machine>
class Actor {
 public:
  using Reply = typename Machine::Reply;
  using Decision = typename Machine::Decision;
  /// Runs on the machine when its turn comes. Owns what it needs.
  using Input = std::move_only_function<Decision(Machine&, RequestId, Now, Random&)>;
  /// What committed() returns, if anything: work outside of the log. `Worker` does it.
  using Work = decltype(std::declval<Machine&>().committed(Offset(), Now()));
  using Worker =
      std::function<void(std::conditional_t<std::is_void_v<Work>, std::monostate, Work>)>;
  enum class State { loading, active, stopped };

  Actor(runtime::Shard& shard, std::unique_ptr<CoordinatorLog> log, Machine machine,
        ActorOptions options, Worker do_work = {})
      : shard_(shard),
        log_(std::move(log)),
        machine_(std::move(machine)),
        options_(std::move(options)),
        do_work_(std::move(do_work)),
        tasks_(shard.context()) {}

  void start() { tasks_.spawn(load()); }
  /// Answers everyone with `why` and refuses what comes; join() afterwards.
  void stop(ErrorCode why = ErrorCode::not_coordinator) {
    state_ = State::stopped;
    why_stopped_ = why;
    queue_.clear();
    requests_.fail_all({why, "the coordinator has moved"});
    tasks_.cancel();
  }
  runtime::Task<> join() { return tasks_.join(); }

  State state() const { return state_; }
  /// The same broker leads on in a newer epoch: what was applied and who waits stay as they are.
  void raise_epoch(Epoch epoch) { log_->raise_epoch(options_.epoch = epoch); }
  const Machine& machine() const { return machine_; }
  /// Why the last load failed, until one succeeds.
  const std::optional<Error>& load_failure() const { return load_failure_; }
  /// From start() until it was active, with all attempts; nothing until then.
  std::optional<Duration> load_time() const { return load_time_; }
  std::optional<Instant> next_deadline() const {
    return state_ == State::active ? machine_.next_deadline() : std::nullopt;
  }
  /// COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR.
  Result<> check() const {
    if (state_ == State::active || (state_ == State::loading && MUTANT("L25"))) return {};
    if (state_ == State::stopped) return fail(why_stopped_, "this broker is not the coordinator");
    if (load_failure_) return fail(ErrorCode::not_coordinator, "the coordinator failed to load");
    return fail(ErrorCode::coordinator_load_in_progress, "the coordinator is loading");
  }

  /// Brings an input, waits for its answer. The caller keeps the actor alive meanwhile.
  runtime::Task<Result<Reply>> perform(Input input) {
    CO_TRY(check());
    const RequestId id = requests_.next_id();
    typename Requests<Reply>::Pending pending;
    requests_.open(id, pending);
    enqueue({id, std::move(input)});
    co_await pending.done.wait();
    requests_.close(id);
    if (!pending.result) co_return fail(ErrorCode::network_exception, "the caller was cancelled");
    co_return std::move(*pending.result);
  }

  /// Asks the machine a question. What the answer rests on may not be committed yet.
  template <class F>
  Result<std::invoke_result_t<F&, const Machine&>> ask(F question) const {
    TRY(check());
    return question(machine_);
  }
  /// Behind what is committed or was loaded: another coordinator may have acknowledged that.
  Offset settled_end() const { return std::max(log_->high_watermark(), loaded_end_); }
  /// Waits until `last` is committed. request_timed_out, or why it will never be.
  runtime::Task<Result<>> wait_committed(Offset last, Instant deadline) {
    Result<> committed;
    if (!log_->is_committed(last)) committed = co_await log_->wait_committed(last, deadline);
    CO_TRY(check());
    co_return committed;
  }

  /// An input nobody waits for.
  void inform(Input input) {
    if (state_ == State::active) enqueue({requests_.next_id(), std::move(input)});
  }
  /// Brings the deadlines that are due.
  void tick() {
    if (state_ != State::active || std::exchange(expiry_queued_, true)) return;
    inform([this](Machine& machine, RequestId, Now now, Random&) {
      expiry_queued_ = false;
      return machine.expire(now);
    });
  }

 private:
  struct Queued {
    RequestId id;
    Input input;
  };

  Now now() const { return options_.read_time(shard_.clock()); }

  runtime::Task<> load() {
    const Machine empty = machine_;
    const Instant began = shard_.clock().now();
    for (Duration pause = options_.load_pause;; pause = std::min(2 * pause, longest_load_pause)) {
      Replay replay(std::bind_front(&Machine::apply, &machine_), machine::ending(machine_));
      const auto end = co_await coordinator::load(*log_, replay, options_, shard_.clock());
      if (state_ == State::stopped) co_return;
      loaded_end_ = end.value_or(Offset(0));
      last_applied_ = loaded_end_ - 1;
      load_failure_ = end ? std::nullopt : std::optional(end.error());
      if (end) break;
      machine_ = empty;  // by the next time the cleaner may have taken away what cannot be read
      if (!co_await shard_.clock().sleep_for(pause)) co_return;
    }
    load_time_ = shard_.clock().now() - began;
    enqueue({requests_.next_id(), [this](Machine& machine, RequestId, Now now, Random&) {
               state_ = State::active;  // only now has the machine all that questions look at
               return machine.loaded(now);
             }});
  }

  void enqueue(Queued queued) {
    queue_.push_back(std::move(queued));
    if (std::exchange(running_, true)) return;
    tasks_.spawn(run());
  }

  runtime::Task<> run() {
    while (!queue_.empty()) {
      Queued next = std::move(queue_.front());
      queue_.pop_front();
      note_commits();
      Decision decision = next.input(machine_, next.id, now(), shard_.random());
      if (decision.any()) {
        const Result<Offset> first = co_await write(*log_, decision, now().wall, options_.codec);
        if (state_ == State::stopped) break;  // everyone has been answered
        if (first) {
          ASSERT(*first > last_applied_, "records are applied once, in the order of the log");
          last_applied_ = machine::apply_written(machine_, decision, *first);
        } else {
          refuse(decision, first.error());
        }
      }
      note_commits();
      deliver(std::move(decision));
    }
    running_ = false;
  }

  /// Before clients are told, who act on it at once.
  void note_commits() {
    if constexpr (std::is_void_v<Work>) {
      machine_.committed(log_->high_watermark(), now());
    } else {
      do_work_(machine_.committed(log_->high_watermark(), now()));
    }
    if (const auto next = next_deadline()) options_.deadline_moved(*next);
  }

  void refuse(Decision& decision, const Error& error) {
    logging::warn("coordinator append failed partition={} error={} reason={}", options_.partition,
                  to_string(error.code), error.why);
    Decision repair = machine_.refused(decision, error.code, now());
    requests_.fail_unwritten(decision, error);
    for (auto& answer : repair.answers) decision.answers.push_back(std::move(answer));
  }

  void deliver(Decision decision) {
    ASSERT(state_ != State::loading || MUTANT("L25"), "nothing is answered while loading");
    const Instant deadline = shard_.clock().now() + options_.commit_timeout;
    for (auto& answer : decision.answers) {
      if (answer.when == When::at_once || log_->is_committed(last_applied_)) {
        requests_.answer(answer.to, std::move(answer.reply));
      } else {
        requests_.answer_once({last_applied_, deadline}, answer.to, std::move(answer.reply));
      }
    }
    if (log_->is_committed(last_applied_)) return;
    if (!std::exchange(watching_, true)) tasks_.spawn(watch_commits());
  }

  /// Also for records without an answer that waits: the machine hears of their commit.
  runtime::Task<> watch_commits() {
    while (!log_->is_committed(last_applied_) || requests_.first_awaited()) {
      const Instant soon = now().instant + options_.commit_timeout;
      const auto next = requests_.first_awaited().value_or(AwaitedCommit{last_applied_, soon});
      const auto waited = co_await log_->wait_committed(next.last, next.deadline);
      if (state_ == State::stopped) break;
      if (!running_) note_commits();  // else run() does, between two inputs
      requests_.settle(log_->high_watermark(), waited, now().instant);
      if (!waited && waited.error().code != ErrorCode::request_timed_out) break;
    }
    watching_ = false;
  }

  runtime::Shard& shard_;
  std::unique_ptr<CoordinatorLog> log_;
  Machine machine_;
  ActorOptions options_;
  Worker do_work_;
  State state_ = State::loading;
  ErrorCode why_stopped_ = ErrorCode::not_coordinator;
  std::optional<Error> load_failure_;
  std::optional<Duration> load_time_;
  Offset loaded_end_{0};
  Offset last_applied_ = no_offset;
  std::deque<Queued> queue_;
  bool running_ = false;
  bool watching_ = false;
  bool expiry_queued_ = false;
  Requests<Reply> requests_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::coordinator
