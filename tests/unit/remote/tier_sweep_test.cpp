// SPDX-License-Identifier: Apache-2.0
// Each operation of a RemoteTier meets a failure at each of its calls to the store and to the
// metadata topic, and a cancellation at each of its steps. It fails, or gives the right result.
#include "tier_stage.hpp"

namespace cairn::remote::tier_sweep_test {
namespace {

using namespace std::chrono_literals;
using runtime::Task;
using ::testing::IsEmpty;

/// Returns whether its result is right.
using Operation = Task<Result<bool>> (*)(TierStage&);

Task<Result<bool>> upload(TierStage& stage) {
  CO_TRY(co_await stage.tier->upload(stage.segment(3)));
  stage.replica.local_start = stage.replica.log_end = Offset(12);
  co_return co_await stage.has_records(Offset(9));
}

Task<Result<bool>> read_all(TierStage& stage) { return stage.has_records(Offset(0)); }

Task<Result<bool>> read_committed(TierStage& stage) {
  RemoteRead request{stage.replica, Offset(0), Offset(9), 1'000, true};
  CO_TRY(const RemoteBatches read, co_await stage.tier->read(std::move(request)));
  const bool has_abort = read.aborted.size() == 1 && read.aborted[0].first_offset == Offset(1);
  co_return read.next <= Offset(1) || has_abort;
}

Task<Result<bool>> find_time(TierStage& stage) {
  CO_TRY(const auto found, co_await stage.tier->find_time(stage.replica, 35));
  co_return (found && found->offset == Offset(4) && found->timestamp == 40);
}

bool is_end_of_second_segment(const RestartPoint& point) {
  return point.offset == Offset(6) && point.producers.size() == 1 &&
         point.producers[0].id == ProducerId(1);
}

Task<Result<bool>> restart_point(TierStage& stage) {
  CO_TRY(const RestartPoint point,
         co_await stage.tier->restart_point(stage.replica.partition, Offset(5), Epoch(0)));
  co_return is_end_of_second_segment(point);
}

Task<Result<bool>> remainder(TierStage& stage) {
  CO_TRY(const RemoteRemainder found, co_await stage.tier->remainder(stage.replica.partition));
  co_return found.end.offset == Offset(9) && found.end.producers.size() == 1;
}

/// A failure of the store must not count as the loss of a copy, nor a lost copy as verified.
Task<Result<bool>> verify(TierStage& stage) {
  for (const std::string& path : stage.objects("00000000000000000006")) {
    if (path.ends_with(".log")) stage.machine.damage(path, std::nullopt);
  }
  tiering::CopyQuery query{stage.replica, Offset(0), Offset(9)};
  query.purpose = tiering::Purpose::deletion;
  CO_TRY(const Verification found, co_await stage.tier->verify(std::move(query)));
  co_return found.verified_end == Offset(6) && found.has_lost_its_copy;
}

Task<Result<bool>> delete_expired(TierStage& stage) {
  stage.replica.log_start = Offset(6);
  CO_TRY(co_await stage.tier->delete_segments(stage.replica, tiering::Tiering::enabled));
  if (stage.objects().size() != 3) co_return false;
  co_return co_await stage.has_records(Offset(6));
}

Task<Result<bool>> rebuild(TierStage& stage) {
  CO_TRY(co_await stage.tier->rebuild(stage.replica, "t"));
  InventoryQuery query{stage.replica, log::RetentionLimits()};
  CO_TRY(const Inventory inventory, co_await stage.tier->inventory(std::move(query)));
  co_return inventory.unlisted.empty() && inventory.known_segments == 3;
}

enum class Fault : std::uint8_t { one_call, all_later_calls, cancellation };

class TierSweep : public ::testing::TestWithParam<Fault> {
 protected:
  static void sweep(Operation operation) {
    int step = 0;
    while (!HasFailure() && meets_fault(operation, step)) ++step;
    EXPECT_GT(step, 0);
  }

 private:
  static bool meets_fault(Operation operation, int step) {
    SCOPED_TRACE(step);
    TierStage stage;
    stage.upload_segments(3);
    if (operation == rebuild) stage.topic.batches.clear();
    stage.restart();
    std::optional<Result<bool>> result;
    const bool has_met_fault = run_with_fault(stage, operation, step, result);
    EXPECT_TRUE(result && (*result ? **result : has_met_fault));
    stage.faults = {};
    stage.simulation.run_for(20s);
    const Result<bool> repeated = stage.run(operation(stage));
    EXPECT_TRUE(repeated.value_or(false)) << (repeated ? "" : repeated.error().message());
    expect_no_orphan(stage);
    return has_met_fault;
  }

  static bool run_with_fault(TierStage& stage, Operation operation, int step,
                             std::optional<Result<bool>>& result) {
    const Fault fault = GetParam();
    stage.faults = {.first = step, .end = fault == Fault::one_call ? step + 1 : INT32_MAX};
    runtime::Canceller canceller;
    stage.process.shard().tasks().spawn(keep_result(operation(stage), result), canceller);
    if (fault == Fault::cancellation) {
      stage.faults = {};
      stage.simulation.run_until([&] { return result.has_value() || step-- <= 0; });
    }
    const bool is_cancelled = fault == Fault::cancellation && !result;
    if (is_cancelled) canceller.cancel();
    stage.simulation.run_until([&] { return result.has_value(); });
    return fault == Fault::cancellation ? is_cancelled : stage.faults.calls > step;
  }

  /// The metadata must name every object that an interrupted operation has left.
  static void expect_no_orphan(TierStage& stage) {
    stage.replica.log_start = stage.replica.local_start = stage.replica.log_end = Offset(100);
    for (int round = 0; round < 2; ++round) {
      EXPECT_TRUE(stage.run(stage.tier->delete_segments(stage.replica, tiering::Tiering::enabled)));
      stage.simulation.run_for(61s);
    }
    EXPECT_THAT(stage.objects(), IsEmpty());
  }
};

TEST_P(TierSweep, an_upload_is_readable_if_it_succeeds) { sweep(upload); }
TEST_P(TierSweep, a_read_skips_no_record) { sweep(read_all); }
TEST_P(TierSweep, a_read_misses_no_abort_in_a_later_segment) { sweep(read_committed); }
TEST_P(TierSweep, a_search_by_time_skips_no_segment) { sweep(find_time); }
TEST_P(TierSweep, a_follower_restarts_with_the_producer_state) { sweep(restart_point); }
TEST_P(TierSweep, an_empty_leader_resumes_with_the_producer_state) { sweep(remainder); }
TEST_P(TierSweep, a_verification_tells_a_failure_from_a_loss) { sweep(verify); }
TEST_P(TierSweep, a_deletion_removes_only_expired_segments) { sweep(delete_expired); }
TEST_P(TierSweep, a_rebuild_lists_every_segment) { sweep(rebuild); }

INSTANTIATE_TEST_SUITE_P(Faults, TierSweep,
                         ::testing::Values(Fault::one_call, Fault::all_later_calls,
                                           Fault::cancellation));

TEST(CorruptSegment, gives_no_wrong_result_whichever_byte_is_changed) {
  TierStage stage;
  stage.upload_segments(3);
  int failures = 0;
  for (const std::string& path : stage.objects("00000000000000000003")) {
    const std::size_t size = stage.machine.content(path).value_or(Bytes()).size();
    for (std::size_t position = 0; position < size; ++position) {
      stage.machine.flip_bit(path, position, position % 8);
      stage.restart();
      for (const Operation operation : {read_all, read_committed, find_time, restart_point}) {
        const Result<bool> is_right = stage.run(operation(stage));
        failures += is_right ? 0 : 1;
        ASSERT_TRUE(is_right ? *is_right : is_right.error().code == ErrorCode::corrupt_message)
            << path << " at " << position;
      }
      stage.machine.flip_bit(path, position, position % 8);
    }
  }
  EXPECT_GT(failures, 0);
}

}  // namespace
}  // namespace cairn::remote::tier_sweep_test
