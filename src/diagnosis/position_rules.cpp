// SPDX-License-Identifier: Apache-2.0
// Findings about groups whose position lies outside the log, or has done so recently.
#include <algorithm>

#include <cairn/base/text.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

void add_for_partitions(Examination& exam, Finding finding,
                        const std::vector<TopicPartition>& partitions) {
  for (const TopicPartition& partition : partitions)
    finding.related.push_back(partition_subject(partition));
  exam.add(std::move(finding));
}

/// The newest event in which a member of the group fetched one of its partitions; may be null.
const ReportedEvent* fetch_of_member(const GroupFacts& group,
                                     const std::vector<const ReportedEvent*>& events) {
  for (const ReportedEvent* event : events) {
    const TopicPartition partition{event->topic, PartitionIndex(event->partition)};
    for (const client::GroupMember& member : group.description.members) {
      if (is_same_client(member, *event) && std::ranges::count(member.partitions, partition) > 0)
        return event;
    }
  }
  return nullptr;
}

Finding about_skipped(const GroupFacts& group, const ReportedEvent& event) {
  const TopicPartition partition{event.topic, PartitionIndex(event.partition)};
  const Offset start(text::number<std::int64_t>(event.detail).value_or(event.offset.value()));
  Finding finding = about_group(
      Code::offsets_out_of_range, group.id(),
      fmt::format("has skipped records of {} {}, most recently at least {}", partition,
                  counted(event.count, "time"), counted(start - event.offset, "offset")),
      "retention or DeleteRecords removed the records before the group read them; raise "
      "retention.ms and retention.bytes, or make the consumers faster");
  finding.evidence = {as_evidence(event), attribution_of_fetches};
  finding.since = event.first;
  finding.related = client_subjects(event);
  finding.related.push_back(partition_subject(partition));
  return finding;
}

/// Some applications delete the records that they have processed, before their next commit.
bool is_committing(const Examination& exam, const GroupFacts& group,
                   const TopicPartition& partition) {
  const BrokerId coordinator = group.description.coordinator;
  return std::ranges::any_of(exam.report(coordinator).progress, [&](const status::Progress& one) {
    return one.partition == partition && one.group == group.id() && !one.commits.empty() &&
           exam.facts.age(one.changed, coordinator) < exam.question.stalled_after;
  });
}

void examine_passed(Examination& exam, const GroupFacts& group, const ReportedEvent* skip) {
  if (skip != nullptr) return exam.add(about_skipped(group, *skip));
  const std::set<std::string_view> dropped = dropped_topics(group);
  std::vector<TopicPartition> passed;
  std::int64_t lost = 0;
  for (const GroupOffset& offset : group.offsets) {
    const LogFacts* const log = exam.facts.log(offset.partition);
    if (log == nullptr || offset.committed >= log->start || !exam.covers(offset.partition))
      continue;
    // A group that has read everything is one offset behind if a transaction marker came last.
    if (dropped.contains(offset.partition.topic) || log->start - offset.committed == 1) continue;
    if (!group.description.members.empty() && is_committing(exam, group, offset.partition))
      continue;
    passed.push_back(offset.partition);
    lost += log->start - offset.committed;
  }
  if (passed.empty()) return;
  Finding finding = about_group(
      Code::offsets_out_of_range, group.id(),
      fmt::format("cannot read {} of {}", counted(lost, "offset"), partition_names(passed)),
      "retention or DeleteRecords removed the records before the group committed them. Consumers "
      "continue from auto.offset.reset, so with latest they also skip the records that remain");
  finding.evidence = {fmt::format("its offset on {} is {}, and the log starts at {}",
                                  passed.front(), group.offset(passed.front())->committed,
                                  exam.facts.log(passed.front())->start)};
  add_for_partitions(exam, std::move(finding), passed);
}

void examine_beyond(Examination& exam, const GroupFacts& group, const ReportedEvent* fetch) {
  constexpr const char* cause =
      "the offset was committed for another log, as after the topic was recreated or truncated, or "
      "the application commits too far or for the wrong partition. Consumers then continue from "
      "auto.offset.reset";
  std::vector<TopicPartition> beyond;
  for (const GroupOffset& offset : group.offsets) {
    const LogFacts* const log = exam.facts.log(offset.partition);
    if (log != nullptr && log->end != no_offset && offset.committed > log->end &&
        exam.covers(offset.partition))
      beyond.push_back(offset.partition);
  }
  if (beyond.empty() && fetch == nullptr) return;
  Finding finding = about_group(Code::offsets_beyond_end, group.id(), "", cause);
  if (beyond.empty()) {
    beyond = {{fetch->topic, PartitionIndex(fetch->partition)}};
    finding.summary += fmt::format("has fetched beyond the end of {}", beyond.front());
    finding.evidence = {as_evidence(*fetch), attribution_of_fetches};
    return add_for_partitions(exam, std::move(finding), beyond);
  }
  const TopicPartition& first = beyond.front();
  finding.summary += "has committed offsets beyond the end of " + partition_names(beyond);
  finding.evidence = {fmt::format("its offset on {} is {}, and the log ends at {}", first,
                                  group.offset(first)->committed, exam.facts.log(first)->end)};
  finding.later = {
      {"read the partition from its start, if its records are new to the group; stop "
       "the consumers first",
       reset_command(group.id(), first, "beginning")}};
  add_for_partitions(exam, std::move(finding), beyond);
}

}  // namespace

void examine_positions(Examination& exam) {
  constexpr std::chrono::minutes skips_matter_for(30);
  std::vector<const ReportedEvent*> below, beyond;
  for (const ReportedEvent* event : exam.events(EventKind::reading, skips_matter_for)) {
    const bool may_be_marker =
        text::number<std::int64_t>(event->detail) == event->offset.value() + 1;
    if (event->code == event_code::offset_below_start && !may_be_marker) below.push_back(event);
    if (event->code == event_code::offset_beyond_end) beyond.push_back(event);
  }
  for (const GroupFacts& group : exam.facts.groups) {
    examine_passed(exam, group, fetch_of_member(group, below));
    examine_beyond(exam, group, fetch_of_member(group, beyond));
  }
}

}  // namespace cairn::diagnosis
