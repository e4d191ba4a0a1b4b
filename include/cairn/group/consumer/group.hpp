// SPDX-License-Identifier: Apache-2.0
// A consumer group (KIP-848): its members' subscriptions, and the topics that their regular
// expressions match. Owned by GroupMachine.
#pragma once

#include <set>

#include <cairn/group/consumer/records.hpp>
#include <cairn/group/exclusive_group.hpp>

namespace cairn::group {

class ConsumerGroup : public ExclusiveGroup<ConsumerRecords, ResolvedRegex> {
 public:
  using Counts = ByName<std::size_t>;  // members; never 0

  void apply(Entry entry);

  const ByName<ResolvedRegex>& resolved_regexes() const { return all<ResolvedRegex>(); }
  const Counts& regexes() const { return regexes_; }
  const Counts& assignors() const { return assignors_; }
  const Counts& classic_protocols() const { return classic_protocols_; }
  std::size_t classic_members() const { return classic_members_; }
  /// By name or by a regular expression. The views are valid until the group changes.
  std::set<std::string_view> subscribed_topics() const;
  bool subscribes(const MemberProfile& member, std::string_view topic) const;
  bool is_subscribed(std::string_view topic) const;
  /// The unit of a partition in a request about offsets.
  std::optional<PartitionId> unit_of(const auto& topic, std::int32_t index) const {
    return PartitionId{topic.topic_id, index};
  }

 private:
  void count(const MemberProfile& member, int by);

  // Derived from the records.
  Counts topics_, regexes_, assignors_, classic_protocols_;
  std::size_t classic_members_ = 0;
};

}  // namespace cairn::group
