// SPDX-License-Identifier: Apache-2.0
// ConsumerGroupDescribe (key 69), versions 0-1. 1: the protocol of each member.
#include <cairn/coordinator/group_coordinator.hpp>

#include "group.hpp"

namespace cairn::broker {
namespace {

using DescribedConsumerGroup = protocol::ConsumerGroupDescribeResponse::DescribedGroup;

runtime::Task<> describe_consumer_group(coordinator::GroupCoordinator& groups,
                                        DescribedConsumerGroup& described) {
  if (groups.has_consumer_groups()) {
    described = co_await groups.describe_consumer(described.group_id);
  } else {
    described.error_code = ErrorCode::unsupported_version;
  }
}

}  // namespace

runtime::Task<protocol::ConsumerGroupDescribeResponse> handle(
    Broker& broker, const RequestContext&, protocol::ConsumerGroupDescribeRequest request) {
  constexpr std::size_t at_once = 256;  // they wait for the same commits
  protocol::ConsumerGroupDescribeResponse response;
  response.groups.resize(request.group_ids.size());
  std::vector<runtime::Task<>> descriptions;
  for (std::size_t i = 0; i < response.groups.size(); ++i) {
    response.groups[i].group_id = std::move(request.group_ids[i]);
    descriptions.push_back(describe_consumer_group(broker.groups, response.groups[i]));
    if (descriptions.size() < at_once && i + 1 < response.groups.size()) continue;
    co_await runtime::do_all(broker.shard.context(), std::move(descriptions));
    descriptions.clear();
  }
  for (DescribedConsumerGroup& group : response.groups) {
    if (request.include_authorized_operations && group.error_code == ErrorCode::none) {
      group.authorized_operations = all_group_operations;
    }
  }
  co_return response;
}

}  // namespace cairn::broker
