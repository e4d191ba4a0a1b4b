// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/backup/restore_gaps.hpp>
#include <cairn/base/mutant.hpp>

namespace cairn::backup {
namespace {

/// An omission is stored as a sentence that begins with its subject. These subjects also concern a
/// restore with --topic, and the latter ones only if it has a prefix.
constexpr std::string_view omitted_of_topics[] = {
    "the groups' offsets", "the share groups' offsets", "the current settings of topics"};
constexpr std::string_view omitted_topics[] = {"any topic that", "the topics that"};

bool concerns(const RestoreRequest& request, std::string_view omission) {
  const auto is_subject = [&](std::string_view subject) { return omission.starts_with(subject); };
  const auto is_prefix = [](const std::string& entry) { return entry.ends_with('*'); };
  return request.is_of_whole_cluster() || std::ranges::any_of(omitted_of_topics, is_subject) ||
         (std::ranges::any_of(request.selection.included, is_prefix) &&
          std::ranges::any_of(omitted_topics, is_subject));
}

/// One line for each topic, so that every partition is named.
void add_missing_records(const Point& point, const std::set<TopicPartition>& lagging,
                         const PlannedTopic& topic, RestorePlan& plan) {
  std::vector<TopicPartition> empty, behind, doubtful;
  for (std::int32_t i = 0; i < topic.partitions; ++i) {
    TopicPartition partition{topic.source, PartitionIndex(i)};
    const auto copy = point.state.copies.find(partition);
    if (copy != point.state.copies.end() && copy->second.may_lack_tombstones())
      doubtful.push_back(partition);
    if (copy == point.state.copies.end()) {
      empty.push_back(std::move(partition));
    } else if (lagging.contains(partition)) {
      behind.push_back(std::move(partition));
    }
  }
  if (!empty.empty()) {
    plan.unrestored.push_back(
        fmt::format("all records of {}, of which the point has no copy", fmt::join(empty, ", ")));
  }
  if (!doubtful.empty()) {
    plan.unrestored.push_back(
        fmt::format("any tombstones of {} that expired during its copy, so deleted keys may return",
                    fmt::join(doubtful, ", ")));
  }
  if (!behind.empty()) {
    plan.unrestored.push_back(
        fmt::format("any newer records of {}, which could not be copied up to the point's time",
                    fmt::join(behind, ", ")));
  }
}

}  // namespace

std::vector<TopicPartition> lagging_partitions(const State& state, const ClusterView& view,
                                               const Offsets& ends) {
  std::vector<TopicPartition> lagging;
  const auto add = [&](const std::string& topic, std::int64_t partitions) {
    for (std::int32_t i = 0; i < partitions; ++i) {
      TopicPartition partition{topic, PartitionIndex(i)};
      const auto copy = state.copies.find(partition);
      const auto end = ends.find(partition);
      if (copy == state.copies.end() || end == ends.end() || copy->second.end < end->second)
        lagging.push_back(std::move(partition));
    }
  };
  for (const auto& [name, topic] : state.topics) add(name, topic.partitions);
  if (const auto offsets = view.topics.find(offsets_topic); offsets != view.topics.end())
    add(offsets->first, std::ssize(offsets->second.leaders));
  return lagging;
}

void plan_gaps(const RestoreRequest& request, const Point& point, RestorePlan& plan) {
  if (MUTANT("RST6")) return;
  const PointHeader& header = point.header;
  std::set<TopicPartition> lagging;
  if (header.lagging && header.kind != PointKind::exact)
    lagging.insert(header.lagging->begin(), header.lagging->end());
  for (const auto& [partition, copy] : point.state.copies) {
    if (header.kind != PointKind::exact && !copy.has_caught_up) lagging.insert(partition);
  }
  for (const PlannedTopic& topic : plan.topics) add_missing_records(point, lagging, topic, plan);
  std::vector<std::string> of_groups;
  for (const TopicPartition& partition : lagging) {
    if (partition.topic == offsets_topic) of_groups.push_back(fmt::format("{}", partition));
  }
  if (!of_groups.empty() && !plan.topics.empty()) {
    plan.unrestored.push_back(fmt::format(
        "any newer offsets of the groups in {}, which could not be copied up to the point's time",
        some_of(of_groups)));
  }
  for (const std::string& flaw : header.flaws) {
    if (header.lagging) {
      plan.notes.push_back("the point is not exact: " + flaw);
    } else {
      plan.unrestored.push_back("any records that the point lacks, which is not exact: " + flaw);
    }
  }
  if (header.kind == PointKind::partial)
    plan.unrestored.emplace_back("the records that were not copied yet at this partial point");
  for (const std::string& omission : header.omissions) {
    if (concerns(request, omission)) plan.unrestored.push_back("the backup lacks " + omission);
  }
}

}  // namespace cairn::backup
