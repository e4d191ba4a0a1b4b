// SPDX-License-Identifier: Apache-2.0
// Recoveries, patches and rebuilds of a corrupt log on a disk that fails.
#include <cairn/log/index.hpp>
#include <cairn/storage/log_patch.hpp>

#include "corruption_stage.hpp"
#include "failing_call.hpp"

namespace cairn::storage::testing::recovery_faults_test {

using damaged::folder;

struct Replica : CorruptibleLog {
  Replica() { fill(); }

  Result<> open(Offset recovery_point) {
    OpenLog request = stage.request();
    request.recovery_point = recovery_point;
    request.high_watermark = Offset(24);
    TRY(stage.log(), stage.run(PartitionLog::open(stage.environment(), stage.health(), request)));
    log().set_high_watermark(log().log_end());
    return {};
  }
  /// The batches that are in any file, as a string with a digit for each.
  std::string stored() {
    std::string numbers;
    const auto files = files_with(stage, folder, ".log");
    for (int number = 0; number < 12; ++number) {
      const Bytes wanted = batch(number);
      const bool is_stored = std::ranges::any_of(files, [&](const std::string& file) {
        return !file.ends_with(".tmp") &&
               as_text(stage.machine().content(file).value()).contains(as_text(wanted));
      });
      if (is_stored) numbers += fmt::format("{:x}", number);
    }
    return numbers;
  }
  /// All that a user or the controller can see of the log.
  std::string state() {
    const Bytes records = served();
    return fmt::format("offsets {} to {}, {} bytes served, epoch {}, loss {}, lost {}, stored {}",
                       log().log_start(), log().log_end(), records.size(),
                       log().epochs().epoch_of(Offset(9)).value_or(no_epoch),
                       log().damage().loss().value_or(no_offset), log().damage().has_lost_segment(),
                       stored());
  }
  void remove(const std::string& path) { stage.machine().damage(path, std::nullopt); }
};

struct Crash {
  const char* name;
  Offset recovery_point;
  void (*leave)(Replica&);
};

const Crash crashes[] = {
    {"a corrupt batch", Offset(0), [](Replica& replica) { replica.flip(5); }},
    {"a raised offset", Offset(0), [](Replica& replica) { replica.flip(5, 6); }},
    {"a torn batch", Offset(16), [](Replica& replica) { replica.flip(11); }},
    {"a missing segment", Offset(0), [](Replica& replica) { replica.remove(Replica::file_of(4)); }},
    {"a missing first segment", Offset(24),
     [](Replica& replica) { replica.remove(Replica::file_of(0)); }},
    {"missing epochs", Offset(24),
     [](Replica& replica) { replica.remove(folder + "/leader-epoch-checkpoint"); }},
    {"an interrupted rebuild", Offset(0),
     [](Replica& replica) {
       put_file(replica.stage, folder + "/00000000000000000000.rebuild", {});
     }},
    {"an interrupted retention", Offset(24), [](Replica& replica) {
       put_file(replica.stage, Replica::file_of(4) + ".deleted", Replica::batches(4, 8));
       replica.remove(Replica::file_of(4));
       put_file(replica.stage, folder + "/leader-epoch-checkpoint", to_bytes("0\n1\n4 16\n"));
     }}};

class RecoveryFaults : public ::testing::TestWithParam<std::size_t> {
 protected:
  static void crash(Replica& replica) {
    replica.stage.kill();
    replica.stage.boot();
    crashes[GetParam()].leave(replica);
  }
};

TEST_P(RecoveryFaults, do_not_change_the_result_whichever_call_fails) {
  SCOPED_TRACE(crashes[GetParam()].name);
  const Offset recovery_point = crashes[GetParam()].recovery_point;
  std::string expected;
  {
    const damaged::Errors quiet;
    Replica replica;
    crash(replica);
    ASSERT_TRUE(replica.open(recovery_point));
    expected = replica.state();
  }
  for_each_failing_call([&](FailingCall& call) {
    Replica replica;
    crash(replica);
    call.arm(replica.stage);
    const Result<> opened = replica.open(recovery_point);
    FailingCall::disarm(replica.stage);
    // Without space, a recovery keeps no copy of what it truncates, and marks a loss in memory.
    if (opened && !call.is_fatal()) return;
    if (opened) EXPECT_EQ(replica.state(), expected) << "an error was ignored";
    call.restart(replica.stage);
    ASSERT_TRUE(replica.open(recovery_point));
    EXPECT_EQ(replica.state(), expected);
  });
}

INSTANTIATE_TEST_SUITE_P(Crashes, RecoveryFaults,
                         ::testing::Range(std::size_t{0}, std::size(crashes)));

runtime::Task<Result<>> patch_batch(PartitionLog& log, CorruptRange range, Bytes batch) {
  PartitionLog::Patch patch(log, range);
  CO_TRY(co_await patch.add(batch));
  co_return co_await patch.apply();
}

TEST(PatchFaults, harm_no_other_batch_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    Replica replica;
    Stage& stage = replica.stage;
    replica.flip(5);
    const auto patch = [&](const CorruptRange& range) {
      return patch_batch(replica.log(), range, Replica::batch(5));
    };
    const Result<> patched = call.run(stage, patch(replica.scrub().at(0)));
    EXPECT_EQ(stage.health().online(), patched || !call.is_fatal());
    call.restart(stage);
    ASSERT_TRUE(replica.open(Offset(24)));
    for (const CorruptRange& range : replica.scrub()) {
      EXPECT_FALSE(patched);
      EXPECT_TRUE(stage.run(patch(range)));
    }
    EXPECT_TRUE(replica.served() == Replica::batches(0, 12));
  });
}

TEST(PatchFaults, take_the_directory_offline_if_the_disk_returns_other_bytes) {
  const damaged::Errors quiet;
  Replica replica;
  replica.flip(5);
  const CorruptRange range = replica.scrub().at(0);
  replica.stage.machine().faults().fails = [&](std::string_view operation, const std::string&) {
    if (operation == "sync") replica.flip(5);
    return false;
  };
  EXPECT_FALSE(replica.stage.run(patch_batch(replica.log(), range, Replica::batch(5))));
  replica.stage.machine().faults().fails = nullptr;
  EXPECT_FALSE(replica.stage.health().online());
}

TEST(PatchFaults, write_nothing_if_the_other_replica_returns_a_corrupt_batch) {
  const damaged::Errors quiet;
  Replica replica;
  replica.flip(5);
  const auto before = replica.stage.machine().content(Replica::file_of(5));
  Bytes fetched = Replica::batch(5);
  fetched.back() ^= std::byte{1};
  const auto patched =
      replica.stage.run(patch_batch(replica.log(), replica.scrub().at(0), fetched));
  EXPECT_EQ(code_of(patched), ErrorCode::corrupt_message);
  EXPECT_EQ(replica.stage.machine().content(Replica::file_of(5)), before);
}

TEST(PatchFaults, write_nothing_if_the_other_replica_has_compacted_the_batch) {
  CorruptibleLog log;
  log.stage.options.cleaning.compact = true;
  log.fill();
  log.flip(1);
  const CorruptRange range = log.scrub().at(0);
  const auto patched = log.stage.run(patch_batch(log.log(), range, CorruptibleLog::batches(2, 4)));
  EXPECT_EQ(code_of(patched), ErrorCode::invalid_record) << "which leads to a rebuild";
  EXPECT_EQ(log.scrub(), std::vector{range});
}

TEST(CorruptIndex, misleads_no_truncation_whichever_bit_is_flipped) {
  for (std::size_t bit = 0; bit < 8 * log::OffsetIndex::entry_size; ++bit) {
    const damaged::Errors quiet;
    CorruptibleLog log;
    log.fill();
    const std::string index = CorruptibleLog::file_of(4, log::FileKind::offset_index);
    Bytes content = log.stage.machine().content(index).value();
    content.at(bit / 8) ^= std::byte{1} << (bit % 8);
    log.restart_with(index, std::move(content));
    ASSERT_TRUE(log.stage.run(log.log().truncate_to(Offset(14)))) << bit;
    ASSERT_EQ(log.log().log_end(), Offset(14)) << bit;
    ASSERT_EQ(log.stage.machine().content(CorruptibleLog::file_of(4)),
              CorruptibleLog::batches(4, 7))
        << bit;
  }
}

TEST(FollowerAppend, of_batches_out_of_order_stores_none_of_them) {
  CorruptibleLog log;
  log.fill();
  Bytes fetched = CorruptibleLog::batches(12, 14);
  append(fetched, CorruptibleLog::batch(13));
  EXPECT_EQ(code_of(log.stage.run(log.log().append_as_follower(fetched))),
            ErrorCode::corrupt_message);
  EXPECT_EQ(log.served(), CorruptibleLog::batches(0, 12));
  EXPECT_TRUE(log.log().healthy());
}

TEST(CoordinatorAppend, of_a_malformed_batch_does_not_fail_its_neighbors) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  std::vector<Bytes> batches(3, make_batch({}));
  batches[1].resize(record::batch_header_size / 2);
  std::vector<LeaderAppend> appends;
  appends.reserve(batches.size());
  for (Bytes& batch : batches) {
    appends.push_back({.batches = batch,
                       .leader_epoch = Epoch(0),
                       .admission = {.origin = record::Origin::coordinator}});
  }
  const auto results = stage.run(stage.log()->append_together(appends));
  EXPECT_FALSE(results.at(1));
  EXPECT_EQ(results.at(2).value().first_offset, results.at(0).value().last_offset + 1);
  EXPECT_EQ(stage.log()->log_end(), results.at(2)->last_offset + 1);
}

TEST(PatchFaults, keep_the_finished_step_of_a_large_range) {
  const damaged::Errors quiet;
  Stage stage;
  ASSERT_TRUE(stage.open());
  PartitionLog& log = *stage.log();
  Bytes large = make_batch({.value_size = PartitionLog::Patch::step_bytes});
  record::stamp_leader_epoch(large, Epoch(0));
  ASSERT_TRUE(stage.run(log.append_as_follower(large)));
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(stage.append(make_batch({})));
  for (const std::size_t position : {std::size_t{100}, large.size() + 70}) {
    stage.machine().flip_bit(Replica::file_of(0), position, 0);
  }
  ASSERT_TRUE(stage.run(verify_batches(log, Offset(0), SIZE_MAX)));
  ASSERT_TRUE(stage.run(patch_batch(log, log.damage().range_at(Offset(0)).value(), large)));
  EXPECT_FALSE(log.damage().range_at(Offset(0)));
  EXPECT_EQ(log.damage().range_at(Offset(1)).value().from, large.size());
  EXPECT_TRUE(to_bytes(stage.read(Offset(0)).value().records.view()) == large);
}

TEST(RebuildFaults, keep_every_batch_and_mark_the_loss_whichever_call_fails) {
  for (const int first : {0, 5}) {
    for_each_failing_call([first](FailingCall& call) {
      Replica replica;
      Stage& stage = replica.stage;
      const Result<> discarded = call.run(stage, replica.log().discard_from(Offset(2 * first)));
      if (!discarded && call.is_fatal()) EXPECT_FALSE(stage.health().online());
      call.restart(stage);
      OpenLog request = stage.request();  // without checkpoints, which would show the loss too
      stage.log() =
          stage.run(PartitionLog::open(stage.environment(), stage.health(), request)).value();
      const auto kept = static_cast<int>(replica.log().log_end().value() / 2);
      EXPECT_TRUE(discarded ? kept == first : kept >= first) << kept;
      EXPECT_TRUE(replica.served() == Replica::batches(0, kept));
      EXPECT_EQ(replica.stored(), "0123456789ab");
      if (kept < 12) EXPECT_EQ(replica.log().damage().loss(), Offset(24));
    });
  }
}

// The replica is in sync with a leader that lacks the discarded records.
TEST(RebuildFaults, keep_the_batches_that_were_not_fetched_again_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    Replica replica;
    Stage& stage = replica.stage;
    ASSERT_TRUE(stage.run(replica.log().discard_from(Offset(10))));
    const Result<> cleared = call.run(stage, replica.log().clear_loss());
    EXPECT_EQ(cleared.has_value(), !call.has_failed());
    call.restart(stage);
    ASSERT_TRUE(stage.open());
    if (cleared) EXPECT_FALSE(replica.log().damage().loss());
    EXPECT_TRUE(stage.run(replica.log().clear_loss()));
    EXPECT_EQ(replica.stored(), "0123456789ab");
    EXPECT_TRUE(files_with(stage, folder, ".discarded").empty());
  });
}

runtime::Task<Result<>> save_and_truncate(PartitionLog& log, Offset offset) {
  CO_TRY(co_await log.save_from(offset));
  co_return co_await log.truncate_to(offset);
}

TEST(TruncationFaults, keep_the_saved_batches_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    Replica replica;
    const Result<> truncated =
        call.run(replica.stage, save_and_truncate(replica.log(), Offset(10)));
    call.restart(replica.stage);
    ASSERT_TRUE(replica.stage.open());
    if (truncated) EXPECT_EQ(replica.log().log_end(), Offset(10));
    EXPECT_EQ(replica.stored(), "0123456789ab");
  });
}

TEST(CorruptIndex, is_rebuilt_by_the_read_that_it_misleads) {
  Replica replica;
  const std::string index = Replica::file_of(0, log::FileKind::offset_index);
  ASSERT_TRUE(replica.stage.run(replica.log().spill_indexes()));
  Bytes entry(log::OffsetIndex::entry_size);
  store_big_endian(entry.data(), std::int32_t{5});
  store_big_endian(entry.data() + 4, std::int32_t{100});  // no batch begins there
  replica.restart_with(index, entry);
  for (const bool is_first : {true, false}) {
    const damaged::Errors errors;
    replica.log().files().positions().reads.clear();
    const LogSlice slice = replica.stage.read(Offset(6), ReadBound::log_end, 1).value();
    EXPECT_TRUE(to_bytes(slice.records.view()) == Replica::batch(3));
    EXPECT_EQ(errors.say("corrupt offset index: file=" + index), is_first) << errors.text();
  }
}

}  // namespace cairn::storage::testing::recovery_faults_test
