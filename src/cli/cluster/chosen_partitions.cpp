// SPDX-License-Identifier: Apache-2.0
#include "chosen_partitions.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace cairn::cli {

using runtime::Task;

Task<Result<client::Partitions>> ChosenPartitions::choose() {
  auto& cluster = consumer_.cluster();
  if (arguments_.regex) {
    cluster.follow_all();
    CO_TRY(co_await cluster.refresh(cluster.api_deadline()));
  }
  chosen_by_ = cluster.version();
  for (const auto& name : arguments_.topics) {
    const auto* topic = cluster.metadata().topic(name);
    if (!topic || topic->partitions.empty()) continue;
    for (const auto index : arguments_.partitions) {
      const TopicPartition wanted{name, PartitionIndex(index)};
      if (cluster.metadata().partition(wanted)) continue;
      why_ = fmt::format("topic '{}' has no partition {}: it has {} partitions, numbered from 0",
                         name, index, topic->partitions.size());
      co_return fail(ErrorCode::unknown_topic_or_partition);
    }
  }
  auto chosen = known();
  if (chosen.empty() && arguments_.exit_at_end) {
    co_return fail(ErrorCode::unknown_topic_or_partition, "no topic matches the pattern");
  }
  co_return chosen;
}

Result<> ChosenPartitions::check_found() {
  const client::Partitions found = known();
  for (const std::string& name : arguments_.topics) {
    if (arguments_.regex ? !found.empty()
                         : std::ranges::count(found, name, &TopicPartition::topic) > 0)
      continue;
    why_ = arguments_.regex ? "no topic matches the pattern"
                            : fmt::format("topic '{}' does not exist", name);
    return fail(ErrorCode::unknown_topic_or_partition);
  }
  return {};
}

/// Those of what was asked for that metadata knows now.
client::Partitions ChosenPartitions::known() {
  client::Partitions out;
  for (const auto& [name, topic] : consumer_.cluster().metadata().topics()) {
    const bool wanted = arguments_.regex
                            ? !topic.internal && re2::RE2::FullMatch(name, pattern_)
                            : std::ranges::find(arguments_.topics, name) != arguments_.topics.end();
    for (const auto& partition : topic.partitions) {
      const auto& only = arguments_.partitions;
      const bool chosen =
          only.empty() || std::ranges::find(only, partition.index.value()) != only.end();
      if (wanted && chosen) out.push_back({name, partition.index});
    }
  }
  return out;
}

/// All that is in them has come since this began, wherever that was told to begin.
void ChosenPartitions::take_in_new() {
  const auto version = consumer_.cluster().version();
  if (std::exchange(chosen_by_, version) == version) return;
  const auto assigned = consumer_.assignment();
  client::Partitions all(assigned.begin(), assigned.end());
  client::Partitions fresh;
  for (const auto& partition : known()) {
    if (!assigned.contains(partition)) fresh.push_back(partition);
  }
  if (fresh.empty()) return;
  all.insert(all.end(), fresh.begin(), fresh.end());
  static_cast<void>(consumer_.assign(std::move(all)));  // it fails for members of a group only
  for (const auto& partition : fresh) consumer_.seek_to(partition, client::OffsetReset::earliest);
}

Task<Result<>> ChosenPartitions::begin(client::Partitions partitions) {
  using Kind = StartPoint::Kind;
  const auto& start = plan_.start;
  if (start.kind == Kind::offset) co_return co_await begin_at_offset(std::move(partitions));
  if (start.kind == Kind::beginning || start.kind == Kind::end) {
    const auto where =
        start.kind == Kind::beginning ? client::OffsetReset::earliest : client::OffsetReset::latest;
    for (const auto& partition : partitions) consumer_.seek_to(partition, where);
  } else if (start.kind == Kind::before_end) {
    CO_TRY(const auto ends, co_await consumer_.end_offsets(partitions));
    CO_TRY(const auto begins, co_await consumer_.beginning_offsets(partitions));
    for (const auto& [partition, end] : ends) {
      const auto from = std::max(end.offset - start.number, begins.at(partition).offset);
      consumer_.seek(partition, from);
    }
  } else {
    std::map<TopicPartition, std::int64_t> times;
    for (const auto& partition : partitions) times[partition] = start.number;
    // Records that arrive after the search must not be skipped.
    CO_TRY(const auto ends, co_await consumer_.end_offsets(partitions));
    CO_TRY(const auto found, co_await consumer_.offsets_for_times(std::move(times)));
    for (const auto& [partition, place] : found) {
      consumer_.seek(partition,
                     place.offset == no_offset ? ends.at(partition).offset : place.offset);
    }
  }
  co_return Result<>{};
}

/// Outside the log it would begin somewhere else than it was told to.
Task<Result<>> ChosenPartitions::begin_at_offset(client::Partitions partitions) {
  const Offset wanted(plan_.start.number);
  CO_TRY(const auto begins, co_await consumer_.beginning_offsets(partitions));
  CO_TRY(const auto ends, co_await consumer_.end_offsets(partitions));
  for (const auto& [partition, end] : ends) {
    const Offset begin = begins.at(partition).offset;
    if (wanted < begin || wanted > end.offset) {
      why_ = fmt::format(
          "--offset {} is out of range: {} has offsets from {} to {} (the end offset{})", wanted,
          partition, begin, end.offset,
          plan_.options.isolation == client::Isolation::read_committed ? " of decided transactions"
                                                                       : "");
      co_return fail(ErrorCode::offset_out_of_range);
    }
    consumer_.seek(partition, wanted);
  }
  co_return Result<>{};
}

}  // namespace cairn::cli
