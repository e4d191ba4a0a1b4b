// SPDX-License-Identifier: Apache-2.0
// The part of GroupMachine that keeps consumer, share and streams groups: their records, and the
// replacement of an empty classic group.
#include <cairn/group/group_machine.hpp>

namespace cairn::group {

template <class G, class Protocol>
void GroupMachine::apply_recorded(RecordOf<G> record, std::optional<G> DurableGroup::* field,
                                  Protocol& protocol, Counter* rebalances) {
  const std::string& id = record.group;
  const bool tombstone = std::visit([](const auto& one) { return !one.value; }, record.entry);
  // Compaction leaves tombstones of groups that no longer exist (KAFKA-17306).
  if (tombstone && !(durable_.contains(id) && durable_[id].*field)) return;
  std::optional<G>& group = durable_[id].*field;
  const bool is_current = std::get_if<G>(find(id)) != nullptr;
  if (tombstone && std::holds_alternative<Stored<typename G::Metadata>>(record.entry)) {
    group.reset();
    protocol.forget_group(id);
    if (is_current) groups_.erase(id);
    return forget_if_empty(id);
  }
  const auto* profile = std::get_if<Stored<typename G::Profile>>(&record.entry);
  if (profile && tombstone) protocol.forget_member(id, profile->member);
  if (!group) group = G();
  const std::int32_t epoch_before = group->epoch();
  group->apply(std::move(record.entry));
  if (!tombstone) durable_[id].template keep_only<G>();
  // A classic join replaces an empty group before the tombstones are applied.
  if (!loaded_ || (tombstone && !is_current)) return;
  if (find_classic(id)) classic_.forget(id);
  if (rebalances && group->epoch() > epoch_before) rebalances->add();
  groups_.insert_or_assign(id, *group);
}

void GroupMachine::apply_recorded(RecordOf<ConsumerGroup> record) {
  apply_recorded(std::move(record), &DurableGroup::consumer, consumer_, rebalances_.consumer);
}

void GroupMachine::apply_recorded(RecordOf<ShareGroup> record) {
  apply_recorded(std::move(record), &DurableGroup::share, share_, rebalances_.share);
}

void GroupMachine::apply_recorded(RecordOf<StreamsGroup> record) {
  apply_recorded(std::move(record), &DurableGroup::streams, streams_, rebalances_.streams);
}

Decision GroupMachine::streams_heartbeat(RequestId id, const Caller& caller,
                                         const StreamsProtocol::Request& request, Now now) {
  const std::string& group = request.group_id;
  const ClassicGroup* const classic = find_classic(group);
  const bool replaces = classic && classic->is_empty() && request.member_epoch == joining_epoch;
  Decision out = streams_.heartbeat(id, caller, request, replaces ? nullptr : find(group), now);
  if (!replaces || !out.any()) return out;
  Decision replaced;
  remove_newer_types(replaced, group);
  replaced.records.push_back(group_metadata_tombstone(group));
  out.records.insert(out.records.begin(), replaced.records.begin(), replaced.records.end());
  return out;
}

}  // namespace cairn::group
