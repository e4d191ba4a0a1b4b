// SPDX-License-Identifier: Apache-2.0
// A consumer with partitions of its own: positions, pauses, commits.
#include <cairn/client/admin.hpp>
#include <cairn/protocol/messages/offset_fetch.hpp>
#include <cairn/record/control.hpp>

#include "consuming.hpp"

namespace cairn::client {
namespace consumer_test {

using namespace testing;
using Strings = std::vector<std::string>;

ConsumerOptions from(OffsetReset reset) {
  ConsumerOptions options;
  options.offset_reset = reset;
  return options;
}

Task<> reads_from_beginning(Stage& stage) {
  stage.group.put(0, 700);
  Member member(stage, from(OffsetReset::earliest), false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() >= 700; }));
  stage.group.put(0, 5);
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() >= 705; }));
  EXPECT_EQ(member.values, numbered(0, 0, 705));
  EXPECT_EQ(member.consumer.position(part(0)), Offset(705));
  EXPECT_EQ(member.consumer.end_of(part(0)), Offset(705));
  EXPECT_EQ(member.consumer.end_of(part(1)), no_offset);
  EXPECT_TRUE(co_await member.close());
  EXPECT_EQ(stage.cluster.count(protocol::ApiKey::find_coordinator), 0);
}
TEST(Consumer, reads_what_is_there_and_what_comes) { on_stage(1, reads_from_beginning); }

Task<> reads_from_end(Stage& stage) {
  stage.group.put(0, 10);
  Member member(stage, {}, false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.start();
  EXPECT_TRUE(
      co_await stage.eventually([&] { return member.consumer.position(part(0)).has_value(); }));
  stage.group.put(0, 2);
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 2; }));
  EXPECT_EQ(member.values, numbered(0, 10, 12));
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, begins_at_the_end_unless_told_otherwise) { on_stage(1, reads_from_end); }

Task<> polls_in_pieces(Stage& stage) {
  stage.group.put(0, 12);
  ConsumerOptions options;
  options.offset_reset = OffsetReset::earliest;
  options.max_poll_records = 5;
  Member member(stage, options, false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  std::vector<std::size_t> sizes;
  for (int i = 0; i < 3; ++i) {
    const auto polled = co_await member.consumer.poll(10s);
    EXPECT_TRUE(polled);
    for (const auto& records : *polled) sizes.push_back(records.records.size());
  }
  EXPECT_EQ(sizes, (std::vector<std::size_t>{5, 5, 2}));
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, a_poll_gives_no_more_than_max_poll_records) { on_stage(1, polls_in_pieces); }

/// What was fetched before the pause is not thrown away, and not delivered either.
Task<> pause_and_resume(Stage& stage) {
  stage.group.put(0, 10);
  stage.group.put(1, 10);
  ConsumerOptions options;
  options.offset_reset = OffsetReset::earliest;
  options.max_poll_records = 4;
  Member member(stage, options, false);
  EXPECT_TRUE(member.consumer.assign({part(0), part(1)}));
  const auto first = co_await member.consumer.poll(10s);
  EXPECT_TRUE(first && first->size() == 1 && first->front().records.size() == 4);
  const auto paused = first->front().partition;
  const auto other = part(1 - paused.partition.value());
  member.consumer.pause(paused);
  EXPECT_EQ(member.consumer.paused(), std::set<TopicPartition>{paused});
  member.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 10; }));
  co_await stage.pass(2s);
  EXPECT_EQ(member.values, numbered(other.partition.value(), 0, 10));
  EXPECT_EQ(member.consumer.position(paused), Offset(4));
  member.consumer.resume(paused);
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 16; }));
  EXPECT_EQ((Strings{member.values.begin() + 10, member.values.end()}),
            numbered(paused.partition.value(), 4, 10));
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, a_paused_partition_waits_and_goes_on_where_it_was) { on_stage(2, pause_and_resume); }

Task<> paused_is_not_fetched(Stage& stage) {
  Member member(stage, from(OffsetReset::earliest), false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.consumer.pause(part(0));
  stage.group.put(0, 10);
  member.start();
  co_await stage.pass(5s);
  EXPECT_TRUE(stage.group.fetched_from.empty());
  EXPECT_TRUE(member.values.empty());
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, a_paused_partition_is_not_fetched) { on_stage(1, paused_is_not_fetched); }

Task<> seeks(Stage& stage) {
  stage.group.put(0, 100);
  Member member(stage, from(OffsetReset::earliest), false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  EXPECT_TRUE(co_await member.consumer.poll(10s));
  member.consumer.seek(part(0), Offset(42));
  const auto after = co_await member.consumer.poll(10s);
  EXPECT_TRUE(after && as_text(*after->front().records.front().value) == "0:42");
  member.consumer.seek_to(part(0), OffsetReset::earliest);
  const auto first = co_await member.consumer.poll(10s);
  EXPECT_TRUE(first && as_text(*first->front().records.front().value) == "0:0");
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, reads_from_where_it_was_sent) { on_stage(1, seeks); }

Task<> no_reset(Stage& stage) {
  Member member(stage, from(OffsetReset::none), false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  const auto polled = co_await member.consumer.poll(10s);
  EXPECT_FALSE(polled);
  EXPECT_EQ(polled.error().code, ErrorCode::offset_out_of_range);
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, without_a_position_and_a_reset_it_fails) { on_stage(1, no_reset); }

/// The one broker is the replica that the leader sends the consumer to as well.
Task<> follower_is_behind(Stage& stage) {
  stage.group.put(0, 10);
  Member member(stage, from(OffsetReset::earliest), false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.consumer.seek(part(0), Offset(6));
  int fetches = 0;
  stage.cluster.script = [&](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != protocol::ApiKey::fetch || ++fetches > 2) return std::nullopt;
    protocol::FetchResponse response;
    auto& topic = response.responses.emplace_back();
    topic.topic_id = stage.cluster.topic_id;
    auto& partition = topic.partitions.emplace_back();
    if (fetches == 1) partition.preferred_read_replica = 1;
    if (fetches == 2) partition.error_code = ErrorCode::offset_out_of_range;
    return answer(response, asked.version);
  };
  member.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return !member.values.empty(); }));
  EXPECT_EQ(member.values, numbered(0, 6, 10));
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, asks_the_leader_when_a_follower_knows_no_such_offset) {
  on_stage(1, follower_is_behind);
}

/// The one broker leads and serves once metadata were asked again: they do not list the replica.
Task<> unknown_replica(Stage& stage) {
  stage.group.put(0, 3);
  constexpr int many = 50;
  int sent_away = 0;
  int known = 0;
  const auto asked_for_metadata = [&] { return stage.cluster.count(protocol::ApiKey::metadata); };
  stage.cluster.script = [&](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != protocol::ApiKey::fetch || sent_away == many) return std::nullopt;
    if (sent_away == 0) known = asked_for_metadata();
    if (asked_for_metadata() > known) return std::nullopt;
    sent_away++;
    protocol::FetchResponse response;
    auto& topic = response.responses.emplace_back();
    topic.topic_id = stage.cluster.topic_id;
    topic.partitions.emplace_back().preferred_read_replica = 2;
    return answer(response, asked.version);
  };
  Member member(stage, from(OffsetReset::earliest), false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 3; }, 1s));
  EXPECT_LT(sent_away, many);
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, asks_for_metadata_when_it_is_sent_to_a_replica_that_they_do_not_list) {
  on_stage(1, unknown_replica);
}

Task<> one_has_no_leader(Stage& stage) {
  for (int p = 0; p < 2; ++p) stage.group.put(p, 3);
  stage.cluster.leaderless = {1};
  Member member(stage, from(OffsetReset::earliest), false);
  EXPECT_TRUE(member.consumer.assign({part(0), part(1)}));
  member.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 3; }, 1s));
  stage.cluster.leaderless.clear();
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 6; }, 1s));
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, a_partition_without_a_leader_holds_up_no_other) { on_stage(2, one_has_no_leader); }

Task<> lookup_is_not_answered(Stage& stage) {
  for (int p = 0; p < 2; ++p) stage.group.put(p, 3);
  stage.cluster.script = ignore_first(stage.cluster, protocol::ApiKey::list_offsets);
  Member member(stage, from(OffsetReset::earliest), false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.start();
  EXPECT_TRUE(co_await stage.eventually(
      [&] { return stage.cluster.count(protocol::ApiKey::list_offsets) == 1; }));
  EXPECT_TRUE(member.consumer.assign({part(0), part(1)}));
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 3; }, 1s));
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 6; }));
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, a_lookup_without_an_answer_holds_up_no_other) {
  on_stage(2, lookup_is_not_answered);
}

/// Reads ten records. As after an unclean election, there is something else from 6 on then.
Task<> read_what_is_cut(Stage& stage, Member& member) {
  stage.group.put(0, 10);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.consumer.seek(part(0), Offset(0));
  member.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 10; }));
  stage.group.cut(0, 6);
  stage.group.put(0, 8);
}

Task<> log_is_cut(Stage& stage) {
  Member member(stage, from(OffsetReset::latest), false);
  co_await read_what_is_cut(stage, member);
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 18; }));
  EXPECT_EQ((Strings{member.values.begin() + 10, member.values.end()}), numbered(0, 6, 14));
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, goes_back_to_where_the_log_was_truncated) { on_stage(1, log_is_cut); }

Task<> cut_without_reset(Stage& stage) {
  Member member(stage, from(OffsetReset::none), false);
  co_await read_what_is_cut(stage, member);
  EXPECT_TRUE(co_await stage.eventually([&] { return !member.failures.empty(); }));
  EXPECT_EQ(member.failures.front(), ErrorCode::offset_out_of_range);
  EXPECT_EQ(member.consumer.position(part(0)), Offset(10));
  member.consumer.seek(part(0), Offset(12));
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 12; }));
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, without_a_reset_it_tells_of_a_truncated_log) { on_stage(1, cut_without_reset); }

/// Else the leader would find that the older epoch ends before the position.
Task<> ends_with_a_marker(Stage& stage) {
  std::vector<std::pair<std::int64_t, std::int32_t>> asked_for;
  stage.cluster.script = [&](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != protocol::ApiKey::fetch) return std::nullopt;
    const auto request = protocol::decode<protocol::FetchRequest>(asked.body, asked.version);
    const auto& wanted = request->topics.front().partitions.front();
    asked_for.emplace_back(wanted.fetch_offset, wanted.last_fetched_epoch);
    if (asked_for.size() > 1) return std::nullopt;
    record::BatchBuilder builder({.leader_epoch = Epoch(3)});
    builder.append(0, std::nullopt, as_bytes("one"));
    Bytes batches = builder.build();
    append(batches,
           record::build_marker_batch({}, ProducerId(1), ProducerEpoch(0), 0, Offset(1), Epoch(4)));
    protocol::FetchResponse response;
    auto& topic = response.responses.emplace_back();
    topic.topic_id = stage.cluster.topic_id;
    topic.partitions.emplace_back().records = protocol::Records(batches);
    return answer(response, asked.version);
  };
  auto options = from(OffsetReset::earliest);
  options.max_poll_records = 1;  // the marker comes alone
  Member member(stage, options, false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return asked_for.size() > 1; }));
  EXPECT_EQ(asked_for.at(0), std::pair(std::int64_t{0}, -1));
  EXPECT_EQ(asked_for.at(1), std::pair(std::int64_t{2}, 4));
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, compares_the_epoch_of_what_it_passed_over_too) { on_stage(1, ends_with_a_marker); }

Task<> commits_by_hand(Stage& stage) {
  stage.group.put(0, 10);
  auto options = grouped();
  options.auto_commit = false;
  {
    Member member(stage, options, false);
    EXPECT_TRUE(member.consumer.assign({part(0)}));
    EXPECT_TRUE(co_await member.consumer.poll(10s));
    EXPECT_TRUE(co_await member.consumer.commit({{part(0), {Offset(6), Epoch(0), "note"}}}));
    EXPECT_TRUE(co_await member.close());
  }
  EXPECT_EQ(stage.group.committed(0), 6);  // close() adds nothing to it
  Member next(stage, options, false);
  EXPECT_TRUE(next.consumer.assign({part(0)}));
  const auto committed = co_await next.consumer.committed({part(0)});
  EXPECT_TRUE(committed && committed->at(part(0)).metadata == "note");
  const auto polled = co_await next.consumer.poll(10s);
  EXPECT_TRUE(polled && as_text(*polled->front().records.front().value) == "0:6");
  EXPECT_TRUE(co_await next.close());
}
TEST(Consumer, goes_on_where_its_group_committed) { on_stage(1, commits_by_hand); }

Task<> commits_by_itself(Stage& stage) {
  stage.group.put(0, 10);
  auto options = grouped();
  options.auto_commit_interval = 2s;
  Member member(stage, options, false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 10; }));
  EXPECT_EQ(stage.group.committed(0), -1);
  EXPECT_TRUE(co_await stage.eventually([&] { return stage.group.committed(0) == 10; }, 3s));
  stage.group.put(0, 5);
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 15; }));
  EXPECT_TRUE(co_await member.close());
  EXPECT_EQ(stage.group.committed(0), 15);
}
TEST(Consumer, commits_every_interval_and_at_the_end) { on_stage(1, commits_by_itself); }

Task<> closes_after_a_loss(Stage& stage) {
  stage.group.put(0, 3);
  auto options = grouped();
  options.max_poll_interval = 20s;
  Member member(stage, options);
  EXPECT_TRUE(co_await member.consumer.poll(10s));
  co_await stage.pass(40s);
  EXPECT_TRUE(co_await member.close());
  EXPECT_EQ(member.listener.events, (Strings{"assigned 0", "lost 0"}));
}
TEST(Consumer, that_is_no_member_any_more_has_nothing_to_hand_over_when_it_closes) {
  on_stage(1, closes_after_a_loss);
}

/// NOT_COORDINATOR sends the commit to the coordinator that is looked up anew.
Task<> coordinator_moves(Stage& stage) {
  stage.group.put(0, 3);
  auto options = grouped();
  options.auto_commit = false;
  Member member(stage, options, false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  EXPECT_TRUE(co_await member.consumer.poll(10s));
  int refused = 0;
  stage.cluster.script = [&](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != protocol::ApiKey::offset_commit || ++refused > 2) return std::nullopt;
    return refuse_commit(asked, ErrorCode::not_coordinator);
  };
  const int lookups = stage.cluster.count(protocol::ApiKey::find_coordinator);
  EXPECT_TRUE(co_await member.consumer.commit());
  EXPECT_EQ(stage.group.committed(0), 3);
  EXPECT_EQ(stage.cluster.count(protocol::ApiKey::find_coordinator), lookups + 2);
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, a_commit_follows_the_coordinator) { on_stage(1, coordinator_moves); }

Task<> commit_unanswered(Stage& stage) {
  stage.group.put(0, 3);
  Member member(stage, grouped(), false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  EXPECT_TRUE(co_await member.consumer.poll(10s));
  stage.cluster.script = ignore_first(stage.cluster, protocol::ApiKey::offset_commit);
  EXPECT_TRUE(co_await member.consumer.commit());
  EXPECT_EQ(stage.group.committed(0), 3);
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, a_commit_without_an_answer_is_tried_again) { on_stage(1, commit_unanswered); }

auto refuse_commits_while(const bool& loading) {
  return [&loading](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != protocol::ApiKey::offset_commit || !loading) return std::nullopt;
    return refuse_commit(asked, ErrorCode::coordinator_load_in_progress);
  };
}

/// The coordinator loads when the automatic commit comes, and is ready for the one by hand.
Task<> commits_meanwhile(Stage& stage) {
  stage.group.put(0, 3);
  bool loading = true;
  stage.cluster.script = refuse_commits_while(loading);
  auto options = grouped();
  options.auto_commit_interval = 1s;
  Member member(stage, options, false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.start();
  const auto commits = [&] { return stage.cluster.count(protocol::ApiKey::offset_commit); };
  EXPECT_TRUE(co_await stage.eventually([&] { return commits() > 1; }));
  stage.group.put(0, 5);
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 8; }));
  co_await member.halt();
  loading = false;
  EXPECT_TRUE(co_await member.consumer.commit());
  co_await stage.pass(10s);
  EXPECT_EQ(stage.group.committed(0), 8);
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, an_older_automatic_commit_does_not_follow_a_newer_one) {
  on_stage(1, commits_meanwhile);
}

/// The automatic commit is due in the very poll whose records are committed by hand.
Task<> commits_at_once(Stage& stage) {
  stage.group.put(0, 3);
  auto options = grouped();
  options.auto_commit_interval = 1s;
  Member member(stage, options, false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  EXPECT_TRUE(co_await member.consumer.poll(10s));
  EXPECT_TRUE(co_await member.consumer.commit());  // now it knows the coordinator
  stage.group.put(0, 5);
  co_await stage.pass(2s);
  EXPECT_TRUE(co_await member.consumer.poll(10s));
  EXPECT_TRUE(co_await member.consumer.commit());
  co_await stage.pass(1s);
  EXPECT_EQ(stage.group.committed(0), 8);
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, an_automatic_commit_that_has_not_begun_gives_way_to_a_newer_one) {
  on_stage(1, commits_at_once);
}

/// Simulated time passes only while everybody waits.
Task<> commits_for_long(Stage& stage) {
  stage.group.put(0, 3);
  bool loading = true;
  stage.cluster.script = refuse_commits_while(loading);
  auto options = grouped();
  options.auto_commit_interval = 100ms;
  Member member(stage, options, false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.start();
  co_await stage.pass(2s);
  EXPECT_EQ(stage.group.committed(0), -1);
  loading = false;
  EXPECT_TRUE(co_await stage.eventually([&] { return stage.group.committed(0) == 3; }));
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, rests_while_an_automatic_commit_outlasts_its_interval) {
  on_stage(1, commits_for_long);
}

Task<> asks_for_offsets(Stage& stage) {
  std::vector<bool> stable;
  stage.cluster.script = [&](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != protocol::ApiKey::offset_fetch) return std::nullopt;
    const auto request = protocol::decode<protocol::OffsetFetchRequest>(asked.body, asked.version);
    stable.push_back(request->require_stable);
    return std::nullopt;
  };
  Member member(stage, grouped());
  EXPECT_TRUE(co_await member.consumer.committed({part(0)}));
  Admin admin(stage.shard, stage.cluster, quick_client());
  EXPECT_TRUE(co_await admin.group_offsets(FakeGroup::id));
  EXPECT_EQ(stable, (std::vector{true, false}));
  co_await admin.stop();
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, waits_for_transactions_over_its_offsets_and_an_admin_does_not) {
  on_stage(1, asks_for_offsets);
}

Task<> refuses_misuse(Stage& stage) {
  Member member(stage, {}, false);
  const auto subscribed = member.consumer.subscribe({FakeCluster::topic});
  EXPECT_EQ(subscribed.error().code, ErrorCode::invalid_group_id);
  const auto committed = co_await member.consumer.commit({{part(0), {Offset(1), no_epoch, ""}}});
  EXPECT_EQ(committed.error().code, ErrorCode::invalid_group_id);
  EXPECT_TRUE(co_await member.close());
  const auto polled = co_await member.consumer.poll(1s);
  EXPECT_EQ(polled.error().code, ErrorCode::invalid_request);
  Member grouped_member(stage, grouped());
  EXPECT_FALSE(grouped_member.consumer.assign({part(0)}));
  EXPECT_EQ(grouped_member.consumer.subscribe_pattern("ev(").error().code,
            ErrorCode::invalid_regular_expression);
  EXPECT_TRUE(co_await grouped_member.close());
}
TEST(Consumer, says_what_it_needs) { on_stage(1, refuses_misuse); }

Task<> wakes(Stage& stage) {
  Member member(stage, {}, false);
  EXPECT_TRUE(member.consumer.assign({part(0)}));
  member.consumer.wakeup();
  const Instant before = stage.shard.clock().now();
  const auto polled = co_await member.consumer.poll(1h);
  EXPECT_TRUE(polled && polled->empty());
  EXPECT_LT(stage.shard.clock().now() - before, 1s);
  EXPECT_TRUE(co_await member.close());
}
TEST(Consumer, a_poll_can_be_woken) { on_stage(1, wakes); }

}  // namespace consumer_test
}  // namespace cairn::client
