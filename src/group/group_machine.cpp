// SPDX-License-Identifier: Apache-2.0
// The machine's durable state, its life after a load, and the requests of members.
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/group/group_machine.hpp>

#include "classic/replies.hpp"

namespace cairn::group {
namespace {

class NoTopics : public ClusterView {
 public:
  std::optional<TopicSize> topic(std::string_view) const override { return std::nullopt; }
  std::string_view name_of(const TopicId&) const override { return {}; }
  std::int64_t topics_offset() const override { return 0; }
  Result<std::optional<RegexMatch>> match(const std::string&, const Caller&) const override {
    return RegexMatch();
  }
  config::MembershipSettings consumer_settings(std::string_view) const override { return {}; }
  config::ShareGroupSettings share_settings(std::string_view) const override { return {}; }
  config::StreamsGroupSettings streams_settings(std::string_view) const override { return {}; }
};

std::shared_ptr<const ClusterView> or_no_topics(const std::shared_ptr<const ClusterView>& cluster) {
  return cluster ? cluster : std::make_shared<NoTopics>();
}

void append_tombstones(std::vector<Record>& records, const std::string& id,
                       const DurableGroup& group) {
  if (group.consumer) group.consumer->remove(id, records);
  if (group.share) group.share->remove(id, records);
  if (group.streams) group.streams->remove(id, records);
}

/// A classic member may join a consumer group, and may replace an empty streams group.
bool rejects_classic_members(const Group* group) {
  const auto* const streams = std::get_if<StreamsGroup>(group);
  return std::get_if<ShareGroup>(group) || (streams && !streams->is_empty());
}

/// Only the record of a converted consumer group has members and no leader.
bool is_downgraded(const protocol::GroupMetadataValue& stored) {
  return !stored.members.empty() && !stored.leader;
}

}  // namespace

GroupMachine::GroupMachine(const GroupConfig& config, std::shared_ptr<const ClusterView> cluster,
                           RebalanceCounters rebalances)
    : config_(config),
      offsets_(or_no_topics(cluster)->history()),
      classic_(config, or_no_topics(cluster)->history()),
      consumer_(config, or_no_topics(cluster)),
      share_(or_no_topics(cluster)),
      streams_(or_no_topics(cluster), config),
      rebalances_(rebalances) {}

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

void GroupMachine::appear(const std::string& group, std::int64_t commit_timestamp) {
  if (loaded_) groups_.try_emplace(group, ClassicGroup(from_timestamp(commit_timestamp)));
}

void GroupMachine::forget_if_empty(const std::string& id) {
  const auto stored = durable_.find(id);
  if (stored->second != DurableGroup()) return;
  durable_.erase(stored);
  const ClassicGroup* group = find_classic(id);
  if (offsets_.any_of(id) || !group || !group->is_empty() || !group->pending_joins.empty()) return;
  groups_.erase(groups_.find(id));
  classic_.forget(id);
}

void GroupMachine::remove_newer_types(Decision& out, const std::string& id) const {
  const auto found = durable_.find(id);
  if (found != durable_.end()) append_tombstones(out.records, id, found->second);
}

/// Kafka lists a group only if its last group record is no tombstone, whatever offsets it has.
void GroupMachine::convert_to_classic(Decision& out, const std::string& id, Now now) const {
  const std::size_t before = out.records.size();
  remove_newer_types(out, id);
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
      if (!stored->value->members.empty()) {
        deadlines_.arm({stored->group, DeadlineKind::downgrade, ""}, Instant());
      }
    }
    durable_[stored->group].metadata = std::move(stored->value);
    if (tombstone) {
      // A client that was given a member id and has not joined with it is told to begin anew.
      if (group) group->pending_joins.clear();
      forget_if_empty(stored->group);
    }
  } else if (auto* consumer = std::get_if<RecordOf<ConsumerGroup>>(&parsed)) {
    apply_recorded(std::move(*consumer));
  } else if (auto* share = std::get_if<RecordOf<ShareGroup>>(&parsed)) {
    apply_recorded(std::move(*share));
  } else if (auto* streams = std::get_if<RecordOf<StreamsGroup>>(&parsed)) {
    apply_recorded(std::move(*streams));
  } else {
    ++unknown_records_;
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

namespace {

void load_recorded(auto& groups, auto& protocol, const std::string& id, const auto& group,
                   Now now) {
  groups.emplace(id, group);
  protocol.start_timers(id, group, now);
}

}  // namespace

Decision GroupMachine::loaded(Now now) {
  Decision out;
  loaded_ = true;
  offsets_.loaded();
  for (const auto& [id, stored] : durable_) {
    if (!stored.metadata) {
      if (stored.consumer) load_recorded(groups_, consumer_, id, *stored.consumer, now);
      if (stored.share) load_recorded(groups_, share_, id, *stored.share, now);
      if (stored.streams) load_recorded(groups_, streams_, id, *stored.streams, now);
      continue;
    }
    if (is_downgraded(*stored.metadata)) {
      deadlines_.arm({id, DeadlineKind::downgrade, ""}, now.instant);
    }
    const auto added = groups_.emplace(id, ClassicGroup(*stored.metadata));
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
  share_.refused();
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
  if (rejects_classic_members(find(request.group_id))) {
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
    remove_newer_types(out, request.group_id);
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
  const auto* const share = std::get_if<ShareGroup>(found);
  if (!found) {
    reply.error_code = ErrorCode::group_id_not_found;
  } else if (!is_empty(*found) || (share && share_.has_state(*share))) {
    reply.error_code = ErrorCode::non_empty_group;
  } else {
    offsets_.remove_all(out.records, group);
    remove_newer_types(out, group);
    if (find_classic(group)) out.records.push_back(group_metadata_tombstone(group));
  }
  answer_once_stored(out, id, std::move(reply));
  return out;
}

}  // namespace cairn::group
