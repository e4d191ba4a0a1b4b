// SPDX-License-Identifier: Apache-2.0
// Converts a group with running members from the classic protocol to the consumer protocol, and
// back. The generation and the group epoch take each other's place.
#include <ranges>

#include <fmt/format.h>

#include <cairn/base/log.hpp>
#include <cairn/base/required.hpp>
#include <cairn/group/consumer/protocol.hpp>
#include <cairn/group/records.hpp>

#include "classic_format.hpp"
#include "draft.hpp"

namespace cairn::group {
namespace {

std::unexpected<Error> not_convertible(std::string_view id, std::string_view why) {
  return fail(ErrorCode::group_id_not_found, "the group cannot be converted",
              fmt::format("Group {:.1000} has members that use the classic protocol and cannot "
                          "be converted to a consumer group: {}.",
                          id, why));
}

struct ConvertedMember {
  std::string id;
  MemberProfile profile;
  PartitionSet assigned;
  PartitionSet claimed;  // what the member owned when it last joined
};

Result<ConvertedMember> convert_member(std::string_view group_id, const ClassicGroup& group,
                                       const Member& member, const ClusterView& cluster) {
  const Bytes* metadata = member.metadata(group.protocol().value_or(""));
  if (metadata == nullptr && !member.protocols.empty()) metadata = &member.protocols[0].metadata;
  const auto subscription = decode_subscription(metadata != nullptr ? *metadata : BytesView());
  const auto assignment =
      member.assignment.empty() ? Assignment() : decode_assignment(member.assignment);
  if (!subscription || !assignment) {
    return not_convertible(group_id, "a member's subscription or assignment is malformed");
  }
  if (assignment->user_data && !required(assignment->user_data).empty()) {
    return not_convertible(group_id, "its assignor sends user data, which would be lost");
  }
  ConvertedMember to{member.id, {}, by_topic_id(assignment->partitions, cluster), {}};
  to.claimed = by_topic_id(subscription->owned, cluster);
  take_subscription(to.profile, *subscription);
  to.profile.instance_id = member.instance_id;
  to.profile.client_id = member.client_id;
  to.profile.client_host = member.client_host;
  to.profile.rebalance_timeout_ms = static_cast<std::int32_t>(member.rebalance_timeout.count());
  to.profile.classic = ClassicMembership{member.session_timeout, member.protocols};
  return to;
}

/// Cooperative members use partitions that no assignment lists: during a rebalance, and in the
/// stable generation in which they must release them.
void give_each_partition_one_owner(std::vector<ConvertedMember>& members) {
  std::set<PartitionId> taken;
  const auto is_taken = [&](const PartitionId& one) { return !taken.insert(one).second; };
  for (ConvertedMember& member : members) std::erase_if(member.assigned, is_taken);
  for (ConvertedMember& member : members) {
    std::erase_if(member.claimed, is_taken);
    member.assigned.insert(member.assigned.end(), member.claimed.begin(), member.claimed.end());
    sort_unique(member.assigned);
  }
}

/// Null if the classic members have no protocol in common. REQUIRES: all members are classic.
const std::string* common_protocol(const ConsumerGroup& group) {
  for (const MemberProtocol& offered :
       required(group.members().begin()->second.classic).protocols) {
    if (*group.classic_protocols().find(offered.name) == group.classic_members()) {
      return &offered.name;
    }
  }
  return nullptr;
}

}  // namespace

Result<> ConsumerProtocol::upgrade(Draft& draft, const ClassicGroup& classic) const {
  if (!config_.consumer.may_upgrade) {
    return not_convertible(draft.id(), "group.consumer.migration.policy does not allow it");
  }
  if (!classic.uses_consumer_protocol()) {
    return not_convertible(draft.id(), "its protocol type is not \"consumer\"");
  }
  if (classic.members().size() > static_cast<std::size_t>(config_.consumer.max_size)) {
    return not_convertible(draft.id(), "it is larger than group.consumer.max.size");
  }
  std::vector<ConvertedMember> members;
  for (const auto& [id, member] : classic.members()) {
    TRY(auto converted, convert_member(draft.id(), classic, member, *cluster_));
    members.push_back(std::move(converted));
  }
  give_each_partition_one_owner(members);

  const std::int32_t generation = classic.generation();
  const std::int32_t epoch = std::max(generation, first_group_epoch);
  for (const ConvertedMember& member : members) draft.write(member.profile, member.id);
  // The hash 0 forces new targets, even if the first consumer member replaces a static one: the
  // classic group may have been in a rebalance.
  const bool is_stable = classic.state() == GroupState::stable;
  draft.write(ConsumerGroup::Metadata{.epoch = epoch,
                                      .metadata_hash = is_stable ? draft.metadata_hash() : 0});
  draft.check_topics();
  for (const ConvertedMember& member : members) draft.write(member.assigned, member.id);
  draft.write(ConsumerGroup::TargetEpoch{.assignment_epoch = epoch});
  for (const ConvertedMember& member : members) {
    ConsumerGroup::Assignment assignment{.epoch = generation, .previous_epoch = generation};
    for (const PartitionId& one : member.assigned) assignment.assigned[one].since = generation;
    draft.write(std::move(assignment), member.id);
  }
  return {};
}

bool ConsumerProtocol::downgrade(Draft& draft, std::optional<std::string> leader) const {
  const ConsumerGroup group = draft.group();
  const std::size_t size = group.members().size();
  if (!config_.consumer.may_downgrade || size == 0 || group.classic_members() < size) return false;
  const std::string* protocol_name = common_protocol(group);
  if (!protocol_name || size > static_cast<std::size_t>(config_.group_max_size)) return false;

  // A record without a leader marks the group for a rebalance, also after a failover.
  protocol::GroupMetadataValue value = ClassicGroup(draft.now().wall).stored();
  value.protocol_type = consumer_protocol_type;
  value.protocol = *protocol_name;
  value.generation = group.epoch();
  value.leader = std::move(leader);
  for (const auto& [id, member] : group.members()) {
    auto& to = value.members.emplace_back();
    to.member_id = id;
    to.group_instance_id = member.instance_id;
    to.client_id = member.client_id;
    to.client_host = member.client_host;
    to.rebalance_timeout = member.rebalance_timeout_ms;
    to.session_timeout =
        static_cast<std::int32_t>(required(member.classic).session_timeout.count());
    to.subscription =
        std::ranges::find(required(member.classic).protocols, *protocol_name, &MemberProtocol::name)
            ->metadata;
    to.assignment = classic_assignment(std::views::keys(group.assignment(id).assigned),
                                       required(member.classic), *cluster_);
  }
  std::vector<machine::Record> tombstones;
  group.remove(draft.id(), tombstones);
  for (machine::Record& tombstone : tombstones) draft.write_other(std::move(tombstone));
  draft.write_other(group_metadata_record(draft.id(), value));
  logging::info("group {} is converted to a classic group: all {} members use that protocol",
                draft.id(), size);
  return true;
}

}  // namespace cairn::group
