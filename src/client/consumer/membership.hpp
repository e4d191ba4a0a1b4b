// SPDX-License-Identifier: Apache-2.0
// A consumer's membership of its group, classic protocol: joins, assigns if it leads, synchronizes,
// keeps the membership alive with heartbeats that no processing delays, leaves. It never rebalances
// by itself: it says that it must, and the consumer's poll() lets it once the application has let
// go.
//
//   unjoined --begin_join--> joining --assigned--> stable
//   stable --rebalance, unknown--> stable, wants_join
//   joining, stable --leave, lost--> unjoined
//
// Invariant: heartbeats are sent in stable only; member id and generation change together.
// Owner: Consumer, which joins its tasks.
#pragma once

#include <cairn/group/assignor.hpp>
#include <cairn/protocol/messages/join_group.hpp>

#include "coordinator_link.hpp"
#include "group_membership.hpp"

namespace cairn::client {

class Membership : public GroupMembership {
 public:
  /// `changed` is set whenever what the functions below say may have changed.
  Membership(CoordinatorLink& link, const ConsumerOptions& options, runtime::Event& changed);

  bool cooperative() const override { return cooperative_; }
  GroupMetadata identity() const override;
  std::string member_id() const override { return member_id_; }
  std::int32_t generation() const override { return generation_; }

  bool wants_join() const override { return wants_join_ && state_ != State::joining; }
  bool stable() const override { return state_ == State::stable; }
  bool settled() const override { return stable() && !joined_ && !wants_join_ && !lost_; }
  void request_join(const char* reason) override;
  void begin_join(std::vector<std::string> topics, std::vector<TopicPartition> owned) override;

  std::optional<Joined> take_joined() override;
  /// Other members get the revoked partitions once this one has joined again without them.
  void applied(const std::vector<TopicPartition>& revoked) override {
    if (!revoked.empty()) request_join("partitions were revoked");
  }
  bool take_lost() override;
  std::optional<Error> take_failure() override;

  void polled(Instant now) override { last_poll_ = now; }
  bool counts_changed() const override;
  void noticed(const GroupMetadata& by, ErrorCode code) override;
  runtime::Task<> close(Instant deadline) override;

 private:
  enum class State : std::uint8_t { unjoined, joining, stable };
  enum class Step : std::uint8_t { done, again, failed };
  using Assignments = std::vector<std::pair<std::string, Bytes>>;

  runtime::Task<> join();
  runtime::Task<Step> join_once();
  runtime::Task<Step> synchronize(Assignments assignments, std::string protocol);
  runtime::Task<Result<Assignments>> lead(protocol::JoinGroupResponse joined);
  runtime::Task<Result<>> count_partitions(std::set<std::string> topics);
  Step on_join_error(Error error);
  runtime::Task<> heartbeat();
  runtime::Task<> send_heartbeat();
  runtime::Task<> leave(std::string member_id, const char* reason, Instant deadline);
  void become_lost(bool forget_member);
  void become_failed(Error error);
  std::int32_t partition_count(const std::string& topic) const;
  Bytes subscription_for(group::AssignorKind kind) const;

  CoordinatorLink& link_;
  Cluster& cluster_;
  const ConsumerOptions& options_;
  bool cooperative_;
  State state_ = State::unjoined;
  bool wants_join_ = true;
  bool lost_ = false;
  bool heartbeat_started_ = false;
  std::string reason_ = "first join";
  std::string member_id_;
  std::int32_t generation_ = -1;
  std::vector<std::string> topics_;
  std::vector<TopicPartition> owned_;
  std::optional<group::AssignorKind> assignor_;
  std::vector<TopicPartition> last_assignment_;
  group::PartitionCounts counts_;  // leader: what the last assignment rests on
  bool leading_ = false;
  std::optional<Joined> joined_;
  std::optional<Error> failure_;
  Instant last_poll_{};
  runtime::Event& changed_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::client
