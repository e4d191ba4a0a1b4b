// SPDX-License-Identifier: Apache-2.0
// Transactions of a Producer against a coordinator that speaks both versions of the protocol.
#include <gtest/gtest.h>

#include <cairn/client/producer.hpp>

#include "consuming.hpp"
#include "fake_transactions.hpp"

namespace cairn::client {
namespace transactional_producer_test {

using namespace testing;
using Strings = std::vector<std::string>;

struct Scene {
  Scene(Stage& stage, std::int16_t version)
      : shard(stage.shard),
        transactions(stage.cluster, version),
        producer(stage.shard, stage.cluster, client_options(), options()) {}
  static ClientOptions client_options() {
    auto out = quick_client();
    out.api_timeout = 500ms;
    return out;
  }
  static ProducerOptions options() {
    ProducerOptions out;
    out.transactional_id = "id";
    out.linger = Duration::zero();
    out.delivery_timeout = seconds(10);
    return out;
  }
  Task<Result<Delivery>> send(std::string value, std::int32_t partition = 0) {
    ProducerRecord record;
    record.topic = FakeCluster::topic;
    record.partition = PartitionIndex(partition);
    record.value = as_bytes(value);
    co_return co_await producer.send(record);
  }
  /// A transaction of one record.
  Task<Result<>> write(std::string value) {
    CO_TRY(co_await producer.begin());
    CO_TRY(co_await send(value));
    co_return co_await producer.commit();
  }
  Task<Result<>> close() { return producer.close(shard.clock().now() + 5s); }
  int count(const std::string& note) const { return transactions.count(note); }

  runtime::Shard& shard;
  FakeTransactions transactions;
  Producer producer;
};

/// Runs a test's body with either version of the protocol.
using Body = std::function<Task<>(Scene&)>;
void in_version(std::int16_t version, const Body& body) {
  struct Run {
    static Task<> all(Stage& stage, std::int16_t spoken, Body test) {
      Scene scene(stage, spoken);
      co_await test(scene);
      static_cast<void>(co_await scene.close());
    }
  };
  on_stage(2, [&](Stage& stage) { return Run::all(stage, version, body); });
}
void in_both(const Body& body) {
  for (const std::int16_t version : {1, 2}) {
    SCOPED_TRACE(::testing::Message() << "transaction.version " << version);
    in_version(version, body);
  }
}

Task<> all_or_nothing(Scene& scene) {
  EXPECT_TRUE(co_await scene.write("a"));
  EXPECT_TRUE(co_await scene.producer.begin());
  EXPECT_TRUE(co_await scene.send("b", 0));
  EXPECT_TRUE(co_await scene.send("c", 1));
  EXPECT_TRUE(co_await scene.producer.flush());
  EXPECT_TRUE(co_await scene.producer.abort());
  EXPECT_TRUE(co_await scene.producer.begin());
  EXPECT_TRUE(co_await scene.send("d", 0));
  EXPECT_TRUE(co_await scene.send("e", 1));
  EXPECT_TRUE(co_await scene.producer.commit());
  EXPECT_EQ(scene.transactions.committed(0), (Strings{"a", "d"}));
  EXPECT_EQ(scene.transactions.committed(1), (Strings{"e"}));
}
TEST(TransactionalProducer, records_count_together_or_not_at_all) { in_both(all_or_nothing); }

Task<> newer(Scene& scene) {
  EXPECT_TRUE(co_await scene.write("a"));
  EXPECT_TRUE(co_await scene.write("b"));
  EXPECT_EQ(scene.transactions.notes,
            (Strings{"init/5", "produce/13", "end commit/5", "produce/13", "end commit/5"}));
}
TEST(TransactionalProducer, leaves_it_to_brokers_in_version_2_to_add_partitions) {
  in_version(2, newer);
}

Task<> older(Scene& scene) {
  EXPECT_TRUE(co_await scene.write("a"));
  EXPECT_TRUE(co_await scene.write("b"));
  EXPECT_EQ(scene.transactions.notes, (Strings{"init/5", "add/3", "produce/11", "end commit/4",
                                               "add/3", "produce/11", "end commit/4"}));
}
TEST(TransactionalProducer, adds_partitions_itself_in_version_1) { in_version(1, older); }

Task<> offsets(Scene& scene) {
  const TopicPartition from{FakeCluster::topic, PartitionIndex(1)};
  GroupMetadata group;
  group.group_id = "g";
  for (const bool commits : {false, true}) {
    EXPECT_TRUE(co_await scene.producer.begin());
    CommittedOffsets read{{from, {Offset(commits ? 5 : 3), no_epoch, ""}}};
    EXPECT_TRUE(co_await scene.producer.send_offsets(read, group));
    if (commits) {
      EXPECT_TRUE(co_await scene.producer.commit());
    } else {
      EXPECT_TRUE(co_await scene.producer.abort());
      EXPECT_TRUE(scene.transactions.offsets.empty());
    }
  }
  EXPECT_EQ(scene.transactions.offsets["g 1"], 5);
}
TEST(TransactionalProducer, commits_offsets_with_the_records) { in_both(offsets); }

Task<> empty(Scene& scene) {
  EXPECT_TRUE(co_await scene.producer.begin());
  EXPECT_TRUE(co_await scene.producer.commit());
  EXPECT_TRUE(co_await scene.producer.begin());
  EXPECT_TRUE(co_await scene.producer.abort());
  EXPECT_EQ(scene.transactions.notes, Strings{"init/5"});
}
TEST(TransactionalProducer, does_not_speak_of_empty_transactions) { in_both(empty); }

/// Loses the response, the request or, briefly, the coordinator.
Task<> lost_responses(Scene& scene) {
  scene.transactions.lose = {"end commit/4", "end commit/5"};
  EXPECT_TRUE(co_await scene.write("a"));
  int refused = 0;
  scene.transactions.refuse = [&](const std::string& note) -> std::optional<ErrorCode> {
    if (note.starts_with("produce") || ++refused % 3 == 0) return std::nullopt;
    return refused % 2 == 0 ? ErrorCode::not_coordinator : ErrorCode::concurrent_transactions;
  };
  EXPECT_TRUE(co_await scene.write("b"));
  EXPECT_TRUE(co_await scene.write("c"));
  EXPECT_EQ(scene.transactions.committed(0), (Strings{"a", "b", "c"}));
}
TEST(TransactionalProducer, retries_requests_without_a_response) { in_both(lost_responses); }

/// Under any mix of lost responses, retriable errors and abortable errors, the committed records
/// appear exactly once and in order, and no others appear.
Task<> faults(Scene& scene, std::uint64_t seed) {
  Random random(seed);
  using enum ErrorCode;
  constexpr ErrorCode passing[] = {not_coordinator, concurrent_transactions, request_timed_out,
                                   coordinator_load_in_progress, not_leader_or_follower};
  scene.transactions.loses = [&] { return random.below(12) == 0; };
  scene.transactions.refuse = [&](const std::string& note) -> std::optional<ErrorCode> {
    if (random.below(6) == 0) return passing[random.below(std::size(passing))];
    const bool ends = note.starts_with("end") || note.starts_with("init");
    return !ends && random.below(20) == 0 ? std::optional(transaction_abortable) : std::nullopt;
  };
  Strings expected[2];
  for (int i = 0; i < 60; i++) {
    const auto begun = co_await scene.producer.begin();
    EXPECT_TRUE(begun) << "seed " << seed;
    if (!begun) co_return;
    Strings sent[2];
    for (auto left = random.below(6); left > 0; left--) {
      const auto partition = static_cast<std::int32_t>(random.below(2));
      const auto value = fmt::format("{}-{}", i, left);
      if (co_await scene.send(value, partition)) sent[partition].push_back(value);
      if (random.below(3) == 0) co_await scene.shard.clock().sleep_for(1ms);
    }
    const bool wanted = random.below(5) > 0;
    if (wanted && co_await scene.producer.commit()) {
      for (const int p : {0, 1}) std::ranges::copy(sent[p], back_inserter(expected[p]));
    } else {
      EXPECT_TRUE(!wanted || scene.producer.remedy() == Remedy::abort) << "seed " << seed;
      EXPECT_TRUE(co_await scene.producer.abort()) << "seed " << seed;
    }
  }
  EXPECT_FALSE(expected[0].empty());
  for (const int p : {0, 1}) {
    EXPECT_EQ(scene.transactions.committed(p), expected[p]) << "seed " << seed;
  }
  scene.transactions.loses = nullptr;
  scene.transactions.refuse = nullptr;
}
TEST(TransactionalProducer, commits_once_and_in_order_whatever_fails) {
  for (std::uint64_t seed = 0; seed < 6; seed++) {
    in_both([seed](Scene& scene) { return faults(scene, seed); });
  }
}

Task<> unknown(Scene& scene) {
  bool away = true;
  scene.transactions.refuse = [&](const std::string& note) -> std::optional<ErrorCode> {
    if (!away || !note.starts_with("end")) return std::nullopt;
    return ErrorCode::coordinator_not_available;
  };
  EXPECT_EQ(code_of(co_await scene.write("a")), ErrorCode::coordinator_not_available);
  EXPECT_EQ(scene.producer.remedy(), Remedy::retry);
  EXPECT_EQ(code_of(co_await scene.producer.abort()), ErrorCode::invalid_txn_state);
  EXPECT_EQ(code_of(co_await scene.producer.begin()), ErrorCode::invalid_txn_state);
  away = false;
  EXPECT_TRUE(co_await scene.producer.commit());
  EXPECT_EQ(scene.transactions.committed(0), Strings{"a"});
}
TEST(TransactionalProducer, only_another_commit_resolves_an_unknown_outcome) { in_both(unknown); }

Task<> refused(Scene& scene) {
  EXPECT_TRUE(co_await scene.write("a"));
  scene.transactions.refuse = [&](const std::string& note) -> std::optional<ErrorCode> {
    if (!note.starts_with("produce")) return std::nullopt;
    return ErrorCode::message_too_large;
  };
  EXPECT_EQ(code_of(co_await scene.write("b")), ErrorCode::message_too_large);
  EXPECT_EQ(scene.producer.remedy(), Remedy::abort);
  EXPECT_EQ(code_of(co_await scene.send("c")), ErrorCode::message_too_large);
  scene.transactions.refuse = nullptr;
  EXPECT_TRUE(co_await scene.producer.abort());
  EXPECT_EQ(scene.count("end abort/4") + scene.count("end abort/5"), 1);
  EXPECT_TRUE(co_await scene.write("d"));
  EXPECT_EQ(scene.transactions.committed(0), (Strings{"a", "d"}));
}
TEST(TransactionalProducer, a_record_that_fails_lets_its_transaction_only_be_aborted) {
  in_both(refused);
}

Task<> unclear_end(Scene& scene) {
  int rejections = 2;
  scene.transactions.refuse = [&](const std::string& note) -> std::optional<ErrorCode> {
    if (!note.starts_with("end") || rejections-- <= 0) return std::nullopt;
    return ErrorCode::unknown_server_error;
  };
  EXPECT_TRUE(co_await scene.write("a"));
  scene.transactions.refuse = nullptr;
  EXPECT_EQ(scene.count("end commit/4") + scene.count("end commit/5"), 3);
  EXPECT_EQ(scene.transactions.committed(0), Strings{"a"});
}
TEST(TransactionalProducer, repeats_a_commit_that_meets_an_unknown_error_R7) {
  in_both(unclear_end);
}

/// The coordinator may have added the partition even though no record was written to it.
Task<> all_refused(Scene& scene) {
  scene.transactions.refuse = [&](const std::string& note) -> std::optional<ErrorCode> {
    if (!note.starts_with("produce")) return std::nullopt;
    return ErrorCode::message_too_large;
  };
  EXPECT_FALSE(co_await scene.write("a"));
  scene.transactions.refuse = nullptr;
  EXPECT_TRUE(co_await scene.producer.abort());
  EXPECT_EQ(scene.count("end abort/4") + scene.count("end abort/5"), 1);
}
TEST(TransactionalProducer, ends_a_transaction_whose_records_were_all_refused_R9) {
  in_both(all_refused);
}

Task<> not_taken(Scene& scene) {
  EXPECT_TRUE(co_await scene.producer.begin());
  EXPECT_TRUE(co_await scene.send("a"));
  EXPECT_EQ(code_of(co_await scene.send(std::string(2 << 20, 'x'))), ErrorCode::message_too_large);
  EXPECT_EQ(code_of(co_await scene.producer.commit()), ErrorCode::message_too_large);
  EXPECT_TRUE(co_await scene.producer.abort());
  EXPECT_TRUE(co_await scene.write("b"));
  EXPECT_EQ(scene.transactions.committed(0), Strings{"b"});
}
TEST(TransactionalProducer, does_not_commit_without_a_record_it_did_not_take) {
  in_both(not_taken);
}

/// The coordinator aborts a transaction that times out. In version 2 the producer can continue.
template <bool after_sending>
Task<> too_old(Scene& scene) {
  EXPECT_TRUE(co_await scene.producer.begin());
  EXPECT_TRUE(co_await scene.send("a"));
  EXPECT_TRUE(co_await scene.producer.flush());
  scene.transactions.bump();
  if (!after_sending) EXPECT_TRUE(co_await scene.send("b"));
  EXPECT_FALSE(co_await scene.producer.commit());
  EXPECT_EQ(scene.producer.remedy(), Remedy::abort);
  EXPECT_TRUE(co_await scene.producer.abort());
  EXPECT_TRUE(co_await scene.write("c"));
  EXPECT_EQ(scene.transactions.committed(0), Strings{"c"});
}
TEST(TransactionalProducer, goes_on_after_a_transaction_that_was_too_old) {
  in_version(2, too_old<false>);
  in_version(2, too_old<true>);
}

Task<> fenced(Scene& scene) {
  EXPECT_TRUE(co_await scene.write("a"));
  EXPECT_TRUE(co_await scene.producer.begin());
  EXPECT_TRUE(co_await scene.send("b"));
  EXPECT_TRUE(co_await scene.producer.flush());
  scene.transactions.bump();
  scene.transactions.bump();  // another producer fences this one
  EXPECT_FALSE(co_await scene.producer.commit());
  if (scene.producer.remedy() == Remedy::abort) EXPECT_FALSE(co_await scene.producer.abort());
  EXPECT_EQ(scene.producer.remedy(), Remedy::give_up);
  EXPECT_EQ(code_of(co_await scene.producer.begin()), ErrorCode::producer_fenced);
}
TEST(TransactionalProducer, gives_up_once_another_has_taken_over) { in_version(2, fenced); }

Task<> upgraded(Stage& stage) {
  Scene scene(stage, 1);
  EXPECT_TRUE(co_await scene.write("a"));
  stage.cluster.transaction_version = 2;
  scene.transactions.lose = {"end commit/4"};  // a reconnect reveals the new version
  EXPECT_TRUE(co_await scene.write("b"));
  EXPECT_TRUE(co_await scene.write("c"));
  EXPECT_EQ(scene.count("init/5"), 2) << "an epoch between the versions";
  EXPECT_EQ(scene.transactions.notes.back(), "end commit/5");
  EXPECT_EQ(scene.transactions.committed(0), (Strings{"a", "b", "c"}));
  EXPECT_TRUE(co_await scene.close());
}
TEST(TransactionalProducer, follows_the_cluster_to_the_newer_protocol) { on_stage(2, upgraded); }

Task<> closed(Scene& scene) {
  EXPECT_TRUE(co_await scene.producer.begin());
  EXPECT_TRUE(co_await scene.send("a"));
  EXPECT_TRUE(co_await scene.producer.flush());
  EXPECT_TRUE(co_await scene.close());
  EXPECT_EQ(scene.count("end abort/4") + scene.count("end abort/5"), 1);
  EXPECT_TRUE(scene.transactions.committed(0).empty());
}
TEST(TransactionalProducer, aborts_what_is_open_when_it_is_closed) { in_both(closed); }

Task<> closed_alone(Scene& scene) {
  EXPECT_TRUE(co_await scene.producer.begin());
  EXPECT_TRUE(co_await scene.send("a"));
  EXPECT_TRUE(co_await scene.producer.flush());
  scene.transactions.refuse = [](const std::string&) { return ErrorCode::not_coordinator; };
  const Instant begun = scene.shard.clock().now();
  EXPECT_FALSE(co_await scene.producer.close(begun + 200ms));
  EXPECT_LE(scene.shard.clock().now() - begun, 1s);
}
TEST(TransactionalProducer, closes_in_time_though_the_coordinator_is_away) {
  in_both(closed_alone);
}

Task<> without_id(Stage& stage) {
  Producer producer(stage.shard, stage.cluster, quick_client(), {});
  EXPECT_EQ(code_of(co_await producer.begin()), ErrorCode::invalid_request);
  EXPECT_EQ(code_of(co_await producer.commit()), ErrorCode::invalid_request);
  EXPECT_TRUE(co_await producer.close(stage.shard.clock().now() + 1s));
  auto options = Scene::options();
  options.idempotent = false;
  EXPECT_EQ(code_of(Producer::check(options)), ErrorCode::invalid_config);
}
TEST(TransactionalProducer, has_a_transactional_id_and_is_idempotent) { on_stage(1, without_id); }

}  // namespace transactional_producer_test
}  // namespace cairn::client
