// SPDX-License-Identifier: Apache-2.0
// Each backup command meets a fault at each of its requests, a denial of each permission, and the
// loss of each object. It reports that, or its result is complete; and a repetition finishes it.
#include "backup_sweep.hpp"

#include <cairn/record/batch.hpp>

namespace cairn::simulation::backup_sweep {
namespace {

/// Denies one operation on all resources of one type. Brokers need ClusterAction themselves.
void for_each_denial(const std::function<void(std::vector<client::AccessRule>)>& attempt) {
  constexpr std::int8_t topic = 2, group = 3, cluster = 4, literal = 3, all = 2;
  const std::map<std::int8_t, std::vector<std::int8_t>> operations{
      {topic, {3, 4, 6, 8, 10, 11}}, {group, {3, 8, 10, 11}}, {cluster, {7, 8, 10, 11}}};
  for (const auto& [type, denied] : operations) {
    for (const std::int8_t operation : denied) {
      SCOPED_TRACE(fmt::format("resource type {}, operation {}", type, operation));
      const std::string name = type == cluster ? "kafka-cluster" : "*";
      attempt({{type, literal, name, "User:*", "*", all, 3},
               {type, literal, name, "User:*", "*", operation, 2}});
    }
  }
}

TEST(BackupSweep, a_single_run_stores_all_or_says_what_it_lacks) {
  BackupSite source;
  source.start_node();
  source.write_history();
  const BackupObjects before = source.bucket().objects();
  const backup::Point whole = source.back_up().value();
  ASSERT_TRUE(claims_all(whole));
  const std::string content = point_content(whole);
  for_each_step({denied_once, store_fails, lost_response, network_fails, cancelled},
                [&](const RequestFaults& faults) {
                  source.replace_objects(before);
                  const Result<backup::Point> point = source.back_up(faults);
                  const bool has_met_fault = source.has_met_fault();
                  expect_no_false_alarm(point, faults);
                  EXPECT_TRUE(!point || !claims_all(*point) || point_content(*point) == content);
                  EXPECT_EQ(point_content(source.back_up().value()), content);
                  expect_intact(source);
                  return has_met_fault;
                });
}

TEST(BackupSweep, a_run_without_a_permission_stores_all_or_says_what_it_lacks) {
  for_each_denial([](std::vector<client::AccessRule> rules) {
    BackupSite source;
    source.start_node();
    source.write_history();
    const BackupObjects before = source.bucket().objects();
    const backup::Point whole = source.back_up().value();
    source.replace_objects(before);
    ASSERT_TRUE(source.add_acls(std::move(rules)));
    Result<backup::Point> point = source.back_up();
    if (!point || !claims_all(*point)) return;
    point->state.acls = whole.state.acls;
    EXPECT_EQ(point_content(*point), point_content(whole));
  });
}

backup_client::WriterOptions noting(std::uint64_t& last_point) {
  backup_client::WriterOptions options{.interval = 1s};
  options.on_point = [&last_point](const backup::Point& one) { last_point = one.header.number; };
  return options;
}

TEST(BackupSweep, a_continuous_run_ends_with_an_error_only_before_its_first_point) {
  BackupSite source;
  source.start_node();
  source.write_history();
  const BackupObjects before = source.bucket().objects();
  for_each_step({denied_once, store_fails}, [&](const RequestFaults& faults) {
    source.replace_objects(before);
    std::uint64_t last_point = 0;
    const Result<> ended = source.run(
        [&last_point](BackupCommand& one) { return write_for(one, 4s, noting(last_point)); },
        faults);
    const bool has_met_fault = source.has_met_fault();
    expect_no_false_alarm(ended, faults);
    EXPECT_TRUE(ended || last_point == 0);
    expect_intact(source);
    return has_met_fault;
  });
}

TEST(BackupSweep, a_verification_takes_no_failure_for_damage) {
  BackupSite site(whole_backup().objects);
  for_each_step({denied_once, store_fails, lost_response, cancelled}, [&](const auto& faults) {
    const auto found = site.verify(faults);
    expect_no_false_alarm(found, faults);
    EXPECT_TRUE(!found || (found->points == newest && found->damaged_points == 0));
    return site.has_met_fault();
  });
}

TEST(BackupSweep, a_prune_keeps_the_newest_points_and_is_finished_by_the_next) {
  BackupSite reference(whole_backup().objects);
  const backup_client::Pruned whole = reference.prune().value();
  ASSERT_TRUE(whole.points > 0 && whole.merged_packs > 0);
  for_each_step({denied_once, store_fails, lost_response, cancelled}, [&](const auto& faults) {
    BackupSite site(whole_backup().objects);
    const auto pruned = site.prune(faults);
    const bool has_met_fault = site.has_met_fault();
    expect_no_false_alarm(pruned, faults);
    expect_intact(site);
    EXPECT_TRUE(pruned || site.prune());
    EXPECT_TRUE(site.bucket().objects() == reference.bucket().objects());
    return has_met_fault;
  });
}

TEST(BackupSweep, a_restore_is_complete_or_is_continued_by_the_next) {
  for_each_step({denied_once, network_fails, cancelled}, [](const RequestFaults& faults) {
    BackupSite target(whole_backup().objects);
    target.start_node();
    const Result<> restored = target.restore({}, faults);
    const bool has_met_fault = target.has_met_fault();
    expect_no_false_alarm(restored, faults);
    // The last request may take effect although the command is cancelled.
    if (!restored) target.world().run_for(1s);
    const Result<> repeated = restored ? restored : target.restore();
    EXPECT_THAT(repeated ? "" : repeated.error().message(),
                AnyOf(::testing::StrEq(""), HasSubstr("already has orders, table")));
    EXPECT_THAT(target.restoration().plan.unrestored, IsEmpty());
    EXPECT_EQ(target.cluster_content(), whole_backup().content);
    return has_met_fault;
  });
}

TEST(BackupSweep, a_restore_without_a_permission_is_complete_or_says_what_it_lacks) {
  for_each_denial([](std::vector<client::AccessRule> rules) {
    BackupSite target(whole_backup().objects);
    target.start_node();
    ASSERT_TRUE(target.add_acls(std::move(rules)));
    const Result<> restored = target.restore();
    if (!restored || !target.restoration().plan.unrestored.empty()) {
      EXPECT_FALSE(!restored && backup_client::is_damage(restored.error()));
      return;
    }
    ASSERT_TRUE(target.run([](BackupCommand& command) {
      return without_value(command.clients().access.remove_rules({.permission = 2}));
    }));
    target.world().run_for(1s);
    EXPECT_EQ(target.cluster_content(), whole_backup().content);
  });
}

TEST(BackupSweep, a_verification_finds_each_damaged_object_and_a_prune_hides_none) {
  for_each_damage([](const BackupObjects& objects) {
    BackupSite site(objects);
    const backup_client::Verification before = site.verify().value();
    EXPECT_TRUE(before.damaged_points > 0 || before.last_good.point < newest ||
                !before.notes.empty());
    static_cast<void>(site.prune());
    EXPECT_EQ(site.verify().value().last_good.point, before.last_good.point);
  });
}

TEST(BackupSweep, a_restore_from_a_damaged_backup_fails_or_has_every_record_of_its_point) {
  for_each_damage([](const BackupObjects& objects) {
    BackupSite target(objects);
    target.start_node();
    const Result<> restored = target.restore({.request = {.at = INT64_C(4'000'000'000'000)}});
    if (!restored) {
      EXPECT_TRUE(backup_client::is_damage(restored.error())) << restored.error().message();
    } else if (target.restoration().point.header.number == newest) {
      EXPECT_EQ(target.cluster_content(), whole_backup().content);
    } else {
      EXPECT_LT(target.verify().value().last_good.point, newest);
    }
  });
}

TEST(BackupSweep, a_restore_beside_a_prune_is_complete_or_names_the_prune) {
  BackupSite pruned(whole_backup().objects);
  ASSERT_TRUE(pruned.prune());
  BackupObjects both = whole_backup().objects;
  both.insert(pruned.bucket().objects().begin(), pruned.bucket().objects().end());
  for_each_step({none}, [&](RequestFaults faults) {
    BackupSite target(both);
    target.start_node();
    std::set<std::string>& hidden = target.bucket().conditions().hidden;
    for (const auto& [key, content] : both) {
      if (!whole_backup().objects.contains(key)) hidden.insert(key);
    }
    faults.at_step = [&] {
      hidden.clear();
      for (const auto& [key, content] : both) {
        if (!pruned.bucket().objects().contains(key)) target.bucket().lose(key);
      }
    };
    const Result<> restored = target.restore({.request = {.point = 2}}, faults);
    const bool has_met_fault = target.has_met_fault();
    if (!restored) {
      EXPECT_THAT(restored.error().message(), AnyOf(HasSubstr("pruned"), HasSubstr("no point 2")));
    }
    return has_met_fault;
  });
}

/// A broker rejects an imported batch with a producer as a broker of 0.4.0 rejects a marker.
void give_markers_a_producer(Bytes& frame) {
  for (std::size_t at = 0; at < frame.size(); ++at) {
    const auto batch = record::BatchView::parse(BytesView(frame).subspan(at));
    if (!batch || !batch->crc_matches() || !batch->is_control()) continue;
    const MutableBytes marker = MutableBytes(frame).subspan(at, batch->size());
    store_big_endian(marker.data() + record::layout::producer_id, std::int64_t{1});
    record::stamp_crc(marker);
  }
}

TEST(BackupRestore, omits_the_markers_that_a_broker_rejects_and_says_so) {
  BackupSite target(whole_backup().objects);
  target.start_node();
  ASSERT_TRUE(target.restore({.request = {.advance = 5}}, {.rewrite = give_markers_a_producer}));
  EXPECT_THAT(target.restoration().plan.notes, Contains(HasSubstr("transaction markers")));
}

TEST(BackupRestore, names_the_permission_without_which_the_free_space_is_unknown) {
  BackupSite target(whole_backup().objects);
  target.start_node();
  ASSERT_TRUE(target.add_acls({{4, 3, "kafka-cluster", "User:*", "*", 2, 3},
                               {4, 3, "kafka-cluster", "User:*", "*", 8, 2}}));
  ASSERT_TRUE(target.restore({.request = {.selection = {{"orders"}}}}));
  EXPECT_THAT(target.restoration().plan.notes, Contains(HasSubstr("needs Describe")));
}

void set_quota(BackupSite& site, std::optional<std::string> user, const char* key, double limit) {
  const client::ClientQuota quota{{{"user", std::move(user)}}, {{key, limit}}};
  ASSERT_TRUE(site.run([&quota](BackupCommand& command) {
    return without_value(command.clients().access.alter_quota(quota));
  }));
  site.world().run_for(1s);
}

TEST(BackupRestore, keeps_the_quotas_and_passwords_that_the_target_has_and_says_so) {
  BackupSite target(whole_backup().objects);
  target.start_node();
  set_quota(target, "ann", "producer_byte_rate", 5e6);
  ASSERT_TRUE(target.run([](BackupCommand& command) {
    return without_value(command.clients().access.set_password({"ann", 1, 4096}, {"other"}));
  }));
  target.world().run_for(1s);
  ASSERT_TRUE(target.restore());
  const std::vector<std::string>& notes = target.restoration().plan.notes;
  EXPECT_THAT(notes, Contains("the quotas of user=ann keep their present values"));
  EXPECT_THAT(notes, Contains("the user ann keeps its present password"));
}

TEST(BackupRestore, waits_for_the_quota_on_new_partitions_and_says_so) {
  BackupSite target(whole_backup().objects);
  target.start_node();
  set_quota(target, std::nullopt, "controller_mutation_rate", 0.05);
  std::string why;
  ASSERT_TRUE(target.restore({.on_wait = [&why](const std::string& text) { why = text; }}));
  EXPECT_THAT(why, HasSubstr("controller_mutation_rate"));
}

TEST(BackupRun, leaves_out_a_topic_whose_restore_is_not_complete) {
  BackupSite site(whole_backup().objects);
  site.start_node();
  ASSERT_TRUE(site.add_acls({{2, 3, "*", "User:*", "*", 2, 3}, {2, 3, "*", "User:*", "*", 6, 2}}));
  EXPECT_THAT(site.restore().error().message(), HasSubstr("needs Delete on the topic"));
  site.replace_objects({});
  EXPECT_THAT(site.back_up().value().state.topics, IsEmpty());
}

}  // namespace
}  // namespace cairn::simulation::backup_sweep
