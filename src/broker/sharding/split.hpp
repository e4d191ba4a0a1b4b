// SPDX-License-Identifier: Apache-2.0
// Splits a request among the data shards of a node, as the `routing` in its schema demands. split()
// makes a part for each shard that owns something the request names, and merge() combines two
// responses. Pure functions; scatter_gather.hpp sends the parts.
#pragma once

#include <vector>

#include "apis.hpp"
#include "request_order.hpp"

namespace cairn::broker {

using coordinator::ShardOwners;

template <class Request>
struct Part {
  int shard = 0;
  Request request;
  std::size_t latest = SIZE_MAX;  // index in the request of the topic that was added last
  RequestOrder order = {};        // of the whole request; only in the first of several parts
};

template <class Request>
using Parts = std::vector<Part<Request>>;

template <class Request>
concept OfOneGroup =
    Request::routing == protocol::Routing::group && requires(Request request) { request.group_id; };

template <class Request>
concept OfOneTransaction = Request::routing == protocol::Routing::transaction &&
                           requires(Request request) { request.transactional_id; };

/// A request that names one group or transactional ID goes whole to the shard of its coordinator.
template <class Request>
  requires OfOneGroup<Request> || OfOneTransaction<Request>
Parts<Request> split(Request request, const ShardOwners& owners) {
  int owner = owners.here();
  if constexpr (OfOneGroup<Request>) {
    owner = owners.of_group(request.group_id);
  } else if constexpr (std::same_as<Request, protocol::InitProducerIdRequest>) {
    if (request.transactional_id) owner = owners.of_transaction(*request.transactional_id);
  } else {
    owner = owners.of_transaction(request.transactional_id);
  }
  Parts<Request> whole;
  whole.push_back({owner, std::move(request)});
  return whole;
}

template <class Request>
concept Splittable =
    requires(Request request, const ShardOwners& owners) { split(std::move(request), owners); };

}  // namespace cairn::broker
