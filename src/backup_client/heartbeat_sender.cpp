// SPDX-License-Identifier: Apache-2.0
#include "heartbeat_sender.hpp"

#include <cairn/base/assert.hpp>
#include <cairn/protocol/messages/offset_fetch.hpp>

namespace cairn::backup_client {

using runtime::Task;

namespace {

/// Admin::group_offsets() omits the commit with the offset -1, which has the problems.
Task<Result<protocol::OffsetFetchResponse>> fetch_commits(client::Cluster& cluster,
                                                          std::string group) {
  constexpr std::int16_t with_groups_and_names = 8;
  const Instant deadline = cluster.call_deadline();
  protocol::OffsetFetchRequest request;
  request.groups.push_back({.group_id = group, .topics = std::nullopt});
  CO_TRY(const BrokerId coordinator,
         co_await cluster.find_group_coordinator(std::move(group), deadline));
  CO_TRY(const auto peer, co_await cluster.reach(coordinator, client::Channel::control, deadline));
  co_return co_await peer->call_by(std::move(request), with_groups_and_names, deadline);
}

}  // namespace

void HeartbeatSender::follow(const backup::Point& last) {
  if (last.header.number == 0 && !partitions_.empty()) return;
  partitions_ = backup::heartbeat_partitions(last);
  const auto copy = last.state.copies.find(partitions_.front());
  end_ = copy == last.state.copies.end() ? Offset(0) : copy->second.end;
}

/// Failures must not delay the points, so after a second one the next attempt is a minute later.
Task<> HeartbeatSender::send(backup::Heartbeat beat) {
  ASSERT(!partitions_.empty(), "a heartbeat follows a point");
  if (clock_.now() < next_attempt_) co_return;
  const std::string group = group_of(beat.url);
  ErrorCode code = co_await commit_with_problems(group, beat);
  if (code == ErrorCode::offset_metadata_too_large && !beat.problems.empty()) {
    for (auto& [problem, detail] : beat.problems) detail.clear();
    code = co_await commit_with_problems(group, beat);
  }
  const bool failed_before = std::exchange(is_failing_, code != ErrorCode::none);
  if (code == ErrorCode::none || code == ErrorCode::unknown_topic_or_partition) co_return;
  if (failed_before) next_attempt_ = clock_.now() + std::chrono::minutes(1);
  if (failed_before || stop_.is_set() || !options_.on_problem) co_return;
  options_.on_problem(
      fmt::format("the cluster does not show this backup's age: the commit of the group {} "
                  "failed with {}",
                  group, to_string(code)));
}

Task<std::optional<backup::Heartbeat>> HeartbeatSender::read(std::string url) {
  const auto response = co_await fetch_commits(clients_.cluster(), group_of(url));
  std::optional<backup::Heartbeat> newest;
  if (!response || response->groups.empty()) co_return newest;
  for (const auto& topic : response->groups.front().topics) {
    for (const auto& one : topic.partitions) {
      const auto beat = backup::Heartbeat::parse(one.metadata.value_or(""));
      if (beat && (!newest || beat->supersedes(*newest))) newest = beat;
      if (!partitions_.empty()) continue;
      partitions_.push_back({topic.name, PartitionIndex(one.partition_index)});
      end_ = std::max(Offset(one.committed_offset), Offset(0));
    }
  }
  co_return newest;
}

/// A single run must not hide that a continuous writer has stopped.
std::string HeartbeatSender::group_of(const std::string& url) const {
  return backup::heartbeat_group(url + (options_.runs_once ? " once" : ""));
}

/// Release 0.4.0 would show the problems in its metric's `url`. It ignores a commit without an
/// offset, so they go into such a commit if there is a second partition.
Task<ErrorCode> HeartbeatSender::commit_with_problems(std::string group, backup::Heartbeat beat) {
  has_sent_problems_ |= !beat.problems.empty();
  const std::string whole = beat.text();
  client::CommittedOffsets offsets;
  if (has_sent_problems_ && partitions_.size() > 1) {
    beat.problems.clear();
    offsets[partitions_[0]] = {end_, no_epoch, beat.text()};
    offsets[partitions_[1]] = {no_offset, no_epoch, whole};
    const ErrorCode code = co_await commit(group, std::exchange(offsets, {}));
    if (code != ErrorCode::unknown_topic_or_partition &&
        code != ErrorCode::topic_authorization_failed)
      co_return code;
  }
  offsets[partitions_[0]] = {end_, no_epoch, whole};
  co_return co_await commit(group, std::move(offsets));
}

Task<ErrorCode> HeartbeatSender::commit(std::string group, client::CommittedOffsets offsets) {
  const auto sent = co_await clients_.admin.alter_group_offsets(group, std::move(offsets));
  if (!sent) co_return sent.error().code;
  for (const auto& [partition, code] : *sent) {
    if (code != ErrorCode::none) co_return code;
  }
  co_return ErrorCode::none;
}

}  // namespace cairn::backup_client
