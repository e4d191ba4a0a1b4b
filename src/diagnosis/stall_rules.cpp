// SPDX-License-Identifier: Apache-2.0
// Findings about members that own a partition and make no progress on it. A fetch does not show
// that the application runs, because some clients fetch in the background.
#include <algorithm>

#include <cairn/base/required.hpp>

#include "group_lag.hpp"

namespace cairn::diagnosis {
namespace {

constexpr const char* why_no_fetches = "the application is blocked, or it has paused the partition";

struct Stall {
  Code code;
  std::string cause;
  const ReportedEvent* reread = nullptr;
};

std::string ownership(const client::GroupMember& member, const TopicPartition& partition) {
  return fmt::format("member {} owns {}", member_name(member.client_id, member.host), partition);
}

/// A long job leaves one record uncommitted too, but a member does not work on two at once.
bool is_one_behind_twice(const GroupLag& lag, const client::GroupMember& member) {
  const auto is_one_behind = [&](const TopicPartition& partition) {
    const GroupOffset* const offset = lag.group.offset(partition);
    return offset != nullptr && offset->lag == 1;
  };
  return std::ranges::count_if(member.partitions, is_one_behind) > 1;
}

Stall stall_of_fetching_owner(const GroupLag& lag, const client::GroupMember& member,
                              const GroupOffset& offset, Offset fetched) {
  const std::string owns = ownership(member, offset.partition);
  const status::Progress* const progress = lag.progress(offset);
  const bool is_overdue =
      progress == nullptr || lag.unchanged_for(*progress) >= lag.exam.longest_commit_interval();
  if (fetched == lag.facts.log(offset.partition)->end && fetched == offset.committed + 1) {
    return {is_overdue || is_one_behind_twice(lag, member) ? Code::commits_one_behind
                                                           : Code::commit_pending,
            owns +
                " and has read it to the end, but has not committed the last record. It is "
                "still processing that record, or it commits the offset of each record and must "
                "commit that offset plus one"};
  }
  const std::string fetches = fmt::format("{} and fetches at offset {}", owns, fetched);
  if (!is_overdue && !lag.commit_interval(offset)) {
    return {Code::commit_pending,
            fetches +
                ", and its usual interval between commits is not known yet; it commits "
                "rarely or not at all, or the application is blocked"};
  }
  return {Code::owner_not_committing,
          fetches +
              ", but its offset does not advance: the application is blocked while its "
              "client fetches in the background, or it does not commit"};
}

Stall cause_of_stall(const GroupLag& lag, const GroupOffset& offset) {
  const TopicPartition& partition = offset.partition;
  const client::GroupMember* const member = lag.owner(partition);
  if (member == nullptr) {
    const auto next = lag.owners.lower_bound({partition.topic, PartitionIndex(0)});
    const bool reads_topic = next != lag.owners.end() && next->first.topic == partition.topic;
    return {Code::partition_unassigned,
            fmt::format("no member owns {}{}", partition,
                        reads_topic ? "" : " or any other partition of its topic")};
  }
  const std::string owns = ownership(*member, partition);
  if (const ReportedEvent* reread = find_reread(lag, *member, offset)) {
    return {Code::owner_rereads,
            fmt::format("{} and rereads offset {} again and again", owns, reread->offset), reread};
  }
  const auto is_own = [member](const auto* event) { return is_same_client(*member, *event); };
  if (std::ranges::any_of(lag.index.unstable, is_own)) {
    return {Code::group_stalled,
            owns +
                ", but cannot read its offset (UNSTABLE_OFFSET_COMMIT): an open transaction has "
                "committed offsets for this group; see `cairn transaction list`"};
  }
  const auto fetch = lag.last_fetch(*member, partition);
  if (!fetch)
    return {Code::group_stalled, fmt::format("unknown: {}, but {}", owns, fetch.error().message())};
  if (!*fetch) {
    return {Code::owner_not_fetching,
            fmt::format("{} and has not fetched it from its current leader: {}, or it cannot reach "
                        "that broker",
                        owns, why_no_fetches)};
  }
  const auto& [reader, broker] = required(*fetch);
  if (reader->offset < lag.facts.log(partition)->end &&
      lag.facts.age(reader->time, broker) >= lag.exam.question.stalled_after) {
    return {Code::owner_not_fetching, fmt::format("{} and has not fetched since {}: {}", owns,
                                                  utc_text(reader->time), why_no_fetches)};
  }
  return stall_of_fetching_owner(lag, *member, offset, reader->offset);
}

/// A record can be the cause only if it stops its partition alone.
void explain_retries(const GroupLag& lag, const RecordPlace& record, std::size_t partitions,
                     Finding& finding) {
  constexpr std::int64_t usual_batch = 500;  // the default of max.poll.records
  lag.point_at(finding, record,
               std::min(record.offset + usual_batch, lag.facts.log(record.partition)->end));
  if (partitions == 1) {
    finding.cause +=
        "; it cannot process that record or a later one of the same batch, or a service that it "
        "needs is down. The broker cannot tell which: see the application's log";
    return;
  }
  finding.record.reset();
  finding.cause += fmt::format(
      "; the group retries on {} partitions, so the cause is probably outside the records, such as "
      "a service that is down or a change of their format",
      partitions);
}

}  // namespace

void explain_stalls(const GroupLag& lag, const GroupOffsets& stalled) {
  constexpr std::size_t most_evidence = 5;
  std::map<Code, Finding> by_cause;
  std::optional<RecordPlace> reread;
  for (const GroupOffset* offset : stalled) {
    const Stall stall = cause_of_stall(lag, *offset);
    const auto [known, is_new] = by_cause.try_emplace(stall.code);
    Finding& finding = known->second;
    if (is_new) {
      const bool may_be_healthy = stall.code == Code::commit_pending;
      finding = lag.about(stall.code, {offset},
                          may_be_healthy ? "has not committed them yet" : "is not progressing");
      finding.cause = stall.cause;
      lag.add_stall_evidence(finding, *offset);
    } else if (finding.evidence.size() < most_evidence) {
      finding.evidence.push_back(stall.cause);
    }
    finding.related.push_back(partition_subject(offset->partition));
    if (const client::GroupMember* member = lag.owner(offset->partition))
      finding.related.push_back({Subject::Kind::client, member->client_id});
    if (stall.reread == nullptr || reread) continue;
    finding.evidence.push_back(as_evidence(*stall.reread));
    finding.evidence.emplace_back(attribution_of_fetches);
    reread = RecordPlace{offset->partition, stall.reread->offset};
  }
  if (reread) {
    // Partitions count even if the question is about another one, or they stopped a little later.
    const auto retries = std::ranges::count_if(lag.group.offsets, [&](const GroupOffset& offset) {
      const client::GroupMember* const member = lag.owner(offset.partition);
      return member != nullptr && find_reread(lag, *member, offset) != nullptr;
    });
    explain_retries(lag, *reread, static_cast<std::size_t>(retries), by_cause[Code::owner_rereads]);
  }
  for (auto& [code, finding] : by_cause) lag.exam.add(std::move(finding));
}

/// Without a committed offset, a healthy consumer can look the same as one that is stuck.
void explain_uncommitted(const GroupLag& lag) {
  const Duration stall = lag.exam.question.stalled_after;
  const bool is_about_group = lag.exam.question.subject.kind == Subject::Kind::group;
  for (const auto& [partition, member] : lag.owners) {
    const LogFacts* const log = lag.facts.log(partition);
    if (log == nullptr || lag.group.offset(partition) != nullptr) continue;
    if (!is_about_group && !lag.exam.covers(partition)) continue;
    const ReportedEvent* const reread = find_reread(lag, *member, {.partition = partition});
    if (reread != nullptr && reread->last - reread->first >= stall) {
      return lag.exam.notes.push_back(fmt::format(
          "{}, has no committed offset there, and rereads it from offset {} again and again; it "
          "reloads the partition on purpose, or retries a record",
          ownership(*member, partition), reread->offset));
    }
    if (!lag.index.fetches.contains(partition)) continue;
    const auto fetch = lag.last_fetch(*member, partition).value_or(std::nullopt);
    if (!fetch || fetch->reader->offset >= log->end ||
        lag.facts.age(fetch->reader->time, fetch->broker) < stall)
      continue;
    Finding finding = about_group(
        Code::commit_pending, lag.group.id(),
        fmt::format("has no committed offset on {} and is not reading it", partition),
        fmt::format("{} and has not fetched since {}: {}", ownership(*member, partition),
                    utc_text(fetch->reader->time), why_no_fetches));
    finding.since = from_timestamp(fetch->reader->time);
    finding.evidence = {fmt::format("it last fetched at offset {}, and the log ends at {}",
                                    fetch->reader->offset, log->end)};
    finding.related = {partition_subject(partition), {Subject::Kind::client, member->client_id}};
    return lag.exam.add(std::move(finding));
  }
}

}  // namespace cairn::diagnosis
