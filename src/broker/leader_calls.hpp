// SPDX-License-Identifier: Apache-2.0
// Requests that a broker sends to a partition's leader: for the lag and the dead letters of share
// groups, and for the metadata of remote segments. If this broker leads, its handler is called
// directly, so a single node needs no connection to itself.
#pragma once

#include <cairn/broker/shares.hpp>
#include <cairn/coordinator/shard_owners.hpp>

#include "apis.hpp"

namespace cairn::broker {

/// One attempt. REQUIRES: the request names only `partition`.
template <class Request>
runtime::Task<Result<typename Request::Response>> call_leader(Broker& broker,
                                                              TopicPartition partition,
                                                              Request request, Instant deadline) {
  const auto image = broker.image();
  const metadata::Topic* topic = image->topic(partition.topic);
  const metadata::Partition* known = topic ? topic->partition(partition.partition) : nullptr;
  if (known == nullptr) {
    co_return fail(ErrorCode::unknown_topic_or_partition, "the partition does not exist");
  }
  if (known->leader != broker.node_id()) {
    const auto peer = broker.shares->leader_peer(known->leader);
    if (!peer) co_return fail(ErrorCode::leader_not_available, "the partition has no leader");
    if constexpr (Request::api_key == protocol::ApiKey::fetch) {
      CO_TRY(auto answer, co_await peer->ask(std::move(request), std::nullopt, deadline));
      for (auto& fetched : answer.response.responses) {
        for (auto& one : fetched.partitions) {
          if (one.records) one.records = protocol::Records(one.records->view(), answer.frame);
        }
      }
      co_return std::move(answer.response);
    } else {
      co_return co_await peer->call_by(std::move(request), std::nullopt, deadline);
    }
  }
  const coordinator::ShardOwners owners(broker.share, image);
  const int owner = owners.of(partition.topic, partition.partition);
  Broker& there = *broker.shards[static_cast<std::size_t>(owner)];
  RequestContext context;
  context.api_key = Request::api_key;
  context.version = Request::versions.max;
  context.caller.is_this_node = true;
  auto serve = [&] { return handle(there, context, std::move(request)); };
  co_return co_await runtime::call_on(broker.shard, there.shard, serve);
}

}  // namespace cairn::broker
