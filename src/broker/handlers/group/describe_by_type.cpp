// SPDX-License-Identifier: Apache-2.0
// ConsumerGroupDescribe (key 69), versions 0-1, ShareGroupDescribe (77), version 1, and
// StreamsGroupDescribe (89), versions 0-1. 69 version 1: the protocol of each member. 89 version 1:
// the assignor, and a topology description, which needs a Java plugin and is never stored here.
#include <ranges>

#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/coordinator/group_features.hpp>

#include "group.hpp"
#include "handlers/error_fields.hpp"
#include "handlers/serve_concurrently.hpp"
#include "handlers/share/share.hpp"

namespace cairn::broker {
namespace {

using DescribeGroup = group::Decision (*)(group::GroupMachine&, machine::RequestId,
                                          const std::string& group);

template <class Described>
runtime::Task<> describe_one_group(Broker& broker, DescribeGroup describe, Described& described) {
  const std::string id = described.group_id;
  coordinator::GroupCoordinator::Input input =
      [describe, id](group::GroupMachine& machine, machine::RequestId request, machine::Now,
                     Random&) { return describe(machine, request, id); };
  auto found = co_await broker.groups.decide<Described>(id, std::move(input));
  if (found) {
    described = *std::move(found);
  } else {
    set_error(described, found.error());
  }
}

enum class GroupType : std::uint8_t { disabled, enabled };

template <class Request>
runtime::Task<typename Request::Response> describe_groups_of_type(Broker& broker, Request request,
                                                                  GroupType type,
                                                                  DescribeGroup describe) {
  using Described = typename Request::Response::DescribedGroup;
  typename Request::Response response;
  for (std::string& id : request.group_ids) {
    const ErrorCode error = type == GroupType::disabled ? ErrorCode::unsupported_version
                            : id.empty()                ? ErrorCode::invalid_group_id
                                                        : ErrorCode::none;
    response.groups.push_back({.error_code = error, .group_id = std::move(id)});
  }
  auto valid = response.groups | std::views::filter([](const Described& group) {
                 return group.error_code == ErrorCode::none;
               });
  const auto serve = [&](Described& group) { return describe_one_group(broker, describe, group); };
  co_await serve_concurrently(broker, valid, serve);
  for (Described& group : response.groups) {
    if (group.error_code != ErrorCode::none) continue;
    if (request.include_authorized_operations) group.authorized_operations = all_group_operations;
    if constexpr (requires { request.include_topology_description; }) {
      constexpr std::int8_t none_stored = 1;
      if (request.include_topology_description) group.topology_description_status = none_stored;
    }
  }
  co_return response;
}

}  // namespace

runtime::Task<protocol::ConsumerGroupDescribeResponse> handle(
    Broker& broker, const RequestContext&, protocol::ConsumerGroupDescribeRequest request) {
  const GroupType type{coordinator::has_consumer_groups(broker.config, *broker.image())};
  return describe_groups_of_type(
      broker, std::move(request), type,
      [](group::GroupMachine& machine, machine::RequestId id, const std::string& group) {
        return machine.describe_consumer(id, group);
      });
}

runtime::Task<protocol::ShareGroupDescribeResponse> handle(
    Broker& broker, const RequestContext&, protocol::ShareGroupDescribeRequest request) {
  const GroupType type{coordinator::has_share_groups(*broker.image())};
  return describe_groups_of_type(
      broker, std::move(request), type,
      [](group::GroupMachine& machine, machine::RequestId id, const std::string& group) {
        return machine.share().describe(id, group, machine.find(group));
      });
}

runtime::Task<protocol::StreamsGroupDescribeResponse> handle(
    Broker& broker, const RequestContext&, protocol::StreamsGroupDescribeRequest request) {
  const GroupType type{coordinator::has_streams_groups(broker.config, *broker.image())};
  return describe_groups_of_type(
      broker, std::move(request), type,
      [](group::GroupMachine& machine, machine::RequestId id, const std::string& group) {
        return machine.streams().describe(id, group, machine.find(group));
      });
}

}  // namespace cairn::broker
