// SPDX-License-Identifier: Apache-2.0
// Finds the groups that lag, and explains those that make no progress.
#include <algorithm>

#include <cairn/base/required.hpp>

#include "group_lag.hpp"

namespace cairn::diagnosis {
namespace {

using client::GroupMember;

class LagRules : GroupLag {
 public:
  LagRules(Examination& exam, const LagIndex& index, const GroupFacts& group)
      : GroupLag{exam, index, group} {}

  void run() {
    if (explain_crash_loop(*this)) return;
    GroupOffsets late, unused;
    for (const GroupOffset& offset : group.offsets) {
      if (!is_late(facts, offset, exam.question) || !exam.covers(offset.partition)) continue;
      // An open transaction has a finding of its own.
      if (index.blocked_at.contains({offset.partition, offset.committed})) continue;
      if (commits_rarely(offset) || waits_for_more(offset)) continue;
      (dropped.contains(offset.partition.topic) ? unused : late).push_back(&offset);
    }
    if (!unused.empty()) explain_unused(unused);
    if (late.empty()) {
      explain_start(*this);
      return explain_uncommitted();
    }
    if (explain_quota(late)) return;
    const GroupOffsets stalled = stalled_among(late);
    if (stalled.empty()) return explain_growth(*this, late);
    if (group.description.members.empty()) return explain_absence(stalled);
    // Members that have just joined need time for their first commit.
    if (group.description.state != "Stable" || index.rebalanced.contains(group.id())) {
      return exam.notes.push_back(about({}, stalled, "has just rebalanced").summary);
    }
    std::map<Code, Finding> by_cause;
    for (const GroupOffset* offset : stalled) {
      Finding finding = explain_stall(*offset, by_cause);
      const auto [first, is_new] = by_cause.emplace(finding.code, finding);
      first->second.related.insert(first->second.related.end(), finding.related.begin(),
                                   finding.related.end());
      if (!is_new && first->second.evidence.size() < 5)
        first->second.evidence.push_back(finding.cause);
    }
    for (auto& [code, finding] : by_cause) exam.add(std::move(finding));
  }

 private:
  Duration unchanged_for(const status::Progress& progress) const {
    return facts.age(progress.changed, group.description.coordinator);
  }

  bool is_stalled(const GroupOffset& offset) const {
    if (const status::Progress* known = progress(offset))
      return unchanged_for(*known) >= exam.question.stalled_after;
    if (group.is_abandoned()) return true;
    const GroupOffset* const before = earlier(offset);
    constexpr std::chrono::seconds commit_interval(5);  // the default of auto.commit.interval.ms
    return before != nullptr && before->committed == offset.committed &&
           facts.taken - facts.earlier->taken > commit_interval;
  }

  /// A member that works through the backlog of one partition leaves its others waiting.
  GroupOffsets stalled_among(const GroupOffsets& late) const {
    std::set<std::string_view> busy;
    GroupOffsets stalled;
    for (const GroupOffset* offset : late) {
      if (is_stalled(*offset)) {
        stalled.push_back(offset);
      } else if (progress(*offset) != nullptr && owner(offset->partition) != nullptr) {
        busy.insert(owner(offset->partition)->member_id);
      }
    }
    std::erase_if(stalled, [&](const GroupOffset* offset) {
      const GroupMember* const member = owner(offset->partition);
      return member != nullptr && busy.contains(member->member_id) &&
             find_reread(*this, *member, *offset) == nullptr;
    });
    return stalled;
  }

  /// Whether a consumer that may be the group's is fetching beyond the committed offset.
  bool is_being_read(const GroupOffset& offset) const {
    const auto fetches = index.fetches.find(offset.partition);
    const GroupMember* const member = owner(offset.partition);
    if (fetches == index.fetches.end() || (member == nullptr && !assigns_itself())) return false;
    return std::ranges::any_of(fetches->second, [&](const LagIndex::Fetch& fetch) {
      const status::Reader& reader = *fetch.reader;
      if (member == nullptr
              ? index.namesakes.contains({offset.partition, reader.id.client, reader.id.host})
              : reader.id != status::reader_id(member->client_id, member->host))
        return false;
      return reader.offset > offset.committed &&
             (reader.offset >= facts.log(offset.partition)->end ||
              facts.age(reader.time, fetch.broker) < exam.question.stalled_after);
    });
  }

  bool assigns_itself() const { return group.description.protocol_type.empty(); }

  /// How long the latest commit came after the one before, while records were waiting.
  Duration commit_interval(const GroupOffset& offset, const OffsetHistory& commits) const {
    if (commits.samples().size() < 2) return {};
    const Offset previous = commits.samples()[commits.samples().size() - 2].offset;
    const std::int64_t from =
        std::max(commits.time_of(previous).value_or(0),
                 facts.log(offset.partition)->arrivals.time_of(previous + 1).value_or(0));
    return facts.age(from, no_broker) - facts.age(commits.samples().back().time, no_broker);
  }

  /// A consumer that keeps reading is not overdue until twice its usual interval has passed. Those
  /// that assign partitions themselves, such as stream processors, commit at checkpoints.
  bool commits_rarely(const GroupOffset& offset) const {
    const status::Progress* const known = progress(offset);
    const Duration stall = exam.question.stalled_after;
    if (known == nullptr || unchanged_for(*known) < stall || !is_being_read(offset)) return false;
    Duration allowed = std::min(2 * commit_interval(offset, known->commits), 15 * stall);
    if (assigns_itself()) allowed = std::max(allowed, 5 * stall);
    const GroupMember* const member = owner(offset.partition);
    return unchanged_for(*known) < allowed &&
           (member == nullptr || find_reread(*this, *member, offset) == nullptr);
  }

  /// Whether the broker holds the owner's fetches for about as long as the record has waited.
  bool waits_for_more(const GroupOffset& offset) const {
    const GroupMember* const member = owner(offset.partition);
    const Duration waited = facts.age(offset.waiting_since(facts.taken).value_or(0), no_broker);
    return member != nullptr && std::ranges::any_of(index.waits, [&](const ReportedEvent* event) {
             return is_same_client(*member, *event) &&
                    waited < exam.question.stalled_after + 2 * FetchWait(*event).longest;
           });
  }

  void add_stall_evidence(Finding& finding, const GroupOffset& first) const {
    if (const status::Progress* known = progress(first)) {
      finding.since = from_timestamp(known->changed);
      finding.evidence = {fmt::format("its offset on {} has been {} since {}", first.partition,
                                      first.committed, utc_text(known->changed))};
    } else if (earlier(first) != nullptr && earlier(first)->committed == first.committed) {
      finding.evidence = {fmt::format("its offset on {} has been {} for at least {}",
                                      first.partition, first.committed,
                                      human_duration(facts.taken - facts.earlier->taken))};
    }
  }

  void explain_unused(const GroupOffsets& unused) {
    const std::string& topic = unused.front()->partition.topic;
    Finding finding = about_group(
        Code::offsets_unused, group.id(),
        fmt::format("has offsets on topic {}, whose new records it does not read", topic),
        "no member subscribes to the topic; unless its consumer has stopped, the offsets are left "
        "over, and only add to the group's lag");
    add_stall_evidence(finding, *unused.front());
    for (const GroupOffset* offset : unused)
      finding.related.push_back(partition_subject(offset->partition));
    finding.later = {{"delete the offsets, if the group no longer needs the topic",
                      command_on("cairn group delete --topic=" + topic, group.id())}};
    exam.add(std::move(finding));
  }

  /// Whether the event is an orderly exit, at which no record had been waiting.
  bool has_finished(const ReportedEvent& exit, const GroupOffsets& stalled) const {
    if (exit.code == event_code::session_expired || !is_exit(exit)) return false;
    return std::ranges::all_of(stalled, [&](const GroupOffset* offset) {
      const std::int64_t since = std::min(offset->waiting_since(facts.taken).value_or(0),
                                          offset->first_unread.value_or(0));
      return facts.age(since, no_broker) <= exam.age(exit) + exam.shortest_loop() / 2;
    });
  }

  void explain_absence(const GroupOffsets& stalled) {
    Finding finding = about(Code::group_without_members, stalled, "is not progressing");
    add_stall_evidence(finding, *stalled.front());
    finding.cause = "it has no members: start its consumers";
    if (assigns_itself()) {
      finding.cause = fmt::format(
          "it has no members, and its consumers, which assign partitions themselves, {}",
          is_being_read(*stalled.front()) ? "do not commit" : "have stopped committing");
    }
    const auto last = std::ranges::find_if(facts.events, [&](const ReportedEvent& event) {
      return event.kind == EventKind::rebalance && event.group == group.id();
    });
    if (last != facts.events.end()) finding.evidence.push_back(as_evidence(*last));
    if (last != facts.events.end() && has_finished(*last, stalled)) {
      finding.code = Code::group_inactive;
      finding.cause =
          "its last member left after it had read everything, as a scheduled job does; if the "
          "group should run all the time, start its consumers";
    }
    finding.later = {{"delete the group, if nothing uses it any more",
                      command_on("cairn group delete", group.id())}};
    exam.add(std::move(finding));
  }

  struct Stall {
    Code code;
    std::string cause;
    const ReportedEvent* reread = nullptr;
  };

  Stall cause_of_stall(const GroupOffset& offset) const {
    const TopicPartition& partition = offset.partition;
    const GroupMember* const member = owner(partition);
    if (member == nullptr) {
      const auto next = owners.lower_bound({partition.topic, PartitionIndex(0)});
      const bool reads_topic = next != owners.end() && next->first.topic == partition.topic;
      return {Code::partition_unassigned,
              fmt::format("no member owns {}{}", partition,
                          reads_topic ? "" : " or any other partition of its topic")};
    }
    const std::string owns =
        fmt::format("member {} owns {}", member_name(member->client_id, member->host), partition);
    if (const ReportedEvent* reread = find_reread(*this, *member, offset)) {
      return {Code::owner_rereads,
              fmt::format("{} and rereads offset {} again and again; it probably retries a record "
                          "that it cannot process",
                          owns, reread->offset),
              reread};
    }
    const auto fetch = last_fetch(*member, partition);
    if (!fetch)
      return {Code::group_stalled,
              fmt::format("unknown: {}, but {}", owns, fetch.error().message())};
    if (!*fetch)
      return {Code::owner_not_fetching, owns + " and has not fetched it from its current leader"};
    const auto& [reader, broker] = required(*fetch);
    if (reader->offset < facts.log(partition)->end &&
        facts.age(reader->time, broker) >= exam.question.stalled_after)
      return {Code::owner_not_fetching,
              fmt::format("{} and has not fetched since {}", owns, utc_text(reader->time))};
    if (reader->offset == facts.log(partition)->end && reader->offset == offset.committed + 1) {
      return {Code::commits_one_behind,
              fmt::format("{} and has read it to the end, but has not committed the last record. "
                          "Unless it is still processing that record, it commits the offset of "
                          "each record, and must commit that offset plus one",
                          owns)};
    }
    return {Code::owner_not_committing,
            fmt::format("{} and fetches at offset {}, but does not commit", owns, reader->offset)};
  }

  /// A summary costs a pass over the group's offsets, so only the first finding of a code has one.
  Finding explain_stall(const GroupOffset& offset, const std::map<Code, Finding>& so_far) const {
    const Stall stall = cause_of_stall(offset);
    Finding finding{.code = stall.code, .related = {partition_subject(offset.partition)}};
    if (!so_far.contains(stall.code)) finding = about(stall.code, {&offset}, "is not progressing");
    finding.cause = stall.cause;
    add_stall_evidence(finding, offset);
    if (const GroupMember* member = owner(offset.partition))
      finding.related.push_back({Subject::Kind::client, member->client_id});
    if (stall.reread != nullptr) {
      finding.evidence.push_back(as_evidence(*stall.reread));
      point_at(finding, {offset.partition, stall.reread->offset});
    }
    return finding;
  }

  /// Without a committed offset there is no lag, but the owner's fetches show its position.
  void explain_uncommitted() {
    const bool is_about_group = exam.question.subject.kind == Subject::Kind::group;
    for (const auto& [partition, member] : owners) {
      const LogFacts* const log = facts.log(partition);
      if (log == nullptr || group.offset(partition) != nullptr) continue;
      if (!is_about_group && !exam.covers(partition)) continue;
      const GroupOffset none{.partition = partition};
      const ReportedEvent* const reread = find_reread(*this, *member, none);
      const bool loops =
          reread != nullptr && reread->last - reread->first >= exam.question.stalled_after;
      if (!loops && !index.fetches.contains(partition)) continue;
      const auto fetch = last_fetch(*member, partition).value_or(std::nullopt);
      const bool has_stopped =
          fetch && fetch->reader->offset < log->end &&
          facts.age(fetch->reader->time, fetch->broker) >= exam.question.stalled_after;
      if (!loops && !has_stopped) continue;
      Finding finding = explain_stall(none, {});
      finding.summary = fmt::format("group {} has no committed offset on {} and is not progressing",
                                    group.id(), partition);
      finding.since = loops ? reread->first : from_timestamp(fetch->reader->time);
      if (!loops) {
        finding.evidence = {fmt::format("it last fetched at offset {}, and the log ends at {}",
                                        fetch->reader->offset, log->end)};
      }
      return exam.add(std::move(finding));
    }
  }

  bool explain_quota(const GroupOffsets& late) {
    for (const ReportedEvent* event : index.throttling) {
      if (event->code == "producer_byte_rate") continue;
      const auto is_throttled = [&](const GroupOffset* offset) {
        const GroupMember* const member = owner(offset->partition);
        return member != nullptr && is_same_client(*member, *event);
      };
      if (std::ranges::none_of(late, is_throttled)) continue;
      Finding finding = about(Code::lag_fetch_quota, late, "is throttled");
      finding.cause = fmt::format("member {} exceeds the quota {}",
                                  member_name(event->client_id, event->host), event->detail);
      finding.evidence = {as_evidence(*event)};
      finding.since = event->first;
      finding.next_command = "cairn quota list";
      exam.add(std::move(finding));
      return true;
    }
    return false;
  }
};

}  // namespace

bool is_late(const Facts& facts, const GroupOffset& offset, const Question& question) {
  const auto since = offset.waiting_since(facts.taken);
  return offset.lag > 0 && since && facts.age(*since, no_broker) >= question.stalled_after;
}

void examine_lag(Examination& exam) {
  const LagIndex index(exam);
  const Subject& subject = exam.question.subject;
  for (const GroupFacts& group : exam.facts.groups) {
    if (subject.kind != Subject::Kind::group || subject.name == group.id())
      LagRules(exam, index, group).run();
  }
}

}  // namespace cairn::diagnosis
