// SPDX-License-Identifier: Apache-2.0
// A Processor that copies partition 0 to partition 1 exactly once.
// tests/features/transactions/exactly_once_test.py covers real groups and killed processes.
#include <cairn/client/processor.hpp>

#include "consuming.hpp"
#include "fake_transactions.hpp"

namespace cairn::client {
namespace exactly_once_test {

using namespace testing;
using Strings = std::vector<std::string>;

struct Copy : Handler {
  explicit Copy(Producer& to) : producer(to) {}

  Task<Result<>> process(const PolledRecords& records) override {
    if (records.partition != part(0)) co_return Result<>{};
    for (const auto& record : records.records) {
      if (fails_at && as_text(*record.value) == *fails_at) {
        const auto code = lasts ? ErrorCode::invalid_record : ErrorCode::request_timed_out;
        if (!lasts) fails_at.reset();
        co_return fail(code, "the handler refused");
      }
      ProducerRecord out;
      out.topic = FakeCluster::topic;
      out.partition = PartitionIndex(1);
      out.value = record.value;
      CO_TRY(co_await producer.send(out));
    }
    co_return Result<>{};
  }

  Producer& producer;
  std::optional<std::string> fails_at;
  bool lasts = false;
};

struct Copying {
  explicit Copying(Stage& stage)
      : transactions(stage.cluster, 2),
        producer(stage.shard, stage.cluster, quick_client(), producer_options()),
        copy(producer),
        consumer(stage.shard, stage.cluster, quick_client(), consumer_options()),
        processor(stage.shard, consumer, copy,
                  {.guarantee = Guarantee::exactly_once,
                   .commit_interval = 100ms,
                   .producer = &producer}),
        clock(stage.shard.clock()),
        tasks(stage.shard.context()) {
    EXPECT_TRUE(processor.subscribe({FakeCluster::topic}));
    stage.group.put(0, 40);
  }
  static ProducerOptions producer_options() {
    ProducerOptions options;
    options.transactional_id = "id";
    return options;
  }
  static ConsumerOptions consumer_options() {
    auto options = grouped();
    options.auto_commit = false;
    options.isolation = Isolation::read_committed;
    options.max_poll_records = 7;
    return options;
  }
  void start() { tasks.spawn(run()); }
  Task<> run() {
    result = co_await processor.run();
    ended = true;
  }
  Task<> stop() {
    processor.stop();
    co_await tasks.join();
    static_cast<void>(co_await producer.close(clock.now() + 1s));
  }
  bool is_done() { return transactions.committed(1).size() >= 40; }
  std::int64_t offset() { return transactions.offsets[fmt::format("{} 0", FakeGroup::id)]; }

  FakeTransactions transactions;
  Producer producer;
  Copy copy;
  Consumer consumer;
  Processor processor;
  runtime::Clock& clock;
  Result<> result;
  bool ended = false;
  runtime::TaskGroup tasks;
};

Task<> together(Stage& stage) {
  Copying copying(stage);
  copying.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return copying.is_done(); }));
  EXPECT_EQ(copying.offset(), 40);
  EXPECT_EQ(copying.transactions.committed(1), numbered(0, 0, 40));
  EXPECT_EQ(stage.cluster.count(protocol::ApiKey::offset_commit), 0);
  co_await copying.stop();
  EXPECT_TRUE(copying.result);
}
TEST(ExactlyOnce, commits_offsets_with_what_was_written) { on_stage(2, together); }

/// The group coordinator, the transaction coordinator or a leader rejects `step` twice.
template <ErrorCode code>
Task<> spoiled(Stage& stage, std::string step) {
  Copying copying(stage);
  int refused = 0;
  copying.transactions.refuse = [&](const std::string& note) -> std::optional<ErrorCode> {
    return note.starts_with(step) && ++refused <= 2 ? std::optional(code) : std::nullopt;
  };
  copying.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return copying.is_done(); }));
  EXPECT_EQ(copying.transactions.committed(1), numbered(0, 0, 40));
  EXPECT_GE(copying.transactions.count("end abort/5"), 1);
  co_await copying.stop();
  EXPECT_TRUE(copying.result);
}
TEST(ExactlyOnce, reads_again_what_was_in_an_aborted_transaction) {
  using enum ErrorCode;
  on_stage(2, [](Stage& stage) { return spoiled<illegal_generation>(stage, "offsets"); });
  on_stage(2, [](Stage& stage) { return spoiled<invalid_txn_state>(stage, "end commit"); });
  on_stage(2, [](Stage& stage) { return spoiled<transaction_abortable>(stage, "produce"); });
}

Task<> handler_passes(Stage& stage) {
  Copying copying(stage);
  copying.copy.fails_at = "0:17";
  copying.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return copying.is_done(); }));
  EXPECT_EQ(copying.transactions.committed(1), numbered(0, 0, 40));
  co_await copying.stop();
  EXPECT_TRUE(copying.result);
}
TEST(ExactlyOnce, goes_on_after_a_handlers_error_that_passes) { on_stage(2, handler_passes); }

Task<> handler_fails(Stage& stage) {
  Copying copying(stage);
  copying.copy.fails_at = "0:17";
  copying.copy.lasts = true;
  copying.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return copying.ended; }));
  EXPECT_EQ(code_of(copying.result), ErrorCode::invalid_record);
  const auto committed = copying.transactions.committed(1);
  EXPECT_EQ(committed, numbered(0, 0, static_cast<int>(copying.offset())));
  co_await copying.stop();
}
TEST(ExactlyOnce, ends_with_a_handlers_error_that_does_not) { on_stage(2, handler_fails); }

Task<> replaced(Stage& stage) {
  Copying copying(stage);
  copying.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return copying.is_done(); }));
  copying.transactions.bump();
  copying.transactions.bump();  // another producer takes the transactional ID
  stage.group.put(0, 5);
  EXPECT_TRUE(co_await stage.eventually([&] { return copying.ended; }));
  EXPECT_EQ(code_of(copying.result), ErrorCode::producer_fenced);
  EXPECT_EQ(copying.transactions.committed(1).size(), 40U);
  co_await copying.stop();
}
TEST(ExactlyOnce, ends_once_another_has_its_transactional_id) { on_stage(2, replaced); }

Task<> options(Stage& stage) {
  Producer producer(stage.shard, stage.cluster, quick_client(), Copying::producer_options());
  Copy copy(producer);
  auto reading = Copying::consumer_options();
  Consumer committed(stage.shard, stage.cluster, quick_client(), reading);
  reading.isolation = Isolation::read_uncommitted;
  Consumer uncommitted(stage.shard, stage.cluster, quick_client(), reading);
  const auto allowed = [&](Consumer& consumer, Producer* with) {
    ProcessorOptions chosen;
    chosen.guarantee = Guarantee::exactly_once;
    chosen.producer = with;
    Processor processor(stage.shard, consumer, copy, chosen);
    return code_of(processor.subscribe({FakeCluster::topic}));
  };
  EXPECT_EQ(allowed(committed, nullptr), ErrorCode::invalid_config);
  EXPECT_EQ(allowed(uncommitted, &producer), ErrorCode::invalid_config);
  co_return;
}
TEST(ExactlyOnce, needs_a_producer_and_reads_what_is_committed) { on_stage(1, options); }

}  // namespace exactly_once_test
}  // namespace cairn::client
