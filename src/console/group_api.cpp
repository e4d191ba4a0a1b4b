// SPDX-License-Identifier: Apache-2.0
// Groups of all four types: their list, members, offsets and lag.
#include "api.hpp"

namespace cairn::console {
namespace {

using diagnosis::GroupFacts;
using diagnosis::GroupOffset;

struct GroupRow {
  const GroupFacts* group;
  diagnosis::Lag lag;

  SortKey key(std::size_t column) const {
    const SortKey keys[] = {by_text(group->id()),
                            by_text(group->description.state),
                            by_number(group->description.members.size()),
                            by_number(lag.records.value_or(-1)),
                            by_number(lag.seconds.value_or(-1)),
                            by_number(lag.waited.value_or(-1))};
    return keys[column];
  }
};

std::set<std::string_view> topics_read_by(const GroupFacts& group) {
  std::set<std::string_view> topics;
  for (const GroupOffset& offset : group.offsets) topics.insert(offset.partition.topic);
  for (const client::GroupMember& member : group.description.members) {
    for (const TopicPartition& partition : member.partitions) topics.insert(partition.topic);
  }
  return topics;
}

void write_group(Json& json, const Snapshot& snapshot, const GroupRow& row,
                 std::string_view only_topic) {
  constexpr std::size_t most_topics = 10;
  const GroupFacts& group = *row.group;
  json.field("id", group.id()).field("type", group.type).field("state", group.description.state);
  write_count(json, "members", group.description.members.size());
  json.field("coordinator", group.description.coordinator.value());
  const auto topics = topics_read_by(group);
  write_strings(json, "topics",
                {topics.begin(), std::next(topics.begin(), static_cast<std::ptrdiff_t>(std::min(
                                                               most_topics, topics.size())))});
  write_exact(json, "lag", row.lag.records);
  write_number(json, "lag_seconds", row.lag.seconds);
  write_number(json, "wait_seconds", row.lag.waited);
  const auto rate = snapshot.lag_rates.find({group.id(), std::string(only_topic)});
  write_number(json, "lag_rate",
               rate == snapshot.lag_rates.end() ? std::nullopt : std::optional(rate->second));
}

struct FoundGroup {
  std::shared_ptr<const Snapshot> snapshot;  // keeps `group` alive
  const GroupFacts* group;
};

/// Reads the argument id, after the handler has read its others.
Task<Result<FoundGroup>> find_group(Call call) {
  const std::string id = call.arguments.required("id");
  CO_TRY(call.arguments.check());
  CO_TRY(auto snapshot, co_await call.workspace.snapshot());
  const GroupFacts* const group = snapshot->facts->group(id);
  if (group == nullptr) co_return not_found(ErrorCode::group_id_not_found, "group", id);
  co_return FoundGroup{std::move(snapshot), group};
}

}  // namespace

Reply get_groups(Call call) {
  const Listing listing =
      Listing::of(call.arguments, {"id", "state", "members", "lag", "lag_seconds", "wait_seconds"});
  const std::vector<std::string_view> types = {"", "classic", "consumer", "share", "streams"};
  const std::string_view type = types[call.arguments.choice("type", types)];
  const std::string topic = call.arguments.text("topic");
  CO_TRY(call.arguments.check());
  CO_TRY(const auto snapshot, co_await call.workspace.snapshot());
  const Facts& facts = *snapshot->facts;
  std::vector<GroupRow> rows;
  for (const GroupFacts& group : facts.groups) {
    if ((!type.empty() && group.type != type) || !listing.matches({group.id()})) continue;
    if (topic.empty() || topics_read_by(group).contains(topic))
      rows.push_back({&group, facts.lag_of(group, topic)});
  }
  listing.arrange(rows, [&listing](const GroupRow& row) { return row.key(listing.sort); });
  Json json;
  json.begin_object().field("as_of", to_timestamp(facts.taken));
  listing.write(json, rows, [&](const GroupRow& row) { write_group(json, *snapshot, row, topic); });
  co_return finish(json);
}

Reply get_group(Call call) {
  CO_TRY(const FoundGroup found, co_await find_group(call));
  const Facts& facts = *found.snapshot->facts;
  const auto trend = co_await call.workspace.lag_trend(facts, *found.group);
  Json json;
  json.begin_object().field("as_of", to_timestamp(facts.taken)).key("group").begin_object();
  write_group(json, *found.snapshot, {found.group, facts.lag_of(*found.group)}, "");
  json.end_object().field("assignor", found.group->description.assignor).key("trend").begin_array();
  for (const diagnosis::LagSample& sample : trend) {
    write_exact(json.begin_object().field("time", to_timestamp(sample.time)), "lag", sample.lag);
    json.end_object();
  }
  co_return finish(json.end_array());
}

Reply get_group_members(Call call) {
  constexpr std::size_t most_partitions = 20;
  const Listing listing = Listing::of(call.arguments);
  CO_TRY(const FoundGroup found, co_await find_group(call));
  std::vector<const client::GroupMember*> rows;
  for (const client::GroupMember& member : found.group->description.members) {
    if (listing.matches(
            {member.member_id, member.client_id, member.host, member.instance_id.value_or("")}))
      rows.push_back(&member);
  }
  Json json;
  listing.write(json.begin_object(), rows, [&](const client::GroupMember* member) {
    json.field("id", member->member_id).field("client_id", member->client_id);
    json.field("host",
               std::string_view(member->host).substr(member->host.starts_with('/') ? 1 : 0));
    write_text(json, "instance_id", member->instance_id.value_or(""));
    write_count(json, "partition_count", member->partitions.size());
    json.key("partitions").begin_array();
    for (std::size_t i = 0; i < std::min(most_partitions, member->partitions.size()); ++i)
      json.value(fmt::format("{}", member->partitions[i]));
    json.end_array();
  });
  co_return finish(json);
}

Reply get_group_offsets(Call call) {
  const Listing listing =
      Listing::of(call.arguments, {"partition", "lag", "lag_seconds", "wait_seconds"});
  CO_TRY(const FoundGroup found, co_await find_group(call));
  const Facts& facts = *found.snapshot->facts;
  const auto owners = found.group->owners();
  std::vector<GroupOffset> rows = found.group->offsets;
  for (const auto& [partition, owner] : owners) {
    if (found.group->offset(partition) == nullptr) rows.push_back({.partition = partition});
  }
  std::erase_if(rows, [&](const GroupOffset& row) {
    return !listing.matches({fmt::format("{}", row.partition)});
  });
  const auto lag_of = [&facts](const GroupOffset& row) {
    diagnosis::Lag lag;
    lag.add(row, facts.taken);
    return lag;
  };
  listing.arrange(rows, [&](const GroupOffset& row) {
    const double keys[] = {0, static_cast<double>(row.lag.value_or(-1)),
                           lag_of(row).seconds.value_or(-1), lag_of(row).waited.value_or(-1)};
    return std::pair(keys[listing.sort], row.partition);
  });
  Json json;
  listing.write(json.begin_object(), rows, [&](const GroupOffset& row) {
    const diagnosis::LogFacts* const log = facts.log(row.partition);
    json.field("topic", row.partition.topic).field("partition", row.partition.partition.value());
    write_exact(json, "committed", row.committed);
    write_exact(json, "end", log == nullptr ? no_offset : log->end);
    write_exact(json, "lag", row.lag);
    write_number(json, "lag_seconds", lag_of(row).seconds);
    write_number(json, "wait_seconds", lag_of(row).waited);
    write_text(json, "owner",
               owners.contains(row.partition) ? owners.at(row.partition)->client_id : "");
  });
  co_return finish(json);
}

}  // namespace cairn::console
