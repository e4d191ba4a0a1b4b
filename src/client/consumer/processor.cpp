// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <deque>

#include <cairn/base/log.hpp>
#include <cairn/client/processor.hpp>

#include "errors.hpp"

namespace cairn::client {

namespace {

/// What a commit may meet while the group rebalances or its coordinator moves. The next poll() sets
/// it right: the member joins again, or is told what it has lost.
bool commits_later(ErrorCode code) {
  using enum ErrorCode;
  return passes(code) || code == rebalance_in_progress || code == illegal_generation ||
         code == unknown_member_id || code == stale_member_epoch;
}

/// What aborts a transaction, and may be over when its records are processed again.
bool begins_again(ErrorCode code) {
  using enum ErrorCode;
  switch (code) {
    case producer_fenced:  // the transaction's time was over
    case invalid_producer_epoch:
    case invalid_txn_state:
    case transaction_abortable:
    case out_of_order_sequence_number:
    case unknown_producer_id:
    case group_id_not_found:
      return true;
    default:
      return commits_later(code);
  }
}

}  // namespace

/// A lane is a partition's queue and the task that empties it, in order. Lanes run side by side.
class Processor::State : public RebalanceListener {
 public:
  State(runtime::Shard& shard, Consumer& consumer, Handler& handler, ProcessorOptions options)
      : shard_(shard),
        consumer_(consumer),
        handler_(handler),
        options_(options),
        backoff_(consumer.cluster().options()),
        tasks_(shard.context()) {}

  Result<> check() const;
  runtime::Task<Result<>> run();
  void stop() {
    stopping_ = true;
    consumer_.wakeup();
  }

  runtime::Task<> assigned(std::vector<TopicPartition> partitions) override;
  runtime::Task<> revoked(std::vector<TopicPartition> partitions) override;
  runtime::Task<> lost(std::vector<TopicPartition> partitions) override;

 private:
  struct Lane {
    std::deque<PolledRecords> queue;
    bool running = false;
    bool paused = false;
    bool abandoned = false;               // process no more
    std::optional<CommittedOffset> done;  // what may be committed
    Offset first;                         // of the transaction: read again if it is aborted
    runtime::Event ended;
  };

  runtime::Task<Result<>> loop();
  runtime::Task<Result<>> accept(std::vector<PolledRecords> polled);
  runtime::Task<> work(TopicPartition partition, std::shared_ptr<Lane> lane);
  runtime::Task<> finish(Lane& lane);
  /// What was processed.
  runtime::Task<Result<>> commit() {
    return is_transactional() ? commit_transaction() : commit_done();
  }
  runtime::Task<Result<>> commit_done();
  void take_back(const std::vector<PolledRecords>& polled);

  // exactly once
  bool is_transactional() const { return options_.guarantee == Guarantee::exactly_once; }
  runtime::Task<Result<>> take_over();
  runtime::Task<Result<>> begin_transaction();
  runtime::Task<Result<>> commit_transaction();
  runtime::Task<Result<>> commit_with_offsets();
  runtime::Task<Result<>> begin_again(Error why);
  runtime::Task<> halt();
  runtime::Task<Result<>> go_on();
  void fail_with(const Result<>& result);

  static CommittedOffset after(const PolledRecords& records) {
    return {records.next_offset, records.leader_epoch, ""};
  }

  runtime::Shard& shard_;
  Consumer& consumer_;
  Handler& handler_;
  ProcessorOptions options_;
  std::map<TopicPartition, std::shared_ptr<Lane>> lanes_;
  bool stopping_ = false;
  Result<> failure_;
  bool in_transaction_ = false;
  bool halted_ = false;  // lanes begin nothing new: the transaction is being ended
  Result<> trouble_;     // a handler's, in this transaction
  Backoff backoff_;      // since a transaction was last committed
  runtime::TaskGroup tasks_;
};

Processor::Processor(runtime::Shard& shard, Consumer& consumer, Handler& handler,
                     ProcessorOptions options)
    : state_(std::make_unique<State>(shard, consumer, handler, options)) {
  consumer_ = &consumer;
}
Processor::~Processor() = default;

Result<> Processor::subscribe(std::vector<std::string> topics) {
  TRY(state_->check());
  return consumer_->subscribe(std::move(topics), state_.get());
}
Result<> Processor::subscribe_pattern(std::string pattern) {
  TRY(state_->check());
  return consumer_->subscribe_pattern(std::move(pattern), state_.get());
}
runtime::Task<Result<>> Processor::run() { return state_->run(); }
void Processor::stop() { state_->stop(); }

Result<> Processor::State::check() const {
  constexpr auto bad = ErrorCode::invalid_config;
  if (consumer_.options().auto_commit) {
    return fail(bad, "a processor commits its own offsets: set auto_commit to false");
  }
  if (!is_transactional()) return {};
  if (!options_.producer) return fail(bad, "exactly-once needs a producer with a transactional_id");
  if (consumer_.options().isolation != Isolation::read_committed) {
    return fail(bad,
                "exactly-once processing needs isolation=read_committed to skip aborted records");
  }
  return {};
}

runtime::Task<Result<>> Processor::State::run() {
  Result<> result;
  if (is_transactional()) result = co_await take_over();
  if (result) result = co_await loop();
  stopping_ = true;
  for (auto& [partition, lane] : lanes_) {
    if (!result || !failure_) lane->abandoned = true;
  }
  for (auto& [partition, lane] : lanes_) co_await finish(*lane);
  const auto committed = co_await commit();
  const auto closed = co_await consumer_.close();
  co_await tasks_.join();
  if (!result) co_return result;
  if (!failure_) co_return failure_;
  if (!committed) co_return committed;
  co_return closed;
}

runtime::Task<Result<>> Processor::State::loop() {
  Instant next_commit = shard_.clock().now() + options_.commit_interval;
  while (!stopping_ && failure_) {
    const Duration left = next_commit - shard_.clock().now();
    CO_TRY(auto polled, co_await consumer_.poll(std::max(left, Duration::zero())));
    if (!polled.empty()) {
      CO_TRY(co_await accept(std::move(polled)));
    }
    if (shard_.clock().now() >= next_commit || !trouble_) {
      const auto committed = co_await commit();
      const bool later = !is_transactional() && commits_later(code_of(committed));
      if (!committed && !later) co_return committed;
      next_commit = shard_.clock().now() + options_.commit_interval;
    }
    if (co_await runtime::cancelled()) break;
  }
  co_return Result<>{};
}

runtime::Task<Result<>> Processor::State::accept(std::vector<PolledRecords> polled) {
  if (options_.guarantee == Guarantee::at_most_once) {
    CommittedOffsets offsets;
    for (const auto& records : polled) offsets[records.partition] = after(records);
    const auto committed = co_await consumer_.commit(std::move(offsets));
    if (!committed) {
      if (!commits_later(committed.error().code)) co_return committed;
      take_back(polled);
      co_await shard_.clock().sleep_for(consumer_.cluster().options().retry_backoff);
      co_return Result<>{};
    }
  }
  if (is_transactional()) {
    CO_TRY(co_await begin_transaction());
  }
  for (auto& records : polled) {
    const auto partition = records.partition;
    auto& lane = lanes_[partition];
    if (!lane) {
      lane = std::make_shared<Lane>();
      lane->first = records.records.front().offset;
    }
    lane->queue.push_back(std::move(records));
    if (lane->queue.size() >= options_.queued_polls) {
      lane->paused = true;
      consumer_.pause(partition);
    }
    if (!std::exchange(lane->running, true)) tasks_.spawn(work(partition, lane));
  }
  co_return Result<>{};
}

/// These records were not committed, so they must not be processed: they are read again, by whoever
/// has the partition then.
void Processor::State::take_back(const std::vector<PolledRecords>& polled) {
  for (const auto& records : polled) {
    consumer_.seek(records.partition, records.records.front().offset);
  }
}

runtime::Task<> Processor::State::work(TopicPartition partition, std::shared_ptr<Lane> lane) {
  while (!lane->queue.empty() && !lane->abandoned && failure_ && !halted_) {
    const PolledRecords records = std::move(lane->queue.front());
    lane->queue.pop_front();
    const auto processed = co_await handler_.process(records);
    if (!processed) {
      fail_with(processed);
      break;
    }
    if (options_.guarantee != Guarantee::at_most_once) lane->done = after(records);
    if (lane->paused && lane->queue.size() < options_.queued_polls && !lane->abandoned) {
      lane->paused = false;
      consumer_.resume(partition);
      consumer_.wakeup();
    }
  }
  lane->running = false;
  lane->ended.set();
}

runtime::Task<> Processor::State::finish(Lane& lane) {
  while (lane.running) {
    if (!co_await lane.ended.wait()) co_return;
  }
}

runtime::Task<Result<>> Processor::State::commit_done() {
  CommittedOffsets offsets;
  for (auto& [partition, lane] : lanes_) {
    if (lane->done) offsets[partition] = *std::exchange(lane->done, std::nullopt);
  }
  if (offsets.empty()) co_return Result<>{};
  auto committed = co_await consumer_.commit(offsets);
  if (!committed) {
    for (const auto& [partition, offset] : offsets) {  // with the next ones, if they still are ours
      const auto lane = lanes_.find(partition);
      if (lane != lanes_.end() && !lane->second->done) lane->second->done = offset;
    }
    logging::warn("commit of processed offsets failed: {} ({})", to_string(committed.error().code),
                  committed.error().message());
  }
  co_return committed;
}

runtime::Task<> Processor::State::assigned(std::vector<TopicPartition>) { co_return; }

runtime::Task<> Processor::State::revoked(std::vector<TopicPartition> partitions) {
  for (const auto& partition : partitions) {
    const auto lane = lanes_.find(partition);
    if (lane != lanes_.end()) co_await finish(*lane->second);
  }
  // If the commit fails it has said so, and the next owner reads these records again.
  const auto committed = co_await commit();
  if (is_transactional() && !committed && failure_) failure_ = committed;
  for (const auto& partition : partitions) lanes_.erase(partition);
}

runtime::Task<> Processor::State::lost(std::vector<TopicPartition> partitions) {
  for (const auto& partition : partitions) {
    const auto found = lanes_.find(partition);
    if (found == lanes_.end()) continue;
    const auto lane = found->second;
    lane->abandoned = true;
    lanes_.erase(found);
    co_await finish(*lane);
  }
  if (!in_transaction_) co_return;
  // It holds what was made of their records, and others make that again.
  const auto again = co_await begin_again(
      {ErrorCode::illegal_generation, "the group has rebalanced without this member"});
  if (!again && failure_) failure_ = again;
}

/// Exactly once a failure may be over when the transaction has been aborted.
void Processor::State::fail_with(const Result<>& result) {
  if (is_transactional()) {
    halted_ = true;
    if (trouble_) trouble_ = result;
  } else if (failure_) {
    failure_ = result;
  }
  consumer_.wakeup();
}

/// Before any offset is read: what a dead predecessor left open would hold them up.
runtime::Task<Result<>> Processor::State::take_over() {
  Backoff backoff(consumer_.cluster().options());
  Result<> taken;
  while (true) {
    taken = co_await options_.producer->init_transactions();
    if (taken || stopping_ || !passes(taken.error().code)) break;
    if (!co_await consumer_.cluster().pause(backoff)) break;
  }
  co_return taken;
}

runtime::Task<Result<>> Processor::State::begin_transaction() {
  if (in_transaction_) co_return Result<>{};
  CO_TRY(co_await take_over());
  CO_TRY(co_await options_.producer->begin());
  in_transaction_ = true;
  co_return Result<>{};
}

/// Lets every lane end what it is at: then what was written is what was made of the records read.
runtime::Task<> Processor::State::halt() {
  halted_ = true;
  for (auto& [partition, lane] : lanes_) co_await finish(*lane);
}

runtime::Task<Result<>> Processor::State::go_on() {
  halted_ = false;
  if (stopping_) co_return Result<>{};
  const bool has_work =
      std::ranges::any_of(lanes_, [](const auto& entry) { return !entry.second->queue.empty(); });
  if (!has_work) co_return Result<>{};
  CO_TRY(co_await begin_transaction());
  for (auto& [partition, lane] : lanes_) {
    if (!lane->queue.empty() && !std::exchange(lane->running, true)) {
      tasks_.spawn(work(partition, lane));
    }
  }
  co_return Result<>{};
}

runtime::Task<Result<>> Processor::State::commit_transaction() {
  if (!in_transaction_) co_return Result<>{};
  co_await halt();
  Result<> committed = trouble_;
  if (committed) committed = co_await commit_with_offsets();
  if (!committed) co_return co_await begin_again(committed.error());
  in_transaction_ = false;
  backoff_.reset();
  for (auto& [partition, lane] : lanes_) {
    if (lane->done) lane->first = std::exchange(lane->done, std::nullopt)->offset;
  }
  co_return co_await go_on();
}

runtime::Task<Result<>> Processor::State::commit_with_offsets() {
  Producer& producer = *options_.producer;
  CommittedOffsets offsets;
  for (const auto& [partition, lane] : lanes_) {
    if (lane->done) offsets[partition] = *lane->done;
  }
  CO_TRY(auto group, consumer_.group_metadata());
  CO_TRY(co_await producer.send_offsets(std::move(offsets), std::move(group)));
  auto committed = co_await producer.commit();
  while (!committed && producer.remedy() == Remedy::retry) {
    logging::warn("the outcome of a transaction is not known yet: {} ({})",
                  to_string(committed.error().code), committed.error().message());
    if (!co_await consumer_.cluster().pause(backoff_)) break;
    committed = co_await producer.commit();
  }
  co_return committed;
}

/// Aborts the transaction and goes back to where it began, unless that would not help.
runtime::Task<Result<>> Processor::State::begin_again(Error why) {
  co_await halt();
  Producer& producer = *options_.producer;
  auto aborted = co_await producer.abort();
  while (!aborted && producer.remedy() == Remedy::retry) {
    if (!co_await consumer_.cluster().pause(backoff_)) break;
    aborted = co_await producer.abort();
  }
  in_transaction_ = false;
  trouble_ = {};
  for (auto& [partition, lane] : lanes_) {
    lane->queue.clear();
    lane->done.reset();
    if (std::exchange(lane->paused, false)) consumer_.resume(partition);
    consumer_.seek(partition, lane->first);
  }
  if (!aborted) co_return aborted;
  if (!begins_again(why.code)) co_return std::unexpected(why);
  logging::warn("a transaction was aborted, and its records are processed again: {} ({})",
                to_string(why.code), why.message());
  static_cast<void>(co_await consumer_.cluster().pause(backoff_));
  halted_ = false;
  co_return Result<>{};
}

}  // namespace cairn::client
