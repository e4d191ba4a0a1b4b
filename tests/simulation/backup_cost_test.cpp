// SPDX-License-Identifier: Apache-2.0
// The cost of a backup follows its data, not its age. A topic with unlimited retention gets a few
// bytes before each point, and `prune` keeps seven days. A day has 6 points instead of 8,640, so a
// year has 2,190 packs of less than 1 MiB together. The restore imports into a simulated node.
#include <gtest/gtest.h>

#include <cairn/backup/recorder.hpp>
#include <cairn/record/builder.hpp>

#include "backup_clients.hpp"
#include "quorum_cluster.hpp"

namespace cairn::simulation {
namespace backup_cost_test {

using namespace std::chrono_literals;

constexpr int points_per_day = 6;
const TopicPartition ledger{"ledger", PartitionIndex(0)};

struct Requests {
  std::size_t prune = 0;  // of the most expensive day
  std::size_t verify = 0, restore = 0;
};

enum class Restarts : std::uint8_t { never, daily };

class AgingBackup {
 public:
  explicit AgingBackup(Restarts restarts) : restarts_(restarts) {
    bucket_.conditions().page_size = 1'000;  // as in S3
  }

  Requests after(int days) {
    Requests requests;
    for (int day = 0; day < days && !testing::Test::HasFailure(); ++day) {
      if (day == 0 || restarts_ == Restarts::daily) begin_session();
      count([this](BackupProcess& one) { return one.run(write_points(one.repository())); });
      const auto prune = [](BackupProcess& one) { return one.prune({}); };
      requests.prune = std::max(requests.prune, count(prune));
      world_.run_for(24h);
    }
    backup_client::Verification found;
    requests.verify = count([&](BackupProcess& one) { return one.verify(found); });
    EXPECT_EQ(found.damaged_points, 0U);
    EXPECT_LE(found.points, 9U * points_per_day);
    requests.restore = restore();
    return requests;
  }

 private:
  /// Runs a command in a new process, and returns the number of its requests to the bucket.
  std::size_t count(const std::function<runtime::Task<>(BackupProcess&)>& command) {
    const std::size_t before = bucket_.requests();
    world::Process& process = world_.start("command");
    auto owned = std::make_shared<BackupProcess>(process, bucket_, cluster_.brokers());
    BackupProcess& one = *owned;
    process.own(std::move(owned));
    process.shard().tasks().spawn(command(one));
    world_.run_until([&] { return one.outcome().has_value(); });
    const Result<> outcome = one.outcome().value_or(invalid("the command did not end"));
    EXPECT_TRUE(outcome) << outcome.error().message();
    world_.kill("command");
    return bucket_.requests() - before;
  }

  void begin_session() {
    recorder_ = backup::Recorder(recorder_.last_point(), world_.random()());
    backup::ClusterView view;
    view.topics.try_emplace(ledger.topic,
                            backup::ViewedTopic{{1, 1}, 1, {{BrokerId(1), Epoch(1)}}});
    recorder_.follow(view, {});
    recorder_.note_starts({{ledger, {}}}, world::SimClock(world_).wall());
    backup::Topic& topic = recorder_.state().topics.at(ledger.topic);
    topic.has_settings = true;
    topic.overrides = topic.effective = {{"retention.ms", "-1"}};
  }

  runtime::Task<Result<>> write_points(backup_client::Repository& repository) {
    runtime::Clock& clock = repository.shard().clock();
    CO_TRY(co_await repository.begin_history("source"));
    for (int i = 0; i < points_per_day; ++i) {
      co_await clock.sleep_for(10s);
      CO_TRY(take_record(clock.wall()));
      const backup::BuiltPack pack = recorder_.close_pack().value();
      CO_TRY(co_await repository.create_pack(pack));
      const Bytes point = recorder_.encode_next({.cluster_id = "source",
                                                 .time = to_timestamp(clock.wall()),
                                                 .kind = backup::PointKind::exact});
      CO_TRY(co_await repository.create_point(recorder_.last_point().header.number + 1, point));
      recorder_.note_stored(point);
    }
    co_return Result<>();
  }

  Result<> take_record(WallTime now) {
    const Offset offset(std::ssize(written_));
    const std::string& value = written_[offset] = fmt::to_string(offset.value());
    record::BatchBuilder builder({.base_offset = offset, .leader_epoch = Epoch(1)});
    builder.append(to_timestamp(now), std::nullopt, as_bytes(value));
    const Bytes batch = builder.build();
    TRY(recorder_.take(ledger, {.high_watermark = offset + 1, .records = batch}, offset + 1, now));
    return {};
  }

  std::size_t restore() {
    cluster_.start_all();
    EXPECT_TRUE(cluster_.run_until([this] { return cluster_.all_ready(); }, 2min));
    const std::size_t requests = count([](BackupProcess& one) { return one.restore({}); });
    RestoredState restored;
    count([&](BackupProcess& one) {
      return one.read_restored(ledger.topic, ledger.topic, restored);
    });
    EXPECT_TRUE(restored.logs[ledger] == written_);
    return requests;
  }

  Restarts restarts_;
  world::World world_{1};
  SimBucket bucket_{world_};
  QuorumCluster cluster_{world_, roles_of(1, 0, 0)};
  backup::Recorder recorder_{{}, 0};
  FinalLog written_;
};

void expect_flat_cost(Restarts restarts) {
  const Requests month = AgingBackup(restarts).after(30);
  const Requests year = AgingBackup(restarts).after(365);
  fmt::print("requests after a month and a year: prune {} and {}, verify {} and {}, ", month.prune,
             year.prune, month.verify, year.verify);
  fmt::print("restore {} and {}\n", month.restore, year.restore);
  EXPECT_LE(year.prune, 2 * month.prune);
  EXPECT_LE(year.verify, 2 * month.verify);
  EXPECT_LE(year.restore, 2 * month.restore);
}

TEST(BackupCost, after_a_year_is_at_most_twice_that_after_a_month) {
  expect_flat_cost(Restarts::never);
}

TEST(BackupCost, does_not_grow_with_the_restarts_of_the_writer) {
  expect_flat_cost(Restarts::daily);
}

}  // namespace backup_cost_test
}  // namespace cairn::simulation
