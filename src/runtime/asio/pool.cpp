// SPDX-License-Identifier: Apache-2.0
#include "pool.hpp"

#include <algorithm>
#include <system_error>

#include <cairn/log/write_overlap.hpp>

namespace cairn::runtime::asio {

Pool::Pool(int flushes, int bulk_reads) : state_(std::make_unique<State>(flushes, bulk_reads)) {}
Pool::~Pool() = default;

Pool::State::State(int flushes, int bulk_reads, Threads threads)
    : prompt_{.most = flushes + bulk_reads + 1},
      commits_{.most = std::min(flushes, log::most_overlapping_writes)},
      flushes_{.most = flushes},
      bulk_{.most = bulk_reads},
      most_threads_(static_cast<std::size_t>(prompt_.most + commits_.most + releases_.most)) {
  threads_.reserve(most_threads_);
  // Only a slow device has several journal writes in flight, so their threads start on demand.
  const int first_threads = threads == Threads::at_once ? prompt_.most + releases_.most + 1 : 1;
  while (std::cmp_less(threads_.size(), first_threads))
    threads_.push_back(start_required_thread([this] { work(); }));
}

Pool::State::~State() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  arrived_.notify_all();
  flushed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

Pool::State& Pool::State::sibling(std::size_t number) {
  if (number == 0) return *this;
  const std::lock_guard lock(mutex_);
  std::unique_ptr<State>& found = siblings_[number];
  if (!found) found = std::make_unique<State>(flushes_.most, bulk_.most, Threads::on_demand);
  return *found;
}

/// The pool's threads start one another, so a shard never pays for it.
void Pool::State::keep_spare_thread() {
  if (stopping_ || busy_threads_ < threads_.size() || threads_.size() >= most_threads_) return;
  try {
    threads_.push_back(start_job_thread([this] { work(); }));
  } catch (const std::system_error& error) {
    most_threads_ = threads_.size();
    logging::warn("cannot start another thread for a log directory: {}", error.what());
  }
}

void Pool::State::submit(Job& job, JobKind kind) {
  {
    const std::lock_guard lock(mutex_);
    if (kind == JobKind::bulk && bulk_.jobs.empty()) bulk_since_ = Clock::now();
    line_of(kind).jobs.push_back(&job);
  }
  arrived_.notify_one();
}

/// Under a limit on threads, such as a container's, the work shares the line of releases, which
/// also runs one job at a time.
void Pool::State::submit(Job& job, Work work) {
  if (!work_threads_.at(static_cast<std::size_t>(work)).submit(job)) submit(job, JobKind::release);
}

Pool::State::Line& Pool::State::line_of(JobKind kind) {
  switch (kind) {
    case JobKind::prompt:
      return prompt_;
    case JobKind::commit:
      return commits_;
    case JobKind::flush:
      return flushes_;
    case JobKind::bulk:
      return bulk_;
    case JobKind::release:
      return releases_;
  }
  return prompt_;
}

/// Whoever may start and matters most.
Pool::State::Line* Pool::State::next_line() {
  for (Line* line : {&prompt_, &commits_, &flushes_, &bulk_, &releases_}) {
    if (line->may_start() && !(line == &bulk_ && bulk_is_held())) return line;
  }
  return nullptr;
}

bool Pool::State::bulk_is_held() const {
  if (stopping_ || !flushes_often()) return false;
  return bulk_.running > 0 || (is_flushing() && Clock::now() < bulk_since_ + patience);
}

void Pool::State::let_flushes_pass() {
  std::unique_lock lock(mutex_);
  if (!flushes_often()) return;
  ++reads_without_flush_;
  flushed_.wait_for(lock, patience, [this] { return stopping_ || !is_flushing(); });
}

bool Pool::State::has_flushed_recently() {
  const std::lock_guard lock(mutex_);
  return !stopping_ && last_flush_ > Clock::now() - std::chrono::seconds(1);
}

void Pool::State::note_start(const Line& line) {
  if (&line == &flushes_ || &line == &commits_) {
    reads_without_flush_ = 0;
    last_flush_ = Clock::now();
  }
  if (&line != &bulk_) return;
  bulk_since_ = Clock::now();
  if (flushes_often()) ++reads_without_flush_;
}

void Pool::State::work() {
  std::unique_lock lock(mutex_);
  for (;;) {
    Line* const line = next_line();
    if (line == nullptr) {
      if (stopping_) return;  // and nothing is left
      if (bulk_.may_start() && bulk_.running == 0) {
        arrived_.wait_until(lock, bulk_since_ + patience);
      } else {
        arrived_.wait(lock);
      }
      continue;
    }
    Job& job = *line->jobs.front();
    line->jobs.pop_front();
    ++line->running;
    ++busy_threads_;
    keep_spare_thread();
    note_start(*line);
    if (next_line() != nullptr) arrived_.notify_one();
    lock.unlock();
    run_job(job);
    lock.lock();
    --line->running;
    --busy_threads_;
    if ((line == &flushes_ || line == &commits_) && !is_flushing()) flushed_.notify_all();
  }
}

}  // namespace cairn::runtime::asio
