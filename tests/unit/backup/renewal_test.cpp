// SPDX-License-Identifier: Apache-2.0
// When the copy of a compacted partition is renewed, and when the renewal replaces it.
#include "backup_stage.hpp"

namespace cairn::backup {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class Renewal : public Backup {
 protected:
  void SetUp() override {
    Backup::SetUp();
    keep_tombstones_for("1000");
  }

  void keep_tombstones_for(std::string ms) {
    recorder.state().topics.at(orders.topic).effective = {{"cleanup.policy", "compact"},
                                                          {"delete.retention.ms", std::move(ms)}};
  }

  void renew_by_age() { recorder.begin_renewals(now + 1ms, {}, now); }

  bool renews_at_size(std::optional<std::uint64_t> bytes) {
    recorder.begin_renewals({}, bytes ? LogSizes{{orders, *bytes}} : LogSizes(), now);
    return is_renewing();
  }

  bool is_renewing() const { return recorder.renewal(orders) != nullptr; }

  CopyStep renew(const std::vector<Bytes>& batches, std::int64_t high_watermark = 0) {
    Bytes records;
    for (const Bytes& batch : batches) append(records, batch);
    const Fetched fetched{.high_watermark = Offset(high_watermark), .records = records};
    return recorder.take_renewal(orders, fetched, now).value();
  }

  /// The second batch arrives after the tombstones have expired.
  CopyStep renew_slowly(const Bytes& first, const Bytes& second) {
    renew({first});
    now += 100s;
    return renew({second});
  }

  void copy_slowly() {
    take(orders, {batch_of(0, "ab")}, 4);
    now += 100s;
    EXPECT_EQ(take(orders, {batch_of(3, "d")}, 4), CopyStep::done);
  }

  static constexpr std::int64_t many = 20'000;
  static Bytes large_batch(std::int64_t base) { return batch_of(base, std::string(many, 'x')); }
};

}  // namespace

TEST_F(Renewal, follows_the_end_of_compaction_once) {
  take(orders, {batch_of(0, "x"), batch_of(1, "a")}, 2);
  store_point();
  EXPECT_FALSE(renews_at_size(std::nullopt));
  recorder.state().topics.at(orders.topic).effective["cleanup.policy"] = "delete";
  ASSERT_TRUE(renews_at_size(std::nullopt));
  renew({batch_of(1, "a")});
  EXPECT_EQ(restored(store_point()), (Values{{1, "a"}}));
  EXPECT_FALSE(renews_at_size(std::nullopt));
}

TEST_F(Renewal, grows_beside_the_copy_and_survives_a_new_session) {
  take(orders, {batch_of(0, "x"), batch_of(1, "a"), batch_of(2, "b")}, 3);
  renew_by_age();
  EXPECT_EQ(renew({batch_of(1, "a")}, 3), CopyStep::advanced);
  take(orders, {batch_of(3, "c")}, 4);
  const Point beside = store_point();
  begin_session(2);
  EXPECT_EQ(renew({batch_of(2, "b"), batch_of(3, "c"), batch_of(4, "d")}, 5), CopyStep::done);
  EXPECT_FALSE(is_renewing());
  EXPECT_EQ(restored(store_point()), (Values{{1, "a"}, {2, "b"}, {3, "c"}}));
  EXPECT_EQ(restored(beside), (Values{{0, "x"}, {1, "a"}, {2, "b"}, {3, "c"}}));
  EXPECT_THAT(recorder.state().losses, IsEmpty());
}

TEST_F(Renewal, begins_for_all_partitions_that_are_due) {
  const TopicPartition second{orders.topic, PartitionIndex(1)};
  recorder.note_starts({{second, Offset(0)}}, now);
  take(orders, {batch_of(0, "a")}, 1);
  take(second, {batch_of(0, "a")}, 1);
  recorder.begin_renewals(now, {}, now);
  EXPECT_THAT(recorder.state().renewals, IsEmpty());
  renew_by_age();
  EXPECT_EQ(recorder.state().renewals.size(), 2U);
}

TEST_F(Renewal, waits_for_the_records_that_replaced_what_it_lacks_CPY1) {
  take(orders, {batch_of(0, "x"), batch_of(1, "a")}, 2);
  renew_by_age();
  renew({batch_of(1, "a"), batch_of(2, "y")}, 3);
  EXPECT_THAT(recorder.compacted_past({{orders, Offset(2)}}), IsEmpty());
  ASSERT_EQ(restored(store_point()), (Values{{0, "x"}, {1, "a"}}));
  take(orders, {batch_of(2, "y")}, 3);
  renew({batch_of(2, "y")}, 3);
  EXPECT_EQ(restored(store_point()), (Values{{1, "a"}, {2, "y"}}));
}

TEST_F(Renewal, keeps_a_transaction_open_across_the_switch) {
  take(orders, {batch_of(0, "x"), batch_of(1, "t", 7), batch_of(2, "a")}, 3);
  renew_by_age();
  renew({batch_of(1, "t", 7), batch_of(2, "a")}, 3);
  EXPECT_EQ(restored(store_point()), (Values{{2, "a"}}));
  take(orders, {marker_of(3, 7, record::ControlType::commit)}, 4);
  EXPECT_EQ(restored(store_point()), (Values{{1, "t"}, {2, "a"}}));
}

TEST_F(Renewal, replaces_no_copy_if_it_may_lack_a_tombstone_CPY2) {
  take(orders, {batch_of(0, "a"), batch_of(1, "b"), batch_of(2, "c"), batch_of(3, "d")}, 4);
  const CopyId sound = recorder.copy(orders)->id;
  renew_by_age();
  ASSERT_EQ(renew_slowly(batch_of(0, "ab"), batch_of(3, "d")), CopyStep::advanced);
  EXPECT_EQ(renew_slowly(batch_of(0, "a"), batch_of(3, "d")), CopyStep::done);
  EXPECT_EQ(recorder.copy(orders)->id, sound);
  EXPECT_THAT(recorder.doubtful_copies(), IsEmpty());
  EXPECT_THAT(recorder.abandoned_renewals(),
              ElementsAre(HasSubstr("delete.retention.ms to at least 240000")));
  renew_by_age();
  EXPECT_FALSE(is_renewing()) << "it pauses";
  keep_tombstones_for("240000");
  renew_by_age();
  renew_slowly(batch_of(0, "a"), batch_of(3, "d"));
  EXPECT_EQ(restored(store_point()), (Values{{0, "a"}, {3, "d"}}));
  EXPECT_THAT(recorder.abandoned_renewals(), IsEmpty());
}

TEST_F(Renewal, distrusts_a_first_copy_as_soon_as_it_outlasts_the_tombstones) {
  take(orders, {batch_of(0, "ab")}, 4);
  now += 2s;
  take(orders, {batch_of(3, "d")}, 4);
  EXPECT_THAT(recorder.doubtful_copies(), ElementsAre(HasSubstr("at least 60000")));
}

TEST_F(Renewal, confirms_a_slow_first_copy_with_old_gaps) {
  copy_slowly();
  store_point();
  begin_session(2);
  EXPECT_THAT(recorder.doubtful_copies(),
              ElementsAre(HasSubstr("delete.retention.ms to at least 240000")));
  ASSERT_TRUE(renews_at_size({}));
  EXPECT_EQ(renew_slowly(batch_of(0, "ab"), batch_of(3, "d")), CopyStep::done);
  EXPECT_THAT(recorder.doubtful_copies(), IsEmpty());
}

TEST_F(Renewal, does_not_confirm_a_slow_copy_of_a_log_that_is_being_compacted) {
  copy_slowly();
  ASSERT_TRUE(renews_at_size({}));
  EXPECT_EQ(renew_slowly(batch_of(0, "a"), batch_of(3, "d")), CopyStep::done);
  EXPECT_THAT(recorder.doubtful_copies(), ElementsAre(HasSubstr("orders-0")));
  EXPECT_FALSE(renews_at_size({}));
  now += 1h;
  EXPECT_TRUE(renews_at_size({}));
}

TEST_F(Renewal, is_not_needed_for_a_first_copy_that_waited_or_met_later_compaction) {
  now += 1h;
  take(orders, {batch_of(0, "a")}, 3);
  EXPECT_EQ(take(orders, {batch_of(2, "c")}, 3, 6), CopyStep::done);
  EXPECT_EQ(take(orders, {batch_of(5, "f")}, 6), CopyStep::done);
  EXPECT_EQ(take(orders, {batch_of(7, "h")}, 8), CopyStep::done);
  EXPECT_THAT(recorder.doubtful_copies(), IsEmpty());
  store_point();
  EXPECT_EQ(take(orders, {batch_of(9, "j")}, 10), CopyStep::outdated);
}

TEST_F(Renewal, is_discarded_with_its_copy_CPY3) {
  take(orders, {batch_of(0, "ab")}, 2);
  renew_by_age();
  recorder.copy_anew(orders);
  renew_by_age();
  EXPECT_FALSE(is_renewing());
  recorder.note_starts({{orders, Offset(0)}}, now);
  take(orders, {batch_of(0, "ab")}, 2);
  renew_by_age();
  recorder.drop_topic(orders.topic);
  EXPECT_FALSE(is_renewing());
}

TEST_F(Renewal, does_not_hide_that_the_log_was_replaced_CPY8) {
  take(orders, {batch_of(0, "ax")}, 2);
  renew_by_age();
  renew({batch_of(0, "ab")}, 2);
  EXPECT_EQ(restored(store_point()), (Values{{0, "a"}, {1, "x"}}));
}

TEST_F(Renewal, follows_the_log_start) {
  take(orders, {batch_of(0, "a"), batch_of(1, "b"), batch_of(2, "c"), batch_of(3, "d")}, 4);
  renew_by_age();
  renew({batch_of(0, "a"), batch_of(1, "b")});
  const CopyId first = recorder.renewal(orders)->id;
  recorder.note_starts({{orders, Offset(1)}}, now);
  recorder.note_starts({{orders, Offset(0)}}, now);
  EXPECT_EQ(recorder.renewal(orders)->start, Offset(1));
  recorder.note_starts({{orders, Offset(3)}}, now);
  EXPECT_GT(recorder.renewal(orders)->id, first);
  renew({batch_of(3, "d")});
  EXPECT_EQ(restored(store_point()), (Values{{3, "d"}}));
}

TEST_F(Renewal, begins_when_the_copy_is_twice_as_large_as_the_log) {
  take(orders, {large_batch(0), batch_of(many, "a")}, many + 1);
  const std::uint64_t bytes = recorder.copy(orders)->bytes.value_or(0);
  EXPECT_THAT(recorder.partitions_to_measure(), ElementsAre(orders));
  EXPECT_FALSE(renews_at_size(bytes / 2));
  EXPECT_FALSE(renews_at_size({}));
  ASSERT_TRUE(renews_at_size(100));
  renew({batch_of(many, "a")});
  EXPECT_FALSE(recorder.copy(orders)->has_unreported_bytes);
  EXPECT_THAT(recorder.partitions_to_measure(), IsEmpty());
  take(orders, {large_batch(many + 1)}, (2 * many) + 1);
  EXPECT_TRUE(renews_at_size({})) << "it has doubled";
}

TEST_F(Renewal, is_not_repeated_for_a_size_that_is_reported_too_low_CPY4) {
  take(orders, {large_batch(0)}, many);
  ASSERT_TRUE(renews_at_size(100));
  renew({large_batch(0)});
  store_point();
  begin_session(2);
  EXPECT_FALSE(renews_at_size(100));
}

TEST_F(Renewal, never_begins_for_a_topic_without_compaction) {
  recorder.state().topics.at(orders.topic).effective["cleanup.policy"] = "delete";
  copy_slowly();
  take(orders, {large_batch(4)}, many + 4);
  renew_by_age();
  EXPECT_FALSE(renews_at_size(0));
}

}  // namespace cairn::backup
