// SPDX-License-Identifier: Apache-2.0
#include "scattered_read.hpp"

#include <algorithm>

#include <cairn/base/assert.hpp>

namespace cairn::broker {

runtime::Task<> Doorbell::wait() {
  runtime::Waiter waiter;
  waiter_ = &waiter;
  co_await waiter.suspend(runtime::Cancellation::ignored);
  waiter_ = nullptr;
}

runtime::Task<bool> Doorbell::wait_until(runtime::Clock& clock, Instant deadline) {
  runtime::Waiter waiter;
  waiter_ = &waiter;
  const runtime::Timer timer(clock, waiter, deadline);
  co_await waiter.suspend();
  waiter_ = nullptr;
  co_return waiter.why() == runtime::Wake::woken;
}

void RemoteProgress::add(const RemoteProgress& other) {
  ready_bytes += other.ready_bytes;
  is_ready |= other.is_ready;
  is_pending |= other.is_pending;
  is_downloading |= other.is_downloading;
  has_started |= other.has_started;
}

ScatteredRead::ScatteredRead(runtime::Shard& here, std::size_t sources, ReadWait wait)
    : here_(here), wait_(wait) {
  links_.reserve(sources);
}

void ScatteredRead::add(runtime::Shard& there, Open open) {
  ASSERT(links_.size() < links_.capacity(), "other shards refer to the links");
  Link& link = links_.emplace_back();
  link.there = &there;
  link.open = std::move(open);
  if (&there == &here_) return;  // opened in wait(), while the other shards work
  ++replies_due_;
  runtime::post(there, [this, &link] { link.there->tasks().start(serve(link)); });
}

/// On the source's shard. Its messages arrive in order, so the request outlives all of them.
runtime::Task<> ScatteredRead::serve(Link& link) {
  Doorbell doorbell;
  link.doorbell = &doorbell;
  std::unique_ptr<ReadSource> source = link.open();
  if (wait_.max_wait + wait_.remote_wait > Duration::zero()) source->watch(doorbell);
  for (bool is_reply = true; !link.has_round; is_reply = false) {
    runtime::post(here_, [this, &link, is_reply, readable = source->offer()]() mutable {
      link.readable = std::move(readable);
      is_reply ? note_reply() : changed_.ring();
    });
    co_await doorbell.wait();
  }
  for (;;) {
    co_await source->read(link.round.reads);
    if (link.round.is_last) break;
    link.has_round = false;
    runtime::post(here_, [this] { note_reply(); });
    while (!link.has_round) co_await doorbell.wait();
  }
  co_await source->finish(link.round.spare);
  source.reset();
  runtime::post(here_, [this] { note_reply(); });
}

void ScatteredRead::note_reply() {
  if (--replies_due_ == 0) changed_.ring();
}

runtime::Task<> ScatteredRead::wait_for_replies() {
  while (replies_due_ > 0) co_await changed_.wait();
}

runtime::Task<Duration> ScatteredRead::wait() {
  const bool may_wait = wait_.max_wait + wait_.remote_wait > Duration::zero();
  for (Link& link : links_) {
    if (link.there != &here_) continue;
    link.local = link.open();
    if (may_wait) link.local->watch(changed_);
  }
  if (replies_due_ > 0) co_await wait_for_replies();
  refresh_local();
  if (longest_wait() <= Duration::zero() || partitions() == 0) co_return Duration::zero();
  if (is_satisfied()) {
    if (remote().has_started) co_await await_cached();
    co_await gather(Duration::zero());
    co_return Duration::zero();
  }
  runtime::Clock& clock = here_.clock();
  const Instant began = clock.now();
  bool in_time = true;
  while (in_time && !is_satisfied()) {
    in_time = co_await changed_.wait_until(clock, began + longest_wait());
    refresh_local();
  }
  if (in_time) co_await gather(clock.now() - began);
  co_return clock.now() - began;
}

void ScatteredRead::refresh_local() {
  for (Link& link : links_) {
    if (link.local != nullptr) link.readable = link.local->offer();
  }
}

std::size_t ScatteredRead::partitions() const {
  std::size_t sum = 0;
  for (const Link& link : links_) sum += link.readable.partitions;
  return sum;
}

/// Empty if something is urgent.
std::optional<std::uint64_t> ScatteredRead::available() const {
  std::uint64_t sum = 0;
  for (const Link& link : links_) {
    if (link.readable.is_urgent) return std::nullopt;
    for (const replication::ReadOffer& offer : link.readable.offers) {
      sum += std::min<std::uint64_t>(offer.available, offer.limit);
    }
  }
  return sum;
}

RemoteProgress ScatteredRead::remote() const {
  RemoteProgress all;
  for (const Link& link : links_) all.add(link.readable.remote);
  return all;
}

/// Local records never wait for remote ones. Remote ones wait for each other, so that a consumer
/// takes all that was downloaded for it.
bool ScatteredRead::is_satisfied() const {
  const auto bytes = available();
  if (!bytes) return true;
  const RemoteProgress progress = remote();
  if (!progress.is_ready && !progress.is_pending) return *bytes >= wait_.min_bytes;
  return *bytes - progress.ready_bytes >= std::max<std::uint64_t>(wait_.min_bytes, 1) ||
         (progress.is_ready && !progress.is_downloading);
}

Duration ScatteredRead::longest_wait() const {
  const RemoteProgress progress = remote();
  if (progress.is_ready) return wait_.remote_wait;
  return progress.is_pending ? std::max(wait_.max_wait, wait_.remote_wait) : wait_.max_wait;
}

/// A slow consumer whose local partitions always have records would otherwise never find its remote
/// ones ready. This wait suffices for records in the cache.
runtime::Task<> ScatteredRead::await_cached() {
  const Instant deadline = here_.clock().now() + std::chrono::milliseconds(5);
  for (bool in_time = true; in_time && !remote().is_ready; refresh_local())
    in_time = co_await changed_.wait_until(here_.clock(), deadline);
}

/// Waits briefly for more data, as long as such waits have been useful on this connection.
runtime::Task<> ScatteredRead::gather(Duration waited) {
  const auto before = available();
  if (wait_.gather == nullptr || before.value_or(0) == 0 || remote().is_ready) co_return;
  if (!wait_.gather->should_wait(waited, before.value_or(0))) co_return;
  if (!co_await here_.clock().sleep_for(replication::FetchGather::moment)) co_return;
  refresh_local();
  wait_.gather->waited(available() > before);
}

runtime::Task<> ScatteredRead::read(ReadLimit limit) {
  std::vector<replication::ReadOffer> offers;
  for (std::size_t source = 0; source < links_.size() && !limit.reads_nothing; ++source) {
    for (replication::ReadOffer offer : links_[source].readable.offers) {
      offer.source = source;
      offers.push_back(offer);
    }
  }
  if (limit.max_records) replication::limit_records(offers, *limit.max_records);
  replication::ReadBudget budget(std::move(offers), links_.size());
  for (;;) {
    // Other responses are read meanwhile, so the memory left for this one changes with each wait.
    std::size_t max_bytes = limit.reads_nothing ? 0 : limit.max_bytes;
    if (limit.memory != nullptr && !limit.ignores_memory) {
      max_bytes = std::min(max_bytes, limit.memory->room());
    }
    const replication::ReadRound round = budget.next_round(max_bytes);
    if (limit.memory != nullptr) limit.memory->hold(budget.spent() + round.expected_bytes);
    co_await run_round(round);
    if (round.is_last) co_return;
    for (Link& link : links_) {
      for (const replication::PlannedRead& read : link.round.reads) budget.spend(read);
      link.round.reads.clear();
    }
  }
}

runtime::Task<> ScatteredRead::run_round(const replication::ReadRound& round) {
  for (const auto& read : round.reads) links_[read.source].round.reads.push_back(read);
  for (Link& link : links_) {
    if (link.local != nullptr || (link.round.reads.empty() && !round.is_last)) continue;
    link.round.is_last = round.is_last;
    link.round.spare = round.spare;
    ++replies_due_;
    runtime::post(*link.there, [&link] {
      link.has_round = true;
      link.doorbell->ring();
    });
  }
  for (Link& link : links_) {
    if (link.local == nullptr) continue;
    co_await link.local->read(link.round.reads);
    if (round.is_last) co_await link.local->finish(round.spare);
  }
  if (replies_due_ > 0) co_await wait_for_replies();
}

}  // namespace cairn::broker
