// SPDX-License-Identifier: Apache-2.0
// A consumer's membership of its group in the consumer protocol (KIP-848). One task sends
// heartbeats and receives assignments; poll() adopts them, and the next heartbeat acknowledges
// that.
//
//   idle --begin_join--> joining --response--> member
//   joining, member --fenced, failed, not polled--> idle
//
// Invariant: every list of owned partitions that is sent includes all that the consumer may still
// read, also those of an assignment that it has not adopted yet. Owner: Consumer.
#pragma once

#include <cairn/group/consumer/partition_set.hpp>
#include <cairn/protocol/messages/consumer_group_heartbeat.hpp>

#include "coordinator_link.hpp"
#include "group_membership.hpp"

namespace cairn::client {

class HeartbeatMembership : public GroupMembership {
 public:
  /// `changed` is set whenever poll() has something to do.
  HeartbeatMembership(CoordinatorLink& link, const ConsumerOptions& options,
                      runtime::Event& changed);

  bool cooperative() const override { return true; }
  GroupMetadata identity() const override;
  std::string member_id() const override { return state_ == State::member ? member_id_ : ""; }
  std::int32_t generation() const override { return state_ == State::member ? epoch_ : -1; }

  bool wants_join() const override { return wants_join_ && !lost_; }
  bool stable() const override { return state_ == State::member; }
  bool settled() const override;
  void request_join(const char* reason) override;
  void begin_join(std::vector<std::string> topics, std::vector<TopicPartition> owned) override;

  std::optional<Joined> take_joined() override;
  void applied(const std::vector<TopicPartition>& revoked) override;
  bool take_lost() override { return std::exchange(lost_, false); }
  /// UNSUPPORTED_VERSION if the broker does not offer the protocol.
  std::optional<Error> take_failure() override { return std::exchange(failure_, std::nullopt); }

  void polled(Instant now) override { last_poll_ = now; }
  bool counts_changed() const override { return false; }
  void noticed(const GroupMetadata& by, ErrorCode code) override;
  runtime::Task<> close(Instant deadline) override;

 private:
  enum class State : std::uint8_t { idle, joining, member };
  using Request = protocol::ConsumerGroupHeartbeatRequest;

  runtime::Task<> run();
  /// Returns whether to retry after a pause.
  runtime::Task<bool> heartbeat();
  Request next_request() const;
  void accept(const protocol::ConsumerGroupHeartbeatResponse& response);
  bool on_error(Error error);
  void send_all_soon();
  void become_idle();
  runtime::Task<> leave(Instant deadline);

  CoordinatorLink& link_;
  Cluster& cluster_;
  const ConsumerOptions& options_;
  const std::string member_id_;
  State state_ = State::idle;
  std::int32_t epoch_ = 0;
  std::vector<std::string> topics_;
  group::PartitionSet assigned_;  // by the last response
  group::PartitionSet taken_;     // the part of an assignment that poll() was given
  group::PartitionSet owned_;     // what heartbeats report
  bool has_news_ = false;         // poll() has not seen the last assignment
  bool is_quiet_ = false;         // the last response suggests that no rebalance is in progress
  bool sends_all_ = true;
  bool wants_join_ = true;
  bool lost_ = false;
  bool started_ = false;
  std::optional<Error> failure_;
  Duration interval_{};
  Instant last_poll_{};
  Instant last_long_interval_{};  // or the join
  runtime::Event& changed_;
  runtime::Event wake_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::client
