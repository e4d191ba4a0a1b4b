// SPDX-License-Identifier: Apache-2.0
// ShareGroupHeartbeat (key 76), version 1, and the work at the share coordinators that it and the
// administrative requests start.
#include <cairn/broker/shares.hpp>
#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/coordinator/group_features.hpp>

#include "handlers/error_fields.hpp"
#include "handlers/serve_concurrently.hpp"
#include "share.hpp"

namespace cairn::broker {
namespace {

/// Well below group.share.initialize.retry.interval.ms, after which other work may begin.
constexpr Duration share_work_timeout = std::chrono::seconds(10);

runtime::Task<> perform_on_partition(Broker& broker, share::StateRequest request, Instant deadline,
                                     ShareWorkFailures& failures) {
  const group::PartitionId partition{request.key.topic, request.key.partition};
  const auto done = co_await broker.shares->call(std::move(request), deadline);
  if (!done) failures.emplace(partition, done.error());
}

runtime::Task<> initialize_in_background(Broker& broker, group::ShareStateWork work) {
  const std::string group = work.group;
  const auto failures = co_await perform_share_work(broker, std::move(work));
  if (!failures || failures->empty()) co_return;
  const Error& error = failures->begin()->second;
  logging::warn("share state was not initialized, will retry group={} partitions={} error={}: {}",
                group, failures->size(), to_string(error.code), error.message());
}

}  // namespace

Result<> check_share_groups(const Broker& broker) {
  if (coordinator::has_share_groups(*broker.image())) return {};
  return fail(ErrorCode::unsupported_version,
              "Share groups are disabled. They require the feature share.version.");
}

runtime::Task<Result<ShareWorkFailures>> perform_share_work(Broker& broker,
                                                            group::ShareStateWork work) {
  ShareWorkFailures failures;
  if (work.offsets.empty()) co_return failures;
  const Instant deadline = broker.now() + share_work_timeout;
  const auto operation = work.kind == group::ShareStateWork::Kind::initialize
                             ? share::StateOperation::initialize
                             : share::StateOperation::remove;
  const auto perform = [&](const auto& entry) {
    const auto& [partition, start] = entry;
    return perform_on_partition(broker,
                                {operation,
                                 {work.group, partition.topic, partition.index},
                                 {.state_epoch = work.state_epoch, .start = start}},
                                deadline, failures);
  };
  co_await serve_concurrently(broker, work.offsets, perform);
  group::PartitionSet failed;
  for (const auto& [partition, error] : failures) failed.push_back(partition);
  const std::string group = work.group;
  coordinator::GroupCoordinator::Input input =
      [work = std::move(work), failed = std::move(failed)](
          group::GroupMachine& machine, machine::RequestId id, machine::Now now, Random&) {
        return machine.share().finish(id, work, failed, machine.find(work.group), now);
      };
  CO_TRY(co_await broker.groups.decide<group::ShareStateWork>(group, std::move(input)));
  co_return failures;
}

runtime::Task<protocol::ShareGroupHeartbeatResponse> handle(
    Broker& broker, const RequestContext& context, protocol::ShareGroupHeartbeatRequest request) {
  using Response = protocol::ShareGroupHeartbeatResponse;
  auto valid = check_share_groups(broker);
  if (valid) valid = group::ShareProtocol::check(request);
  if (!valid) co_return failure<Response>(valid.error());
  const Instant began = broker.now();
  const std::string group = request.group_id;
  coordinator::GroupCoordinator::Input input =
      [request = std::move(request),
       caller = group::Caller{context.caller.client_id, context.caller.host, context.version}](
          group::GroupMachine& machine, machine::RequestId id, machine::Now now, Random&) {
        return machine.share().heartbeat(id, caller, request, machine.find(request.group_id), now);
      };
  auto reply = co_await broker.groups.decide<group::ShareHeartbeat>(group, std::move(input));
  context.note_wait(broker.now() - began);
  if (!reply) co_return failure<Response>(reply.error());
  if (!reply->work.offsets.empty()) {
    broker.shares->spawn(initialize_in_background(broker, std::move(reply->work)));
  }
  co_return std::move(reply->response);
}

}  // namespace cairn::broker
