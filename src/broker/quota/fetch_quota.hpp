// SPDX-License-Identifier: Apache-2.0
// How consumer_byte_rate applies to Fetch and ShareFetch: bound() limits a request before its
// handler runs, and withhold() drops the response's records if the quota is exceeded. Both do
// nothing for other APIs. Used by dispatch/exchange.hpp.
#pragma once

#include "authorization/permits.hpp"
#include "client_quotas.hpp"

namespace cairn::broker::detail {

template <class Request>
void bound(Request&, RequestResources&, Instant) {}
template <IsOneOf<protocol::FetchRequest, protocol::ShareFetchRequest> Request>
void bound(Request& request, RequestResources& resources, Instant now) {
  const ClientQuotas& account = resources.charge->account;
  resources.over_quota = account.exceeds_fetch_quota(now);
  if (resources.over_quota) request.max_wait_ms = 0;
  const std::size_t most = account.most_fetched();
  if (static_cast<std::size_t>(std::max(request.max_bytes, 0)) > most) {
    request.max_bytes = static_cast<std::int32_t>(most);
  }
}

/// Other connections may have used up a shared quota while this fetch waited or read.
template <class Response>
void withhold(Response&, RequestResources&, Instant) {}
inline void withhold(protocol::FetchResponse& response, RequestResources& resources, Instant now) {
  if (!resources.over_quota && !resources.charge->account.exceeds_fetch_quota(now)) return;
  resources.charge->note_withheld();
  for (auto& topic : response.responses) {
    for (auto& partition : topic.partitions) partition.records.emplace();
  }
}
/// Records that were acquired are always sent, because they are locked.
inline void withhold(protocol::ShareFetchResponse&, RequestResources& resources, Instant) {
  if (resources.over_quota) resources.charge->note_withheld();
}

}  // namespace cairn::broker::detail
