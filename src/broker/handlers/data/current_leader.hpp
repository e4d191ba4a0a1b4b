// SPDX-License-Identifier: Apache-2.0
// KIP-951: an answer that says that this broker does not lead a partition names who does, and
// where, so that the client can go there at once. Shared by Produce and Fetch.
#pragma once

#include <algorithm>

#include <cairn/broker/broker.hpp>
#include <cairn/broker/request_context.hpp>
#include <cairn/partition/partition_table.hpp>

#include "handlers/admin/topic_view.hpp"

namespace cairn::broker {

/// As the newest metadata say, whether or not this broker has a replica.
template <class Response, class PartitionAnswer>
void name_leader(const Broker& broker, const RequestContext& context,
                 const replication::FetchKey& key, Response& response, PartitionAnswer& answer) {
  const metadata::Image& image = *broker.partitions.image();
  const metadata::Topic* topic =
      key.topic_id.is_zero() ? image.topic(key.topic) : image.topic(key.topic_id);
  const metadata::Partition* partition =
      topic == nullptr ? nullptr : topic->partition(key.partition);
  if (partition == nullptr || partition->leader == no_broker) return;
  const std::int32_t id = partition->leader.value();
  answer.current_leader.leader_id = id;
  answer.current_leader.leader_epoch = partition->leader_epoch.value();
  const metadata::Endpoint* at = reachable(image, partition->leader, context.caller.listener);
  const auto is_leader = [id](const auto& node) { return node.node_id == id; };
  if (at == nullptr || std::ranges::any_of(response.node_endpoints, is_leader)) return;
  response.node_endpoints.push_back({.node_id = id,
                                     .host = at->host,
                                     .port = at->port,
                                     .rack = image.broker(partition->leader)->rack});
}

}  // namespace cairn::broker
