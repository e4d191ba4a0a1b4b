// SPDX-License-Identifier: Apache-2.0
// How a fetcher records its failures, reports those that last, and backs off.
#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/event_codes.hpp>
#include <cairn/base/log.hpp>

#include "replica_fetcher.hpp"

namespace cairn::partition {

std::optional<FetchFailure> ReplicaFetcher::failure() const {
  // A network that drops packets causes no error until replica.socket.timeout.ms.
  constexpr Duration overdue_after = std::chrono::seconds(10);
  if (failure_ || !response_due_) return failure_;
  if (group_.shard_.clock().now() - *response_due_ < overdue_after) return std::nullopt;
  return FetchFailure{*response_due_, "no response"};
}

void ReplicaFetcher::failed(const std::shared_ptr<Followed>& one, const Error& error) {
  if (one->dropped) return;
  // A full directory is reported once, not for each attempt of each partition.
  logging::log(runtime::is_no_space(error) ? logging::Level::debug : logging::Level::info,
               "replication failed, will retry partition={} error={} reason=\"{}\"",
               one->partition->id(), to_string(error.code), error.message());
  record_failure(one->partition->id().topic, error.message());
  one->state.on_failure(group_.shard_.clock().now());
  if (!one->partition->log().healthy()) return group_.fail(one);
  group_.move_to_joining(one);
}

/// Without a topic, the whole request failed.
void ReplicaFetcher::record_failure(std::string topic, std::string reason) {
  group_.shard_.record({.kind = EventKind::replication,
                        .code = event_code::fetch_failed,
                        .topic = std::move(topic),
                        .broker = leader_,
                        .detail = std::move(reason)});
}

void ReplicaFetcher::request_failed(std::string_view reason) {
  if (!partitions_.empty()) extend_failure(failure_, group_.shard_.clock().now(), reason);
}

/// The leader's broker is asked nothing for a while, longer each time.
void ReplicaFetcher::back_off() {
  const replication::Backoff limits{.limit = group_.config_.replica.fetch_backoff};
  wait_ = clamp_value(wait_ * 2, std::min(limits.first, limits.limit), limits.limit);
  retry_at_ = group_.shard_.clock().now() + wait_;
}

}  // namespace cairn::partition
