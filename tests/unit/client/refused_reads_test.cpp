// SPDX-License-Identifier: Apache-2.0
// Tests a consumer whose requests are rejected: which error poll() returns, which requests are
// retried, and what is logged.
#include <gmock/gmock.h>

#include <cairn/protocol/messages/fetch.hpp>

#include "consuming.hpp"
#include "warnings.hpp"

namespace cairn::client::testing {
namespace refused_reads_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

ConsumerOptions from_the_beginning() {
  ConsumerOptions options;
  options.offset_reset = OffsetReset::earliest;
  return options;
}

Reply refuse_fetch(const Stage& stage, const Asked& received, ErrorCode code) {
  protocol::FetchResponse response;
  auto& topic = response.responses.emplace_back();
  topic.topic_id = stage.cluster.topic_id;
  topic.partitions.emplace_back().error_code = code;
  return answer(response, received.version);
}

/// Fetches fail with the code while `refuses` holds.
FakeCluster::Script refuse_fetches(const Stage& stage, ErrorCode code,
                                   std::function<bool()> refuses) {
  return [&stage, code, refuses](const Asked& received) -> std::optional<Reply> {
    if (received.key != protocol::ApiKey::fetch || !refuses()) return std::nullopt;
    return refuse_fetch(stage, received, code);
  };
}

Task<> damaged_records(Stage& stage) {
  stage.group.put(0, 3);
  Member member(stage, from_the_beginning(), false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.consumer.seek(part(0), Offset(1));
  bool damaged = true;
  stage.cluster.script =
      refuse_fetches(stage, ErrorCode::corrupt_message, [&damaged] { return damaged; });
  const auto polled = co_await member.consumer.poll(10s);
  EXPECT_EQ(code_of(polled), ErrorCode::corrupt_message);
  const auto& read = member.consumer.failed_read();
  EXPECT_TRUE(read && read->partition == part(0) && read->offset == Offset(1));
  damaged = false;
  member.consumer.seek(part(0), Offset(2));
  const auto behind = co_await member.consumer.poll(10s);
  EXPECT_TRUE(behind && behind->size() == 1);
  EXPECT_TRUE(co_await member.close());
}
TEST(RefusedReads, corrupt_records_fail_the_poll_and_are_named) { on_stage(1, damaged_records); }

Task<> lasting_error(Stage& stage) {
  stage.group.put(0, 3);
  const Warnings warnings;
  Member member(stage, from_the_beginning(), false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  bool failed = true;
  stage.cluster.script =
      refuse_fetches(stage, ErrorCode::kafka_storage_error, [&failed] { return failed; });
  EXPECT_TRUE(co_await member.consumer.poll(30s));
  failed = false;
  EXPECT_THAT(warnings.lines, ElementsAre(HasSubstr("KAFKA_STORAGE_ERROR")));
  member.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 3; }, 5s));
  EXPECT_TRUE(co_await member.close());
}
TEST(RefusedReads, a_persistent_error_is_reported_once) { on_stage(1, lasting_error); }

Task<> passing_errors(Stage& stage) {
  stage.group.put(0, 3);
  const Warnings warnings;
  for (const ErrorCode code : {ErrorCode::unknown_server_error, ErrorCode::unknown_topic_id,
                               ErrorCode::unknown_topic_or_partition}) {
    Member member(stage, from_the_beginning(), false);
    EXPECT_TRUE(member.consumer.assign({part(0)}));
    int refused = 0;
    stage.cluster.script = refuse_fetches(stage, code, [&refused] { return refused++ < 2; });
    member.start();
    EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 3; }, 5s))
        << to_string(code);
    EXPECT_TRUE(co_await member.close());
  }
  EXPECT_THAT(warnings.lines, IsEmpty());
}
TEST(RefusedReads, a_transient_error_is_not_reported) { on_stage(1, passing_errors); }

/// The leader of a new topic may learn of it later than other brokers.
Task<> leader_is_behind(Stage& stage) {
  stage.group.put(0, 3);
  Member member(stage, from_the_beginning(), false);
  int refused = 0;
  stage.cluster.script = [&](const Asked& received) -> std::optional<Reply> {
    if (received.key != protocol::ApiKey::list_offsets || ++refused > 3) return std::nullopt;
    protocol::ListOffsetsResponse response;
    auto& topic = response.topics.emplace_back();
    topic.name = FakeCluster::topic;
    topic.partitions.emplace_back().error_code = ErrorCode::unknown_topic_or_partition;
    return answer(response, received.version);
  };
  const auto ends = co_await member.consumer.end_offsets({part(0)});
  EXPECT_TRUE(ends && ends->at(part(0)).offset == Offset(3));
  const Instant requested_at = stage.shard.clock().now();
  const auto none = co_await member.consumer.end_offsets({{"typo", PartitionIndex(0)}});
  EXPECT_EQ(code_of(none), ErrorCode::unknown_topic_or_partition);
  EXPECT_LT(stage.shard.clock().now() - requested_at, 5s);
  EXPECT_TRUE(co_await member.close());
}
TEST(RefusedReads, a_new_topic_is_looked_up_again_and_a_wrong_name_soon_believed) {
  on_stage(1, leader_is_behind);
}

Task<> coordinator_is_behind(Stage& stage) {
  stage.group.put(0, 3);
  auto options = grouped();
  options.auto_commit = false;
  Member member(stage, options, false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  EXPECT_TRUE(co_await member.consumer.poll(10s));
  int refused = 0;
  stage.cluster.script = [&](const Asked& received) -> std::optional<Reply> {
    if (received.key != protocol::ApiKey::offset_commit || ++refused > 2) return std::nullopt;
    return refuse_commit(received, ErrorCode::unknown_topic_or_partition);
  };
  EXPECT_TRUE(co_await member.consumer.commit());
  EXPECT_EQ(stage.group.committed(0), 3);
  EXPECT_TRUE(co_await member.close());
}
TEST(RefusedReads, offsets_of_a_new_topic_are_committed_again) {
  on_stage(1, coordinator_is_behind);
}

/// Of ten records, the first `rejections` fetches at offset 6 fail with OFFSET_OUT_OF_RANGE.
Task<> out_of_range(Stage& stage, int rejections, int read_from) {
  stage.group.put(0, 10);
  Member member(stage, from_the_beginning(), false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.consumer.seek(part(0), Offset(6));
  stage.cluster.script = refuse_fetches(stage, ErrorCode::offset_out_of_range,
                                        [rejections]() mutable { return rejections-- > 0; });
  member.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return !member.values.empty(); }));
  EXPECT_EQ(member.values, numbered(0, read_from, 10));
  EXPECT_TRUE(co_await member.close());
}
TEST(RefusedReads, nothing_is_read_again_that_another_leader_still_has) {
  on_stage(1, [](Stage& stage) { return out_of_range(stage, 1, 6); });
}
TEST(RefusedReads, a_log_that_ends_before_the_position_is_read_from_its_beginning) {
  on_stage(1, [](Stage& stage) { return out_of_range(stage, 2, 0); });
}

}  // namespace refused_reads_test
}  // namespace cairn::client::testing
