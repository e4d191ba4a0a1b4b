// SPDX-License-Identifier: Apache-2.0
// Threads for file operations that block. Flushes and bulk reads take at most so many threads each,
// so that appends and everybody else's reads always find one.
// Somebody waits for a flush, and on one disk it queues behind what is being read: so bulk reads
// let flushes go first for a moment, and where flushes come again and again they read one at a
// time. One further thread frees the blocks of removed files, and each kind of Work has a
// WorkThread. Owner: asio::Pool, which outlives every task that submits.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include <cairn/runtime/asio.hpp>

#include "work_thread.hpp"

namespace cairn::runtime::asio {

enum class JobKind { prompt, commit, flush, bulk, release };

class Pool::State {
 public:
  enum class Threads { at_once, on_demand };

  State(int flushes, int bulk_reads, Threads threads = Threads::at_once);
  ~State();

  /// This pool for 0. Any other number is a pool with the same limits and threads of its own.
  State& sibling(std::size_t number);

  void submit(Job& job, JobKind kind);
  void submit(Job& job, Work work);
  /// Of a bulk read, between two pieces: returns once no flush runs, or when it has waited enough.
  void let_flushes_pass();
  /// Whether flushes come again and again: then bulk reads go one at a time, in small pieces.
  bool flushes_often() const { return reads_without_flush_ < undisturbed_after; }
  /// Whether a flush began within the last second. False once the pool stops.
  bool has_flushed_recently();

 private:
  static constexpr int undisturbed_after = 64;  // pieces of bulk reads in a row without a flush
  using Clock = std::chrono::steady_clock;
  static constexpr Clock::duration patience = std::chrono::milliseconds(10);  // of a bulk read

  struct Line {
    std::deque<Job*> jobs = {};
    int running = 0;
    int most = 0;  // at the same time

    bool may_start() const { return !jobs.empty() && running < most; }
  };

  void keep_spare_thread();
  void work();
  bool is_flushing() const { return commits_.running + flushes_.running > 0; }
  bool bulk_is_held() const;
  void note_start(const Line& line);
  Line& line_of(JobKind kind);
  Line* next_line();

  std::mutex mutex_;
  std::condition_variable arrived_;
  std::condition_variable flushed_;  // none runs
  Line prompt_;
  Line commits_;  // journal writes, which must not queue behind flushes of whole segments
  Line flushes_;
  Line bulk_;
  Line releases_{.most = 1};
  Clock::time_point last_flush_ = Clock::time_point::min();
  Clock::time_point bulk_since_;  // the first of them waits
  std::atomic<int> reads_without_flush_ = undisturbed_after;
  bool stopping_ = false;
  std::size_t most_threads_;
  std::size_t busy_threads_ = 0;
  std::vector<std::thread> threads_;
  std::array<WorkThread, kinds_of_work> work_threads_;
  std::map<std::size_t, std::unique_ptr<State>> siblings_;
};

/// Where the operations of a Disk and of its files run.
struct Placement {
  Context& context;
  Pool::State& pool;
  std::function<bool()> needs_pool = {};  // see Isolation

  bool allows_inline() const { return !needs_pool || !needs_pool(); }
};

/// Runs f() on the pool; the task resumes on its own context with what f returned. `kind` is a
/// JobKind or a kind of Work.
template <class Kind, class F>
Task<std::invoke_result_t<F&>> run_on_pool(Context& context, Pool::State& pool, Kind kind, F f) {
  struct Call final : Job {
    explicit Call(F& f) : function(f) {}
    void run() override { result.emplace(function()); }
    F& function;
    std::optional<std::invoke_result_t<F&>> result;
  };
  Call call(f);
  call.context = &context;
  pool.submit(call, kind);
  co_await call.waiter.suspend(Cancellation::ignored);
  co_return std::move(*call.result);
}

/// Runs f() on the pool, and no task waits for it.
template <class F>
void run_detached(Pool::State& pool, JobKind kind, F f) {
  struct Call final : Job {
    explicit Call(F f) : function(std::move(f)) {}
    void run() override {
      function();
      delete this;
    }
    F function;
  };
  pool.submit(*new Call(std::move(f)), kind);
}

/// Runs an f() that is usually fast: inline if that is allowed, else on the pool.
template <class F>
Task<std::invoke_result_t<F&>> run_promptly(const Placement& placement, F f) {
  if (placement.allows_inline()) co_return f();
  co_return co_await run_on_pool(placement.context, placement.pool, JobKind::prompt, std::move(f));
}

}  // namespace cairn::runtime::asio
