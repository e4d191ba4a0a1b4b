// SPDX-License-Identifier: Apache-2.0
// The group coordinator's part in transactions: offsets that take effect with their marker. The
// partition's verification guard is checked again when the offsets are written, because the
// transaction may have ended during the verification.
#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/group/offset_commits.hpp>

namespace cairn::coordinator {
namespace {

using protocol::TxnOffsetCommitRequest;
using protocol::TxnOffsetCommitResponse;

constexpr std::int16_t first_that_adds_partitions = 5;

TxnOffsetCommitResponse refuse_all(const TxnOffsetCommitRequest& request, ErrorCode why) {
  return group::refuse_commit<TxnOffsetCommitResponse>(request, why);
}

/// The sender of a marker expects the errors of a partition leader, not those of a coordinator.
Error as_of_log(Error error) {
  switch (error.code) {
    case ErrorCode::coordinator_load_in_progress:
    case ErrorCode::coordinator_not_available:
    case ErrorCode::not_coordinator:
      error.code = ErrorCode::not_leader_or_follower;
      return error;
    default:
      return error;
  }
}

}  // namespace

runtime::Task<TxnOffsetCommitResponse> GroupCoordinator::commit_in_transaction(
    std::int16_t version, TxnOffsetCommitRequest request, Confirm confirm) {
  const auto led = actors_.of(request.group_id, image_.get());
  if (!led) co_return refuse_all(request, led.error().code);
  const auto requested = std::make_shared<const TxnOffsetCommitRequest>(std::move(request));
  const ProducerId producer(requested->producer_id);
  const ProducerEpoch epoch(requested->producer_epoch);
  const auto rule =
      version >= first_that_adds_partitions ? record::EpochRule::raised : record::EpochRule::kept;
  const auto guard = led->partition->log().begin_transaction(
      {.producer = producer, .epoch = epoch, .sequence = 0, .rule = rule});
  if (!guard) co_return refuse_all(*requested, guard.error().code);
  if (*guard) {
    const ErrorCode refused = co_await confirm(led->partition->id());
    if (refused != ErrorCode::none) co_return refuse_all(*requested, refused);
  }
  GroupActor::Input input = [requested, version, producer, epoch, guard = *guard,
                             partition = led->partition](group::GroupMachine& machine, RequestId id,
                                                         Now now, Random&) {
    const auto open = partition->log().producers().check_transaction(producer, epoch, guard);
    if (open) return machine.commit_in_transaction(id, version, *requested, now);
    group::GroupMachine::Decision rejection;
    rejection.answer(id, refuse_all(*requested, open.error().code));
    return rejection;
  };
  auto reply = co_await led->actor->perform(std::move(input));
  if (!reply) co_return refuse_all(*requested, coordinator_error(reply.error().code));
  co_return std::get<TxnOffsetCommitResponse>(*std::move(reply));
}

runtime::Task<Result<>> GroupCoordinator::end_transaction(PartitionIndex partition,
                                                          machine::Marker marker) {
  const auto led = actors_.all().find(partition);
  if (led == actors_.all().end()) {
    co_return fail(ErrorCode::not_leader_or_follower, "this broker is not the partition leader");
  }
  const auto actor = led->second.actor;
  GroupActor::Input input = [marker](const group::GroupMachine& machine, RequestId id, Now,
                                     Random&) { return machine.end_transaction(id, marker); };
  const auto ended = co_await actor->perform(std::move(input));
  if (!ended) co_return std::unexpected(as_of_log(ended.error()));
  co_return Result<>{};
}

}  // namespace cairn::coordinator
