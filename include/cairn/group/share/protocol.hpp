// SPDX-License-Identifier: Apache-2.0
// The requests of share groups (KIP-932) to the group coordinator. A request that changes a share
// partition's state has three steps: a decision here records the intent and returns the work, the
// caller has the share coordinators do it, and finish() records the result. This class holds only
// soft state. Owned by GroupMachine; `found` is its group with the requested ID, or null.
//
// Invariants: only initialized partitions are assigned. Heartbeats start no initialization while
// other work of the group is in progress (KAFKA-19204).
#pragma once

#include <map>
#include <memory>

#include <cairn/group/consumer/cluster_view.hpp>
#include <cairn/group/deadlines.hpp>
#include <cairn/group/group.hpp>

namespace cairn::group {

template <class G>
class RecordedDraft;

class ShareProtocol {
 public:
  using Request = protocol::ShareGroupHeartbeatRequest;

  explicit ShareProtocol(std::shared_ptr<const ClusterView> cluster)
      : cluster_(std::move(cluster)) {}

  // protocol.cpp
  /// INVALID_REQUEST.
  static Result<> check(const Request& request);
  /// Responds with ShareHeartbeat. REQUIRES: check() succeeded.
  Decision heartbeat(RequestId id, const Caller& caller, const Request& request, const Group* found,
                     Now now);
  Decision describe(RequestId id, const std::string& group, const Group* found) const;
  void start_timers(const std::string& id, const ShareGroup& group, Now now);
  void forget_member(const std::string& id, const std::string& member_id) {
    cancel_member(deadlines_, id, member_id);
  }
  void forget_group(const std::string& id) { checks_.erase(id); }
  /// The log rejected a decision, so what it checked must be checked again.
  void refused();
  std::optional<Instant> next_deadline() const { return deadlines_.earliest(); }
  std::optional<DeadlineKey> take_due(Now now) { return deadlines_.take_due(now.instant); }
  std::vector<machine::Record> expire(const DeadlineKey& due, const Group* found, Now now);

  // share_state.cpp: all respond with ShareStateWork.
  /// Lists the initialized partitions.
  Decision list_state(RequestId id, const Group* found) const;
  /// Creates the group if necessary. NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND.
  Decision alter_offsets(RequestId id, const std::string& group, ShareStateWork::Offsets offsets,
                         const Group* found, Now now);
  /// Topics without state are left out of the work. NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND.
  Decision delete_offsets(RequestId id, const std::string& group,
                          const std::vector<TopicId>& topics, const Group* found, Now now);
  /// The same for all topics, before the group is deleted. No work unless it is an empty share
  /// group.
  Decision delete_all_offsets(RequestId id, const std::string& group, const Group* found, Now now);
  /// `failed` are the partitions of the work that the share coordinators have not confirmed.
  Decision finish(RequestId id, const ShareStateWork& work, const PartitionSet& failed,
                  const Group* found, Now now);
  /// Whether deleting the group would leave state behind.
  bool has_state(const ShareGroup& group) const;
  /// Appends a record if the group lists topics that no longer exist.
  void remove_deleted_topics(const std::string& id, const ShareGroup& group,
                             std::vector<machine::Record>& records) const;

 private:
  using ShareDraft = RecordedDraft<ShareGroup>;
  struct Checks {
    std::optional<std::int64_t> topics_offset;  // of the view, when last compared
    bool awaits_state = false;                  // a subscribed partition is not initialized
    Instant busy_until{};                       // work is in progress, or has just failed
    std::optional<std::int32_t> state_epoch;    // of the last initialization begun here
  };

  // protocol.cpp
  Result<ShareHeartbeat> heartbeat(ShareDraft& draft, const Caller& caller, const Request& request);
  void remove_member(ShareDraft& draft, const std::string& member_id, RebalanceReason reason);
  void assign(ShareDraft& draft, const config::ShareGroupSettings& settings) const;
  void advance_member(ShareDraft& draft, const std::string& member_id, bool has_changed) const;

  // share_state.cpp
  /// The initialized partitions of each subscribed topic that exists, by name.
  std::map<std::string, PartitionSet> assignable(const ShareGroup& group) const;
  std::int64_t metadata_hash(const ShareGroup& group) const;
  ShareStateWork begin_initialization(ShareDraft& draft);
  ShareStateWork begin_work(ShareDraft& draft, ShareStateWork::Kind kind,
                            ShareStateWork::Offsets offsets);

  std::shared_ptr<const ClusterView> cluster_;
  Deadlines deadlines_;
  std::map<std::string, Checks, std::less<>> checks_;
};

}  // namespace cairn::group
