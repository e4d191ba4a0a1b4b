// SPDX-License-Identifier: Apache-2.0
// The part of GroupMachine that keeps consumer groups (KIP-848): their records, the requests that
// find or create one, and their deadlines.
#include <cairn/base/log.hpp>
#include <cairn/group/group_machine.hpp>

#include "consumer/draft.hpp"
#include "heartbeat_rules.hpp"

namespace cairn::group {

const ConsumerGroup* GroupMachine::find_consumer(std::string_view group) const {
  return std::get_if<ConsumerGroup>(find(group));
}

// ---- records and deadlines ----

void GroupMachine::apply_consumer(ConsumerRecord record) {
  const std::string& id = record.group;
  const bool tombstone = is_tombstone(record.entry);
  // Compaction leaves tombstones of groups that no longer exist (KAFKA-17306).
  if (tombstone && !(durable_.contains(id) && durable_[id].consumer)) return;
  DurableGroup& durable = durable_[id];
  if (tombstone && std::holds_alternative<GroupEpochEntry>(record.entry)) {
    durable.consumer.reset();
    consumer_.forget_group(id);
    if (find_consumer(id)) groups_.erase(id);
    return forget_if_empty(id);
  }
  if (const auto* profile = std::get_if<ProfileEntry>(&record.entry); profile && tombstone) {
    consumer_.forget_member(id, profile->key);
  }
  if (!durable.consumer) durable.consumer = ConsumerGroup();
  const std::int32_t epoch_before = durable.consumer->epoch().epoch;
  durable.consumer->apply(std::move(record.entry));
  if (!tombstone) durable.keep_only<ConsumerGroup>();
  // A classic join replaces an empty consumer group before the tombstones are applied.
  if (!loaded_ || (tombstone && !find_consumer(id))) return;
  if (find_classic(id)) classic_.forget(id);
  if (rebalances_.consumer && durable.consumer->epoch().epoch > epoch_before) {
    rebalances_.consumer->add();
  }
  groups_.insert_or_assign(id, *durable.consumer);
}

void GroupMachine::load_consumer(const std::string& id, const ConsumerGroup& group, Now now) {
  groups_.emplace(id, group);
  consumer_.start_timers(consumer_.open(id, group, now));
}

void GroupMachine::expire_consumer(Decision& out, const DeadlineKey& due, Now now) {
  const ConsumerGroup* group = find_consumer(due.group);
  if (group == nullptr) return;
  Draft draft = consumer_.open(due.group, *group, now);
  consumer_.expire(draft, due);
  out.records = draft.take_records();
}

// ---- the consumer protocol ----

Decision GroupMachine::consumer_heartbeat(RequestId id, const Caller& caller,
                                          const ConsumerProtocol::Request& request, Now now,
                                          Random& random) {
  Decision out;
  const auto decide = [&]() -> Result<> {
    TRY(ConsumerProtocol::check(request, caller.version, config_.consumer));
    TRY(Draft draft, draft_for(request, now));
    TRY(auto response, consumer_.heartbeat(draft, caller, request, random));
    ClassicGroup* const classic = find_classic(request.group_id);
    if (classic && !classic->members().empty()) {
      logging::info("group {} is converted to a consumer group with {} classic members",
                    request.group_id, draft.group().classic_members());
      classic_.interrupt(out, request.group_id, *classic, now);
      consumer_.start_timers(draft);
    }
    draft.finish(out, id, std::move(response));
    return {};
  };
  if (const auto decided = decide(); !decided) out.answer(id, heartbeat_failure(decided.error()));
  return out;
}

/// A join creates the group, or converts a classic one.
Result<Draft> GroupMachine::draft_for(const ConsumerProtocol::Request& request, Now now) const {
  const std::string& id = request.group_id;
  if (const ConsumerGroup* group = find_consumer(id)) return consumer_.open(id, *group, now);
  if (request.member_epoch != joining_epoch || (find(id) && !find_classic(id))) {
    return no_such_group(id, "consumer", find(id) != nullptr);
  }
  Draft draft = consumer_.open(id, ConsumerGroup(), now);
  const ClassicGroup* classic = find_classic(id);
  if (classic == nullptr) return draft;
  Decision leftovers;
  remove_newer_types(leftovers, id);
  for (Record& record : leftovers.records) draft.write_other(std::move(record));
  draft.write_other(group_metadata_tombstone(id));
  if (!classic->members().empty()) {
    TRY(consumer_.upgrade(draft, *classic));
  }
  return draft;
}

Decision GroupMachine::describe_consumer(RequestId id, const std::string& group_id) const {
  Decision out;
  if (const ConsumerGroup* group = find_consumer(group_id)) {
    out.answer(id, consumer_.describe(group_id, *group), When::once_committed);
    return out;
  }
  const Error error = no_such_group(group_id, "consumer", find(group_id) != nullptr).error();
  out.answer(id,
             ConsumerProtocol::DescribedGroup{
                 .error_code = error.code, .error_message = error.message(), .group_id = group_id});
  return out;
}

GroupMachine::FetchedGroup GroupMachine::fetch_offsets(const OffsetTable::AskedGroup& request,
                                                       Offset end, Stability wanted) const {
  const ConsumerGroup* group = find_consumer(request.group_id);
  auto allowed = group != nullptr ? consumer_.may_fetch(*group, request) : Result<>();
  if (const auto* streams = std::get_if<StreamsGroup>(find(request.group_id))) {
    allowed = streams->may_fetch(request.member_id, request.member_epoch);
  }
  if (allowed) return offsets_.fetch(request, end, wanted);
  return {.group_id = request.group_id, .error_code = allowed.error().code};
}

}  // namespace cairn::group
