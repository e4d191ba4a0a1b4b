// SPDX-License-Identifier: Apache-2.0
// Each disk call of each operation on the metadata log fails in turn, and the node restarts.
#include <cairn/log/names.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/metadata/snapshot_file.hpp>
#include <cairn/raft/control_records.hpp>
#include <cairn/record/batch.hpp>

#include "src/controller/metadata_log.hpp"
#include "tests/unit/storage/stage.hpp"

namespace cairn::controller::metadata_log_faults_test {

raft::VoterSet three_voters() {
  std::vector<raft::Voter> voters;
  for (const int id : {1, 2, 3}) {
    voters.push_back({{BrokerId(id), Uuid{1, static_cast<std::uint64_t>(id)}}, {}, 0, 1});
  }
  return raft::VoterSet(std::move(voters));
}

std::string file_of(const raft::SnapshotId& id) {
  return "/data/__cluster_metadata-0/" + log::snapshot_file_name(id);
}

/// One of three voters. Each batch has one record, and a segment has a few batches.
struct VoterDisk {
  explicit VoterDisk(std::uint64_t seed = 1) : stage(seed) {
    config.segment_bytes = 400;
    config.segment_age = config.retention = std::chrono::hours(24);
    config.retention_bytes = 1;
    stage.before_forgetting = [this] { opened.reset(); };
  }
  VoterDisk(const VoterDisk&) = delete;
  VoterDisk& operator=(const VoterDisk&) = delete;

  MetadataLog& log() { return *opened; }
  Result<> open() {
    opened = std::make_unique<MetadataLog>(stage.environment(), stage.health(), "/data", config);
    const Membership who{three_voters().voters().front().key, {}, true};
    TRY(loaded, stage.run(log().open(NewQuorum{three_voters(), 0}, who)));
    return {};
  }
  void kill() {
    stage.kill();
    stage.boot();
  }
  void lose_power() {
    stage.crash();
    stage.boot();
  }
  void append(int epoch, int count) {
    const raft::ControlRecord change = raft::LeaderChange{BrokerId(1), {BrokerId(1)}, {}};
    for (int i = 0; i < count; ++i) {
      ASSERT_TRUE(stage.run(log().append(
          raft::encode_control_batch(std::span(&change, 1), log().log_end(), Epoch(epoch), 1))));
    }
    ASSERT_TRUE(stage.run(log().flush()));
  }
  Result<> snapshot(const raft::SnapshotId& id) {
    auto image = std::make_shared<metadata::Image>();
    image->offset = id.end_offset - 1;
    image->epoch = id.epoch;
    log().set_high_watermark(id.end_offset);
    TRY(stage.run(log().write_snapshot(image, three_voters(), 1)));
    return {};
  }
  /// Offsets 0 to 11 in epochs 1 and 3, and a snapshot of the first four.
  void fill() {
    ASSERT_TRUE(open());
    ASSERT_TRUE(stage.run(log().write_election({Epoch(3), BrokerId(2), {}}, 1, three_voters())));
    append(1, 6);
    append(3, 6);
    ASSERT_TRUE(snapshot(first));
  }
  Result<> download(const raft::SnapshotId& id) {
    metadata::SnapshotWriter writer({0, 1, three_voters(), id.epoch, 0},
                                    metadata::bootstrap_records(metadata::latest_metadata_version));
    std::int64_t position = 0;
    for (Bytes chunk = writer.next(); !chunk.empty(); chunk = writer.next()) {
      TRY(stage.run(log().store_chunk(id, position, chunk)));
      position += std::ssize(chunk);
    }
    TRY(stage.run(log().install(id)));
    return {};
  }
  /// The offset up to which the log can be read.
  Offset readable_end(Offset from) {
    for (;;) {
      const auto batches = stage.run(log().read(from, log().log_end()));
      if (!batches || batches->empty()) return from;
      from = batches->back().next_offset;
    }
  }
  bool has_in_stray(const Bytes& content) {
    return std::ranges::any_of(stage.machine().files_below("/data/"), [&](const std::string& path) {
      return path.contains("-stray/") && stage.machine().content(path) == content;
    });
  }

  static constexpr raft::SnapshotId first{Offset(4), Epoch(1)}, second{Offset(10), Epoch(3)};
  config::MetadataLogConfig config{};
  LoadedMetadata loaded;
  std::unique_ptr<MetadataLog> opened;
  storage::testing::Stage stage;
};

struct Sweep {
  std::function<void(VoterDisk&)> prepare;
  std::function<Result<>(VoterDisk&)> operate;
  /// Runs after the next start, with the result of `operate`.
  std::function<void(VoterDisk&, const Result<>&)> check;
};

/// Returns whether the operation made that many calls.
bool fail_call(const Sweep& sweep, int failing, world::CallFault fault,
               void (VoterDisk::*restart)()) {
  int calls = 0;
  std::string failed;
  VoterDisk disk(static_cast<std::uint64_t>(failing) + 1);
  sweep.prepare(disk);
  auto& intercepts = disk.stage.machine().faults().intercepts;
  intercepts = [&](std::string_view operation, const std::string& path) {
    if (calls++ != failing) return world::CallFault::none;
    failed = fmt::format("{} {}, fault {}", operation, path, std::to_underlying(fault));
    return fault;
  };
  const Result<> done = sweep.operate(disk);
  intercepts = nullptr;
  SCOPED_TRACE(fmt::format("call {}: {}", failing, failed));
  EXPECT_TRUE(done || !failed.empty());
  (disk.*restart)();
  const Result<> started = disk.open();
  EXPECT_TRUE(started) << started.error().message();
  if (started) sweep.check(disk, done);
  return !failed.empty();
}

void fail_each_call(const Sweep& sweep) {
  for (const auto restart : {&VoterDisk::kill, &VoterDisk::lose_power}) {
    for (const auto fault : {world::CallFault::io_error, world::CallFault::no_space}) {
      int failing = 0;
      while (!::testing::Test::HasFailure() && fail_call(sweep, failing, fault, restart)) ++failing;
      EXPECT_TRUE(failing > 2 || ::testing::Test::HasFailure());
    }
  }
}

void expect_whole_log(VoterDisk& disk) {
  EXPECT_FALSE(disk.log().recovery().is_recovering());
  EXPECT_EQ(disk.readable_end(disk.loaded.replay.image()->offset + 1), Offset(12));
  EXPECT_EQ(disk.loaded.startup.voters.back().second, three_voters());
}

/// A leader compares a fetch at its log start with the epoch of that snapshot.
void expect_earliest_snapshot_in_log(const raft::Startup& startup) {
  ASSERT_TRUE(startup.earliest_snapshot);
  EXPECT_GE(startup.earliest_snapshot.value_or(raft::SnapshotId()).end_offset, startup.log_start);
}

TEST(MetadataLogFaults, a_first_start_is_finished_by_the_next) {
  fail_each_call({[](VoterDisk&) {}, &VoterDisk::open,
                  [](VoterDisk& disk, const Result<>&) {
                    EXPECT_EQ(disk.loaded.startup.voters.back().second, three_voters());
                    EXPECT_TRUE(disk.loaded.startup.voters_from_bootstrap);
                    EXPECT_FALSE(disk.log().recovery().is_recovering());
                  }});
}

TEST(MetadataLogFaults, a_start_does_not_take_a_failed_call_for_corruption) {
  const auto prepare = [](VoterDisk& disk) {
    disk.fill();
    ASSERT_TRUE(disk.stage.run(disk.log().store_chunk(VoterDisk::second, 0, to_bytes("part"))));
    disk.kill();
  };
  fail_each_call({prepare, &VoterDisk::open, [](VoterDisk& disk, const Result<>&) {
                    expect_whole_log(disk);
                    EXPECT_EQ(disk.loaded.startup.election.epoch, Epoch(3));
                    EXPECT_EQ(disk.log().snapshots(), std::vector{VoterDisk::first});
                    const std::string part = file_of(VoterDisk::second) + ".part";
                    EXPECT_FALSE(disk.stage.machine().content(part));
                  }});
}

TEST(MetadataLogFaults, a_vote_is_durable_or_reported_as_failed) {
  const raft::ElectionState vote{Epoch(4), {}, three_voters().voters().back().key};
  const auto write = [&vote](VoterDisk& disk) {
    return disk.stage.run(disk.log().write_election(vote, 1, three_voters()));
  };
  fail_each_call({&VoterDisk::fill, write, [&vote](VoterDisk& disk, const Result<>& done) {
                    const raft::ElectionState& found = disk.loaded.startup.election;
                    EXPECT_TRUE(found == vote || (!done && found.epoch == Epoch(3)));
                    expect_whole_log(disk);
                  }});
}

TEST(MetadataLogFaults, a_snapshot_is_durable_or_reported_as_failed) {
  const auto write = [](VoterDisk& disk) { return disk.snapshot(VoterDisk::second); };
  fail_each_call({&VoterDisk::fill, write, [](VoterDisk& disk, const Result<>& done) {
                    EXPECT_TRUE(!done || disk.loaded.startup.latest_snapshot == VoterDisk::second);
                    expect_whole_log(disk);
                  }});
}

TEST(MetadataLogFaults, cleaning_keeps_the_newest_snapshot_and_the_records_after_it) {
  const auto prepare = [](VoterDisk& disk) {
    disk.fill();
    ASSERT_TRUE(disk.snapshot(VoterDisk::second));
  };
  const auto clean = [](VoterDisk& disk) -> Result<> {
    TRY(disk.stage.run(disk.log().clean()));
    return {};
  };
  fail_each_call({prepare, clean, [&clean](VoterDisk& disk, const Result<>&) {
                    expect_whole_log(disk);
                    expect_earliest_snapshot_in_log(disk.loaded.startup);
                    EXPECT_TRUE(clean(disk));
                    EXPECT_EQ(disk.log().snapshots(), std::vector{VoterDisk::second});
                    EXPECT_GT(disk.log().log_start(), VoterDisk::first.end_offset);
                  }});
}

/// The records of epoch 3 were never committed. Below a snapshot of epoch 5 they would pass for
/// committed, and the node would refuse the leader that asks it to truncate them.
class InstalledSnapshot : public ::testing::TestWithParam<int> {};

TEST_P(InstalledSnapshot, replaces_the_log_or_leaves_it_unchanged) {
  const raft::SnapshotId id{Offset(GetParam()), Epoch(5)};
  const auto download = [&id](VoterDisk& disk) { return disk.download(id); };
  const auto check = [&id](VoterDisk& disk, const Result<>& done) {
    const raft::Startup& startup = disk.loaded.startup;
    if (!done && startup.latest_snapshot == VoterDisk::first) return expect_whole_log(disk);
    EXPECT_EQ(startup.latest_snapshot, id);
    EXPECT_EQ(startup.log_start, id.end_offset);
    EXPECT_EQ(startup.log_end, id.end_offset);
    EXPECT_FALSE(startup.epochs.latest());
    expect_earliest_snapshot_in_log(startup);
    EXPECT_FALSE(disk.log().recovery().is_recovering());
  };
  fail_each_call({&VoterDisk::fill, download, check});
}

INSTANTIATE_TEST_SUITE_P(EndingAt, InstalledSnapshot, ::testing::Values(9, 12, 20));

TEST(MetadataLogFaults, an_old_epoch_checkpoint_does_not_pass_for_an_unfinished_installation) {
  VoterDisk disk;
  disk.fill();
  ASSERT_TRUE(disk.snapshot(VoterDisk::second));
  const Bytes last_records = to_bytes(disk.stage.run(disk.log().read_raw(Offset(11), 1))->view());
  ASSERT_TRUE(disk.stage.run(disk.log().close()));
  disk.kill();
  disk.stage.machine().damage("/data/__cluster_metadata-0/leader-epoch-checkpoint",
                              to_bytes("0\n1\n1 0\n"));
  ASSERT_TRUE(disk.open());
  if (disk.log().recovery().is_recovering()) return;
  EXPECT_EQ(to_bytes(disk.stage.run(disk.log().read_raw(Offset(11), 1))->view()), last_records);
}

TEST(MetadataLogFaults, a_voter_that_lost_its_only_snapshot_keeps_its_files_and_does_not_vote) {
  Bytes last_segment;
  const auto prepare = [&last_segment](VoterDisk& disk) {
    disk.fill();
    ASSERT_TRUE(disk.snapshot(VoterDisk::second));
    ASSERT_TRUE(disk.stage.run(disk.log().clean()));
    disk.kill();
    world::SimMachine& machine = disk.stage.machine();
    machine.damage(file_of(VoterDisk::second), std::nullopt);
    for (const std::string& path : machine.files_below("/data/")) {
      if (path.ends_with(".log")) last_segment = machine.content(path).value_or(Bytes());
    }
  };
  fail_each_call({prepare, &VoterDisk::open, [&last_segment](VoterDisk& disk, const Result<>&) {
                    EXPECT_TRUE(disk.log().recovery().is_recovering());
                    EXPECT_EQ(disk.log().log_end(), Offset(0));
                    EXPECT_EQ(disk.loaded.startup.election.epoch, Epoch(3));
                    EXPECT_TRUE(disk.has_in_stray(last_segment));
                  }});
}

TEST(MetadataLogFaults, a_voter_with_a_corrupt_quorum_state_never_starts_as_if_it_had_not_voted) {
  const auto prepare = [](VoterDisk& disk) {
    disk.fill();
    disk.kill();
    disk.stage.machine().damage("/data/__cluster_metadata-0/quorum-state", to_bytes("{\"lead"));
  };
  fail_each_call({prepare, &VoterDisk::open, [](VoterDisk& disk, const Result<>&) {
                    EXPECT_TRUE(disk.log().recovery().is_recovering());
                    EXPECT_EQ(disk.log().log_end(), Offset(12));
                  }});
}

TEST(MetadataLogFaults, a_follower_gets_the_bytes_of_a_snapshot_or_an_error) {
  const auto serve = [](VoterDisk& disk) -> Result<> {
    TRY(const SnapshotPart part, disk.stage.run(disk.log().read_part(VoterDisk::first, 0, 10'000)));
    EXPECT_EQ(part.bytes, disk.stage.machine().content(file_of(VoterDisk::first)));
    for (const std::int64_t position : {std::int64_t{-1}, part.size}) {
      const auto beyond = disk.stage.run(disk.log().read_part(VoterDisk::first, position, 1));
      EXPECT_FALSE(beyond);
      if (code_of(beyond) != ErrorCode::position_out_of_range) return fail(code_of(beyond));
    }
    return {};
  };
  fail_each_call({&VoterDisk::fill, serve, [](VoterDisk& disk, const Result<>& done) {
                    EXPECT_NE(code_of(done), ErrorCode::corrupt_message);
                    expect_whole_log(disk);
                  }});
}

void flip_bit(VoterDisk& disk, const std::string& path, std::size_t position) {
  Bytes content = disk.stage.machine().content(path).value_or(Bytes());
  content.at(position) ^= std::byte{0x10};
  disk.stage.machine().damage(path, std::move(content));
}

TEST(MetadataLogFaults, a_voter_never_starts_with_a_later_epoch_in_its_log_than_in_quorum_state) {
  const auto prepare = [](VoterDisk& disk) {
    disk.fill();
    disk.append(19, 1);
    disk.kill();
  };
  const auto start = [](VoterDisk& disk) -> Result<> {
    TRY(disk.open());
    EXPECT_TRUE(disk.log().recovery().is_recovering());
    return {};
  };
  fail_each_call({prepare, start, [](VoterDisk& disk, const Result<>&) {
                    EXPECT_TRUE(disk.log().recovery().is_recovering());
                  }});
}

TEST(MetadataLogFaults, a_corrupt_snapshot_is_kept_and_the_log_replaces_it) {
  const auto prepare = [](VoterDisk& disk) {
    disk.fill();
    ASSERT_TRUE(disk.snapshot(VoterDisk::second));
    disk.kill();
    flip_bit(disk, file_of(VoterDisk::second), 70);
  };
  fail_each_call({prepare, &VoterDisk::open, [](VoterDisk& disk, const Result<>&) {
                    expect_whole_log(disk);
                    EXPECT_EQ(disk.log().snapshots(), std::vector{VoterDisk::first});
                    const std::string kept = file_of(VoterDisk::second) + ".damaged";
                    EXPECT_TRUE(disk.stage.machine().content(kept));
                  }});
}

TEST(MetadataLogFaults, a_corrupt_batch_is_not_served_even_if_its_marker_cannot_be_written) {
  const auto prepare = [](VoterDisk& disk) {
    disk.fill();
    flip_bit(disk, "/data/__cluster_metadata-0/00000000000000000000.log", 70);
  };
  const auto serve = [](VoterDisk& disk) -> Result<> {
    const auto records = disk.stage.run(disk.log().read_raw(Offset(0), 1));
    EXPECT_FALSE(records);
    if (code_of(records) != ErrorCode::corrupt_message) return fail(code_of(records));
    return {};
  };
  fail_each_call({prepare, serve, [](VoterDisk& disk, const Result<>& is_marked) {
                    EXPECT_TRUE(!is_marked || disk.log().recovery().is_recovering());
                  }});
}

TEST(MetadataLogFaults, no_flipped_bit_of_a_segment_is_served) {
  VoterDisk disk;
  disk.fill();
  const std::string path = "/data/__cluster_metadata-0/00000000000000000000.log";
  const Bytes intact = disk.stage.machine().content(path).value_or(Bytes());
  ASSERT_FALSE(intact.empty());
  for (std::size_t position = 0; position < intact.size(); position += 3) {
    VoterDisk corrupt;
    corrupt.fill();
    flip_bit(corrupt, path, position);
    const auto records = corrupt.stage.run(corrupt.log().read_raw(Offset(0), intact.size()));
    if (!records) continue;
    for (record::BatchIterator all(records->view()); all.next();) {
      EXPECT_TRUE(std::ranges::equal(records->view().first(all.position()),
                                     BytesView(intact).first(all.position())))
          << position;
    }
  }
}

TEST(MetadataLogFaults, a_recovery_ends_durably_or_reports_a_failure) {
  const auto prepare = [](VoterDisk& disk) {
    disk.fill();
    ASSERT_TRUE(disk.stage.run(disk.log().recovery().begin()));
  };
  const auto end = [](VoterDisk& disk) {
    Result<> ended = disk.stage.run(disk.log().recovery().end());
    EXPECT_EQ(disk.log().recovery().is_recovering(), !ended);
    return ended;
  };
  const Sweep sweep{prepare, end, [](VoterDisk& disk, const Result<>& done) {
                      EXPECT_TRUE(!done || !disk.log().recovery().is_recovering());
                    }};
  int failing = 0;
  while (fail_call(sweep, failing, world::CallFault::io_error, &VoterDisk::lose_power)) ++failing;
  EXPECT_GT(failing, 0);
}

TEST(MetadataLogFaults, a_start_deletes_the_unfinished_snapshots_that_kafka_leaves) {
  VoterDisk disk;
  disk.fill();
  const std::string leftovers[] = {file_of(VoterDisk::second) + ".deleted",
                                   file_of(VoterDisk::second) + ".part.tmp"};
  for (const std::string& path : leftovers) {
    ASSERT_TRUE(disk.stage.run(runtime::write_file(disk.stage.process().disk(), path, to_bytes("x"),
                                                   runtime::Durability::synced)));
  }
  disk.kill();
  ASSERT_TRUE(disk.open());
  expect_whole_log(disk);
  for (const std::string& path : leftovers) EXPECT_FALSE(disk.stage.machine().content(path));
}

TEST(MetadataLogFaults, a_first_start_takes_the_records_of_bootstrap_checkpoint_or_fails) {
  const std::string path = "/data/bootstrap.checkpoint";
  std::vector<metadata::Record> records =
      metadata::bootstrap_records(metadata::latest_metadata_version);
  records.resize(1);
  const auto prepare = [&](VoterDisk& disk) {
    metadata::SnapshotWriter writer({0, 1, three_voters(), Epoch(0), 0}, records);
    Bytes file;
    for (Bytes chunk = writer.next(); !chunk.empty(); chunk = writer.next()) append(file, chunk);
    ASSERT_TRUE(disk.stage.run(runtime::replace_file(disk.stage.process().disk(), path, file)));
  };
  fail_each_call({prepare, &VoterDisk::open, [](VoterDisk& disk, const Result<>&) {
                    EXPECT_EQ(disk.loaded.bootstrap.size(), 1U);
                  }});
  VoterDisk disk;
  prepare(disk);
  flip_bit(disk, path, 70);
  EXPECT_FALSE(disk.open());
}

}  // namespace cairn::controller::metadata_log_faults_test
