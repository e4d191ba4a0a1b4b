// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/record/builder.hpp>
#include <cairn/tiering/batches.hpp>
#include <cairn/tiering/copy_proof.hpp>
#include <cairn/tiering/policy.hpp>
#include <cairn/tiering/restoration.hpp>
#include <cairn/tiering/resumption.hpp>
#include <cairn/tiering/s3_responses.hpp>

namespace cairn::tiering {
namespace {

using enum SegmentState;

log::EpochCache history(std::initializer_list<std::pair<int, int>> starts) {
  log::EpochCache epochs;
  for (const auto& [epoch, start] : starts) epochs.assign(Epoch(epoch), Offset(start));
  return epochs;
}

/// A segment has one byte for each offset, and its end as its timestamp.
class RemoteSegments : public ::testing::Test {
 protected:
  RemoteSegment add(int start, int next, SegmentState state = copy_finished,
                    const log::EpochCache& epochs = history({{0, 0}})) {
    RemoteSegment segment{.id = {1, ++ids},
                          .start = Offset(start),
                          .next = Offset(next),
                          .max_timestamp = next,
                          .size = next - start};
    segment.set_epochs(epochs);
    replay({.partition = {}, .topic = "t", .segment = segment});
    update(segment, state);
    return segment;
  }
  void update(RemoteSegment segment, SegmentState state) {
    segment.state = state;
    replay({.partition = {}, .topic = "t", .segment = segment, .is_update = true});
  }
  void replay(const SegmentEvent& event) {
    SegmentEvent decoded = decode_event(encode_event(event)).value().value_or(SegmentEvent());
    decoded.log_start = writers_log_start;
    decoded.decided_at = writers_image;
    catalog.apply(decoded);
  }

  std::uint64_t ids = 0;
  Offset writers_log_start = no_offset, writers_image = no_offset;  // as in Kafka's events
  Catalog catalog;
  ReplicaView replica{.partition = {},
                      .epochs = history({{0, 0}}),
                      .local_start = Offset(30),
                      .log_end = Offset(40)};
};

TEST_F(RemoteSegments, are_readable_only_between_the_upload_and_the_deletion) {
  const RemoteSegment segment = add(0, 10, copy_started);
  EXPECT_FALSE(catalog.part_at(Offset(5), replica));
  update(segment, delete_finished);  // not allowed
  update(segment, copy_finished);
  EXPECT_TRUE(catalog.part_at(Offset(5), replica));
  update(segment, delete_started);
  update(segment, copy_finished);  // not allowed
  EXPECT_FALSE(catalog.part_at(Offset(5), replica));
  update(segment, delete_finished);
  EXPECT_TRUE(catalog.segments().empty());
}

TEST_F(RemoteSegments, count_once_where_they_overlap) {
  add(0, 10);
  add(5, 20);
  add(10, 30);
  EXPECT_EQ(catalog.covered_end(Offset(0), replica), Offset(30));
  EXPECT_EQ(remote_usage(catalog, replica).bytes, 30);
  EXPECT_EQ(retained_start(catalog, replica, 40, {.retention_ms = -1, .retention_bytes = 25}, 0),
            Offset(10));
  EXPECT_EQ(retained_start(catalog, replica, 40, {.retention_ms = 5, .retention_bytes = -1}, 16),
            Offset(10));
  replica.log_start = Offset(10);
  EXPECT_EQ(obsolete_segments(catalog, replica).size(), 1U);
}

TEST_F(RemoteSegments, of_a_discarded_branch_are_neither_read_nor_counted_as_uploaded) {
  replica.epochs = history({{0, 0}, {1, 12}});
  add(0, 10);
  add(10, 25);
  EXPECT_EQ(catalog.covered_end(Offset(0), replica), Offset(10));
  const RemoteSegment kept = add(10, 20, copy_finished, replica.epochs);
  EXPECT_EQ(catalog.part_at(Offset(15), replica).value_or(SegmentPart()).segment.id, kept.id);
  EXPECT_EQ(catalog.covered_end(Offset(0), replica), Offset(20));
}

TEST_F(RemoteSegments, let_an_empty_leader_continue_the_latest_history) {
  EXPECT_EQ(resumption(catalog).log_end, Offset(0));
  add(0, 10);
  add(10, 25);
  add(10, 20, copy_finished, history({{0, 0}, {1, 12}}));
  add(20, 30, copy_started, history({{1, 12}}));
  const Resumption found = resumption(catalog);
  EXPECT_EQ(found.log_start, Offset(0));
  EXPECT_EQ(found.log_end, Offset(20));
  EXPECT_EQ(found.epochs, history({{0, 0}, {1, 12}}));
}

TEST_F(RemoteSegments, that_are_all_deleted_keep_an_empty_leader_from_reusing_their_offsets) {
  update(add(0, 10), delete_started);
  const Resumption found = resumption(catalog);
  EXPECT_EQ(found.log_start, Offset(10));
  EXPECT_EQ(found.log_end, Offset(10));
  EXPECT_FALSE(found.last);
}

TEST_F(RemoteSegments, keep_an_unfinished_upload_until_another_has_replaced_it) {
  const RemoteSegment unfinished = add(0, 10, copy_started);
  EXPECT_TRUE(obsolete_segments(catalog, replica).empty());
  add(0, 12);
  EXPECT_THAT(obsolete_segments(catalog, replica),
              ::testing::ElementsAre(::testing::Field(&RemoteSegment::id, unfinished.id)));
}

TEST_F(RemoteSegments, prove_the_log_start_of_a_replica_that_has_missed_a_deletion) {
  const RemoteSegment first = add(0, 10);
  add(10, 30);
  EXPECT_EQ(proven_start(catalog, replica), Offset(0));
  update(first, delete_started);
  EXPECT_EQ(proven_start(catalog, replica), Offset(10));
}

// A follower that was down uploads its records if the leader has lost its log start in a crash.
TEST_F(RemoteSegments, that_are_uploaded_again_after_their_deletion_do_not_hold_the_log_start) {
  writers_log_start = Offset(0);
  const std::array expired{add(0, 10), add(10, 20)};
  add(20, 30);
  writers_log_start = Offset(20);
  for (const RemoteSegment& one : expired) update(one, delete_started);
  writers_log_start = Offset(0);
  add(0, 14);
  EXPECT_EQ(proven_start(catalog, replica), Offset(20));
  EXPECT_TRUE(unlisted_records(catalog, replica).empty());
}

TEST_F(RemoteSegments, that_reuse_deleted_offsets_after_an_unclean_election_hold_the_log_start) {
  writers_log_start = Offset(20);
  update(add(10, 20), delete_started);
  writers_log_start = Offset(0);
  replica.epochs = history({{0, 0}, {1, 5}});
  add(0, 30, copy_finished, replica.epochs);
  EXPECT_EQ(proven_start(catalog, replica), Offset(0));
  replica.epochs = history({{0, 0}, {2, 14}});
  add(0, 30, copy_finished, replica.epochs);
  EXPECT_EQ(proven_start(catalog, replica), Offset(14));
}

TEST_F(RemoteSegments, show_the_timestamp_at_which_retention_stops) {
  const log::RetentionLimits limits{.retention_ms = 1, .retention_bytes = -1};
  add(0, 10);
  add(10, 20);
  add(20, 30);
  EXPECT_EQ(next_log_start(catalog, replica, {}, limits, 15).timestamp, 20);
  EXPECT_EQ(next_log_start(catalog, replica, {}, limits, 99).timestamp, no_timestamp);
}

TEST_F(RemoteSegments, that_are_not_listed_move_no_log_start) {
  const log::RetentionLimits expire_all{.retention_ms = 1, .retention_bytes = 1};
  EXPECT_EQ(next_log_start(catalog, replica, {}, expire_all, 1'000).offset, Offset(0));
  EXPECT_EQ(unlisted_records(catalog, replica), (OffsetRange{Offset(0), Offset(30)}));
  add(20, 30);
  EXPECT_EQ(next_log_start(catalog, replica, {}, expire_all, 1'000).offset, Offset(0));
  add(0, 10);
  const LogStart start = next_log_start(catalog, replica, {}, expire_all, 1'000);
  EXPECT_EQ(start.offset, Offset(10));
  EXPECT_EQ(start.reason, LogStart::Reason::retention);
  EXPECT_EQ(unlisted_records(catalog, replica), (OffsetRange{Offset(10), Offset(20)}));
  add(10, 25);
  EXPECT_TRUE(unlisted_records(catalog, replica).empty());
}

TEST_F(RemoteSegments, that_were_deleted_above_the_log_start_prove_only_that_start) {
  writers_log_start = Offset(0);
  const std::array segments{add(0, 10), add(10, 20), add(20, 30)};
  writers_log_start = Offset(10);  // tiered storage was disabled
  for (const RemoteSegment& one : segments) update(one, delete_started);
  EXPECT_EQ(proven_start(catalog, replica), Offset(10));
  EXPECT_FALSE(has_lost_its_copy(catalog, replica, Offset(9)));
  EXPECT_TRUE(has_lost_its_copy(catalog, replica, Offset(10)));
  EXPECT_FALSE(has_lost_its_copy(catalog, replica, Offset(30)));
}

TEST_F(RemoteSegments, above_the_log_start_survive_a_deletion_that_a_later_event_has_fenced) {
  writers_log_start = Offset(0);
  writers_image = Offset(1);
  const RemoteSegment first = add(0, 10), second = add(10, 20);
  writers_image = Offset(7);  // tiered storage is enabled again
  update(second, copy_finished);
  writers_image = Offset(5);  // it was disabled
  writers_log_start = Offset(10);
  update(first, delete_started);
  update(second, delete_started);
  EXPECT_EQ(catalog.first_readable(Offset(0), replica), Offset(10));
  writers_image = Offset(9);
  update(second, delete_started);
  EXPECT_EQ(catalog.first_readable(Offset(0), replica), no_offset);
}

TEST_F(RemoteSegments, are_not_expected_below_the_first_leader_epoch) {
  replica.epochs = history({{0, 30}});
  const LogStart start = next_log_start(catalog, replica, {}, {-1, -1}, 0);
  EXPECT_EQ(start.offset, Offset(30));
  EXPECT_EQ(start.reason, LogStart::Reason::earlier_deletion);
  EXPECT_TRUE(unlisted_records(catalog, replica).empty());
}

TEST_F(RemoteSegments, justify_a_local_deletion_only_while_they_are_found_and_listed) {
  replica.local_start = Offset(0);
  const std::array segments{add(0, 10), add(10, 20), add(20, 30)};
  CopyProof proof({replica, Offset(0), Offset(30)});
  EXPECT_EQ(proof.verified_end(catalog), Offset(0));
  EXPECT_EQ(proof.next_segments(catalog, 9).size(), 3U);
  proof.note_found(segments[0].id);
  proof.note_missing(segments[1].id);
  proof.note_found(segments[2].id);
  EXPECT_EQ(proof.verified_end(catalog), Offset(10));
  EXPECT_TRUE(proof.next_segments(catalog, 9).empty());
  const RemoteSegment again = add(5, 20);
  ASSERT_EQ(proof.next_segments(catalog, 9).size(), 1U);
  proof.note_found(again.id);
  EXPECT_EQ(proof.verified_end(catalog), Offset(30));
  update(segments[2], delete_started);
  EXPECT_EQ(proof.verified_end(catalog), Offset(20));
}

TEST_F(RemoteSegments, that_have_failed_give_way_to_other_uploads_and_count_once) {
  replica.local_start = Offset(0);
  const RemoteSegment lost = add(0, 20);
  add(20, 30);
  catalog.note_failure(lost.id);
  EXPECT_EQ(catalog.covered_end(Offset(0), replica), Offset(0));
  const std::array local{log::SegmentAge{Offset(0), 20}, log::SegmentAge{Offset(20), 20}};
  EXPECT_EQ(total_size(catalog, replica, local), 40);
  const RemoteSegment again = add(0, 10);
  EXPECT_EQ(catalog.part_at(Offset(5), replica).value_or(SegmentPart()).segment.id, again.id);
  catalog.note_failure(again.id);
  EXPECT_EQ(catalog.part_at(Offset(5), replica).value_or(SegmentPart()).segment.id, lost.id);
  EXPECT_EQ(lost_copies(catalog, replica, Offset(5)), 2);
}

TEST_F(RemoteSegments, are_restored_neither_below_the_log_start_nor_from_an_abandoned_history) {
  using Ranges = std::vector<std::pair<int, int>>;
  std::vector<SegmentEvent> found;
  const auto upload = [&](std::int64_t time, const Ranges& ranges) {
    for (const auto& [start, next] : ranges) {
      const RemoteSegment segment{.id = {2, ++ids}, .start = Offset(start), .next = Offset(next)};
      found.push_back({.partition = {}, .topic = "t", .segment = segment, .timestamp = time++});
    }
  };
  const auto restored = [&](std::int64_t claimed_ms) {
    Ranges ranges;
    for (const SegmentEvent& one : segments_to_restore(found, catalog, replica, claimed_ms))
      ranges.emplace_back(one.segment.start.value(), one.segment.next.value());
    return ranges;
  };
  replica.log_start = Offset(2);
  upload(100, {{0, 2}, {2, 8}, {8, 14}, {14, 24}, {24, 35}, {40, 50}});
  EXPECT_EQ(restored(0), (Ranges{{2, 8}, {8, 14}, {14, 24}, {24, 35}}));
  EXPECT_EQ(restored(200), (Ranges{{2, 8}, {8, 14}, {14, 24}, {24, 30}}));
  upload(300, {{10, 20}, {25, 30}});  // the manifest in between is lost
  EXPECT_EQ(restored(200), (Ranges{{2, 8}, {8, 10}, {10, 20}, {25, 30}}));
  upload(400, {{20, 25}});
  EXPECT_EQ(restored(500), (Ranges{{2, 8}, {8, 10}, {10, 20}, {20, 25}, {25, 30}}));
  add(0, 20);
  EXPECT_EQ(restored(500), (Ranges{{20, 25}, {25, 30}}));
}

TEST_F(RemoteSegments, are_described_completely_by_their_manifests) {
  SegmentEvent event{.partition = {{3, 4}, PartitionIndex(7)},
                     .topic = "t",
                     .segment = add(5, 300, copy_started, history({{2, 0}, {9, 20}, {10, 200}})),
                     .timestamp = 12};
  event.segment.may_have_aborts = false;
  const auto decoded = decode_upload_event(encode_manifest(event, {}, Offsets::contiguous));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(encode_event(*decoded), encode_event(event));
}

TEST(RemoteMetadata, takes_no_topic_for_deleted_that_a_rescue_may_have_lost) {
  EXPECT_TRUE(proves_deletion(Offset(10), Offset(10'000'000)));
  EXPECT_FALSE(proves_deletion(Offset(10), Offset(9)));
  EXPECT_FALSE(proves_deletion(Offset(10'000), Offset(1'000'000'005)));
}

TEST(RemoteMetadata, uses_kafkas_partitions) {
  const TopicId topic = Uuid::parse("lZ6vvmajTWKDBUTV6SQAtQ").value_or(Uuid());
  for (const auto& [partition, expected] : {std::pair(0, 9), {1, 49}, {42, 33}})
    EXPECT_EQ(metadata_partition({topic, PartitionIndex(partition)}, 50), PartitionIndex(expected));
}

TEST(RemoteBatches, are_never_selected_with_a_flipped_bit) {
  Bytes bytes;
  for (int base = 0; base < 3; ++base) {
    record::BatchBuilder builder;
    builder.append(1, std::nullopt, as_bytes("value"));
    Bytes batch = builder.build();
    store_big_endian(batch.data(), std::int64_t{base});
    store_big_endian(batch.data() + 12, std::int32_t{0});
    append(bytes, batch);
  }
  const RemoteSegment segment{.next = Offset(3)};
  const Manifest manifest{.segment_bytes = bytes.size(), .is_contiguous = true};
  const auto selected = [&] {
    const auto selection =
        select_batches(bytes, {}, segment, manifest, {Offset(0), Offset(3), 999});
    return selection ? selection->size : 0;
  };
  ASSERT_EQ(selected(), bytes.size());
  for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    bytes[bit / 8] ^= static_cast<std::byte>(1U << (bit % 8));
    EXPECT_LE(selected(), bit / 8) << bit;
    bytes[bit / 8] ^= static_cast<std::byte>(1U << (bit % 8));
  }
}

TEST(S3, signs_as_botocore_does) {
  security::AwsRequest request{
      .method = "GET",
      .path = "/b/x y+z",
      .query = {{"prefix", "a/+="}, {"uploads", ""}},
      .headers = {{"host", "127.0.0.1:9000"}, {"x-amz-content-sha256", security::sha256_hex({})}}};
  security::sign_for_s3(request, {"testkey", {"testsecret"}}, "us-east-1",
                        from_timestamp(1'767'225'600'000));
  EXPECT_EQ(request.target(), "/b/x%20y%2Bz?prefix=a%2F%2B%3D&uploads=");
  EXPECT_THAT(
      request.headers["authorization"],
      ::testing::EndsWith("dcaa151e17c8eb69fc223581dc86ce5ab027e7caa77be4d2725987911e6e3dda"));
}

TEST(S3, finds_an_error_in_a_response_with_status_200) {
  EXPECT_FALSE(s3_failure(200, as_bytes("<CompleteMultipartUploadResult/>")));
  const auto failure = s3_failure(200, as_bytes("<Error><Code>InternalError</Code></Error>"));
  EXPECT_TRUE(failure && failure->is_transient());
}

}  // namespace
}  // namespace cairn::tiering
