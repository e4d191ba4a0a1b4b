// SPDX-License-Identifier: Apache-2.0
#include "share_membership.hpp"

#include <cairn/base/log.hpp>
#include <cairn/group/consumer/records.hpp>
#include <cairn/protocol/messages/share_group_heartbeat.hpp>

namespace cairn::client {

ShareMembership::ShareMembership(Cluster& cluster, const ShareOptions& options,
                                 runtime::Event& changed)
    : cluster_(cluster),
      options_(options),
      link_(cluster, options.group_id),
      member_id_(Uuid::random(cluster.shard().random()).text()),
      changed_(changed),
      tasks_(cluster.shard().context()) {}

void ShareMembership::subscribe(std::vector<std::string> topics) {
  if (topics_.empty()) tasks_.spawn(run());
  for (const std::string& topic : topics_) cluster_.unfollow(topic);
  topics_ = std::move(topics);
  for (const std::string& topic : topics_) cluster_.follow(topic);
  sends_all_ = true;
  wake_.set();
}

runtime::Task<> ShareMembership::run() {
  using enum ErrorCode;
  Backoff backoff(cluster_.options());
  while (!tasks_.stopping()) {
    const Result<Duration> interval = co_await heartbeat();
    if (interval) {
      backoff.reset();
      if (sends_all_) continue;
      co_await wake_.wait_until(cluster_.shard().clock(), cluster_.now() + *interval);
      continue;
    }
    const ErrorCode code = interval.error().code;
    sends_all_ = true;
    link_.noticed(code);
    const bool was_removed =
        code == unknown_member_id || code == fenced_member_epoch || code == group_id_not_found;
    if (was_removed && epoch_ != group::joining_epoch) {
      epoch_ = group::joining_epoch;
      assignment_.clear();
    } else if (!passes(code) && !wants_coordinator(code)) {
      failure_ = interval.error();
      changed_.set();
    }
    co_await cluster_.pause(backoff);
  }
}

runtime::Task<Result<Duration>> ShareMembership::heartbeat() {
  // Leaves time for more attempts within the default session timeout of 45 s.
  const Duration timeout = std::min<Duration>(cluster_.options().request_timeout, seconds(15));
  protocol::ShareGroupHeartbeatRequest request{
      .group_id = options_.group_id, .member_id = member_id_, .member_epoch = epoch_};
  if (std::exchange(sends_all_, false)) {
    if (!options_.rack.empty()) request.rack_id = options_.rack;
    request.subscribed_topic_names = topics_;
  }
  CO_TRY(const auto response,
         co_await link_.call(std::move(request), cluster_.now() + timeout, Channel::group));
  if (response.error_code != ErrorCode::none) {
    co_return fail(response.error_code, meaning_of(response.error_code),
                   response.error_message.value_or(""));
  }
  epoch_ = response.member_epoch;
  failure_.reset();
  if (response.assignment) {
    assignment_ = group::from_rows(response.assignment->topic_partitions);
    changed_.set();
  }
  co_return milliseconds(std::max(response.heartbeat_interval_ms, 1));
}

runtime::Task<> ShareMembership::close() {
  tasks_.cancel();
  co_await tasks_.join();
  if (std::exchange(topics_, {}).empty()) co_return;
  protocol::ShareGroupHeartbeatRequest request{
      .group_id = options_.group_id, .member_id = member_id_, .member_epoch = group::leaving_epoch};
  const Duration timeout = std::min<Duration>(cluster_.options().request_timeout, seconds(5));
  const auto response =
      co_await link_.call(std::move(request), cluster_.now() + timeout, Channel::group);
  if (!response) {
    logging::debug("leaving group={} failed: {}", link_.key(), response.error().message());
  }
}

}  // namespace cairn::client
