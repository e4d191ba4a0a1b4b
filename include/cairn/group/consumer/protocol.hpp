// SPDX-License-Identifier: Apache-2.0
// The consumer protocol (KIP-848), and the classic protocol for members inside a consumer group.
// Each function decides on a Draft of one group. This class holds only soft state: deadlines, and
// when a group's topics were last checked. Owned by GroupMachine.
#pragma once

#include <map>
#include <memory>

#include <cairn/base/random.hpp>
#include <cairn/group/consumer/cluster_view.hpp>
#include <cairn/group/deadlines.hpp>
#include <cairn/group/group.hpp>

namespace cairn::group {

class Draft;
template <class Unit>
struct MemberReport;

class ConsumerProtocol {
 public:
  using Request = protocol::ConsumerGroupHeartbeatRequest;
  using Response = protocol::ConsumerGroupHeartbeatResponse;
  using DescribedGroup = protocol::ConsumerGroupDescribeResponse::DescribedGroup;

  ConsumerProtocol(GroupConfig config, std::shared_ptr<const ClusterView> cluster);

  Draft open(const std::string& id, ConsumerGroup group, Now now) const;
  DescribedGroup describe(const std::string& id, const ConsumerGroup& group) const;

  // heartbeat.cpp
  /// INVALID_REQUEST, UNSUPPORTED_ASSIGNOR.
  static Result<> check(const Request& request, std::int16_t version, const ConsumerConfig& config);
  Result<Response> heartbeat(Draft& draft, const Caller& caller, const Request& request,
                             Random& random);

  // classic_members.cpp
  Decision join(RequestId id, const Caller& caller, const protocol::JoinGroupRequest& request,
                const ConsumerGroup& group, Now now, Random& random);
  Decision sync(RequestId id, const protocol::SyncGroupRequest& request, const ConsumerGroup& group,
                Now now);
  Decision heartbeat(RequestId id, const protocol::HeartbeatRequest& request,
                     const ConsumerGroup& group, Now now);
  Decision leave(RequestId id, const protocol::LeaveGroupRequest& request,
                 const ConsumerGroup& group, Now now);

  // conversion.cpp
  /// Writes the members of a classic group into an empty draft. GROUP_ID_NOT_FOUND.
  Result<> upgrade(Draft& draft, const ClassicGroup& classic) const;

  /// Starts all timeouts of a group that was loaded or upgraded.
  void start_timers(const Draft& draft);
  void start_timers(const std::string& id, const ConsumerGroup& group, Now now);
  void forget_member(const std::string& id, const std::string& member_id) {
    cancel_member(deadlines_, id, member_id);
  }
  void forget_group(const std::string& id) { checks_.erase(id); }
  /// The log rejected a decision, so what it checked must be checked again.
  void refused() { checks_.clear(); }
  std::optional<Instant> next_deadline() const { return deadlines_.earliest(); }
  std::optional<DeadlineKey> take_due(Now now) { return deadlines_.take_due(now.instant); }
  std::vector<machine::Record> expire(const DeadlineKey& due, const Group* found, Now now);

 private:
  struct Checks {
    std::optional<std::int64_t> topics_offset, regex_offset;  // of the view, when last compared
    Instant regexes_resolved_at{};
    bool is_large = false;
  };

  // protocol.cpp: the steps that both protocols share.
  void refresh_regexes(Draft& draft, const Caller& caller);
  void update_targets(Draft& draft);
  /// `owned` is nothing if the request leaves it unchanged.
  MemberReport<PartitionId> report_of(const Draft& draft, const std::string& member_id,
                                      const std::optional<PartitionSet>& owned) const;
  Result<> advance_member(Draft& draft, const std::string& member_id,
                          const MemberReport<PartitionId>& report);
  void after_removal(Draft& draft);
  void arm(const Draft& draft, DeadlineKind kind, const std::string& member_id, Duration after);
  void arm_assignment(const Draft& draft);

  // heartbeat.cpp
  Result<Response> leave(Draft& draft, const Request& request);
  Milliseconds heartbeat_interval(const Draft& draft, std::string_view member_id);

  // classic_members.cpp
  Result<protocol::JoinGroupResponse> join(Draft& draft, const Caller& caller,
                                           const protocol::JoinGroupRequest& request,
                                           Random& random);
  Result<protocol::SyncGroupResponse> sync(Draft& draft, const protocol::SyncGroupRequest& request);
  ErrorCode heartbeat(Draft& draft, const protocol::HeartbeatRequest& request);

  // conversion.cpp
  /// Converts a group of only classic members, if the policy allows it. Returns whether it did.
  /// Without a `leader`, the classic group then rebalances.
  bool downgrade(Draft& draft, std::optional<std::string> leader = std::nullopt) const;

  GroupConfig config_;
  std::shared_ptr<const ClusterView> cluster_;
  Deadlines deadlines_;
  std::map<std::string, Checks, std::less<>> checks_;
};

}  // namespace cairn::group
