// SPDX-License-Identifier: Apache-2.0
// Findings about consumers that restart or seek back, and read the same records again.
#include <algorithm>

#include "group_lag.hpp"

namespace cairn::diagnosis {
namespace {

constexpr std::int64_t least_restarts = 3;

struct Restarts {
  std::int64_t count = 0;
  WallTime first = WallTime::max();
  const ReportedEvent* latest = nullptr;
};

/// The exits after a time. The repetitions of an event are taken to be evenly spaced.
Restarts restarts_since(const std::vector<const ReportedEvent*>& exits, WallTime since) {
  Restarts restarts;
  for (const ReportedEvent* exit : exits) {
    if (exit->last <= since) continue;
    const WallTime first = std::max(exit->first, since);
    const auto span = std::max<std::int64_t>((exit->last - exit->first).count(), 1);
    restarts.count += first == exit->first
                          ? exit->count
                          : 1 + (exit->count - 1) * (exit->last - first).count() / span;
    restarts.first = std::min(restarts.first, first);
    if (restarts.latest == nullptr) restarts.latest = exit;
  }
  return restarts;
}

/// Each member exits once in a deployment, so a loop needs several exits for each.
bool is_loop(const GroupLag& lag, const Restarts& restarts, std::size_t members) {
  return restarts.count >= least_restarts * std::max<std::int64_t>(std::int64_t(members), 1) &&
         restarts.latest->last - restarts.first >= lag.exam.shortest_loop() &&
         lag.exam.age(*restarts.latest) <= 2 * Examination::recent;
}

TopicPartition partition_of_event(const HistoryEvent& event) {
  return {event.topic, PartitionIndex(event.partition)};
}

struct Suspect {
  RecordPlace record;
  Restarts restarts;
  const ReportedEvent* reread = nullptr;
};

/// The events in which a client of the group's exits has read the same records again.
std::vector<const ReportedEvent*> rereads_of(const GroupLag& lag,
                                             const std::vector<const ReportedEvent*>& exits) {
  std::vector<const ReportedEvent*> rereads = lag.index.rereads;
  std::erase_if(rereads, [&](const ReportedEvent* reread) {
    return std::ranges::none_of(exits, [reread](const ReportedEvent* exit) {
      return exit->client_id == reread->client_id && exit->host == reread->host &&
             reread->last >= exit->first;
    });
  });
  return rereads;
}

std::vector<Suspect> find_suspects(const GroupLag& lag,
                                   const std::vector<const ReportedEvent*>& exits) {
  const auto rereads = rereads_of(lag, exits);
  std::vector<Suspect> suspects;
  for (const GroupOffset& offset : lag.group.offsets) {
    const status::Progress* const progress = lag.progress(offset);
    const auto waiting = offset.waiting_since(lag.facts.taken);
    if (offset.lag.value_or(0) == 0 || progress == nullptr || !waiting) continue;
    if (lag.waits_for_transaction(offset)) continue;
    const auto reread = std::ranges::find_if(rereads, [&](const ReportedEvent* event) {
      return event->offset == offset.committed && partition_of_event(*event) == offset.partition;
    });
    const bool is_reread = reread != rereads.end();
    const Restarts restarts =
        restarts_since(exits, from_timestamp(std::max(progress->changed, *waiting)));
    if (is_loop(lag, restarts, is_reread ? 1 : lag.group.description.members.size()))
      suspects.push_back(
          {{offset.partition, offset.committed}, restarts, is_reread ? *reread : nullptr});
  }
  // A consumer that fails in its first poll has never committed on that partition.
  for (const ReportedEvent* reread : rereads) {
    const TopicPartition partition = partition_of_event(*reread);
    const auto is_of_topic = [&](const auto& one) { return one.partition.topic == reread->topic; };
    const auto& offsets = lag.group.offsets;
    if (lag.group.offset(partition) != nullptr || lag.facts.log(partition) == nullptr) continue;
    if (!offsets.empty() && std::ranges::none_of(offsets, is_of_topic)) continue;
    const Restarts restarts = restarts_since(exits, WallTime());
    if (is_loop(lag, restarts, 1) && lag.exam.age(*reread) <= 2 * Examination::recent)
      suspects.push_back({{partition, reread->offset}, restarts, reread});
  }
  return suspects;
}

/// A consumer fetches ahead of the record that it processes, and may commit far behind it.
Offset end_of_suspects(const GroupLag& lag, const Suspect& suspect) {
  const auto& [partition, first] = suspect.record;
  const ReportedEvent& exit = *suspect.restarts.latest;
  const auto fetches = lag.index.fetches.find(partition);
  if (fetches == lag.index.fetches.end()) return lag.facts.log(partition)->end;
  for (const LagIndex::Fetch& fetch : fetches->second) {
    if (fetch.reader->id == status::reader_id(exit.client_id, exit.host) &&
        fetch.reader->offset > first)
      return fetch.reader->offset;
  }
  return lag.facts.log(partition)->end;
}

Finding about_crash_loop(const GroupLag& lag, const Suspect& suspect) {
  const auto& [record, restarts, reread] = suspect;
  const Offset end = end_of_suspects(lag, suspect);
  const std::string restarted = fmt::format(
      "member {} has restarted {}", member_name(restarts.latest->client_id, restarts.latest->host),
      counted(restarts.count, "time"));
  const std::string fails =
      end - record.offset > 1
          ? fmt::format("it fails on one of the offsets {} to {}", record.offset, end - 1)
          : fmt::format("it fails on offset {}", record.offset);
  Finding finding = about_group(
      Code::consumer_crash_loop, lag.group.id(),
      fmt::format("is stuck at offset {} of {}", record.offset, record.partition),
      fmt::format("{} without committing that offset; {}, or for a reason outside the records. The "
                  "broker cannot tell which: see the application's log",
                  restarted, fails));
  lag.point_at(finding, record, end);
  if (restarts.latest->code == event_code::session_expired) {
    finding.cause +=
        ". A static member that exceeds max.poll.interval.ms looks the same, without restarting";
  }
  if (!lag.group.offsets.empty()) return finding;
  finding.code = Code::no_commits;
  finding.summary = fmt::format(
      "group {} has never committed an offset, and keeps reading {} "
      "from offset {}",
      lag.group.id(), record.partition, record.offset);
  finding.cause =
      fmt::format("{}; it is a job that reads everything each time, or {}", restarted, fails);
  return finding;
}

}  // namespace

bool explain_crash_loop(const GroupLag& lag) {
  constexpr std::size_t most_named = 4;
  const auto exits = lag.index.exits.find(lag.group.id());
  if (exits == lag.index.exits.end() || lag.group.type == "share") return false;
  const std::vector<Suspect> suspects = find_suspects(lag, exits->second);
  if (suspects.empty()) return false;
  // A member that is removed for its slow polls also reads the same records again.
  if (lag.exam.has(Code::rebalances_poll_interval, group_subject(lag.group.id()))) return true;
  // The partition that stopped first has the record; the others stop as a result.
  const auto likeliest = std::ranges::max_element(suspects, {}, [](const Suspect& one) {
    return std::pair(one.reread != nullptr, one.restarts.count);
  });
  const auto& [record, restarts, reread] = *likeliest;
  Finding finding = about_crash_loop(lag, *likeliest);
  finding.since = restarts.first;
  if (reread != nullptr) finding.evidence.push_back(as_evidence(*reread));
  finding.evidence.push_back(as_evidence(*restarts.latest));
  finding.related = client_subjects(*restarts.latest);
  for (const Suspect& one : suspects) {
    finding.related.push_back(partition_subject(one.record.partition));
    if (&one == &*likeliest || finding.evidence.size() > most_named) continue;
    finding.evidence.push_back(fmt::format("it has not passed offset {} of {} either",
                                           one.record.offset, one.record.partition));
  }
  lag.exam.add(std::move(finding));
  return true;
}

const ReportedEvent* find_reread(const GroupLag& lag, const client::GroupMember& member,
                                 const GroupOffset& offset) {
  for (const ReportedEvent* event : lag.index.rereads) {
    if (partition_of_event(*event) != offset.partition || event->offset < offset.committed)
      continue;
    // A consumer that waits before each retry repeats its fetch rarely.
    const Duration longest_pause =
        std::max<Duration>(lag.exam.question.stalled_after, std::chrono::minutes(1));
    if (is_same_client(member, *event) && lag.exam.age(*event) <= longest_pause) return event;
  }
  return nullptr;
}

}  // namespace cairn::diagnosis
