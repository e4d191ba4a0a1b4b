// SPDX-License-Identifier: Apache-2.0
#include "transaction_workload.hpp"

#include <cairn/base/log.hpp>

namespace cairn::simulation {

using namespace std::chrono_literals;
using runtime::Task;

namespace {

client::ClientOptions options_of(const TransactionStage& stage, std::string id) {
  client::ClientOptions options;
  options.bootstrap = stage.bootstrap;
  options.client_id = std::move(id);
  options.request_timeout = 5s;  // power loss is not noticed otherwise
  options.retry_backoff = 20ms;
  options.metadata_max_age = 10s;
  return options;
}

client::ConsumerOptions consumer_options(client::Isolation isolation, std::string group = "") {
  client::ConsumerOptions options;
  options.offset_reset = client::OffsetReset::earliest;
  options.isolation = isolation;
  options.group_id = std::move(group);
  options.auto_commit = false;
  options.max_poll_records = 10;
  return options;
}

/// Records what a consumer received.
void note_read(TransactionHistory& history, int consumer, int session,
               const std::vector<client::PolledRecords>& polled) {
  const std::uint64_t step = ++history.step;
  for (const client::PolledRecords& part : polled) {
    for (const record::RecordView& record : part.records) {
      history.polled.push_back({consumer, session, part.partition, record.offset,
                                std::string(as_text(*record.value)), step});
    }
  }
}

}  // namespace

TransactionalWorker::TransactionalWorker(world::Process& process, TransactionStage& stage,
                                         TransactionalPlan plan)
    : shard_(process.shard()),
      stage_(stage),
      plan_(std::move(plan)),
      client_(shard_, process.network(), options_of(stage, plan_.options.id), plan_.options),
      consumer_(shard_, process.network(), options_of(stage, plan_.options.id + "-inputs"),
                consumer_options(client::Isolation::read_committed, copying_group)) {}

void start_worker(world::Process& process, TransactionStage& stage, TransactionalPlan plan) {
  stage.running.insert(plan.owner);
  auto worker = std::make_shared<TransactionalWorker>(process, stage, std::move(plan));
  process.own(worker);  // its tasks may be killed anywhere
  process.shard().tasks().spawn(worker->run());
}

Task<> TransactionalWorker::run() {
  Next next = Next::take_over;
  if (copies() && !consumer_.assign(plan_.inputs)) next = Next::leave;
  while (next != Next::leave) {
    const Next after = next == Next::take_over ? co_await take_over() : co_await transact();
    next = after;
    co_await shard_.clock().sleep_for(plan_.pause);
    if (stage_.stop && next == Next::transaction) break;
  }
  const auto closed = co_await consumer_.close();
  static_cast<void>(closed);
  co_await client_.stop();
  stage_.running.erase(plan_.owner);
}

Task<TransactionalWorker::Next> TransactionalWorker::take_over() {
  const std::uint64_t invoked = ++stage_.history.step;
  const Verdict verdict = co_await client_.take_over();
  if (verdict == Verdict::unknown) co_return Next::take_over;
  if (verdict != Verdict::done) co_return Next::leave;
  const machine::Producer& given = client_.producer();
  stage_.history.grants.push_back(
      {plan_.options.id, plan_.owner, given.id, given.epoch, invoked, ++stage_.history.step});
  logging::debug("{} of owner {} is producer {} epoch {}", plan_.options.id, plan_.owner, given.id,
                 given.epoch);
  if (copies()) co_await rewind();
  co_return Next::transaction;
}

// ---- one transaction ----

Task<TransactionalWorker::Next> TransactionalWorker::transact() {
  TransactionHistory& history = stage_.history;
  attempt_ = history.attempts.size();
  history.attempts.push_back(
      {.id = plan_.options.id, .owner = plan_.owner, .begun = ++history.step});
  if (!co_await prepare()) co_return Next::transaction;
  Verdict verdict = co_await client_.begin();
  if (verdict == Verdict::unknown) co_return Next::take_over;
  if (verdict != Verdict::done) co_return Next::leave;
  verdict = co_await write();
  if (verdict == Verdict::done && copies()) {
    verdict = co_await client_.commit_offsets(copying_group, attempt().group_offsets);
  }
  logging::log(logging::Level::trace, "{} of owner {} has written {} records from {} on, epoch {}",
               plan_.options.id, plan_.owner, attempt().writes.size(),
               attempt().writes.front().value, client_.producer().epoch);
  // Sometimes the pause lasts until the transaction has timed out.
  if (!stage_.avoids_timeouts && random().chance(0.03)) {
    const std::int64_t longest = 3 * plan_.options.timeout.count() / 2;
    co_await shard_.clock().sleep_for(std::chrono::milliseconds(random().between(0, longest)));
  }
  if (verdict != Verdict::done || random().chance(0.2)) co_return co_await abort();
  co_return co_await commit();
}

/// False if there is nothing to write.
Task<bool> TransactionalWorker::prepare() {
  if (copies()) co_return co_await consume();
  make_up();
  co_return true;
}

void TransactionalWorker::plan_write(const TopicPartition& to) {
  attempt().writes.push_back(
      {to, fmt::format("{}/{}/{}", plan_.options.id, plan_.owner, next_value_++)});
}

void TransactionalWorker::make_up() {
  const std::uint64_t partitions = 1 + random().below(4);
  for (std::uint64_t i = 0; i < partitions; ++i) {
    const TopicPartition& to = plan_.outputs[random().below(plan_.outputs.size())];
    for (std::uint64_t left = 1 + random().below(3); left > 0; --left) plan_write(to);
  }
}

/// Adds one record, in any output partition, for each record that was read.
Task<bool> TransactionalWorker::consume() {
  const auto polled = co_await consumer_.poll(500ms);
  if (!polled) co_await rewind();
  if (!polled || polled->empty()) co_return false;
  // Other clients may have begun transactions since: the history's vectors have moved.
  note_read(stage_.history, plan_.owner, session_, *polled);
  for (const client::PolledRecords& part : *polled) {
    if (part.records.empty()) continue;
    attempt().group_offsets[part.partition] = part.next_offset;
    for (const record::RecordView& record : part.records) {
      attempt().reads.push_back(
          {part.partition, record.offset, std::string(as_text(*record.value))});
      plan_write(plan_.outputs[random().below(plan_.outputs.size())]);
    }
  }
  co_return !attempt().reads.empty();
}

/// In one or two rounds, each with one batch for each of its partitions.
Task<Verdict> TransactionalWorker::write() {
  const std::size_t all = attempt().writes.size();
  const std::size_t middle = random().chance(0.4) ? random().below(all) : 0;
  for (const auto& [first, last] : {std::pair(std::size_t{0}, middle), {middle, all}}) {
    std::map<TopicPartition, std::vector<std::size_t>> places;
    for (std::size_t i = first; i < last; ++i) places[attempt().writes[i].to].push_back(i);
    std::vector<TransactionalBatch> batches;
    for (const auto& [to, of] : places) {
      TransactionalBatch& batch = batches.emplace_back(TransactionalBatch{.to = to, .values = {}});
      for (const std::size_t i : of) batch.values.push_back(attempt().writes[i].value);
    }
    if (batches.empty()) continue;
    const Verdict verdict = co_await client_.write(batches);
    for (const TransactionalBatch& batch : batches) {
      if (batch.base_offset == no_offset) continue;
      std::int64_t delta = 0;
      for (const std::size_t i : places[batch.to]) {
        attempt().writes[i].offset = batch.base_offset + delta++;
      }
    }
    if (verdict != Verdict::done) co_return verdict;
  }
  co_return Verdict::done;
}

// ---- its end ----

Task<TransactionalWorker::Next> TransactionalWorker::commit() {
  attempt().commit_invoked = ++stage_.history.step;
  attempt().fate = Fate::unknown;
  const Ending ending = co_await client_.end(machine::Outcome::commit);
  ++stage_.history.step;
  if (ending.verdict == Verdict::done) {
    attempt().fate = Fate::committed;
    logging::log(logging::Level::trace, "{} of owner {} has committed", plan_.options.id,
                 plan_.owner);
    co_return Next::transaction;
  }
  const bool is_open = ending.verdict == Verdict::unknown || ending.may_have_happened;
  if (!is_open) attempt().fate = Fate::aborted;
  logging::debug("{} of owner {} has not committed: {}", plan_.options.id, plan_.owner,
                 is_open ? "unknown" : "rejected");
  if (ending.verdict == Verdict::fenced) co_return Next::leave;
  co_return Next::take_over;
}

Task<TransactionalWorker::Next> TransactionalWorker::abort() {
  const Ending ending = co_await client_.end(machine::Outcome::abort);
  if (ending.verdict == Verdict::fenced) co_return Next::leave;
  if (ending.verdict != Verdict::done) co_return Next::take_over;
  if (copies()) co_await rewind();
  co_return Next::transaction;
}

Task<> TransactionalWorker::rewind() {
  ++session_;
  for (;;) {
    const auto committed = co_await consumer_.committed(plan_.inputs);
    if (committed) {
      for (const TopicPartition& input : plan_.inputs) {
        const auto found = committed->find(input);
        const Offset from = found == committed->end() ? Offset(0) : found->second.offset;
        consumer_.seek(input, from);
        logging::log(logging::Level::trace, "{} of owner {} goes on at {} of {}", plan_.options.id,
                     plan_.owner, from, input);
      }
      co_return;
    }
    logging::debug("{} looks for its offsets again: {}", plan_.options.id,
                   committed.error().message());
    if (!co_await shard_.clock().sleep_for(100ms)) co_return;
  }
}

// ---- readers ----

Task<> follow_committed(runtime::Shard& shard, runtime::Network& network, TransactionStage& stage,
                        int id, std::vector<TopicPartition> partitions) {
  stage.running.insert(id);
  client::Consumer consumer(shard, network, options_of(stage, fmt::format("reader-{}", id)),
                            consumer_options(client::Isolation::read_committed));
  int session = 0;
  if (consumer.assign(partitions)) {
    while (!stage.stop) {
      const auto polled = co_await consumer.poll(500ms);
      if (polled) {
        note_read(stage.history, id, session, *polled);
      } else {
        ++session;
        co_await shard.clock().sleep_for(100ms);
      }
    }
  }
  const auto closed = co_await consumer.close();
  static_cast<void>(closed);
  stage.running.erase(id);
}

namespace {

Task<bool> read_whole(runtime::Shard& shard, runtime::Network& network, TransactionStage& stage,
                      std::vector<TopicPartition> partitions, client::Isolation isolation,
                      std::map<TopicPartition, FinalLog>& to) {
  client::Consumer consumer(shard, network, options_of(stage, "reader"),
                            consumer_options(isolation));
  const auto assigned = consumer.assign(partitions);
  const auto ends = co_await consumer.end_offsets(partitions);
  std::map<TopicPartition, Offset> missing;
  if (assigned && ends) {
    for (const auto& [partition, end] : *ends) {
      to[partition];
      if (end.offset > Offset(0)) missing[partition] = end.offset;
    }
  }
  const Instant deadline = shard.clock().now() + 2min;
  while (!missing.empty() && shard.clock().now() < deadline) {
    const auto polled = co_await consumer.poll(500ms);
    if (!polled) continue;
    for (const client::PolledRecords& part : *polled) {
      for (const record::RecordView& record : part.records) {
        to[part.partition][record.offset] = as_text(*record.value);
      }
    }
    std::erase_if(missing, [&](const auto& one) {
      const auto position = consumer.position(one.first);
      return position && *position >= one.second;
    });
  }
  const auto closed = co_await consumer.close();
  static_cast<void>(closed);
  co_return assigned&& ends&& missing.empty();
}

}  // namespace

Task<> read_everything(runtime::Shard& shard, runtime::Network& network, TransactionStage& stage,
                       std::vector<TopicPartition> partitions, std::vector<TopicPartition> copied,
                       bool& done) {
  TransactionHistory& history = stage.history;
  const bool committed = co_await read_whole(shard, network, stage, partitions,
                                             client::Isolation::read_committed, history.committed);
  const bool all = co_await read_whole(shard, network, stage, partitions,
                                       client::Isolation::read_uncommitted, history.uncommitted);
  client::Consumer consumer(shard, network, options_of(stage, "offsets"),
                            consumer_options(client::Isolation::read_committed, copying_group));
  const auto offsets = co_await consumer.committed(copied);
  if (offsets) {
    for (const auto& [partition, offset] : *offsets) {
      history.group_offsets[partition] = offset.offset;
    }
  }
  const auto closed = co_await consumer.close();
  static_cast<void>(closed);
  done = committed && all && offsets;
}

}  // namespace cairn::simulation
