// SPDX-License-Identifier: Apache-2.0
// Finds the groups that lag, and decides which rules explain them.
#include <algorithm>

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
    explain_unread_partitions(*this);
    GroupOffsets late, unused;
    for (const GroupOffset& offset : group.offsets) {
      if (!is_late(facts, offset, exam.question) || !exam.covers(offset.partition)) continue;
      // An open transaction has a finding of its own.
      if (waits_for_transaction(offset)) continue;
      if (commits_rarely(offset) || waits_for_more(offset)) continue;
      (dropped.contains(offset.partition.topic) ? unused : late).push_back(&offset);
    }
    if (!unused.empty()) explain_unused(unused);
    if (late.empty()) {
      explain_start(*this);
      return explain_uncommitted(*this);
    }
    const GroupOffsets stalled = stalled_among(late);
    if (explain_quota(late, stalled)) return;
    if (stalled.empty()) return explain_growth(*this, late);
    if (group.description.members.empty()) return explain_absence(stalled);
    // Members that have just joined need time for their first commit.
    if (group.description.state != "Stable" || index.rebalanced.contains(group.id())) {
      return exam.notes.push_back(about({}, stalled, "has just rebalanced").summary);
    }
    explain_stalls(*this, stalled);
  }

 private:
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

  /// A consumer is not overdue until twice its usual interval has passed. Those that assign
  /// partitions themselves, such as stream processors, commit at checkpoints.
  bool commits_rarely(const GroupOffset& offset) const {
    const status::Progress* const known = progress(offset);
    const Duration stall = exam.question.stalled_after;
    const GroupMember* const member = owner(offset.partition);
    if (known == nullptr || unchanged_for(*known) < stall) return false;
    if (member == nullptr && !assigns_itself()) return false;
    Duration allowed =
        std::min(2 * commit_interval(offset).value_or(Duration()), exam.longest_commit_interval());
    if (assigns_itself()) allowed = std::max(allowed, 5 * stall);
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

  /// Whether the consumers stopped in an orderly way while no record had been waiting. Without an
  /// event, as after a restart of the coordinator, they stopped at their last commit.
  bool has_finished(const ReportedEvent* exit, const GroupOffsets& stalled) const {
    if (exit != nullptr && (exit->code == event_code::session_expired || !is_exit(*exit)))
      return false;
    return std::ranges::all_of(stalled, [&](const GroupOffset* offset) {
      const status::Progress* const known = progress(*offset);
      if (exit == nullptr && (known == nullptr || is_being_read(*offset))) return false;
      const Duration stopped = exit != nullptr ? exam.age(*exit) : unchanged_for(*known);
      const std::int64_t since = std::min(offset->waiting_since(facts.taken).value_or(0),
                                          offset->first_unread.value_or(0));
      return facts.age(since, no_broker) <= stopped + exam.shortest_loop() / 2;
    });
  }

  void explain_absence(const GroupOffsets& stalled) {
    Finding finding = about(Code::group_without_members, stalled, "is not progressing");
    add_stall_evidence(finding, *stalled.front());
    finding.cause =
        "it has no members: its consumers have stopped or failed, run only at times, or are no "
        "longer used";
    if (assigns_itself()) {
      finding.cause = fmt::format(
          "it has no members, and its consumers, which assign partitions themselves, {}",
          is_being_read(*stalled.front()) ? "are blocked or do not commit"
                                          : "have stopped committing");
    }
    const auto last = std::ranges::find_if(facts.events, [&](const ReportedEvent& event) {
      return event.kind == EventKind::rebalance && event.group == group.id();
    });
    const ReportedEvent* const exit = last == facts.events.end() ? nullptr : &*last;
    if (exit != nullptr) finding.evidence.push_back(as_evidence(*exit));
    if (has_finished(exit, stalled)) {
      finding.code = Code::group_inactive;
      finding.cause =
          "it has no members, and was at most a few seconds behind the producers when it stopped: "
          "it is a scheduled job, or its consumers have stopped or failed. If the group should run "
          "all the time, start them";
    }
    exam.add(std::move(finding));
  }

  bool explain_quota(const GroupOffsets& late, const GroupOffsets& stalled) {
    for (const ReportedEvent* event : index.throttling) {
      // One pause for a quota can last longer than a minute, and then looks like a stall.
      if (stalled.empty() && exam.age(*event) > std::chrono::minutes(1)) continue;
      if (event->code == "producer_byte_rate") continue;
      const auto is_throttled = [&](const GroupOffset* offset) {
        const GroupMember* const member = owner(offset->partition);
        return member != nullptr && is_same_client(*member, *event);
      };
      if (std::ranges::none_of(late, is_throttled)) continue;
      Finding finding = about(Code::lag_fetch_quota, late, "is throttled");
      finding.cause = fmt::format("member {} exceeds the quota {}",
                                  member_name(event->client_id, event->host), event->detail);
      if (!stalled.empty()) {
        finding.cause +=
            "; its offset does not advance, because it waits for the quota, or because "
            "the application is blocked too";
      }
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
