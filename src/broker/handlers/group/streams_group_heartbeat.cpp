// SPDX-License-Identifier: Apache-2.0
// StreamsGroupHeartbeat (key 88), versions 0-1. 1: the acceptable recovery lag, and a status for
// missing client tags. The broker creates the topology's internal topics as the client.
#include <fmt/ranges.h>

#include <cairn/base/required.hpp>
#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/coordinator/group_features.hpp>
#include <cairn/metadata/topics.hpp>

#include "authorization/audit.hpp"
#include "group.hpp"
#include "handlers/error_fields.hpp"
#include "handlers/forward.hpp"

namespace cairn::broker {
namespace {

Result<> check_streams_heartbeat(const Broker& broker,
                                 const protocol::StreamsGroupHeartbeatRequest& request) {
  if (!coordinator::has_streams_groups(broker.config, *broker.image())) {
    return fail(ErrorCode::unsupported_version,
                "Streams groups are disabled. They require the feature streams.version=1, and "
                "streams in group.coordinator.rebalance.protocols.");
  }
  std::optional<std::string> unusable;
  if (request.topology) {
    group::for_each_topic(request.topology->subtopologies, [&](const std::string& name) {
      if (metadata::is_internal_topic(name) || !metadata::check_topic_name(name).ok())
        unusable = name;
    });
  }
  if (!unusable) return group::StreamsProtocol::check(request);
  return fail(ErrorCode::streams_invalid_topology, "the topology is invalid",
              fmt::format("The topology cannot use the topic \"{:.250}\": its name is invalid, or "
                          "the topic belongs to the cluster.",
                          *unusable));
}

/// Returns why topics could not be created, as an addition to the member's status; empty if all
/// were.
runtime::Task<std::string> create_as_client(Broker& broker, RequestContext context,
                                            protocol::CreateTopicsRequest creation) {
  constexpr Duration timeout = std::chrono::seconds(2);
  constexpr std::size_t shown = 3;
  context.api_key = protocol::CreateTopicsRequest::api_key;
  context.version = protocol::CreateTopicsRequest::versions.max;
  AuditActions actions;
  if (is_audited(broker.config, context.caller)) actions = actions_of(creation);
  auto creating = on_active_controller(broker, &controller::Controller::create_topics, context,
                                       std::move(creation), timeout);
  const protocol::CreateTopicsResponse created = co_await std::move(creating);
  std::vector<std::string> denied, failed;
  std::vector<ErrorCode> errors;
  for (const auto& topic : created.topics) {
    if (topic.error_code == ErrorCode::none) continue;
    errors.push_back(topic.error_code);
    if (topic.error_code == ErrorCode::topic_authorization_failed) {
      if (denied.size() < shown) denied.push_back(topic.name);
    } else if (topic.error_code != ErrorCode::topic_already_exists && failed.size() < shown) {
      failed.push_back(fmt::format("{} ({:.500})", topic.name, topic.error_message.value_or("")));
    }
  }
  audit_actions(context, std::move(actions), errors);
  std::string why;
  if (!denied.empty()) {
    why += fmt::format("; the client lacks the CREATE permission on {}", fmt::join(denied, ", "));
  }
  if (!failed.empty()) why += fmt::format("; the creation failed for {}", fmt::join(failed, ", "));
  co_return why;
}

}  // namespace

runtime::Task<protocol::StreamsGroupHeartbeatResponse> handle(
    Broker& broker, const RequestContext& context, protocol::StreamsGroupHeartbeatRequest request) {
  using Response = protocol::StreamsGroupHeartbeatResponse;
  if (const auto valid = check_streams_heartbeat(broker, request); !valid) {
    co_return failure<Response>(valid.error());
  }
  const Instant began = broker.now();
  const std::string group = request.group_id;
  coordinator::GroupCoordinator::Input input =
      [request = std::move(request),
       caller = group::Caller{context.caller.client_id, context.caller.host, context.version}](
          group::GroupMachine& machine, machine::RequestId id, machine::Now now, Random&) {
        return machine.streams_heartbeat(id, caller, request, now);
      };
  auto reply = co_await broker.groups.decide<group::StreamsHeartbeat>(group, std::move(input));
  context.note_wait(broker.now() - began);
  if (!reply) co_return failure<Response>(reply.error());
  Response& response = reply->response;
  if (reply->missing_topics.empty()) co_return std::move(response);
  protocol::CreateTopicsRequest creation{.topics = std::move(reply->missing_topics)};
  const std::string why = co_await create_as_client(broker, context, std::move(creation));
  if (!why.empty()) response.heartbeat_interval_ms = reply->interval_after_failure_ms;
  for (group::StatusEntry& status : required(response.status)) {
    if (group::StreamsStatus(status.status_code) == group::StreamsStatus::missing_internal_topics) {
      status.status_detail += why;
    }
  }
  co_return std::move(response);
}

}  // namespace cairn::broker
