// SPDX-License-Identifier: Apache-2.0
// `cairn log verify` and `cairn log repair` on a whole log directory: its own files, its metadata
// log, and a disk that fails during the repair.
#include <cairn/metadata/snapshot_file.hpp>
#include <cairn/storage/meta_properties.hpp>
#include <cairn/storage/verify.hpp>

#include "corruption_stage.hpp"
#include "failing_call.hpp"

namespace cairn::storage::testing::repair_directory_test {

using damaged::folder;

const std::string metadata_log = "/data/__cluster_metadata-0";
const std::string clean_marker = "/data/.kafka_cleanshutdown";

Bytes snapshot_file() {
  metadata::SnapshotWriter writer({}, std::vector<metadata::Record>{{protocol::NoOpRecord{}, 0}});
  Bytes file;
  for (Bytes part = writer.next(); !part.empty(); part = writer.next()) append(file, part);
  return file;
}

runtime::Task<Result<Repairs>> verify_and_repair(Environment& environment, RepairMode mode) {
  CO_TRY(auto found, co_await verify_log_directory(environment, "/data"));
  const RepairOptions options{.mode = mode, .extent = CutExtent::batch};
  co_return co_await repair_log_directory(environment, "/data", std::move(found), options);
}

/// A log directory after a clean shutdown.
struct StoppedDirectory : CorruptibleLog {
  StoppedDirectory() {
    fill();
    EXPECT_TRUE(stage.run(log().close()));
    stage.kill();
    stage.boot();
    put("/data/meta.properties", encode_meta_properties({1, "cluster", BrokerId(1), {}, {}}));
    put("/data/recovery-point-offset-checkpoint", to_bytes("0\n1\ntopic 0 24\n"));
    put(clean_marker, {});
  }
  void put(const std::string& path, Bytes content) { put_file(stage, path, std::move(content)); }
  void remove(const std::string& path) { stage.machine().damage(path, std::nullopt); }
  void make_unreadable(const std::string& path) {
    stage.machine().corrupt_sectors(path, 0, 1, world::SectorFault::unreadable);
  }
  /// Makes the partition the metadata log, with a snapshot that ends at `snapshot_end`.
  void make_metadata_log(std::int64_t snapshot_end) {
    for (const std::string& file : stage.machine().files_below(folder)) {
      put(metadata_log + file.substr(folder.size()), stage.machine().content(file).value());
    }
    put(metadata_log + "/" + log::snapshot_file_name({Offset(snapshot_end), Epoch(4)}),
        snapshot_file());
  }
  std::map<std::string, Bytes> files() {
    std::map<std::string, Bytes> all;
    for (const std::string& file : stage.machine().files_below("/data")) {
      all[file] = stage.machine().content(file).value();
    }
    return all;
  }
  DirectoryFindings verify() {
    return stage.run(verify_log_directory(stage.environment(), "/data")).value();
  }
  /// A line for each finding.
  std::string findings() {
    DirectoryFindings found = verify();
    for (const PartitionFindings& partition : found.partitions) {
      std::ranges::copy(partition.findings, std::back_inserter(found.findings));
    }
    std::string text;
    for (const Finding& one : found.findings) {
      const char* severity = one.severity == Severity::note ? "note" : "damage";
      text += fmt::format("{} {}: {}\n", severity, one.file, one.what);
    }
    return text;
  }
  /// Also checks that a dry run changes nothing, and reports the same.
  Repairs repair() {
    const auto before = files();
    const Repairs planned =
        stage.run(verify_and_repair(stage.environment(), RepairMode::only_say)).value();
    EXPECT_TRUE(files() == before);
    Repairs done = stage.run(verify_and_repair(stage.environment(), RepairMode::act)).value();
    EXPECT_EQ(done.lines, planned.lines);
    return done;
  }
};

TEST(RepairDirectory, keeps_the_files_that_a_start_understands) {
  const std::string stem = folder + "/00000000000000000008";
  const std::string hex(32, 'a');
  const std::pair<std::string, const char*> cases[] = {
      {stem + ".rebuild", "a rebuild was interrupted"},
      {stem + ".log.discarded", "is kept until the replica has been rebuilt"},
      {stem + ".missing", "a segment was lost"},
      {stem + ".log.deleted", "an interrupted deletion or compaction"},
      {stem + ".log.cleaned", "an interrupted deletion or compaction"},
      {folder + "/notes/file", "is an unexpected directory"},
      {"/data/topic-1." + hex + "-stray/file", "not checked"},
      {"/data/lost+found/file", ""}};
  for (const auto& [path, finding] : cases) {
    SCOPED_TRACE(path);
    StoppedDirectory directory;
    directory.put(path, to_bytes("bytes"));
    EXPECT_TRUE(directory.findings().contains(finding)) << directory.findings();
    EXPECT_FALSE(directory.verify().damaged());
    const auto before = directory.files();
    EXPECT_TRUE(directory.repair().complete);
    EXPECT_TRUE(directory.files() == before);
  }
}

struct Corruption {
  std::string path;
  std::optional<Bytes> content;  // none: the file is missing
  std::string finding;
};

void expect_found(StoppedDirectory& directory, const Corruption& corruption) {
  if (corruption.content) {
    directory.put(corruption.path, *corruption.content);
  } else {
    directory.remove(corruption.path);
  }
  EXPECT_TRUE(directory.verify().damaged());
  EXPECT_TRUE(directory.findings().contains(corruption.finding)) << directory.findings();
}

TEST(RepairDirectory, reports_what_it_cannot_repair_and_changes_nothing) {
  const Corruption cases[] = {
      {"/data/meta.properties", std::nullopt, "damage /data/meta.properties"},
      {"/data/meta.properties", to_bytes("version=x"), "damage /data/meta.properties"},
      {folder + "/partition.metadata", std::nullopt, "topic ID is unknown"},
      {folder + "/partition.metadata", to_bytes("x"), "damage /data/topic-0/partition.metadata"},
      {"/data/backup/file", Bytes(), "is not a partition directory"}};
  for (const Corruption& corruption : cases) {
    SCOPED_TRACE(corruption.path);
    StoppedDirectory directory;
    expect_found(directory, corruption);
    const auto before = directory.files();
    EXPECT_FALSE(directory.repair().complete);
    EXPECT_TRUE(directory.files() == before);
  }
}

TEST(RepairDirectory, replaces_corrupt_files_that_hold_no_records) {
  const Bytes snapshot = snapshot_file();
  Bytes flipped = snapshot;
  flipped.back() ^= std::byte{1};
  record::BatchIterator batches(snapshot);
  batches.next();
  batches.next();
  const auto front = [&](std::size_t size) { return to_bytes(BytesView(snapshot).first(size)); };
  const auto big_endian = [](std::initializer_list<std::int32_t> numbers) {
    Bytes bytes;
    for (const std::int32_t number : numbers) {
      bytes.resize(bytes.size() + 4);
      store_big_endian(bytes.data() + bytes.size() - 4, number);
    }
    return bytes;
  };
  const std::string bootstrap = "/data/bootstrap.checkpoint";
  const std::string stem = folder + "/00000000000000000008";
  const Corruption cases[] = {
      {"/data/replication-offset-checkpoint", to_bytes("0\n2\n"), "damage /data/replication"},
      {"/data/log-start-offset-checkpoint", to_bytes("x"), "damage /data/log-start"},
      {bootstrap, flipped, "the snapshot has a corrupt batch"},
      {bootstrap, front(snapshot.size() - 1), "the snapshot has a corrupt batch"},
      {bootstrap, front(batches.position()), "the snapshot has no footer"},
      {stem + ".index", big_endian({3, 100}), "no batch begins there"},
      {stem + ".index", big_endian({3, 100, 2, 50}), "damage " + stem + ".index"},
      {stem + ".timeindex", big_endian({0, 1'045, 3}), "says that the largest timestamp"}};
  for (const Corruption& corruption : cases) {
    SCOPED_TRACE(corruption.path);
    StoppedDirectory directory;
    expect_found(directory, corruption);
    EXPECT_TRUE(directory.repair().complete);
    EXPECT_FALSE(directory.verify().damaged()) << directory.findings();
    ASSERT_TRUE(directory.stage.open(Offset(24), Offset(0), true));
    EXPECT_TRUE(directory.served() == CorruptibleLog::batches(0, 12));
  }
}

TEST(RepairDirectory, leaves_a_partition_with_an_unreadable_segment_as_it_is) {
  for (const int number : {4, 8}) {
    StoppedDirectory directory;
    directory.make_unreadable(CorruptibleLog::file_of(number));
    EXPECT_TRUE(
        directory.findings().contains(CorruptibleLog::file_of(number) + ": cannot be read"));
    auto before = directory.files();
    EXPECT_FALSE(directory.repair().complete);
    auto after = directory.files();
    before.erase(clean_marker);
    after.erase(clean_marker);
    EXPECT_TRUE(after == before);
  }
}

TEST(RepairDirectory, sets_aside_a_segment_that_its_predecessor_contains) {
  StoppedDirectory directory;
  directory.put(CorruptibleLog::file_of(0), CorruptibleLog::batches(0, 8));
  EXPECT_TRUE(directory.findings().contains("but the previous segment ends at 15"));
  EXPECT_TRUE(directory.repair().complete);
  EXPECT_EQ(directory.files().at(CorruptibleLog::file_of(4) + ".damaged"),
            CorruptibleLog::batches(4, 8));
  ASSERT_TRUE(directory.stage.open());
  EXPECT_TRUE(directory.served() == CorruptibleLog::batches(0, 12));
}

TEST(RepairDirectory, removes_corrupt_metadata_only_if_a_snapshot_contains_it) {
  for (const std::int64_t snapshot_end : {10, 12}) {
    StoppedDirectory directory;
    directory.make_metadata_log(snapshot_end);
    const std::string segment = metadata_log + "/00000000000000000008.log";
    directory.stage.machine().flip_bit(segment, CorruptibleLog::batch_size() + 100, 0);  // 10, 11
    const Bytes before = directory.files().at(segment);
    const bool is_contained = snapshot_end == 12;
    EXPECT_EQ(directory.repair().complete, is_contained);
    EXPECT_EQ(directory.verify().damaged(), !is_contained) << directory.findings();
    EXPECT_EQ(directory.files().at(segment) == before, !is_contained);
    EXPECT_TRUE(files_with(directory.stage, metadata_log, ".removed").empty());
  }
}

TEST(RepairDirectory, reports_a_metadata_log_that_ends_below_its_snapshot) {
  StoppedDirectory directory;
  directory.make_metadata_log(30);
  EXPECT_TRUE(directory.findings().contains("but a snapshot covers offsets up to 30"));
  EXPECT_FALSE(directory.repair().complete);
}

// The producer may still commit, and the next start cannot know more than the repair.
TEST(RepairDirectory, leaves_a_transaction_open_whose_marker_may_have_been_the_last_batch) {
  const damaged::Errors errors;
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(damaged::in_transaction(0, 0)));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  stage.kill();
  stage.boot();
  Bytes segment = stage.machine().content(CorruptibleLog::file_of(0)).value();
  segment.resize(segment.size() + 100, std::byte{0xff});
  put_file(stage, CorruptibleLog::file_of(0), segment);
  const auto found = stage.run(verify_partition(stage.environment(), folder)).value();
  EXPECT_FALSE(stage.run(repair_partition(stage.environment(), found, {})).value().complete);
  EXPECT_TRUE(errors.say("has an UNKNOWN outcome; it stays open")) << errors.text();
  ASSERT_TRUE(stage.open());
  EXPECT_EQ(stage.log()->log_end(), Offset(1));
  EXPECT_EQ(stage.log()->producers().first_unstable_offset(), Offset(0));
}

TEST(RepairDirectory, is_completed_by_a_second_run_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    StoppedDirectory directory;
    Stage& stage = directory.stage;
    directory.put("/data/replication-offset-checkpoint", to_bytes("0\n1\ntopic 0 24\n"));
    directory.flip(1);
    directory.flip(11);
    const auto first = call.run(stage, verify_and_repair(stage.environment(), RepairMode::act));
    call.restart(stage);
    // Without space, the recovery at the end of a repair leaves an index to the next start.
    if (first && first->complete && call.is_fatal()) {
      EXPECT_FALSE(directory.verify().damaged()) << directory.findings();
    }
    EXPECT_TRUE(stage.run(verify_and_repair(stage.environment(), RepairMode::act))->complete);
    EXPECT_FALSE(directory.verify().damaged()) << directory.findings();
    EXPECT_FALSE(stage.machine().content(clean_marker));
    EXPECT_FALSE(files_with(stage, folder, "00.log.damaged-at-").empty());
    EXPECT_FALSE(files_with(stage, folder, "16.log.damaged-at-").empty());
    ASSERT_TRUE(stage.open());
    Bytes expected = CorruptibleLog::batch(0);
    append(expected, record::empty_batch(Offset(2), Offset(4), Epoch(2)));
    append(expected, CorruptibleLog::batches(2, 11));
    EXPECT_TRUE(directory.served() == expected);
    EXPECT_EQ(directory.log().damage().removed().ranges.size(), 1U);
    EXPECT_TRUE(directory.log().damage().loss());
  });
}

}  // namespace cairn::storage::testing::repair_directory_test
