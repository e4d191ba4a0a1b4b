// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/backup/pack_watch.hpp>

namespace cairn::backup {

/// Pack N has the offsets 10 (N - 1) to 10 N of one copy.
class BackupPackWatch : public testing::Test {
 protected:
  static constexpr std::uint64_t session = 7;

  static Offset end_of(std::uint64_t pack) { return Offset(10 * static_cast<std::int64_t>(pack)); }
  static Result<std::vector<Extent>> contents_of(const ListedPack& pack) {
    return std::vector{
        Extent{.copy = 1, .from = end_of(pack.name.first() - 1), .to = end_of(pack.name.number)}};
  }
  Copy& copy() { return point.state.copies[partition]; }
  void write(std::uint64_t packs) {
    point.state.sessions[1] = session;
    for (std::uint64_t i = 0; i < packs; ++i) {
      const std::uint64_t number = point.header.next_pack++;
      store[number] = {{.number = number, .session = session}, 100};
      copy() = {.id = 1,
                .start = copy().start,
                .end = end_of(number),
                .first_pack = 1,
                .next_pack = number + 1};
    }
    watch.follow(point);
  }
  void merge(std::uint64_t first, std::uint64_t last) {
    store.erase(store.lower_bound(first), store.upper_bound(last));
    store[last] = {{.number = last, .session = session, .generation = 1, .merged = last - first},
                   500};
  }
  Result<> list(const PackWatch::Scope& scope) {
    std::vector<ListedPack> listed;
    for (auto row = store.lower_bound(scope.first); row != store.end(); ++row)
      listed.push_back(row->second);
    return watch.take_listing(scope, listed);
  }
  Result<> list_all() { return list(watch.scope_of_all()); }
  void begin() {
    EXPECT_TRUE(list_all());
    watch.begin_sweep(watch.scope_of_all());
  }
  void read(std::size_t requests) {
    for (const ListedPack& pack : watch.next_packs(requests)) {
      EXPECT_TRUE(watch.take_contents(pack, contents_of(pack)));
      watch.advance_sweep(pack, contents_of(pack));
    }
  }
  Result<> finish() {
    read(SIZE_MAX);
    return watch.end_sweep();
  }
  Result<> sweep() {
    begin();
    return finish();
  }

  TopicPartition partition{"t", PartitionIndex(0)};
  Point point;
  std::map<std::uint64_t, ListedPack> store;
  PackWatch watch{UINT64_MAX, {}};
};

TEST_F(BackupPackWatch, the_loss_of_the_newest_pack_needs_no_sweep_CLM4) {
  write(500);
  EXPECT_GE(watch.scope_of_newest().first, 400U);
  EXPECT_TRUE(list(watch.scope_of_newest()));
  store.erase(500);
  EXPECT_FALSE(list(watch.scope_of_newest()));
}

TEST_F(BackupPackWatch, a_sweep_names_the_pack_that_it_could_not_read) {
  write(3);
  begin();
  watch.advance_sweep(store.at(1), fail(ErrorCode::corrupt_message, "pack 1 is corrupt"));
  EXPECT_TRUE(std::string_view(finish().error().message()).contains("pack 1 is corrupt"));
}

TEST_F(BackupPackWatch, a_sweep_finds_each_pack_that_was_lost_before_it_CLM5) {
  write(5);
  for (std::uint64_t lost = 1; lost < 5; ++lost) {
    watch = PackWatch(UINT64_MAX, {});
    watch.follow(point);
    auto removed = store.extract(lost);
    EXPECT_FALSE(sweep()) << lost;
    store.insert(std::move(removed));
  }
}

TEST_F(BackupPackWatch, after_a_sweep_a_listing_shows_a_missing_or_truncated_pack) {
  write(5);
  EXPECT_TRUE(sweep());
  store[2].bytes = 99;
  EXPECT_FALSE(list_all());
  store.erase(2);
  EXPECT_FALSE(list_all());
}

TEST_F(BackupPackWatch, an_unreadable_pack_counts_only_if_it_is_needed) {
  write(5);
  EXPECT_TRUE(sweep());
  const Result<std::vector<Extent>> corrupt = fail(ErrorCode::corrupt_message, "corrupt");
  EXPECT_FALSE(watch.take_contents(store[2], corrupt));
  copy().start = end_of(2);
  watch.follow(point);
  EXPECT_TRUE(watch.take_contents(store[2], corrupt));
}

TEST_F(BackupPackWatch, prune_may_delete_and_merge_at_each_step_of_a_sweep) {
  for (std::size_t step = 0; step <= 8; ++step) {
    point = {};
    store.clear();
    watch = PackWatch(UINT64_MAX, {});
    write(8);
    begin();
    read(step);
    write(2);
    copy().start = end_of(2);
    watch.follow(point);
    store.erase(store.begin(), store.upper_bound(2));
    merge(4, 9);
    EXPECT_TRUE(list_all()) << step;
    EXPECT_TRUE(finish()) << step;
    EXPECT_TRUE(sweep()) << step;
    store.erase(9);
    EXPECT_FALSE(list_all()) << step;
  }
}

TEST_F(BackupPackWatch, a_listing_need_not_have_the_packs_that_were_stored_during_it) {
  write(3);
  const PackWatch::Scope scope = watch.scope_of_all();
  write(1);
  store.erase(4);
  EXPECT_TRUE(list(scope));
}

TEST_F(BackupPackWatch, renewals_are_checked_and_replaced_copies_are_not) {
  write(3);
  store.clear();
  point.state.renewals = std::exchange(point.state.copies, {});
  watch.follow(point);
  EXPECT_FALSE(list_all());
  watch = PackWatch(UINT64_MAX, {1});
  watch.follow(point);
  EXPECT_TRUE(sweep());
}

TEST_F(BackupPackWatch, the_requests_of_a_round_do_not_grow_with_the_backup) {
  write(60'000);
  begin();
  EXPECT_EQ(watch.next_packs(40).size(), 40U);
  EXPECT_EQ(watch.take_new_packs().size(), 1U);
  EXPECT_LE(2 * store.size() / 1'000, 4 * watch.rounds_between_listings());
}

}  // namespace cairn::backup
