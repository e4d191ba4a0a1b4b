// SPDX-License-Identifier: Apache-2.0
#include "heartbeat_membership.hpp"

#include <cairn/base/log.hpp>
#include <cairn/group/consumer/records.hpp>

namespace cairn::client {
namespace {

/// Cairn requests heartbeats this often only while the member waits for a rebalance.
constexpr Duration interval_of_rebalance = milliseconds(250);
/// Above the default session timeout, for which a member that crashed keeps its partitions.
constexpr Duration longest_rebalance = seconds(60);
/// Leaves time for more attempts within the default session timeout of 45 s.
constexpr Duration heartbeat_timeout = seconds(15);

group::PartitionSet united(group::PartitionSet one, const group::PartitionSet& other) {
  one.insert(one.end(), other.begin(), other.end());
  group::sort_unique(one);
  return one;
}

}  // namespace

HeartbeatMembership::HeartbeatMembership(CoordinatorLink& link, const ConsumerOptions& options,
                                         runtime::Event& changed)
    : link_(link),
      cluster_(link.cluster()),
      options_(options),
      member_id_(Uuid::random(cluster_.shard().random()).text()),
      changed_(changed),
      tasks_(cluster_.shard().context()) {}

GroupMetadata HeartbeatMembership::identity() const {
  return {options_.group_id, generation(), member_id(), options_.group_instance_id};
}

bool HeartbeatMembership::settled() const {
  return stable() && is_quiet_ && !has_news_ && taken_ == assigned_ && !wants_join_ && !lost_;
}

// ---- what poll() does ----

void HeartbeatMembership::request_join(const char*) {
  wants_join_ = true;
  changed_.set();
}

void HeartbeatMembership::begin_join(std::vector<std::string> topics, std::vector<TopicPartition>) {
  topics_ = std::move(topics);
  for (const std::string& topic : topics_) cluster_.follow(topic);
  wants_join_ = is_quiet_ = false;
  has_news_ = state_ == State::member;  // the consumer has dropped the topics that it left out
  if (state_ == State::idle) state_ = State::joining;
  if (!std::exchange(started_, true)) tasks_.spawn(run());
  send_all_soon();
}

/// Partitions of a topic whose ID is not in the metadata yet are handed over after the next
/// refresh.
std::optional<GroupMembership::Joined> HeartbeatMembership::take_joined() {
  if (lost_ || (!has_news_ && taken_ == assigned_)) return std::nullopt;
  Joined joined;
  group::PartitionSet known;
  for (const auto& row : group::to_rows<Request::TopicPartitions>(assigned_)) {
    const std::string* name = cluster_.metadata().name_of(row.topic_id);
    if (name == nullptr) cluster_.mark_stale();
    if (name == nullptr || !std::ranges::binary_search(topics_, *name)) continue;
    for (const std::int32_t index : row.partitions) {
      joined.partitions.push_back({*name, PartitionIndex(index)});
      known.push_back({row.topic_id, index});
    }
  }
  if (!std::exchange(has_news_, false) && known == taken_) return std::nullopt;
  taken_ = std::move(known);
  return joined;
}

void HeartbeatMembership::applied(const std::vector<TopicPartition>&) {
  if (state_ != State::member) return;
  const group::PartitionSet before = std::exchange(owned_, united(taken_, assigned_));
  if (owned_ != before) send_all_soon();
}

void HeartbeatMembership::noticed(const GroupMetadata& by, ErrorCode code) {
  link_.noticed(code);
  // The heartbeat finds out whether the member was removed.
  const bool may_be_removed =
      code == ErrorCode::unknown_member_id || code == ErrorCode::stale_member_epoch;
  if (may_be_removed && by.generation == generation()) send_all_soon();
}

void HeartbeatMembership::send_all_soon() {
  sends_all_ = true;
  wake_.set();
}

// ---- heartbeats ----

runtime::Task<> HeartbeatMembership::run() {
  Backoff backoff(cluster_.options());
  while (!tasks_.stopping()) {
    if (state_ == State::idle) {
      if (!co_await wake_.wait()) co_return;
    } else if (cluster_.now() - last_poll_ > options_.max_poll_interval) {
      logging::warn("group={} member={} left: no poll within max.poll.interval.ms",
                    options_.group_id, member_id_);
      become_idle();
      co_await leave(cluster_.call_deadline());
    } else if (const bool retries = co_await heartbeat(); retries) {
      if (!co_await cluster_.pause(backoff)) co_return;
    } else if (state_ == State::member && !sends_all_) {
      backoff.reset();
      co_await wake_.wait_until(cluster_.shard().clock(), cluster_.now() + interval_);
    }
  }
}

HeartbeatMembership::Request HeartbeatMembership::next_request() const {
  Request request{.group_id = options_.group_id,
                  .member_id = member_id_,
                  .member_epoch = epoch_,
                  .instance_id = options_.group_instance_id};
  if (!sends_all_) return request;
  if (!options_.rack.empty()) request.rack_id = options_.rack;
  request.rebalance_timeout_ms = static_cast<std::int32_t>(std::min<std::int64_t>(
      options_.max_poll_interval / milliseconds(1), std::numeric_limits<std::int32_t>::max()));
  request.subscribed_topic_names = topics_;
  request.server_assignor = options_.remote_assignor;
  request.topic_partitions = group::to_rows<Request::TopicPartitions>(owned_);
  return request;
}

runtime::Task<bool> HeartbeatMembership::heartbeat() {
  Request request = next_request();
  sends_all_ = false;
  const Instant deadline =
      cluster_.now() + std::min(cluster_.options().request_timeout, heartbeat_timeout);
  const auto response = co_await link_.call(std::move(request), deadline, Channel::group);
  if (!response) co_return on_error(response.error());
  if (response->error_code == ErrorCode::none) {
    accept(*response);
    co_return false;
  }
  Error error = error_of(response->error_code);
  error.detail = ErrorDetail(response->error_message.value_or(""));
  co_return on_error(std::move(error));
}

void HeartbeatMembership::accept(const protocol::ConsumerGroupHeartbeatResponse& response) {
  const bool has_joined = std::exchange(state_, State::member) == State::joining;
  epoch_ = response.member_epoch;
  interval_ = milliseconds(std::max(response.heartbeat_interval_ms, 1));
  if (response.assignment) {
    group::PartitionSet assigned = group::from_rows(response.assignment->topic_partitions);
    has_news_ = has_news_ || has_joined || assigned != assigned_;
    assigned_ = std::move(assigned);
    owned_ = united(std::move(owned_), assigned_);
  }
  // An operator may have configured the short interval, so it counts only for a limited time.
  if (has_joined || interval_ != interval_of_rebalance) last_long_interval_ = cluster_.now();
  const bool is_rebalancing = interval_ == interval_of_rebalance &&
                              cluster_.now() - last_long_interval_ < longest_rebalance;
  // An empty first assignment may only mean that other members have not released partitions yet.
  const bool was_quiet =
      std::exchange(is_quiet_, !is_rebalancing && !(has_joined && assigned_.empty()));
  if (has_news_ || is_quiet_ != was_quiet) changed_.set();
}

bool HeartbeatMembership::on_error(Error error) {
  using enum ErrorCode;
  sends_all_ = true;
  link_.noticed(error.code);
  if (is_retriable(error.code) || wants_coordinator(error.code)) return true;
  const bool was_removed = error.code == unknown_member_id || error.code == fenced_member_epoch ||
                           error.code == group_id_not_found;
  if (!was_removed || state_ != State::member) failure_ = std::move(error);
  become_idle();
  return true;
}

/// poll() drops the partitions and joins again.
void HeartbeatMembership::become_idle() {
  state_ = State::idle;
  epoch_ = group::joining_epoch;
  assigned_.clear();
  taken_.clear();
  owned_.clear();
  has_news_ = false;
  lost_ = true;
  request_join("the membership was lost");
}

runtime::Task<> HeartbeatMembership::leave(Instant deadline) {
  const auto& instance_id = options_.group_instance_id;
  Request request{.group_id = options_.group_id,
                  .member_id = member_id_,
                  .member_epoch = instance_id ? group::static_leaving_epoch : group::leaving_epoch,
                  .instance_id = instance_id};
  const auto response = co_await link_.call(std::move(request), deadline, Channel::group);
  if (!response) {
    logging::debug("leaving group={} failed: {}", link_.key(), response.error().message());
  }
}

runtime::Task<> HeartbeatMembership::close(Instant deadline) {
  tasks_.cancel();
  co_await tasks_.join();
  if (std::exchange(state_, State::idle) != State::idle) co_await leave(deadline);
}

}  // namespace cairn::client
