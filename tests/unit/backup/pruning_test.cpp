// SPDX-License-Identifier: Apache-2.0
#include <cairn/backup/pruning.hpp>

#include "backup_stage.hpp"

namespace cairn::backup {
namespace {

class Prune : public Backup {
 protected:
  static constexpr std::uint64_t unlimited = UINT64_MAX;

  /// A point after each record, so each has a pack.
  Point write(std::string_view values) {
    for (std::size_t i = 0; i < values.size(); ++i) {
      const std::int64_t end = recorder.copy(orders)->end.value();
      take(orders, {batch_of(end, values.substr(i, 1))}, end + 1);
      store_point();
    }
    return recorder.last_point();
  }

  static void keep(KeptPoints& kept, Point point) {
    point.header.base = point.header.number;
    kept.add(point, difference(State(), point.state));
  }
  static KeptPoints keeping(const std::vector<Point>& points) {
    KeptPoints kept;
    for (const Point& point : points) keep(kept, point);
    return kept;
  }

  const BuiltPack& pack_named(const PackName& name) const {
    return *std::ranges::find(packs, name, &BuiltPack::name);
  }
  void remove(const ListedPack& pack) {
    std::erase_if(packs, [&](const BuiltPack& one) { return one.name == pack.name; });
  }

  Pruning judged(const KeptPoints& kept, std::uint64_t merged_bytes,
                 Erasure erasure = Erasure::when_half_unused) const {
    std::vector<ListedPack> all;
    std::ranges::transform(packs, std::back_inserter(all), listed);
    Pruning pruning(kept, all, erasure, merged_bytes);
    for (const ListedPack& pack : pruning.examined()) {
      const std::vector<Extent> extents = contents_of(pack_named(pack.name));
      pruning.judge(pack, &extents);
    }
    return pruning;
  }

  BuiltPack merged(const KeptPoints& kept, const Merge& sources) const {
    PackMerger merger(kept);
    for (const PackSource& source : sources) {
      const BuiltPack& pack = pack_named(source.pack.name);
      PackPart part;
      for (const Extent& extent : contents_of(pack))
        part.extents.emplace_back(extent,
                                  BytesView(pack.bytes).subspan(extent.position, extent.bytes));
      EXPECT_TRUE(merger.add(pack.name, part));
    }
    return merger.finish();
  }

  void prune(const KeptPoints& kept, std::uint64_t merged_bytes = unlimited,
             Erasure erasure = Erasure::when_half_unused) {
    const Pruning pruning = judged(kept, merged_bytes, erasure);
    for (const ListedPack& pack : pruning.orphans()) remove(pack);
    for (const Replacement& one : pruning.replacements()) {
      for (const ListedPack& pack : one.sources) remove(pack);
    }
    for (const ListedPack& pack : pruning.unneeded()) remove(pack);
    for (const Merge& sources : pruning.merges()) {
      packs.push_back(merged(kept, sources));
      for (const PackSource& source : sources) remove(source.pack);
    }
  }

  static Values values_of(std::string_view values, std::int64_t first = 0) {
    Values all;
    for (const char value : values) all[first++] = std::string(1, value);
    return all;
  }
};

TEST_F(Prune, removes_only_what_its_oldest_point_does_not_need_B8) {
  write("a");
  take(orders, {batch_of(1, "b"), batch_of(2, "c")}, 3);
  recorder.note_starts({{orders, Offset(2)}}, now);
  const Point oldest = store_point();
  take(orders, {batch_of(3, "d")}, 4);
  recorder.note_starts({{orders, Offset(4)}}, now);
  const KeptPoints kept = keeping({oldest, store_point()});

  prune(kept, 0);
  ASSERT_EQ(packs.size(), 2U);
  EXPECT_EQ(packs[0].name.generation, 0U) << "half of it is needed";
  prune(kept, 0, Erasure::all);
  EXPECT_EQ(contents_of(packs.back()).front().bytes, batch_of(2, "c").size());
  EXPECT_TRUE(judged(kept, 0, Erasure::all).merges().empty());
  EXPECT_EQ(restored(oldest), (Values{{2, "c"}}));
}

TEST_F(Prune, merges_the_packs_below_its_oldest_point) {
  const Point oldest = write("abcd"), newest = write("ef");
  prune(keeping({oldest, newest}));
  ASSERT_EQ(packs.size(), 3U);
  EXPECT_EQ(PackName::parse(packs.back().name.text()), packs.back().name);
  EXPECT_EQ(packs.back().name.first(), 1U);
  EXPECT_EQ(restored(oldest), values_of("abcd"));
  prune(keeping({newest}));
  EXPECT_EQ(packs.size(), 1U);
  EXPECT_EQ(restored(newest), values_of("abcdef"));
  EXPECT_EQ(restored(write("g")), values_of("abcdefg"));
}

TEST_F(Prune, merges_up_to_a_limit_and_then_rests) {
  const KeptPoints kept = keeping({write("abcdef")});
  const std::uint64_t limit = (2 * packs.front().bytes.size()) + 10;
  prune(kept, limit);
  EXPECT_EQ(packs.size(), 3U);
  EXPECT_TRUE(judged(kept, limit).merges().empty());
}

TEST_F(Prune, merges_a_transaction_with_its_abort_marker) {
  take(orders, {batch_of(0, "a", 7)}, 1);
  store_point();
  take(orders, {batch_of(1, "b"), marker_of(2, 7, record::ControlType::abort)}, 3);
  const Point point = store_point();
  prune(keeping({point}));
  EXPECT_EQ(packs.size(), 1U);
  EXPECT_EQ(restored(point), (Values{{1, "b"}}));
}

TEST_F(Prune, keeps_the_aborts_of_the_records_that_a_trimmed_pack_still_has) {
  constexpr auto abort = record::ControlType::abort;
  take(orders,
       {batch_of(0, "a", 7), marker_of(1, 7, abort), batch_of(2, "b", 7), batch_of(3, "c", 7),
        batch_of(4, "d"), marker_of(5, 7, abort)},
       6);
  recorder.note_starts({{orders, Offset(3)}}, now);
  const Point point = store_point();
  prune(keeping({point}), 0, Erasure::all);
  EXPECT_EQ(contents_of(packs.at(0)).at(0).aborted.size(), 1U);
  EXPECT_EQ(restored(point), (Values{{4, "d"}}));
}

TEST_F(Prune, hides_no_gap_in_a_merged_pack) {
  const KeptPoints kept = keeping({write("abc")});
  PackMerger merger(kept);
  const auto add = [&merger](const BuiltPack& pack) {
    const Extent extent = contents_of(pack).at(0);
    return merger.add(pack.name, {{{extent, BytesView(pack.bytes).subspan(extent.position)}}});
  };
  ASSERT_TRUE(add(packs.at(0)));
  EXPECT_EQ(code_of(add(packs.at(2))), ErrorCode::corrupt_message);
}

/// Two runs with any two ranges, each killed after any of its deletions.
TEST_F(Prune, restores_from_overlapping_merges_and_their_remains) {
  const Point point = write("abcde");
  const KeptPoints kept = keeping({point});
  const std::vector<BuiltPack> singles = packs;
  std::vector<BuiltPack> ranges;
  for (std::size_t first = 0; first < singles.size(); ++first) {
    Merge sources;
    for (std::size_t last = first; last < singles.size(); ++last) {
      sources.push_back({listed(singles[last])});
      ranges.push_back(merged(kept, sources));
    }
  }
  for (std::size_t pair = 0; pair < ranges.size() * ranges.size(); ++pair) {
    const std::map<std::uint64_t, BuiltPack> both{
        {pair / ranges.size(), ranges[pair / ranges.size()]},
        {pair % ranges.size(), ranges[pair % ranges.size()]}};
    for (std::uint64_t deleted = 0; deleted <= singles.size(); ++deleted) {
      packs = singles;
      for (const auto& [index, range] : both) {
        std::erase_if(packs, [&](const BuiltPack& one) {
          return one.name.generation == 0 &&
                 one.name.number <= std::min(deleted, range.name.number) &&
                 one.name.number >= range.name.first();
        });
        packs.push_back(range);
      }
      ASSERT_EQ(restored(point), values_of("abcde")) << pair << ", " << deleted;
      prune(kept);
      ASSERT_EQ(packs.size(), 1U) << pair << ", " << deleted;
      ASSERT_EQ(contents_of(packs[0]).front().bytes, 5 * batch_of(0, "a").size());
      ASSERT_EQ(restored(point), values_of("abcde")) << pair << ", " << deleted;
    }
  }
}

TEST_F(Prune, deletes_the_packs_of_an_interrupted_writer_although_no_later_one_writes_any) {
  const Point point = write("a");
  take(orders, {batch_of(1, "b")}, 2);
  store_pack();
  recorder = Recorder(point, 2);
  recorder.skip_packs_below(3);
  const Point idle = store_point();
  prune(keeping({point, idle}));
  EXPECT_EQ(packs.size(), 1U);
  EXPECT_EQ(restored(write("c")), values_of("ac"));
}

TEST_F(Prune, keeps_the_records_of_a_renewal_PRN1) {
  Point point = write("ab");
  point.state.renewals[orders] = point.state.copies.at(orders);
  point.state.copies.erase(orders);
  EXPECT_TRUE(judged(keeping({point}), 0).unneeded().empty());
}

TEST_F(Prune, keeps_the_packs_of_a_point_whose_numbers_were_used_again_PRN2) {
  const Point fork = write("a"), first = write("b");
  recorder = Recorder(fork, 2);
  const Point second = write("BC");
  prune(keeping({fork, first, second}));
  EXPECT_EQ(restored(first), values_of("ab"));
  EXPECT_EQ(restored(second), values_of("aBC"));
  prune(keeping({second}));
  EXPECT_EQ(packs.size(), 1U);
  EXPECT_EQ(restored(second), values_of("aBC"));
}

TEST_F(Prune, lets_no_stray_point_decide_for_later_ones_PRN3) {
  const Point point = write("ab");
  Point stray = point;
  stray.state.copies.at(orders).start = Offset(2);
  prune(keeping({stray, point}));
  EXPECT_EQ(restored(point), values_of("ab"));
}

TEST_F(Prune, merges_around_the_chain_of_an_old_exact_point_PRN4) {
  const Point base = write("ab"), between = write("c"), exact = write("d"), newest = write("efg");
  KeptPoints kept = keeping({base, between, exact});
  kept.close_lines();
  keep(kept, newest);
  prune(kept);
  EXPECT_EQ(packs.size(), 4U);
  EXPECT_EQ(restored(base), values_of("ab"));
  EXPECT_EQ(restored(between), values_of("abc"));
  EXPECT_EQ(restored(newest), values_of("abcdefg"));
}

TEST_F(Prune, merges_nothing_while_a_needed_pack_is_not_listed_PRN5) {
  write("a");
  const TopicPartition other{"other", PartitionIndex(0)};
  recorder.note_starts({{other, {}}}, now);
  take(other, {batch_of(0, "x")}, 1);
  store_point();
  const KeptPoints kept = keeping({write("b")});
  remove(listed(packs[1]));
  EXPECT_TRUE(judged(kept, unlimited).merges().empty());
}

TEST_F(Prune, deletes_a_corrupt_pack_only_if_the_others_suffice_PRN7) {
  const Point needing = write("ab");
  recorder.note_starts({{orders, Offset(1)}}, now);
  const Point trimmed = store_point();
  const auto is_dispensable = [this](const Point& point) {
    Pruning pruning(keeping({point}), {listed(packs[0]), listed(packs[1])}, Erasure::all, 0);
    const std::vector<Extent> extents = contents_of(packs[1]);
    pruning.judge(listed(packs[0]), nullptr);
    pruning.judge(listed(packs[1]), &extents);
    return pruning.is_dispensable(packs[0].name);
  };
  EXPECT_FALSE(is_dispensable(needing));
  EXPECT_TRUE(is_dispensable(trimmed));
}

TEST_F(Prune, ends_a_merged_pack_at_each_kept_point_PRN6) {
  const Point exact = write("ab"), newest = write("cd");
  KeptPoints kept = keeping({exact});
  kept.close_lines();
  keep(kept, newest);
  prune(kept);
  EXPECT_EQ(packs.size(), 2U);
  EXPECT_EQ(restored(exact), values_of("ab"));
}

TEST_F(Prune, keeps_the_packs_of_skipped_points_until_those_points_are_pruned) {
  const Point intact = write("a"), skipped = write("b");
  Point resumed = intact;
  resumed.skip_damaged(skipped.header.number, skipped.header.next_pack);
  recorder = Recorder(resumed, 2);
  take(orders, {batch_of(1, "b"), batch_of(2, "c")}, 3);
  const Point newest = store_point();

  ASSERT_TRUE(newest.header.is_base());
  EXPECT_EQ(packs[2].name.number, 3U);
  EXPECT_EQ(restored(newest), values_of("abc"));
  EXPECT_TRUE(intact.shares_packs_with(newest));
  EXPECT_FALSE(skipped.shares_packs_with(newest));
  EXPECT_FALSE(keeping({intact, newest}).is_orphan(packs[1].name));
  EXPECT_FALSE(keeping({skipped, newest}).is_orphan(packs[1].name));
  EXPECT_TRUE(keeping({newest}).is_orphan(packs[1].name));
}

TEST_F(Prune, ages_points_by_the_stores_time_and_not_by_their_count) {
  std::map<std::uint64_t, WallTime> stored{{1, now - 10h}, {2, now - 9h}, {3, now - 1h}};
  for (std::uint64_t forged = 4; forged < 1'000; ++forged) stored[forged] = now;
  EXPECT_EQ(oldest_to_keep(stored, 5h), 2U);
  EXPECT_EQ(oldest_to_keep(stored, 11h), 1U);
  stored[500] = now - 20h;
  EXPECT_EQ(oldest_to_keep(stored, 5h), 2U) << "one wrong time";
  stored[1] = {};
  EXPECT_EQ(oldest_to_keep(stored, 5h), 1U) << "a store that tells no time";
}

TEST_F(Prune, is_not_stopped_by_a_stray_point) {
  EXPECT_EQ(oldest_to_keep({{1, now}, {7, now - 10h}, {8, now - 9h}, {9, now}}, 5h), 8U);
}

TEST_F(Prune, leaves_no_gap_that_is_taken_for_a_loss) {
  using Gap = GapWatch::Gap;
  std::map<std::uint64_t, StoredPoint> points;
  std::map<std::uint64_t, bool> doomed;
  for (std::uint64_t number = 1; number <= 12; ++number) {
    points[number].header = {.number = number, .base = number - ((number - 1) % 3)};
    if (number < 10) doomed[number] = points[number].header.is_base();
  }
  const auto worst_gap = [](const std::map<std::uint64_t, StoredPoint>& listed) {
    GapWatch watch;
    Gap worst = Gap::none;
    for (const auto& [number, point] : listed)
      worst = std::max(worst, watch.before(number, &point));
    return worst;
  };
  auto without_a_chain = points;
  std::erase_if(without_a_chain, [](const auto& row) { return row.second.header.base == 7; });
  EXPECT_EQ(worst_gap(without_a_chain), Gap::lost);
  without_a_chain[10].header.last_exact.point = 6;
  EXPECT_EQ(worst_gap(without_a_chain), Gap::pruned);

  EXPECT_THAT(deletion_order(doomed), testing::ElementsAre(3, 2, 1, 6, 5, 4, 9, 8, 7));
  for (const std::uint64_t number : deletion_order(doomed)) {
    points.erase(number);
    EXPECT_NE(worst_gap(points), Gap::lost) << number;
  }
}

}  // namespace
}  // namespace cairn::backup
