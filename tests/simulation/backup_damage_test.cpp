// SPDX-License-Identifier: Apache-2.0
// Backup commands on a store that has corrupt or foreign objects, and also fails meanwhile.
#include "backup_sweep.hpp"

namespace cairn::simulation::backup_sweep {
namespace {

std::vector<std::string> keys_in(const BackupObjects& objects, std::string_view folder) {
  std::vector<std::string> keys;
  for (const auto& [key, content] : objects) {
    if (key.contains(folder)) keys.push_back(key);
  }
  return keys;
}

void corrupt_point(BackupObjects& objects, std::uint64_t number) {
  objects.at(keys_in(objects, "/points/").at(number - 1)).back() ^= std::byte{1};
}

std::uint64_t oldest_kept() {
  return BackupSite(whole_backup().objects).prune().value().oldest.point;
}

TEST(DamagedBackup, is_not_pruned_unread_because_the_points_to_delete_are_corrupt) {
  const std::uint64_t kept = oldest_kept();
  for (std::uint64_t last_corrupt = 1; last_corrupt < kept; ++last_corrupt) {
    for (const std::string& pack : keys_in(whole_backup().objects, "/packs/")) {
      SCOPED_TRACE(fmt::format("{} and the points up to {} are corrupt", pack, last_corrupt));
      BackupObjects objects = whole_backup().objects;
      objects.at(pack).back() ^= std::byte{1};
      const bool is_rejected = !BackupSite(objects).prune();
      for (std::uint64_t number = 1; number <= last_corrupt; ++number)
        corrupt_point(objects, number);
      BackupSite site(objects);
      if (!is_rejected) continue;
      EXPECT_FALSE(site.prune());
      EXPECT_TRUE(site.bucket().objects() == objects);
    }
  }
}

TEST(DamagedBackup, is_pruned_of_its_corrupt_old_points) {
  BackupObjects objects = whole_backup().objects;
  for (std::uint64_t number = oldest_kept() - 1; number > 0; --number)
    corrupt_point(objects, number);
  BackupSite site(objects);
  EXPECT_TRUE(site.prune());
  expect_intact(site);
}

TEST(DamagedBackup, has_the_same_newest_good_point_after_a_prune_that_meets_a_denial) {
  for_each_damage([](const BackupObjects& objects) {
    if (objects.size() == whole_backup().objects.size()) return;  // these have tests of their own
    const std::uint64_t good = BackupSite(objects).verify().value().last_good.point;
    for_each_step({denied_once}, [&](const RequestFaults& faults) {
      BackupSite site(objects);
      const auto found = site.verify(faults);
      bool has_met_fault = site.has_met_fault();
      expect_no_false_alarm(found, faults);
      EXPECT_TRUE(!found || found->last_good.point == good);
      static_cast<void>(site.prune(faults));
      has_met_fault |= site.has_met_fault();
      EXPECT_EQ(site.verify().value().last_good.point, good);
      return has_met_fault;
    });
  });
}

TEST(DamagedBackup, keeps_a_needed_pack_whose_table_of_contents_is_corrupt) {
  for (const std::string& pack : keys_in(whole_backup().objects, "/packs/")) {
    SCOPED_TRACE(pack);
    BackupObjects objects = whole_backup().objects;
    objects.at(pack).at(12) ^= std::byte{1};
    BackupSite site(objects);
    static_cast<void>(site.prune());
    BackupObjects repaired = site.bucket().objects();
    if (repaired.contains(pack)) repaired[pack] = whole_backup().objects.at(pack);
    site.replace_objects(repaired);
    expect_intact(site);
  }
}

TEST(DamagedBackup, gets_an_intact_point_from_the_next_run_that_meets_no_fault) {
  BackupSite source;
  source.start_node();
  source.write_history();
  const BackupObjects whole = source.bucket().objects();
  for (const std::uint64_t corrupt : {newest - 2, newest - 1}) {  // a base, and its successor
    BackupObjects objects = whole;
    corrupt_point(objects, corrupt);
    for_each_step({denied_once}, [&](const RequestFaults& faults) {
      source.replace_objects(objects);
      const bool has_point = source.back_up(faults).has_value();
      const bool has_met_fault = source.has_met_fault();
      EXPECT_TRUE(has_point || source.back_up());
      EXPECT_TRUE(source.verify().value().is_newest_good);
      return has_met_fault;
    });
  }
}

TEST(DamagedBackup, is_not_restored_from_an_earlier_point_because_of_a_denial) {
  BackupObjects objects = whole_backup().objects;
  corrupt_point(objects, 4);
  BackupSite target(objects);
  target.start_node();
  const backup::RestoreRequest request{.selection = {{"orders"}}, .at = INT64_C(4'000'000'000'000)};
  for_each_step({denied_once}, [&](const RequestFaults& faults) {
    const Result<> planned = target.restore({.request = request, .is_dry_run = true}, faults);
    expect_no_false_alarm(planned, faults);
    EXPECT_TRUE(!planned || target.restoration().point.header.number == newest);
    return target.has_met_fault();
  });
}

TEST(DamagedBackup, names_a_point_of_another_history) {
  BackupSite other;
  other.start_node();
  other.world().run_for(1s);
  other.write_history();
  ASSERT_TRUE(other.back_up());
  BackupObjects objects = whole_backup().objects;
  const BackupObjects& foreign = other.bucket().objects();
  objects.at(keys_in(objects, "/points/").at(1)) = foreign.at(keys_in(foreign, "/points/").at(1));
  BackupSite target(objects);
  target.start_node();
  EXPECT_THAT(target.verify().value().problems, Contains(HasSubstr("point 2 does not follow")));
  const Result<> restored = target.restore({.request = {.point = 2}});
  ASSERT_FALSE(restored);
  EXPECT_THAT(restored.error().message(), HasSubstr("points/000000000002"));
}

TEST(ForeignObjects, are_ignored_and_kept_by_every_command) {
  BackupSite site;
  site.start_node();
  site.write_history();
  BackupObjects objects = site.bucket().objects(), foreign;
  for (const std::string_view folder : {"/points/", "/packs/"}) {
    const std::string key = keys_in(objects, folder).back();
    const std::string path = key.substr(0, key.rfind('/') + 1);
    for (const char* name : {"README", "9", "copy/000000000009"})
      foreign[path + name] = to_bytes("text");
  }
  objects.insert(foreign.begin(), foreign.end());
  site.replace_objects(objects);
  EXPECT_EQ(site.back_up().value().header.number, newest);
  EXPECT_TRUE(site.prune());
  expect_intact(site);
  for (const auto& [key, content] : foreign) EXPECT_TRUE(site.bucket().objects().contains(key));
}

TEST(SeveralHistories, are_offered_also_if_one_has_no_point_or_cannot_be_read) {
  BackupObjects objects = whole_backup().objects;
  const std::string mark = keys_in(objects, "clusters/").front();
  objects[mark.substr(0, mark.rfind('/') + 1) + "other"] = to_bytes("other");
  BackupSite site(objects);
  for_each_step({denied_once}, [&](const RequestFaults& faults) {
    const auto pruned = site.prune(faults);
    if (!pruned && faults.step > 0) {
      EXPECT_THAT(pruned.error().message(), HasSubstr("--cluster=other"));
    }
    EXPECT_TRUE(!pruned && site.bucket().objects() == objects);
    return site.has_met_fault();
  });
}

TEST(BackupLocation, is_no_folder_if_it_looks_like_a_mistyped_url) {
  for (const char* text : {"", "S3:bucket", "s3:/bucket", "bucket?region=x", "s3://bucket/a//b",
                           "s3://bucket/a/./b", "s3://bucket/a/../b"})
    EXPECT_FALSE(backup_client::parse_location(text, "/home")) << text;
  for (const char* text : {"./a/./b/", "/home//a/b", "file:///home/a/b"})
    EXPECT_EQ(backup_client::parse_location(text, "/home").value().url(), "file:///home/a/b");
}

TEST(ContinuousBackup, says_that_its_clock_is_behind_and_a_restore_by_time_names_the_point) {
  BackupSite site;
  site.start_node();
  site.write_history();
  ASSERT_TRUE(site.back_up({}, -1h));
  std::vector<std::string> problems;
  backup_client::WriterOptions options;
  options.on_problem = [&problems](const std::string& text) { problems.push_back(text); };
  std::int64_t now = 0;
  EXPECT_TRUE(site.run([&](BackupCommand& command) {
    now = to_timestamp(command.process().clock().wall());
    return write_for(command, 1s, options);
  }));
  EXPECT_THAT(problems, Contains(HasSubstr("clock is behind")));
  const backup::RestoreRequest request{.selection = {{"orders"}}, .new_name = "old", .at = now};
  ASSERT_TRUE(site.restore({.request = request, .is_dry_run = true}));
  EXPECT_THAT(site.restoration().plan.notes, Contains(HasSubstr("7 has a time in the future")));
}

TEST(ContinuousBackup, of_an_idle_cluster_writes_one_point_when_an_hour_has_passed) {
  BackupSite site;
  site.start_node();
  site.write_history();
  int points = 0;
  EXPECT_TRUE(site.run([&points](BackupCommand& command) {
    backup_client::WriterOptions options{.interval = 1s};
    options.on_point = [&points, &command](const backup::Point&) {
      ++points;
      command.process().clock().set_wall_skew(61min);
    };
    return write_for(command, 30s, options);
  }));
  EXPECT_EQ(points, 2);
}

TEST(ContinuousBackup, replaces_the_packs_that_disappear_at_any_of_its_requests) {
  BackupSite site;
  site.start_node();
  site.write_history();
  const BackupObjects before = site.bucket().objects();
  for (int step = 0; step < 40 && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    site.replace_objects(before);
    const auto lose_packs = [&site] {
      for (const std::string& key : keys_in(site.bucket().objects(), "/packs/"))
        site.bucket().lose(key);
    };
    EXPECT_TRUE(site.run([](BackupCommand& one) { return write_for(one, 20s, {.interval = 2s}); },
                         {.step = step, .at_step = lose_packs}));
    EXPECT_TRUE(site.verify().value().is_newest_good);
  }
}

TEST(ContinuousBackup, ends_at_a_cancellation_and_leaves_an_intact_backup) {
  BackupSite site;
  site.start_node();
  site.write_history();
  const BackupObjects before = site.bucket().objects();
  for_each_step({cancelled}, [&](const RequestFaults& faults) {
    site.replace_objects(before);
    const Result<> ended =
        site.run([](BackupCommand& one) { return write_for(one, 1s, {.interval = 1s}); }, faults);
    const bool has_met_fault = site.has_met_fault();
    expect_no_false_alarm(ended, faults);
    expect_intact(site);
    return has_met_fault;
  });
}

TEST(DamagedBackup, keeps_its_last_exact_point_while_later_ones_are_inexact_and_requests_fail) {
  BackupSite site;
  site.start_node();
  site.write_history();
  ASSERT_TRUE(
      site.add_acls({{2, 3, "*", "User:*", "*", 2, 3}, {2, 3, "table", "User:*", "*", 3, 2}}));
  ASSERT_EQ(site.back_up().value().header.kind, backup::PointKind::inexact);
  const BackupObjects before = site.bucket().objects();
  for_each_step({denied_once}, [&](const RequestFaults& faults) {
    site.replace_objects(before);
    expect_no_false_alarm(site.back_up(faults), faults);
    bool has_met_fault = site.has_met_fault();
    expect_no_false_alarm(site.prune(faults), faults);
    has_met_fault |= site.has_met_fault();
    EXPECT_EQ(site.verify().value().last_good_exact.point, newest - 1);
    return has_met_fault;
  });
  BackupObjects objects = before;
  corrupt_point(objects, newest - 1);
  site.replace_objects(objects);
  EXPECT_TRUE(site.back_up());
  const BackupObjects kept = site.bucket().objects();
  EXPECT_FALSE(site.prune()) << "an older exact point is the newest that can be restored";
  EXPECT_TRUE(site.bucket().objects() == kept);
}

}  // namespace
}  // namespace cairn::simulation::backup_sweep
