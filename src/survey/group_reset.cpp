// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/display.hpp>
#include <cairn/base/text.hpp>
#include <cairn/survey/group_reset.hpp>

namespace cairn::survey {

using client::Admin;
using runtime::Task;

namespace {

/// Parses "0,2". Returns nothing for other text, because the colon may be part of the name.
std::optional<std::vector<PartitionIndex>> read_indexes(std::string_view text) {
  std::vector<PartitionIndex> indexes;
  for (const std::string_view word : text::split(text, ',')) {
    const std::int32_t index = text::number<std::int32_t>(word).value_or(-1);
    if (index < 0) return std::nullopt;
    indexes.emplace_back(index);
  }
  return indexes;
}

Task<Result<std::map<TopicPartition, Offset>>> offsets_at(Admin& admin,
                                                          client::Partitions partitions,
                                                          std::int64_t timestamp) {
  std::map<TopicPartition, std::int64_t> wanted;
  for (const auto& partition : partitions) wanted[partition] = timestamp;
  CO_TRY(const auto found, co_await admin.list_offsets(std::move(wanted)));
  std::map<TopicPartition, Offset> out;
  for (const auto& [partition, place] : found) {
    if (!place) co_return std::unexpected(place.error());
    out[partition] = place->offset;
  }
  co_return out;
}

}  // namespace

Task<Result<client::Partitions>> partitions_named(Admin& admin, std::vector<std::string> topics) {
  client::Partitions out;
  for (const auto& text : topics) {
    const auto colon = text.rfind(':');
    const auto indexes =
        colon == std::string::npos ? std::nullopt : read_indexes(text.substr(colon + 1));
    if (indexes) {
      for (const auto index : *indexes) out.push_back({text.substr(0, colon), index});
      continue;
    }
    CO_TRY(const auto described, co_await admin.describe_topics({text}));
    if (described.front().error != ErrorCode::none) {
      const ErrorCode error = described.front().error;
      co_return fail(
          error, "one of the topics cannot be described",
          fmt::format("topic {} {}", printable(text),
                      error == ErrorCode::unknown_topic_or_partition ? "does not exist"
                                                                     : "cannot be described"));
    }
    for (const auto& partition : described.front().partitions) {
      out.push_back({text, partition.index});
    }
  }
  co_return out;
}

Task<Result<client::CommittedOffsets>> reset_targets(Admin& admin, client::Partitions partitions,
                                                     client::CommittedOffsets committed,
                                                     ResetGoal goal) {
  constexpr std::int64_t latest = -1;
  constexpr std::int64_t earliest = -2;
  using Kind = StartPoint::Kind;
  CO_TRY(const auto begins, co_await offsets_at(admin, partitions, earliest));
  CO_TRY(const auto ends, co_await offsets_at(admin, partitions, latest));
  std::map<TopicPartition, Offset> at_time;
  if (!goal.by && goal.to.kind == Kind::time) {
    CO_TRY(at_time, co_await offsets_at(admin, partitions, goal.to.number));
  }
  client::CommittedOffsets out;
  for (const auto& partition : partitions) {
    const Offset begin = begins.at(partition);
    const Offset end = ends.at(partition);
    Offset target = begin;
    if (const auto exact = goal.exact.find(partition); exact != goal.exact.end()) {
      target = exact->second;
    } else if (goal.by) {
      const auto from = committed.find(partition);
      const Offset now = from == committed.end() ? begin : from->second.offset;
      target = now + std::min(*goal.by, INT64_MAX - std::max<std::int64_t>(now.value(), 0));
    } else if (goal.to.kind == Kind::end) {
      target = end;
    } else if (goal.to.kind == Kind::offset) {
      target = Offset(goal.to.number);
    } else if (goal.to.kind == Kind::before_end) {
      target = end - goal.to.number;
    } else if (goal.to.kind == Kind::time) {
      target = at_time.at(partition) == no_offset ? end : at_time.at(partition);
    }
    out[partition].offset = clamp_value(target, begin, end);
  }
  co_return out;
}

Offset highest_offset(const client::CommittedOffsets& offsets) {
  Offset highest(0);
  for (const auto& [partition, one] : offsets) highest = std::max(highest, one.offset);
  return highest;
}

Task<Result<>> apply_reset(Admin& admin, std::string group, client::CommittedOffsets targets) {
  CO_TRY(const auto errors,
         co_await admin.alter_group_offsets(std::move(group), std::move(targets)));
  for (const auto& [partition, error] : errors) {
    if (error == ErrorCode::none) continue;
    if (error == ErrorCode::unknown_member_id) {
      co_return fail(ErrorCode::non_empty_group, "the group has active members: stop them first");
    }
    co_return fail(error, "the coordinator rejected the offset commit",
                   fmt::format("the coordinator rejected the offset of {}", partition));
  }
  co_return Result<>{};
}

Task<Result<>> apply_reset(client::ShareAdmin& admin, std::string group,
                           client::CommittedOffsets targets) {
  std::map<TopicPartition, Offset> starts;
  for (const auto& [partition, target] : targets) starts[partition] = target.offset;
  return admin.alter_offsets(std::move(group), std::move(starts));
}

}  // namespace cairn::survey
