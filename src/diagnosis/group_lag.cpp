// SPDX-License-Identifier: Apache-2.0
#include "group_lag.hpp"

#include <algorithm>

namespace cairn::diagnosis {

LagIndex::LagIndex(const Examination& exam) : throttling(exam.events(EventKind::throttling)) {
  // Kubernetes waits up to five minutes before it restarts a container that keeps failing.
  constexpr std::chrono::minutes loops_matter_for(30);
  for (const auto& [id, broker] : exam.facts.brokers) {
    for (const auto& one : broker.report.progress) progress[{one.group, one.partition}] = &one;
    for (const auto& one : broker.report.readers) fetches[one.partition].push_back({&one, id});
    for (const auto& one : broker.report.replicas)
      knows_all_readers[{one.partition, id}] = one.knows_all_readers;
  }
  for (const auto* event : exam.events(EventKind::rebalance, loops_matter_for)) {
    if (exam.age(*event) <= exam.question.stalled_after) rebalanced.insert(event->group);
    rebalances.try_emplace(event->group, event->last);
    if (is_exit(*event)) exits[event->group].push_back(event);
  }
  for (const auto* event : exam.events(EventKind::reading, loops_matter_for)) {
    if (event->code == event_code::reread) rereads.push_back(event);
    if (event->code == event_code::fetch_waited) waits.push_back(event);
  }
  for (const auto* event : exam.events(EventKind::error_response, std::chrono::minutes(1))) {
    if (event->code == to_string(ErrorCode::unstable_offset_commit)) unstable.push_back(event);
  }
  for (const auto* event : exam.events(EventKind::leader_change, loops_matter_for))
    elections.try_emplace({event->topic, PartitionIndex(event->partition)}, event->last);
  for (const OpenTransaction& open : exam.facts.status.open)
    blocked_at.emplace(open.partition, open.producer.open_since);
  for (const GroupFacts& group : exam.facts.groups) {
    for (const client::GroupMember& member : group.description.members) {
      const status::ReaderId id = status::reader_id(member.client_id, member.host);
      for (const TopicPartition& partition : member.partitions) {
        if (fetches.contains(partition)) ++namesakes[{partition, id.client, id.host}];
      }
    }
  }
}

const status::Progress* GroupLag::progress(const GroupOffset& offset) const {
  const auto found = index.progress.find({group.id(), offset.partition});
  return found == index.progress.end() ? nullptr : found->second;
}

const GroupOffset* GroupLag::earlier(const GroupOffset& offset) const {
  const GroupFacts* const before = facts.earlier ? facts.earlier->group(group.id()) : nullptr;
  return before == nullptr ? nullptr : before->offset(offset.partition);
}

const client::GroupMember* GroupLag::owner(const TopicPartition& partition) const {
  const auto found = owners.find(partition);
  return found == owners.end() ? nullptr : found->second;
}

Result<std::optional<LagIndex::Fetch>> GroupLag::last_fetch(const client::GroupMember& member,
                                                            const TopicPartition& partition) const {
  const auto complete =
      index.knows_all_readers.find({partition, facts.partition(partition)->leader});
  if (complete == index.knows_all_readers.end() || group.type == "share")
    return invalid("the leader does not report its fetches");
  const status::ReaderId id = status::reader_id(member.client_id, member.host);
  std::optional<LagIndex::Fetch> latest;
  bool has_other_address = false;
  if (const auto fetches = index.fetches.find(partition); fetches != index.fetches.end()) {
    for (const LagIndex::Fetch& fetch : fetches->second) {
      has_other_address |= fetch.reader->id.client == id.client;
      if (fetch.reader->id == id && (!latest || fetch.reader->time > latest->reader->time))
        latest = fetch;
    }
  }
  if (latest && index.namesakes.at({partition, id.client, id.host}) > 1) {
    return invalid(
        "a member of another group has the same client.id and address, so their fetches cannot "
        "be told apart");
  }
  if (!latest && has_other_address)
    return invalid("the leader has fetches of its client.id only from other addresses");
  if (!latest && !complete->second)
    return invalid("the partition has more readers than the leader remembers");
  return latest;
}

std::optional<Duration> GroupLag::commit_interval(const GroupOffset& offset) const {
  const status::Progress* const known = progress(offset);
  if (known == nullptr) return std::nullopt;
  std::vector<OffsetHistory::Sample> commits = known->commits.samples();
  const auto repeated = std::ranges::unique(commits, {}, &OffsetHistory::Sample::offset);
  commits.erase(repeated.begin(), repeated.end());
  if (commits.size() < 3) return std::nullopt;
  const OffsetHistory& arrivals = facts.log(offset.partition)->arrivals;
  const auto interval_before = [&](std::size_t i) {
    const OffsetHistory::Sample& previous = commits[i - 1];
    const std::int64_t from =
        std::max(previous.time, arrivals.time_of(previous.offset + 1).value_or(0));
    return Duration(std::chrono::milliseconds(commits[i].time - from));
  };
  return std::max(interval_before(commits.size() - 1), interval_before(commits.size() - 2));
}

void GroupLag::add_stall_evidence(Finding& finding, const GroupOffset& first) const {
  if (const status::Progress* known = progress(first)) {
    finding.since = from_timestamp(known->changed);
    finding.evidence = {fmt::format("its offset on {} has been {} since {}", first.partition,
                                    first.committed, utc_text(known->changed))};
  } else if (earlier(first) != nullptr && earlier(first)->committed == first.committed) {
    finding.evidence = {fmt::format("its offset on {} has been {} for at least {}", first.partition,
                                    first.committed,
                                    human_duration(facts.taken - facts.earlier->taken))};
  }
}

GroupLag::Backlog GroupLag::uncommitted_backlog() const {
  Backlog backlog;
  const bool is_about_topic = !exam.question.subject.topic().empty();
  for (const auto& [partition, member] : owners) {
    const LogFacts* const log = facts.log(partition);
    if (log == nullptr || log->end == no_offset || group.offset(partition) != nullptr) continue;
    if (is_about_topic && !exam.covers(partition)) continue;
    const auto fetch = last_fetch(*member, partition).value_or(std::nullopt);
    const Offset from = std::max(log->start, fetch ? fetch->reader->first_offset : no_offset);
    if (from >= log->end) continue;
    ++backlog.partitions;
    backlog.records += log->end - from;
  }
  return backlog;
}

Finding GroupLag::about(Code code, const GroupOffsets& offsets, std::string_view symptom) const {
  Lag all, known;
  const Subject& subject = exam.question.subject;
  bool has_others = false;
  for (const GroupOffset& offset : group.offsets) {
    if (dropped.contains(offset.partition.topic)) continue;
    const bool is_other = !subject.topic().empty() && !exam.covers(offset.partition);
    has_others |= is_other;
    if (!is_other) all.add(offset, facts.taken);
  }
  for (const GroupOffset* offset : offsets) known.add(*offset, facts.taken);
  const auto seconds =
      std::chrono::duration<double>(std::min(all.waited.value_or(known.waited.value_or(0)), 3e9));
  std::string amount =
      fmt::format("{} ({})", counted(all.records.value_or(known.records.value_or(0)), "record"),
                  human_duration(std::chrono::duration_cast<Duration>(seconds)));
  if (has_others) amount += " on " + subject.name;
  if (const Backlog backlog = uncommitted_backlog(); backlog.partitions > 0) {
    amount += fmt::format(", and by up to {} more on {} without a committed offset,",
                          human_count(backlog.records), counted(backlog.partitions, "partition"));
  }
  Finding finding =
      about_group(code, group.id(), fmt::format("lags by {} and {}", amount, symptom), "");
  for (const GroupOffset* offset : offsets)
    finding.related.push_back(partition_subject(offset->partition));
  return finding;
}

void GroupLag::point_at(Finding& finding, const RecordPlace& first, Offset end) const {
  const auto& [partition, offset] = first;
  finding.record = first;
  const std::string limit = end - offset > 1 ? fmt::format("--until {}", end) : "--count 1";
  finding.next_command =
      command_on(fmt::format("cairn consume --partition {} --offset {} {} --json",
                             partition.partition, offset, limit),
                 partition.topic);
}

}  // namespace cairn::diagnosis
