// SPDX-License-Identifier: Apache-2.0
// A RemoteTier with little memory, with lost metadata, and with objects that are not as uploaded.
#include "tier_stage.hpp"

namespace cairn::remote::tier_test {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class Tier : public ::testing::Test, protected TierStage {
 protected:
  Verification verify(Offset from, Offset to) {
    return run(tier->verify({replica, from, to})).value();
  }
  std::int64_t known_segments() { return run(tier->inventory({replica})).value().known_segments; }
  /// Two segments of 5 MiB, in batches of 64 KiB.
  void upload_large_segments(std::size_t memory_bytes) {
    segment_records = 80;
    value_bytes = 64 << 10;
    config.memory_bytes = memory_bytes;
    upload_segments(2);
    restart();
  }
  /// As if the broker had stopped before the event that finishes its last upload.
  void drop_last_event() {
    topic.end = topic.batches.rbegin()->first;
    topic.batches.erase(topic.end);
    restart();
  }
  void delete_obsolete() {
    for (int round = 0; round < 2; ++round) {
      ASSERT_TRUE(run(tier->delete_segments(replica, tiering::Tiering::enabled)));
      simulation.run_for(61s);
    }
  }
};

TEST_F(Tier, reads_exact_ranges_if_the_cache_has_no_room_for_a_block) {
  upload_large_segments(1 << 20);
  EXPECT_EQ(run(has_records(Offset(50), 200'000)), true);
  EXPECT_EQ(run(tier->find_time(replica, 1'195)).value().value().offset, Offset(120));
}

TEST_F(Tier, serves_more_concurrent_readers_than_its_cache_has_blocks) {
  upload_large_segments(6 << 20);
  std::array<std::optional<Result<bool>>, 4> results;
  for (std::size_t i = 0; i < results.size(); ++i) {
    const Offset from(static_cast<std::int64_t>(40 * i));
    process.shard().tasks().spawn(keep_result(has_records(from, 1 << 20), results.at(i)));
  }
  simulation.run_for(1min);
  for (const auto& result : results) EXPECT_TRUE(result && result->value_or(false));
}

TEST_F(Tier, keeps_a_download_for_a_slow_consumer_but_not_for_ever) {
  upload_large_segments(64 << 20);
  const auto read = [this] { return run(tier->read({replica, Offset(70), Offset(160), 100})); };
  ASSERT_EQ(run(has_records(Offset(0), 1 << 20)), true);
  ASSERT_TRUE(read());
  for (const std::string& path : objects(".log")) machine.damage(path, std::nullopt);
  simulation.run_for(5min);
  EXPECT_TRUE(read());
  simulation.run_for(11min);
  EXPECT_EQ(code_of(read()), ErrorCode::corrupt_message);
}

TEST_F(Tier, finds_no_record_after_the_last_timestamp) {
  upload_segments(3);
  EXPECT_FALSE(run(tier->find_time(replica, 81)).value());
}

TEST_F(Tier, continues_a_search_after_a_segment_whose_late_records_are_deleted) {
  Upload first = segment(0);
  first.segment.max_timestamp = 1'000;
  ASSERT_TRUE(run(tier->upload(std::move(first))));
  ASSERT_TRUE(run(tier->upload(segment(1))));
  replica.local_start = replica.log_end = Offset(6);
  EXPECT_EQ(run(tier->find_time(replica, 35)).value().value().offset, Offset(4));
  replica.log_start = Offset(2);
  EXPECT_EQ(run(tier->find_time(replica, 0)).value().value().offset, Offset(2));
}

TEST_F(Tier, skips_no_unlisted_records_in_a_search_for_a_time_or_an_abort) {
  for (const int number : {0, 2}) ASSERT_TRUE(run(tier->upload(segment(number))));
  replica.log_end = Offset(12);
  for (const int local_start : {9, 12}) {
    replica.local_start = Offset(local_start);
    EXPECT_EQ(code_of(run(tier->find_time(replica, 35))), ErrorCode::replica_not_available);
    EXPECT_EQ(code_of(run(tier->read({replica, Offset(0), Offset(9), 1'000, true}))),
              ErrorCode::replica_not_available);
  }
}

TEST_F(Tier, lists_no_upload_whose_batches_contradict_the_segment) {
  const std::vector<void (*)(tiering::RemoteSegment&)> changes{
      [](tiering::RemoteSegment& one) { ++one.size; },
      [](tiering::RemoteSegment& one) { --one.size; },
      [](tiering::RemoteSegment& one) { --one.max_timestamp; },
      [](tiering::RemoteSegment& one) { one.start = one.start + 1; },
      [](tiering::RemoteSegment& one) { one.next = one.next - 1; },
      [](tiering::RemoteSegment& one) { one.first_epoch = Epoch(1); }};
  replica.log_end = Offset(3);
  for (const auto change : changes) {
    Upload upload = segment(0);
    change(upload.segment);
    EXPECT_EQ(code_of(run(tier->upload(std::move(upload)))), ErrorCode::corrupt_message);
    EXPECT_EQ(verify(Offset(0), Offset(3)).verified_end, Offset(0));
  }
  delete_obsolete();
  EXPECT_THAT(objects(), IsEmpty());
}

TEST_F(Tier, changes_nothing_for_a_topic_that_its_metadata_lacks) {
  replica.partition.topic = TopicId{9, 9};
  EXPECT_EQ(code_of(run(tier->upload(segment(0)))), ErrorCode::not_leader_or_follower);
  EXPECT_EQ(code_of(run(tier->rebuild(replica, "t"))), ErrorCode::not_leader_or_follower);
  EXPECT_THAT(topic.batches, IsEmpty());
}

TEST_F(Tier, deletes_an_unfinished_upload_only_if_the_objects_of_its_replacement_exist) {
  upload_segments(1);
  const std::string log = objects(".log").at(0);
  ASSERT_TRUE(run(tier->upload(segment(0))));
  drop_last_event();
  const std::optional<Bytes> content = machine.content(log);
  machine.damage(log, Bytes(1));
  delete_obsolete();
  EXPECT_THAT(objects(), SizeIs(6));
  machine.damage(log, content);
  restart();
  delete_obsolete();
  EXPECT_THAT(objects(), SizeIs(3));
  EXPECT_EQ(run(has_records(Offset(0))), true);
}

TEST_F(Tier, verifies_a_long_replacement_in_several_steps) {
  segment_records = 1;
  upload_segments(100);
  EXPECT_TRUE(verify(Offset(0), Offset(100)).is_partial);
  segment_records = 100;
  ASSERT_TRUE(run(tier->upload(segment(0))));
  drop_last_event();
  delete_obsolete();
  EXPECT_THAT(objects(), SizeIs(300));
}

TEST_F(Tier, takes_no_manifest_of_another_segment) {
  upload_segments(1);
  value_bytes = 5;
  ASSERT_TRUE(run(tier->upload(segment(1))));
  replica.local_start = replica.log_end = Offset(6);
  const std::vector<std::string> manifests = objects(".rsm-manifest");
  machine.damage(manifests.at(0), machine.content(manifests.at(1)));
  EXPECT_THAT(verify(Offset(0), Offset(3)).defect.value().message(), HasSubstr("segment size"));
  EXPECT_EQ(code_of(run(has_records(Offset(0)))), ErrorCode::corrupt_message);
  topic.batches.clear();
  restart();
  EXPECT_EQ(run(tier->rebuild(replica, "t")), 1U);
  EXPECT_EQ(run(has_records(Offset(3))), true);
}

TEST_F(Tier, resumes_an_empty_leader_after_a_segment_whose_objects_are_lost) {
  upload_segments(2);
  for (const std::string& path : objects(".indexes")) machine.damage(path, std::nullopt);
  const RestartPoint end = run(tier->remainder(replica.partition)).value().end;
  EXPECT_EQ(end.offset, Offset(6));
  EXPECT_THAT(end.producers, IsEmpty());
}

TEST_F(Tier, restarts_a_follower_from_another_upload_if_one_is_lost) {
  upload_segments(1);
  ASSERT_TRUE(run(tier->upload(segment(0))));
  for (const std::string& path : objects(".indexes")) {
    const std::optional<Bytes> content = machine.content(path);
    machine.damage(path, Bytes(1));
    restart();
    EXPECT_EQ(run(tier->restart_point(replica.partition, Offset(2), Epoch(0))).value().offset,
              Offset(3));
    machine.damage(path, content);
  }
}

TEST_F(Tier, forgets_the_segments_whose_events_an_unclean_election_has_discarded) {
  upload_segments(2);
  topic.end = Offset(2);
  topic.batches.erase(topic.batches.find(topic.end), topic.batches.end());
  EXPECT_EQ(code_of(run(tier->inventory({replica}))), ErrorCode::replica_not_available);
  EXPECT_EQ(known_segments(), 1);
  EXPECT_EQ(verify(Offset(0), Offset(6)).verified_end, Offset(3));
}

TEST_F(Tier, skips_foreign_records_in_the_metadata_but_no_corrupt_batch) {
  record::BatchBuilder foreign;
  foreign.append(0, std::nullopt, std::nullopt);
  foreign.append(0, std::nullopt, as_bytes("no event"));
  ASSERT_TRUE(run(topic.append({}, PartitionIndex(0), foreign.build())));
  upload_segments(1);
  restart();
  EXPECT_EQ(known_segments(), 1);
  topic.batches.rbegin()->second.back() ^= std::byte{1};
  restart();
  EXPECT_EQ(code_of(run(tier->inventory({replica}))), ErrorCode::replica_not_available);
}

TEST_F(Tier, lets_no_quota_delay_a_cancellation) {
  upload_segments(1);
  limits.copy_bytes_per_second = limits.fetch_bytes_per_second = 1;
  adopt();
  ASSERT_TRUE(run(tier->read({replica, Offset(0), Offset(3), 1'000})));
  std::optional<Result<>> uploaded;
  std::optional<Result<bool>> read;
  runtime::Canceller of_upload, of_read;
  process.shard().tasks().spawn(keep_result(tier->upload(segment(1)), uploaded), of_upload);
  process.shard().tasks().spawn(keep_result(has_records(Offset(0)), read), of_read);
  simulation.run_for(2s);
  of_upload.cancel();
  of_read.cancel();
  simulation.run_for(100ms);
  EXPECT_EQ(code_of(uploaded.value()), ErrorCode::request_timed_out);
  EXPECT_EQ(code_of(read.value()), ErrorCode::request_timed_out);
}

}  // namespace
}  // namespace cairn::remote::tier_test
