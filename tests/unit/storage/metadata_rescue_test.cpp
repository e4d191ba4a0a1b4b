// SPDX-License-Identifier: Apache-2.0
// What `cairn log rescue` salvages and reports, and what it leaves if the disk fails.
#include <cairn/metadata/snapshot_file.hpp>
#include <cairn/storage/metadata_rescue.hpp>

#include "corruption_stage.hpp"
#include "failing_call.hpp"

namespace cairn::storage::testing::metadata_rescue_test {

using metadata::Record;

const std::string metadata_log = "/data/__cluster_metadata-0";
const RescuedDirectory node{"/data", {1, "cluster", BrokerId(1), Uuid{1, 1234}, {}}};

Record topic(char name) {
  protocol::TopicRecord record;
  record.name = std::string(1, name);
  record.topic_id = Uuid{7, static_cast<std::uint64_t>(name)};
  return {record, 0};
}

/// A batch for each letter, which creates that topic. '(' begins a transaction, ')' ends it, '!'
/// aborts it, and '?' is a corrupt batch.
Bytes batches_of(std::string_view script, std::int64_t base) {
  Bytes all;
  for (const char step : script) {
    Record record = topic(step);
    if (step == '(') record = {protocol::BeginTransactionRecord{}, 0};
    if (step == ')') record = {protocol::EndTransactionRecord{}, 0};
    if (step == '!') record = {protocol::AbortTransactionRecord{}, 0};
    append(all, metadata::encode_batches({&record, 1}, Offset(base++), Epoch(3), 1).at(0).bytes);
    if (step == '?') all.back() ^= std::byte{1};
  }
  return all;
}

struct Remains {
  explicit Remains(std::uint64_t seed = 1) : stage(seed) {}

  static std::string segment(std::int64_t base) {
    return metadata_log + "/" + log::file_name(Offset(base), log::FileKind::segment);
  }
  void put_segment(std::int64_t base, std::string_view script, std::size_t zeros = 0) {
    Bytes bytes = batches_of(script, base);
    bytes.resize(bytes.size() + zeros);
    put_file(stage, segment(base), std::move(bytes));
  }
  std::string put_snapshot(std::string_view topics) {
    std::vector<Record> records;
    for (const char name : topics) records.push_back(topic(name));
    metadata::SnapshotWriter writer({}, std::move(records));
    Bytes file;
    for (Bytes part = writer.next(); !part.empty(); part = writer.next()) append(file, part);
    const raft::SnapshotId id{Offset(std::ssize(topics)), Epoch(3)};
    std::string path = metadata_log + "/" + log::snapshot_file_name(id);
    put_file(stage, path, std::move(file));
    return path;
  }
  SalvagedMetadata salvage(const std::string& directory = metadata_log) {
    return stage.run(salvage_metadata(stage.environment(), directory)).value();
  }
  /// The salvaged topics, and a '?' for each region that is reported as corrupt.
  static std::string summary(const SalvagedMetadata& salvaged) {
    std::string text;
    for (char name = 'a'; name <= 'z'; ++name) {
      if (salvaged.image->topic(std::string(1, name)) != nullptr) text += name;
    }
    return text.append(static_cast<std::size_t>(salvaged.damaged_places), '?');
  }
  std::string summary() { return summary(salvage()); }

  Stage stage;
};

TEST(Salvage, discards_a_transaction_only_if_it_was_certainly_aborted) {
  const std::pair<const char*, const char*> cases[] = {
      {"a(b)c", "abc"},
      {"a(b!c", "ac"},
      {"a(b", "ab"},
      {"a?b!c", "abc?"},
      {"(a??b!", "ab?"}};  // the corrupt batches may have ended one transaction and begun another
  for (const auto& [script, expected] : cases) {
    Remains remains;
    remains.put_segment(0, script);
    EXPECT_EQ(remains.summary(), expected) << script;
  }
}

TEST(Salvage, reports_each_gap_between_its_files_once) {
  Remains remains;
  remains.put_segment(4, "ef", 100);
  EXPECT_EQ(remains.summary(), "ef?") << "the first segments are missing";
  remains.put_segment(0, "ab");
  EXPECT_EQ(remains.summary(), "abef?") << "a segment in the middle is missing";
  remains.put_segment(2, "c", 100);
  EXPECT_EQ(remains.summary(), "abcef?") << "a segment ends with zeros";
  remains.put_segment(2, "c?");
  EXPECT_EQ(remains.summary(), "abcef?") << "a segment ends with a corrupt batch";
  remains.put_segment(2, "cd");
  EXPECT_EQ(remains.summary(), "abcdef");
}

TEST(Salvage, uses_an_older_snapshot_if_the_newest_is_corrupt) {
  Remains remains;
  remains.put_snapshot("ab");
  const std::string newest = remains.put_snapshot("abc");
  remains.put_segment(2, "cd");
  EXPECT_EQ(remains.summary(), "abcd");
  remains.stage.machine().flip_bit(newest, 120, 0);
  EXPECT_EQ(remains.summary(), "abcd?");
}

TEST(Salvage, does_not_adopt_a_corrupt_base_offset_or_epoch) {
  for (const std::size_t byte : {3U, 12U}) {
    for (const unsigned bit : {6U, 7U}) {
      Remains remains;
      remains.put_segment(0, "abc");
      remains.stage.machine().flip_bit(Remains::segment(0), batches_of("a", 0).size() + byte, bit);
      const SalvagedMetadata salvaged = remains.salvage();
      EXPECT_TRUE(Remains::summary(salvaged).starts_with("abc"));
      EXPECT_EQ(salvaged.end, Offset(3));
      EXPECT_EQ(salvaged.epoch, Epoch(3));
    }
  }
}

TEST(Salvage, counts_the_records_that_it_cannot_decode_or_apply) {
  Remains remains;
  Bytes bytes = make_batch({});
  const Record orphan{protocol::PartitionRecord{}, 0};
  append(bytes, metadata::encode_batches({&orphan, 1}, Offset(1), Epoch(3), 1).at(0).bytes);
  append(bytes, batches_of("a", 2));
  put_file(remains.stage, Remains::segment(0), bytes);
  EXPECT_EQ(remains.summary(), "a?");
  EXPECT_EQ(remains.salvage().unusable_records, 1);
}

TEST(Salvage, loses_no_topic_silently_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    Remains remains;
    remains.put_snapshot("ab");
    remains.put_segment(2, "cd");
    remains.put_segment(4, "ef");
    const auto salvaged =
        call.run(remains.stage, salvage_metadata(remains.stage.environment(), metadata_log));
    if (!call.has_failed()) EXPECT_EQ(Remains::summary(salvaged.value()), "abcdef");
    if (salvaged && salvaged->damaged_places == 0) EXPECT_EQ(Remains::summary(*salvaged), "abcdef");
  });
}

// A rescued topic that is not tiered would have its remote segments deleted.
TEST(FindPartitions, misses_no_tiered_partition_silently_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    CorruptibleLog tiered;
    tiered.fill();
    Stage& stage = tiered.stage;
    stage.machine().damage(CorruptibleLog::file_of(0), std::nullopt);
    put_file(stage, "/data/topic-1." + std::string(32, 'a') + "-stray/file", {});
    std::vector<std::string> lines;
    const std::vector<RescuedDirectory> directories{node};
    const auto found = call.run(stage, find_partitions(stage.environment(), directories, lines));
    if (call.has_failed() && (!found || !lines.empty())) return;
    ASSERT_EQ(found.value().size(), 1U);
    EXPECT_EQ(found->front().last_epoch, Epoch(4));
    EXPECT_TRUE(found->front().has_earlier_records);
  });
}

TEST(WriteRescued, keeps_the_old_log_and_installs_no_partial_one_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    Remains remains(call.seed());
    Stage& stage = remains.stage;
    remains.put_segment(0, "a?c");
    const SalvagedMetadata old = remains.salvage();
    const auto kept = call.run(stage, write_rescued(stage.environment(), node, old, old.image));
    call.restart(stage);
    const auto old_segments = files_with(stage, "/data", "/00000000000000000000.log");
    ASSERT_EQ(old_segments.size(), 1U);
    EXPECT_EQ(stage.machine().content(old_segments[0]), batches_of("a?c", 0));
    if (kept) EXPECT_EQ(runtime::parent_directory(old_segments[0]), *kept);
    const bool is_replaced = old_segments[0] != Remains::segment(0) &&
                             !stage.machine().files_below(metadata_log + "/").empty();
    EXPECT_TRUE(is_replaced || !kept);
    if (!is_replaced) return;
    EXPECT_EQ(remains.summary(), "ac");
    EXPECT_GT(remains.salvage().epoch, old.epoch);
    EXPECT_EQ(stage.machine().content("/data/meta.properties"), encode_meta_properties(node.meta));
  });
}

}  // namespace cairn::storage::testing::metadata_rescue_test
