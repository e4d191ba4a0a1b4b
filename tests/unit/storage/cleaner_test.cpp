// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/mutant.hpp>
#include <cairn/storage/log_directories.hpp>
#include <cairn/storage/log_verification.hpp>

#include "cleaner_stage.hpp"
#include "cleaning_model.hpp"
#include "damaged_log.hpp"

namespace cairn::storage::testing {
namespace {

struct WithoutGuard {
#ifdef CAIRN_MUTANTS
  explicit WithoutGuard(std::string_view guard) { choose_mutant(guard); }
  ~WithoutGuard() { choose_mutant(""); }
#else
  explicit WithoutGuard(std::string_view) {}
#endif
};

/// What the first of these seeds' runs finds wrong; nothing if all are sound.
std::string first_fault(std::uint64_t seeds, int steps) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CleaningModel model(seed);
    for (int i = 0; i < steps; ++i) {
      const std::string wrong = model.step();
      if (!wrong.empty()) {
        return fmt::format("seed {} step {}: {}\n{}", seed, i, wrong, model.trace());
      }
    }
  }
  return "";
}

TEST(Cleaner, keeps_its_promises_through_any_lives_I26) { EXPECT_EQ(first_fault(40, 60), ""); }

#ifdef CAIRN_MUTANTS
class CleanerGuard : public ::testing::TestWithParam<const char*> {};

TEST_P(CleanerGuard, is_missed_when_it_is_removed_L33) {
  const WithoutGuard removed(GetParam());
  EXPECT_NE(first_fault(600, 60), "") << GetParam();
}

INSTANTIATE_TEST_SUITE_P(L33, CleanerGuard,
                         ::testing::Values("L33-last-stable", "L33-sequence", "L33-tombstone",
                                           "L33-aborted-keys", "L33-flushed", "L33-roll"),
                         [](const auto& info) {
                           std::string name = info.param;
                           std::ranges::replace(name, '-', '_');
                           return name;
                         });
#endif

// ---- one log ----

TEST(Cleaner, makes_one_segment_of_small_ones) {
  Stage stage;
  stage.options = compacted();
  ASSERT_TRUE(stage.open());
  fill(stage, stage.log());
  const auto report = stage.run(clean_now(stage.environment(), stage.log()));
  ASSERT_TRUE(report);
  EXPECT_EQ(report->segments_before, 3);
  EXPECT_EQ(report->segments_after, 1);
  EXPECT_EQ(report->counts.records_kept, 2);
  EXPECT_EQ(stage.log()->segment_bases(), (std::vector<Offset>{Offset(0), Offset(6)}));
  EXPECT_EQ(stage.log()->clean_point(), Offset(6));
  EXPECT_EQ(stage.log()->log_end(), Offset(6));
  EXPECT_FALSE(stage.exists("00000000000000000000.log.cleaned"));
  EXPECT_FALSE(stage.exists("00000000000000000002.log"));
  EXPECT_FALSE(stage.exists("00000000000000000002.log.deleted"));
}

TEST(Cleaner, cleans_a_key_at_a_time_where_its_map_may_not_fill) {
  Stage stage;
  stage.options = compacted();
  ASSERT_TRUE(stage.open());
  fill(stage, stage.log());
  const auto report = stage.run(clean_now(stage.environment(), stage.log(), {.load_factor = 0}));
  ASSERT_TRUE(report);
  EXPECT_EQ(report->to, Offset(1));
}

TEST(Cleaner, leaves_a_clean_log_alone) {
  Stage stage;
  stage.options = compacted();
  ASSERT_TRUE(stage.open());
  fill(stage, stage.log());
  ASSERT_TRUE(stage.run(clean_now(stage.environment(), stage.log())));
  const auto again = stage.run(clean_now(stage.environment(), stage.log()));
  ASSERT_TRUE(again);
  EXPECT_EQ(again->counts.bytes_read, 0);
}

TEST(Cleaner, keeps_no_older_record_of_a_key_below_the_log_start_I26) {
  Stage stage;
  stage.options = compacted();
  ASSERT_TRUE(stage.open());
  fill(stage, stage.log());
  ASSERT_TRUE(stage.run(stage.log()->advance_log_start(Offset(5))));
  const auto report = stage.run(clean_now(stage.environment(), stage.log()));
  ASSERT_TRUE(report);
  EXPECT_EQ(report->counts.records_kept, 2);
}

/// The keys that are left when the power fails while the cleaned segment takes the others' place:
/// the first of their names has just gone.
std::string keys_after_half_a_swap(std::uint64_t seed) {
  Stage stage(seed);
  stage.options = compacted();
  EXPECT_TRUE(stage.open());
  for (const std::string_view key : {"a", "b", "c"}) {
    EXPECT_TRUE(stage.run(append_keyed(stage.log(), keyed_batch({{key, "1"}}))));
    EXPECT_TRUE(stage.run(stage.log()->roll()));
  }
  EXPECT_TRUE(stage.run(stage.log()->flush()));
  stage.log()->set_high_watermark(Offset(3));
  bool swapping = false;
  stage.machine().faults().fails = [&](std::string_view operation, const std::string& path) {
    swapping = swapping || (operation == "rename" && path.ends_with("00000001.log"));
    return false;
  };
  stage.start(clean_now(stage.environment(), stage.log()));
  EXPECT_TRUE(stage.world().run_until([&] { return swapping; }));
  stage.machine().faults().fails = nullptr;
  stage.crash();
  stage.boot();
  EXPECT_TRUE(stage.open());
  std::string keys;
  for (Offset at{0}; at < stage.log()->log_end();) {
    const auto slice = stage.read(at);
    if (!slice || slice->next_offset <= at) break;
    for (record::BatchIterator batches(slice->records.view()); auto batch = batches.next();) {
      (void)record::for_each_record(
          *batch, {}, [&](const record::RecordView& one) { keys += as_text(*one.key); });
    }
    at = slice->next_offset;
  }
  return keys;
}

TEST(Cleaner, loses_no_record_to_a_power_loss_in_the_midst_of_a_swap_L33) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    EXPECT_EQ(keys_after_half_a_swap(seed), "abc") << "seed " << seed;
  }
}

/// A time is looked for in segments whose files get other names meanwhile: once in each life, for
/// their indexes are in memory then.
TEST(Cleaner, hides_no_time_from_who_looks_while_it_swaps_L33) {
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    Stage stage(seed);
    stage.options = compacted();
    ASSERT_TRUE(stage.open());
    for (int i = 0; i < 6; ++i) {
      record::BatchBuilder builder;
      const std::string key(1, static_cast<char>('a' + i));
      builder.append(1'000 + i, as_bytes(key), as_bytes(key));
      ASSERT_TRUE(stage.run(append_keyed(stage.log(), builder.build())));
      ASSERT_TRUE(stage.run(stage.log()->roll()));
    }
    ASSERT_TRUE(stage.run(stage.log()->flush()));
    stage.kill();
    stage.boot();
    ASSERT_TRUE(stage.open(Offset(6)));  // no index is in memory
    stage.log()->set_high_watermark(Offset(6));
    const auto cleaned = stage.start(clean_now(stage.environment(), stage.log()));
    ASSERT_TRUE(
        stage.world().run_until([&] { return stage.exists("00000000000000000000.log.swap"); }));
    stage.world().run_for(std::chrono::microseconds(20 * seed));
    const auto look = stage.run(stage.log()->offset_for_timestamp(1'004, ReadBound::log_end));
    ASSERT_TRUE(look && *look) << "seed " << seed;
    EXPECT_EQ((*look)->offset, Offset(4));
    ASSERT_TRUE(stage.world().run_until([&] { return cleaned->has_value(); }));
  }
}

TEST(Cleaner, stops_when_the_log_is_truncated_under_it) {
  Stage stage;
  stage.options = compacted();
  ASSERT_TRUE(stage.open());
  fill(stage, stage.log());
  const auto report = stage.start(clean_now(stage.environment(), stage.log()));
  stage.world().run_for(std::chrono::microseconds(100));
  ASSERT_FALSE(report->has_value());
  ASSERT_TRUE(stage.run(stage.log()->truncate_to(Offset(3))));
  stage.world().run_for(std::chrono::seconds(5));
  ASSERT_TRUE(report->has_value());
  ASSERT_FALSE(**report);
  EXPECT_TRUE(is_cleaning_interrupted((*report)->error()));
  EXPECT_FALSE(stage.exists("00000000000000000000.log.cleaned"));
  EXPECT_EQ(stage.log()->log_end(), Offset(2));
}

/// Another record takes the place of one that the cleaner has copied.
TEST(Cleaner, puts_nothing_back_that_was_cut_meanwhile_L32) {
  Stage stage;
  stage.options = compacted();
  ASSERT_TRUE(stage.open());
  fill(stage, stage.log());
  bool copied = false;  // all but what follows the read of the last segment
  stage.machine().faults().fails = [&](std::string_view operation, const std::string& path) {
    copied = copied || (operation == "read" && path.ends_with("00000004.log") &&
                        stage.exists("00000000000000000000.log.cleaned"));
    return false;
  };
  CleanerOptions slow;
  slow.max_bytes_per_second = 10;
  const auto report = stage.start(clean_now(stage.environment(), stage.log(), slow));
  ASSERT_TRUE(stage.world().run_until([&] { return copied; }));
  stage.world().run_for(std::chrono::milliseconds(10));
  ASSERT_TRUE(stage.run(stage.log()->truncate_to(Offset(4))));
  ASSERT_TRUE(stage.run(append_keyed(stage.log(), keyed_batch({{"a", "3"}, {"b", "4"}}))));
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  stage.world().run_until([&] { return report->has_value(); }, std::chrono::minutes(5));
  ASSERT_TRUE(report->has_value());
  const auto slice = stage.read(Offset(4));
  ASSERT_TRUE(slice);
  std::string values;
  for (record::BatchIterator batches(slice->records.view()); const auto batch = batches.next();) {
    (void)record::for_each_record(
        *batch, {}, [&](const record::RecordView& one) { values += as_text(*one.value); });
  }
  EXPECT_EQ(values, "34");
}

TEST(Cleaner, keeps_to_its_rate) {
  Stage stage;
  stage.options = compacted();
  ASSERT_TRUE(stage.open());
  fill(stage, stage.log());
  CleanerOptions slow;
  slow.max_bytes_per_second = 100;
  const auto report = stage.run(clean_now(stage.environment(), stage.log(), slow));
  ASSERT_TRUE(report);
  const std::uint64_t bytes = report->bytes_mapped + report->counts.bytes_read;
  EXPECT_GE(report->took, std::chrono::milliseconds(10 * bytes));
}

TEST(Cleaner, puts_a_log_off_when_there_is_no_space) {
  Stage stage;
  stage.options = compacted();
  ASSERT_TRUE(stage.open());
  fill(stage, stage.log());
  stage.machine().faults().fails = [](std::string_view, const std::string&) { return false; };
  stage.machine().faults().space = 1;
  const auto report = stage.run(clean_now(stage.environment(), stage.log()));
  ASSERT_FALSE(report);
  EXPECT_TRUE(runtime::is_no_space(report.error()));
  EXPECT_TRUE(stage.log()->healthy());
  EXPECT_FALSE(stage.exists("00000000000000000000.log.cleaned"));
}

TEST(Cleaner, needs_space_only_for_what_it_keeps) {
  Stage stage;
  stage.options = compacted();
  ASSERT_TRUE(stage.open());
  const std::string value(100'000, 'x');
  for (int i = 0; i < 40; ++i)
    ASSERT_TRUE(stage.run(append_keyed(stage.log(), keyed_batch({{"a", value}}))));
  fill(stage, stage.log());
  const auto room = [&] { return stage.run(stage.health().room(stage.process().disk())); };
  constexpr std::uint64_t ample = std::uint64_t{1} << 30, left = 2'000'000;
  stage.machine().faults().space = ample;
  stage.machine().faults().space = ample - room() + left;
  ASSERT_LT(room(), stage.log()->size());
  EXPECT_TRUE(stage.run(clean_now(stage.environment(), stage.log())));
  EXPECT_LT(stage.log()->size(), 1'000U);
}

// ---- all logs ----

/// Log directories with a few compacted partitions.
class Cluster {
 public:
  explicit Cluster(bool runs_cleaner = false) {
    options_.paths = {"/data"};
    options_.metadata_path = "/data";
    options_.config.recovery_threads_per_dir = 1;
    options_.config.initial_task_delay = options_.config.retention_check_interval =
        options_.config.flush_offset_checkpoint_interval =
            options_.config.flush_start_offset_checkpoint_interval =
                options_.config.high_watermark_checkpoint_interval =
                    options_.config.producer_id_expiration_check_interval = std::chrono::hours(1);
    options_.cleaner.enabled = runs_cleaner;  // otherwise the test says when
    start();
  }
  ~Cluster() { stop(); }

  void start(std::size_t opened_at_start = 1'000) {
    options_.opened_at_start = opened_at_start;
    directories_ =
        std::make_unique<LogDirectories>(stage.environment(), stage.process().shard(), options_);
    EXPECT_TRUE(stage.run(directories_->lock()));
    EXPECT_TRUE(stage.run(directories_->format("cluster", BrokerId(1))));
    const KnownLogs known = [](const TopicPartition&, const TopicId&) {
      return KnownLog{compacted()};
    };
    EXPECT_TRUE(stage.run(directories_->load(known)));
    EXPECT_TRUE(stage.run(directories_->wait_recovered()));
  }
  void stop() {
    stage.run(directories_->stop(BrokerEpoch(1)));
    directories_.reset();
  }
  std::shared_ptr<PartitionLog> log(std::string topic, LogOptions options = compacted()) {
    const LogKey key{TopicId{1, std::hash<std::string>{}(topic)}, PartitionIndex(0)};
    auto made = directories_->create(key, {topic, PartitionIndex(0)}, options);
    EXPECT_TRUE(made);
    return *made;
  }
  Cleaner& cleaner() { return directories_->cleaner(); }
  void apply_retention() { stage.run(directories_->apply_retention()); }
  bool clean_one() { return stage.run(cleaner().clean_one()); }
  std::string checkpoint() {
    const auto content = stage.machine().content("/data/cleaner-offset-checkpoint");
    return content ? std::string(as_text(*content)) : "";
  }
  double metric(std::string_view name) {
    for (const Sample& sample : stage.process().shard().metrics().samples()) {
      if (sample.name == name) return sample.value;
    }
    return -1;
  }

  Stage stage;

 private:
  LogDirectoriesOptions options_;
  std::unique_ptr<LogDirectories> directories_;
};

TEST(Cleaner, cleans_what_is_due_and_writes_its_checkpoint) {
  Cluster cluster;
  fill(cluster.stage, cluster.log("one"));
  EXPECT_TRUE(cluster.clean_one());
  EXPECT_FALSE(cluster.clean_one());
  EXPECT_EQ(cluster.checkpoint(), "0\n1\none 0 6\n");
  cluster.stop();
  cluster.start();
  EXPECT_EQ(cluster.log("one")->clean_point(), Offset(6));
  EXPECT_FALSE(cluster.clean_one());
}

// Else a restart takes what is appended in its place for clean, and deleted keys come back.
TEST(Cleaner, forgets_what_was_clean_when_it_is_cut_off) {
  Cluster cluster;
  const auto log = cluster.log("one");
  fill(cluster.stage, log);
  ASSERT_TRUE(cluster.clean_one());
  ASSERT_TRUE(cluster.stage.run(log->truncate_to(Offset(4))));
  EXPECT_EQ(cluster.checkpoint(), "0\n1\none 0 4\n");
  ASSERT_TRUE(cluster.stage.run(log->truncate_fully_and_start_at(Offset(3))));
  EXPECT_EQ(cluster.checkpoint(), "0\n0\n");
}

TEST(Cleaner, forgets_a_clean_point_behind_the_end_that_a_start_finds) {
  for (const std::size_t opened_at_start : {0, 9}) {  // beside the node's work, or before it
    Cluster cluster;
    fill(cluster.stage, cluster.log("one"));
    ASSERT_TRUE(cluster.clean_one());
    cluster.stop();
    cluster.stage.machine().damage("/data/cleaner-offset-checkpoint", to_bytes("0\n1\none 0 7\n"));
    cluster.start(opened_at_start);
    EXPECT_EQ(cluster.checkpoint(), "0\n0\n") << opened_at_start;
  }
}

TEST(Cleaner, waits_until_the_time_is_confirmed_CLK5) {
  Cluster cluster;
  fill(cluster.stage, cluster.log("one"));
  Environment& environment = cluster.stage.environment();
  environment.retention_clock.await_other_clocks(environment.clock.now());
  EXPECT_FALSE(cluster.clean_one());
  environment.compare_clocks({environment.clock.wall()});
  EXPECT_TRUE(cluster.clean_one());
}

TEST(Cleaner, takes_the_dirtiest_log_first) {
  Cluster cluster;
  const auto first = cluster.log("first"), second = cluster.log("second");
  fill(cluster.stage, first);
  EXPECT_TRUE(cluster.clean_one());
  fill(cluster.stage, first);  // half of it is dirty, more than half since the first half shrank
  fill(cluster.stage, second);
  EXPECT_TRUE(cluster.clean_one());
  EXPECT_EQ(second->clean_point(), Offset(6));
  EXPECT_EQ(first->clean_point(), Offset(6));
  EXPECT_TRUE(cluster.clean_one());
  EXPECT_EQ(first->clean_point(), Offset(12));
}

TEST(Cleaner, follows_the_cleanup_policy_at_run_time) {
  Cluster cluster;
  LogOptions options = compacted();
  options.cleaning.compact = false;
  const auto log = cluster.log("one", options);
  fill(cluster.stage, log);
  EXPECT_FALSE(cluster.clean_one());
  log->configure(compacted());
  EXPECT_TRUE(cluster.clean_one());
  EXPECT_EQ(log->segment_count(), 2);
}

TEST(Cleaner, deletes_by_age_what_it_has_compacted) {
  Cluster cluster;
  LogOptions options = compacted();
  options.deletes_by_policy = true;
  options.retention.retention_ms = 1'000;
  const auto log = cluster.log("one", options);
  fill(cluster.stage, log);
  EXPECT_TRUE(cluster.clean_one());
  ASSERT_TRUE(cluster.stage.run(log->delete_old_segments()));
  EXPECT_EQ(log->log_start(), Offset(6));
  EXPECT_FALSE(cluster.clean_one());
}

TEST(Cleaner, precedes_the_retention_of_a_log_that_is_due_K15) {
  using namespace std::chrono_literals;
  Cluster cluster(/*runs_cleaner=*/true);
  LogOptions options = compacted();
  options.deletes_by_policy = true;
  options.retention = {.retention_ms = -1, .retention_bytes = 100};
  const auto shrinks = cluster.log("shrinks", options), moves = cluster.log("moves", options);
  options.retention.retention_bytes = 0;
  const auto expires = cluster.log("expires", options);
  cluster.stage.world().run_for(1s);
  for (const auto& log : {shrinks, moves, expires}) fill(cluster.stage, log);
  moves->set_moving(true);
  cluster.apply_retention();
  cluster.stage.world().run_for(1min);
  EXPECT_EQ(shrinks->clean_point(), Offset(6));
  EXPECT_EQ(shrinks->log_start(), Offset(0));
  EXPECT_EQ(moves->log_start(), Offset(0));
  EXPECT_EQ(expires->log_start(), Offset(6));
  moves->set_moving(false);
}

TEST(Cleaner, sets_a_damaged_log_aside_and_goes_on_with_others_L33) {
  Cluster cluster;
  const auto bad = cluster.log("bad"), good = cluster.log("good");
  fill(cluster.stage, bad);
  fill(cluster.stage, good);
  auto file = cluster.stage.run(cluster.stage.process().disk().open(
      "/data/bad-0/00000000000000000002.log", runtime::OpenMode::write));
  ASSERT_TRUE(file);
  const Bytes damage(1, std::byte('!'));
  const BytesView parts[] = {damage};
  ASSERT_TRUE(cluster.stage.run((*file)->write_at(70, parts)));
  const damaged::Errors errors;
  EXPECT_TRUE(cluster.clean_one());
  EXPECT_TRUE(cluster.clean_one());
  EXPECT_FALSE(cluster.clean_one());
  EXPECT_TRUE(errors.say("file=/data/bad-0/00000000000000000002.log position=0 offset=2"))
      << errors.text();
  EXPECT_EQ(good->clean_point(), Offset(6));
  EXPECT_EQ(bad->clean_point(), std::nullopt);
  EXPECT_TRUE(bad->healthy());
  EXPECT_EQ(bad->segment_count(), 4);
  EXPECT_EQ(cluster.cleaner().uncleanable_count(), 1);
  EXPECT_EQ(cluster.metric("kafka_log_logcleanermanager_uncleanable_partitions_count"), 1);
}

TEST(Cleaner, records_corruption_and_retries_the_log_after_its_repair) {
  Cluster cluster;
  const auto log = cluster.log("one");
  fill(cluster.stage, log);
  const std::string file = "/data/one-0/00000000000000000002.log";
  cluster.stage.machine().flip_bit(file, 70, 0);
  EXPECT_TRUE(cluster.clean_one());
  EXPECT_EQ(log->damage().first_corrupt(), Offset(2));
  EXPECT_FALSE(cluster.clean_one());
  cluster.stage.machine().flip_bit(file, 70, 0);
  ASSERT_TRUE(cluster.stage.run(verify_batches(*log, Offset(2), 1)));
  EXPECT_TRUE(cluster.clean_one());
  EXPECT_EQ(log->clean_point(), Offset(6));
  EXPECT_EQ(cluster.cleaner().uncleanable_count(), 0);
}

}  // namespace
}  // namespace cairn::storage::testing
