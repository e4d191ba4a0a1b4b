// SPDX-License-Identifier: Apache-2.0
// The steps of a survey that are about groups: their list, members, offsets and lag.
#include <cairn/base/text.hpp>
#include <cairn/client/group_descriptions.hpp>
#include <cairn/diagnosis/lag.hpp>
#include <cairn/protocol/messages/describe_share_group_offsets.hpp>
#include <cairn/protocol/messages/list_groups.hpp>
#include <cairn/protocol/messages/offset_fetch.hpp>

#include "inquiry.hpp"

namespace cairn::survey {
namespace {

using diagnosis::GroupFacts;
using runtime::Task;
using Groups = std::map<std::string, GroupFacts>;

constexpr std::size_t groups_per_request = 50;

/// Kafka capitalizes the types in some versions, and older ones name none.
std::string type_of(std::string listed) {
  listed = text::lower(listed);
  return listed == "consumer" || listed == "share" || listed == "streams" ? listed : "classic";
}

/// Returns whether the response has the group's data. The group may have been deleted meanwhile.
bool check_group(Inquiry& inquiry, const std::string& id, ErrorCode code) {
  if (code != ErrorCode::none && code != ErrorCode::group_id_not_found)
    inquiry.group_errors.emplace(id, code);
  return code == ErrorCode::none;
}

Task<Result<>> add_members(Inquiry& inquiry, BrokerId coordinator, Groups& groups) {
  std::map<std::string, std::vector<std::string>> by_type;
  for (const auto& [id, group] : groups) {
    if (group.description.state != "Empty") by_type[group.type].push_back(id);
  }
  for (const auto& [type, ids] : by_type) {
    const auto pieces = in_pieces(ids, groups_per_request);
    for (const auto piece : pieces) {
      std::vector<std::string> some(piece.begin(), piece.end());
      CO_TRY(auto described,
             co_await client::describe_groups_at(inquiry.cluster, coordinator, type,
                                                 std::move(some), inquiry.cluster.api_deadline()));
      for (client::GroupDescription& one : described) {
        const auto group = groups.find(one.id);
        if (group != groups.end() && check_group(inquiry, one.id, one.error))
          group->second.description = std::move(one);
      }
    }
  }
  co_return Result<>{};
}

/// Returns whether the metadata of a commit was a backup's heartbeat.
bool take_heartbeat(std::string_view metadata, GroupFacts& group) {
  if (!backup::is_heartbeat_group(group.id())) return false;
  const std::optional<backup::Heartbeat> beat = backup::Heartbeat::parse(metadata);
  if (beat && (!group.backup || beat->supersedes(*group.backup))) group.backup = beat;
  return beat.has_value();
}

Task<Result<>> add_commits(Inquiry& inquiry, BrokerId coordinator, std::span<const std::string> ids,
                           Groups& groups) {
  constexpr std::int16_t with_groups_and_names = 8;
  protocol::OffsetFetchRequest request;
  for (const std::string& id : ids)
    request.groups.push_back({.group_id = id, .topics = std::nullopt});
  const Instant deadline = inquiry.cluster.api_deadline();
  CO_TRY(const auto peer,
         co_await inquiry.cluster.reach(coordinator, client::Channel::control, deadline));
  CO_TRY(const auto response,
         co_await peer->call_by(std::move(request), with_groups_and_names, deadline));
  for (const auto& fetched : response.groups) {
    const auto group = groups.find(fetched.group_id);
    if (group == groups.end() || !check_group(inquiry, group->first, fetched.error_code)) continue;
    for (const auto& topic : fetched.topics) {
      for (const auto& one : topic.partitions) {
        if (one.error_code != ErrorCode::none) continue;
        if (take_heartbeat(one.metadata.value_or(""), group->second)) continue;
        if (one.committed_offset < 0) continue;
        group->second.offsets.push_back(
            {{topic.name, PartitionIndex(one.partition_index)}, Offset(one.committed_offset)});
      }
    }
  }
  co_return Result<>{};
}

Task<Result<>> add_share_offsets(Inquiry& inquiry, BrokerId coordinator,
                                 std::span<const std::string> ids, Groups& groups) {
  protocol::DescribeShareGroupOffsetsRequest request;
  for (const std::string& id : ids)
    request.groups.push_back({.group_id = id, .topics = std::nullopt});
  CO_TRY(const auto response, co_await inquiry.submit(coordinator, std::move(request)));
  for (const auto& fetched : response.groups) {
    const auto group = groups.find(fetched.group_id);
    if (group == groups.end() || !check_group(inquiry, group->first, fetched.error_code)) continue;
    for (const auto& topic : fetched.topics) {
      for (const auto& one : topic.partitions) {
        if (one.error_code != ErrorCode::none || one.start_offset < 0) continue;
        group->second.offsets.push_back(
            {.partition = {topic.topic_name, PartitionIndex(one.partition_index)},
             .committed = Offset(one.start_offset),
             .lag = one.lag < 0 ? std::nullopt : std::optional(one.lag)});
      }
    }
  }
  co_return Result<>{};
}

}  // namespace

Task<Result<>> add_groups(Inquiry& inquiry, BrokerId coordinator, Members members) {
  protocol::ListGroupsRequest request;
  CO_TRY(const auto listed, co_await inquiry.submit(coordinator, std::move(request)));
  if (listed.error_code == ErrorCode::coordinator_load_in_progress)
    inquiry.facts.brokers[coordinator].is_loading_groups = true;
  if (listed.error_code != ErrorCode::none) co_return rejected(listed.error_code);
  Groups groups;
  std::vector<std::string> committing, sharing;
  for (const auto& one : listed.groups) {
    GroupFacts& group = groups[one.group_id];
    group.description.id = one.group_id;
    group.description.state = one.group_state;
    group.description.protocol_type = one.protocol_type;
    group.description.coordinator = coordinator;
    group.type = type_of(one.group_type);
    (group.type == "share" ? sharing : committing).push_back(one.group_id);
  }
  if (members == Members::wanted) {
    CO_TRY(co_await add_members(inquiry, coordinator, groups));
  }
  const auto of_committing = in_pieces(committing, groups_per_request);
  for (const auto piece : of_committing) {
    CO_TRY(co_await add_commits(inquiry, coordinator, piece, groups));
  }
  const auto of_sharing = in_pieces(sharing, groups_per_request);
  for (const auto piece : of_sharing) {
    CO_TRY(co_await add_share_offsets(inquiry, coordinator, piece, groups));
  }
  for (auto& [id, group] : groups) inquiry.facts.groups.push_back(std::move(group));
  co_return Result<>{};
}

void finish_groups(Facts& facts) {
  std::ranges::sort(facts.groups, {}, &GroupFacts::id);
  // Two brokers list a group while its coordinator moves.
  const auto repeated = std::ranges::unique(facts.groups, {}, &GroupFacts::id);
  facts.groups.erase(repeated.begin(), repeated.end());
  for (GroupFacts& group : facts.groups) {
    std::ranges::sort(group.offsets, {}, &diagnosis::GroupOffset::partition);
    for (diagnosis::GroupOffset& offset : group.offsets) {
      const diagnosis::LogFacts* const log = facts.log(offset.partition);
      if (log == nullptr || log->end == no_offset) {
        offset.lag.reset();
      } else if (!offset.lag) {
        offset.lag = diagnosis::lag_in_log(offset.committed, log->start, log->end);
      }
    }
  }
}

}  // namespace cairn::survey
