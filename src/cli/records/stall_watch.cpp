// SPDX-License-Identifier: Apache-2.0
#include "stall_watch.hpp"

#include <fmt/format.h>

#include <cairn/base/display.hpp>

#include "completeness.hpp"

namespace cairn::cli {

using runtime::Task;

void StallWatch::note_progress() {
  progressed_ = consumer_.cluster().now();
  has_unread_records_ = false;
  joining_since_.reset();
}

std::unexpected<Error> cannot_join() {
  return fail(ErrorCode::request_timed_out,
              "the group has assigned no partitions in time; raise --timeout to wait longer");
}

Task<Result<>> StallWatch::check(bool is_behind) {
  client::Cluster& cluster = consumer_.cluster();
  // Aborted transactions advance a position without a record.
  if (auto now = positions(); now != positions_) {
    positions_ = std::move(now);
    note_progress();
  }
  const Duration timeout = cluster.options().api_timeout;
  if (cluster.now() - progressed_ < timeout) co_return Result<>();
  if (consumer_.settled()) joining_since_.reset();
  if (!consumer_.settled()) {
    joining_since_ = joining_since_.value_or(cluster.now());
    if (cluster.now() - *joining_since_ >= usual_session_timeout) co_return cannot_join();
    CO_TRY(co_await check_coordinator(cluster, group_));
  } else if (positions_.empty()) {
    CO_TRY(co_await cluster.refresh(cluster.api_deadline()));
  } else if (is_behind || has_unread_records_) {
    co_return fail(ErrorCode::request_timed_out, "the read has stalled",
                   fmt::format("no record has arrived for {}, before the end was reached; raise "
                               "--timeout to wait longer",
                               human_duration(timeout)));
  } else {
    CO_TRY(const bool is_at_end, co_await has_read_everything(consumer_));
    has_unread_records_ = !is_at_end;
  }
  progressed_ = cluster.now();
  co_return Result<>();
}

std::map<TopicPartition, std::optional<Offset>> StallWatch::positions() const {
  std::map<TopicPartition, std::optional<Offset>> all;
  for (const TopicPartition& partition : consumer_.assignment())
    all[partition] = consumer_.position(partition);
  return all;
}

Task<Result<>> check_coordinator(client::Cluster& cluster, std::string group) {
  const Instant deadline = cluster.api_deadline();
  for (client::Backoff backoff(cluster.options());;) {
    CO_TRY(const BrokerId coordinator, co_await cluster.find_group_coordinator(group, deadline));
    protocol::MetadataRequest request;
    request.topics.emplace();
    const auto response =
        co_await cluster.call(coordinator, client::Channel::control, std::move(request), deadline);
    if (response) co_return Result<>();
    if (!co_await cluster.pause(backoff, deadline)) co_return std::unexpected(response.error());
  }
}

}  // namespace cairn::cli
