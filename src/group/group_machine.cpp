// SPDX-License-Identifier: Apache-2.0
// The machine's durable state, its life after a load, the requests of members, and what it says of
// its groups.
#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include <cairn/base/log.hpp>
#include <cairn/group/group_machine.hpp>

#include "classic/replies.hpp"

namespace cairn::group {
namespace {

constexpr std::int16_t streams_member = 19;
constexpr std::int16_t first_of_share_groups = 10, last_of_share_groups = 15;

/// Only the record of a converted consumer group has members and no leader.
bool is_downgraded(const protocol::GroupMetadataValue& stored) {
  return !stored.members.empty() && !stored.leader;
}

}  // namespace

bool DurableGroup::is_share_group() const {
  return std::ranges::any_of(foreign, [](const auto& record) {
    return record.second >= first_of_share_groups && record.second <= last_of_share_groups;
  });
}

bool DurableGroup::has_foreign_members() const {
  return std::ranges::any_of(foreign,
                             [](const auto& record) { return record.second == streams_member; });
}

// ---- which group ----

const Group* GroupMachine::find(std::string_view group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

ClassicGroup* GroupMachine::find_classic(std::string_view group) {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : std::get_if<ClassicGroup>(&found->second);
}

const ClassicGroup* GroupMachine::find_classic(std::string_view group) const {
  return std::get_if<ClassicGroup>(find(group));
}

bool GroupMachine::is_unserved(std::string_view group) const {
  return std::get_if<UnservedGroup>(find(group)) != nullptr;
}

void GroupMachine::appear(const std::string& group, std::int64_t commit_timestamp) {
  if (loaded_) groups_.try_emplace(group, ClassicGroup(from_timestamp(commit_timestamp)));
}

void GroupMachine::forget_if_empty(const std::string& id) {
  const auto stored = durable_.find(id);
  if (stored->second.metadata || stored->second.consumer || !stored->second.foreign.empty()) return;
  durable_.erase(stored);
  const ClassicGroup* group = find_classic(id);
  if (offsets_.any_of(id) || !group || !group->is_empty() || !group->pending_joins.empty()) return;
  groups_.erase(groups_.find(id));
  classic_.forget(id);
}

void GroupMachine::remove_foreign(Decision& out, const std::string& id) const {
  const auto found = durable_.find(id);
  if (found == durable_.end()) return;
  if (const auto& consumer = found->second.consumer) {
    for (const auto& entry : consumer->deletion())
      out.records.push_back(consumer_record(id, entry));
  }
  // Kafka loads no group that ends before its members, whose types are higher.
  for (const auto& [key, type] : std::views::reverse(found->second.foreign)) {
    out.records.push_back({key, std::nullopt});
  }
}

/// Kafka lists a group only if its last group record is no tombstone, whatever offsets it has.
void GroupMachine::convert_to_classic(Decision& out, const std::string& id, Now now) const {
  const std::size_t before = out.records.size();
  remove_foreign(out, id);
  if (out.records.size() == before) return;
  protocol::GroupMetadataValue empty = ClassicGroup(now.wall).stored();
  empty.protocol_type = "consumer";
  out.records.push_back(group_metadata_record(id, empty));
}

// ---- records ----

Result<> GroupMachine::apply(BytesView key, std::optional<BytesView> value, machine::Place at) {
  TRY(auto parsed, parse_record(key, value));
  if (auto* committed = std::get_if<OffsetCommitted>(&parsed)) {
    if (committed->offset) appear(committed->group, committed->offset->commit_timestamp);
    offsets_.apply(std::move(*committed), at);
  } else if (auto* stored = std::get_if<GroupStored>(&parsed)) {
    const bool tombstone = !stored->value;
    classic_.stored();
    ClassicGroup* const group = find_classic(stored->group);
    if (group && group->state() == GroupState::completing_rebalance) {
      group->assignment_logged_at = at.offset;
      assigned_.emplace_back(at.offset, stored->group);
    }
    // The tombstones of a conversion, just before this record, end a group without offsets.
    if (loaded_ && !tombstone && !find(stored->group)) {
      groups_.emplace(stored->group, ClassicGroup(*stored->value));
      if (is_downgraded(*stored->value)) {
        deadlines_.arm({stored->group, DeadlineKind::downgrade, ""}, Instant());
      }
    }
    durable_[stored->group].metadata = std::move(stored->value);
    if (tombstone) {
      // A client that was given a member id and has not joined with it is told to begin anew.
      if (group) group->pending_joins.clear();
      forget_if_empty(stored->group);
    }
  } else if (auto* consumer = std::get_if<ConsumerRecord>(&parsed)) {
    apply_consumer(std::move(*consumer));
  } else if (const auto* foreign = std::get_if<ForeignGroupRecord>(&parsed)) {
    DurableGroup& group = durable_[foreign->group];
    if (foreign->tombstone) {
      group.foreign.erase(to_bytes(key));
      forget_if_empty(foreign->group);
    } else {
      group.foreign[to_bytes(key)] = foreign->type;
    }
  } else {
    logging::warn("skipped a record whose key has no group ID type={} offset={}",
                  std::get<UnknownRecord>(parsed).type, at.offset);
  }
  return {};
}

void GroupMachine::end_transaction(ProducerId producer, machine::Outcome outcome,
                                   Offset marker_at) {
  for (const auto& [group, at] : offsets_.end_transaction(producer, outcome, marker_at)) {
    appear(group, at);
  }
}

void GroupMachine::committed(Offset end, Now now) {
  while (!assigned_.empty() && assigned_.front().first < end) {
    const auto [logged_at, id] = std::move(assigned_.front());
    assigned_.pop_front();
    ClassicGroup* const group = find_classic(id);
    if (group && group->assignment_logged_at == logged_at) classic_.settle(id, *group, now);
  }
  offsets_.committed(end);
}

Decision GroupMachine::loaded(Now now) {
  Decision out;
  loaded_ = true;
  offsets_.loaded();
  for (const auto& [id, stored] : durable_) {
    if (stored.is_foreign()) {
      groups_.emplace(id, UnservedGroup());
      if (stored.is_share_group()) continue;
      deadlines_.arm({id, DeadlineKind::session, ""},
                     now.instant + config_.consumer_session_timeout);
      continue;
    }
    if (stored.consumer && !stored.metadata) {
      load_consumer(id, *stored.consumer, now);
      continue;
    }
    if (stored.metadata && is_downgraded(*stored.metadata)) {
      deadlines_.arm({id, DeadlineKind::downgrade, ""}, now.instant);
    }
    const auto added = groups_.emplace(
        id, stored.metadata ? ClassicGroup(*stored.metadata) : ClassicGroup(now.wall));
    classic_.loaded(out, id, std::get<ClassicGroup>(added.first->second), now);
  }
  for (const std::string& id : offsets_.groups()) groups_.try_emplace(id, ClassicGroup(now.wall));
  deadlines_.arm({"", DeadlineKind::retention, ""},
                 now.instant + config_.offsets_retention_check_interval);
  return out;
}

Decision GroupMachine::refused(const Decision& decision, ErrorCode why, Now now) {
  constexpr Milliseconds pause(10'000);
  Decision out;
  for (const DeadlineKind kind : {DeadlineKind::retention, DeadlineKind::deleted_topics}) {
    const DeadlineKey key{"", kind, ""};
    if (deadlines_.armed(key)) deadlines_.arm(key, now.instant + pause);
  }
  consumer_.refused();
  for (const Record& record : decision.records) {
    const auto parsed = parse_record(record.key, record.value);
    const auto* stored = parsed ? std::get_if<GroupStored>(&*parsed) : nullptr;
    ClassicGroup* group = stored && stored->value ? find_classic(stored->group) : nullptr;
    if (!group) continue;
    logging::warn("group {} could not be stored error={}", stored->group, to_string(why));
    classic_.refused(out, stored->group, *group, now);
  }
  return out;
}

// ---- requests of members ----

Decision GroupMachine::join(RequestId id, const Caller& caller,
                            const protocol::JoinGroupRequest& request, Now now, Random& random) {
  Decision out;
  const auto refuse = [&](ErrorCode why, const std::string& member_id) {
    out.answer(id, join_refused(why, member_id));
    return std::move(out);
  };
  const ErrorCode wrong = classic_.check(request);
  if (wrong != ErrorCode::none) return refuse(wrong, request.member_id);
  if (is_unserved(request.group_id)) {
    return refuse(ErrorCode::inconsistent_group_protocol, request.member_id);
  }
  const ConsumerGroup* const consumer = find_consumer(request.group_id);
  if (consumer && !consumer->is_empty()) {
    return consumer_.join(id, caller, request, *consumer, now, random);
  }
  ClassicGroup* group = find_classic(request.group_id);
  if (group) {
    convert_to_classic(out, request.group_id, now);
  } else {
    if (!request.member_id.empty()) return refuse(ErrorCode::unknown_member_id, request.member_id);
    ClassicGroup fresh(now.wall);
    if (!fresh.supports(request.protocol_type, request.protocols)) {
      return refuse(ErrorCode::inconsistent_group_protocol, "");
    }
    // The group exists from here on, whatever becomes of its first rebalance.
    remove_foreign(out, request.group_id);
    out.records.push_back(group_metadata_record(request.group_id, fresh.stored()));
    const auto added = groups_.insert_or_assign(request.group_id, std::move(fresh));
    group = &std::get<ClassicGroup>(added.first->second);
  }
  classic_.join(out, id, caller, request, *group, now, random);
  return out;
}

Decision GroupMachine::sync(RequestId id, const protocol::SyncGroupRequest& request, Now now) {
  if (const auto* consumer = find_consumer(request.group_id)) {
    return consumer_.sync(id, request, *consumer, now);
  }
  Decision out;
  ClassicGroup* group = find_classic(request.group_id);
  if (request.group_id.empty()) {
    out.answer(id, sync_refused(ErrorCode::invalid_group_id));
  } else if (!group) {
    out.answer(id, sync_refused(ErrorCode::unknown_member_id));
  } else {
    classic_.sync(out, id, request, *group);
  }
  return out;
}

Decision GroupMachine::heartbeat(RequestId id, const protocol::HeartbeatRequest& request, Now now) {
  if (const auto* consumer = find_consumer(request.group_id)) {
    return consumer_.heartbeat(id, request, *consumer, now);
  }
  Decision out;
  protocol::HeartbeatResponse reply;
  const ClassicGroup* group = find_classic(request.group_id);
  if (request.group_id.empty()) {
    reply.error_code = ErrorCode::invalid_group_id;
  } else {
    reply.error_code =
        group ? classic_.heartbeat(request, *group, now) : ErrorCode::unknown_member_id;
  }
  out.answer(id, std::move(reply));
  return out;
}

Decision GroupMachine::leave(RequestId id, const protocol::LeaveGroupRequest& request, Now now) {
  if (const auto* consumer = find_consumer(request.group_id)) {
    return consumer_.leave(id, request, *consumer, now);
  }
  Decision out;
  protocol::LeaveGroupResponse reply;
  ClassicGroup* group = find_classic(request.group_id);
  if (request.group_id.empty()) {
    reply.error_code = ErrorCode::invalid_group_id;
  } else if (group) {
    reply = classic_.leave(out, request, *group, now);
  } else {
    for (const auto& leaver : request.members) {
      auto& one = reply.members.emplace_back();
      one.member_id = leaver.member_id;
      one.group_instance_id = leaver.group_instance_id;
      one.error_code = ErrorCode::unknown_member_id;
    }
  }
  answer_once_stored(out, id, std::move(reply));
  return out;
}

// ---- groups as a whole ----

Decision GroupMachine::delete_group(RequestId id, const std::string& group) const {
  Decision out;
  protocol::DeleteGroupsResponse::DeletableGroupResult reply;
  reply.group_id = group;
  const Group* const found = find(group);
  if (!found) {
    reply.error_code = ErrorCode::group_id_not_found;
  } else if (!is_empty(*found)) {
    reply.error_code = ErrorCode::non_empty_group;
  } else {
    offsets_.remove_all(out.records, group);
    remove_foreign(out, group);
    if (!find_consumer(group)) out.records.push_back(group_metadata_tombstone(group));
  }
  answer_once_stored(out, id, std::move(reply));
  return out;
}

GroupMachine::DescribedGroup GroupMachine::describe(const std::string& id,
                                                    std::int16_t version) const {
  constexpr std::int16_t first_with_not_found = 6;
  DescribedGroup to;
  to.group_id = id;
  const ClassicGroup* group = find_classic(id);
  if (!group) {
    to.group_state = "Dead";
    if (version >= first_with_not_found) {
      to.error_code = ErrorCode::group_id_not_found;
      to.error_message = find(id) ? fmt::format("Group {} is not a classic group.", id)
                                  : fmt::format("Group {} not found.", id);
    }
    return to;
  }
  const bool stable = group->state() == GroupState::stable;
  to.group_state = to_string(group->state());
  to.protocol_type = group->protocol_type().value_or("");
  if (stable) to.protocol_data = group->protocol().value_or("");
  for (const auto& [member_id, member] : group->members()) {
    auto& described = to.members.emplace_back();
    described.member_id = member_id;
    described.group_instance_id = member.instance_id;
    described.client_id = member.client_id;
    described.client_host = member.client_host;
    const Bytes* metadata = stable ? member.metadata(to.protocol_data) : nullptr;
    if (metadata) described.member_metadata = *metadata;
    if (!group->assignment_logged_at) described.member_assignment = member.assignment;
  }
  return to;
}

namespace {

/// Nothing for a group that is not served.
std::optional<GroupMachine::ListedGroup> listing_of(const std::string& id, const Group& group) {
  GroupMachine::ListedGroup listed{.group_id = id};
  if (const auto* classic = std::get_if<ClassicGroup>(&group)) {
    listed.protocol_type = classic->protocol_type().value_or("");
    listed.group_state = to_string(classic->state());
    listed.group_type = "classic";
  } else if (const auto* consumer = std::get_if<ConsumerGroup>(&group)) {
    listed.protocol_type = listed.group_type = "consumer";
    listed.group_state = to_string(consumer->state());
  } else {
    return std::nullopt;
  }
  return listed;
}

bool passes(const std::vector<std::string>& filter, std::string_view name) {
  const auto same_letter = [](char a, char b) {
    const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
    return lower(a) == lower(b);
  };
  return filter.empty() || std::ranges::any_of(filter, [&](const std::string& wanted) {
           return std::ranges::equal(wanted, name, same_letter);
         });
}

}  // namespace

std::vector<GroupMachine::ListedGroup> GroupMachine::list(
    const std::vector<std::string>& states, const std::vector<std::string>& types) const {
  std::vector<ListedGroup> groups;
  for (const auto& [id, any] : groups_) {
    auto listed = listing_of(id, any);
    if (listed && passes(types, listed->group_type) && passes(states, listed->group_state)) {
      groups.push_back(*std::move(listed));
    }
  }
  return groups;
}

GroupMachine::Totals GroupMachine::totals() const {
  Totals totals;
  totals.offsets = offsets_.size();
  for (const auto& [id, any] : groups_) {
    if (const auto* consumer = std::get_if<ConsumerGroup>(&any))
      ++totals.consumer_groups[consumer->state()];
    const auto* group = std::get_if<ClassicGroup>(&any);
    if (!group) continue;
    ++totals.groups;
    ++totals.by_state[group->state()];
  }
  for (const auto& [id, stored] : durable_) totals.foreign_records += stored.foreign.size();
  return totals;
}

}  // namespace cairn::group
