// SPDX-License-Identifier: Apache-2.0
// The part of GroupMachine that keeps consumer groups (KIP-848): the requests that find or
// create one.
#include <cairn/base/log.hpp>
#include <cairn/group/group_machine.hpp>

#include "consumer/draft.hpp"

namespace cairn::group {

const ConsumerGroup* GroupMachine::find_consumer(std::string_view group) const {
  return std::get_if<ConsumerGroup>(find(group));
}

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
    out.records = draft.take_records();
    out.answer(id, std::move(response), When::once_committed);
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

}  // namespace cairn::group
