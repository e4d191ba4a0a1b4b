// SPDX-License-Identifier: Apache-2.0
// Findings about groups that lag: those that make no progress, and those that fall behind.
#include <algorithm>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

using client::GroupMember;

/// What the brokers reported about groups and readers, indexed once for all groups.
struct LagIndex {
  struct Fetch {
    const status::Reader* reader;
    BrokerId broker;
  };

  explicit LagIndex(const Examination& exam)
      : throttling(exam.events(EventKind::throttling, std::chrono::minutes(1))) {
    for (const auto& [id, broker] : exam.facts.brokers) {
      for (const auto& one : broker.report.progress)
        changed[{one.group, one.partition}] = one.changed;
      for (const auto& one : broker.report.readers) fetches[one.partition].push_back({&one, id});
      for (const auto& one : broker.report.replicas)
        knows_all_readers[{one.partition, id}] = one.knows_all_readers;
    }
    for (const auto* event : exam.events(EventKind::rebalance, exam.question.stalled_after))
      rebalanced.insert(event->group);
    for (const OpenTransaction& open : exam.facts.status.open)
      blocked_at.emplace(open.partition, open.producer.open_since);
    for (const GroupFacts& group : exam.facts.groups) {
      for (const GroupMember& member : group.description.members) {
        const status::ReaderId id = status::reader_id(member.client_id, member.host);
        for (const TopicPartition& partition : member.partitions) {
          if (fetches.contains(partition)) ++namesakes[{partition, id.client, id.host}];
        }
      }
    }
  }

  std::vector<const ReportedEvent*> throttling;
  std::map<std::pair<std::string, TopicPartition>, std::int64_t> changed;
  std::map<TopicPartition, std::vector<Fetch>> fetches;
  std::map<std::pair<TopicPartition, BrokerId>, bool> knows_all_readers;
  std::set<std::string> rebalanced;
  std::set<std::pair<TopicPartition, Offset>> blocked_at;
  /// How many members of all groups own a partition under one client ID and address.
  std::map<std::tuple<TopicPartition, std::uint32_t, std::uint32_t>, int> namesakes;
};

class LagRules {
 public:
  LagRules(Examination& exam, const LagIndex& index, const GroupFacts& group)
      : exam_(exam),
        facts_(exam.facts),
        index_(index),
        group_(group),
        before_(facts_.earlier ? facts_.earlier->group(group.id()) : nullptr),
        owners_(group.owners()) {}

  void run() {
    std::vector<const GroupOffset*> late, stalled;
    for (const GroupOffset& offset : group_.offsets) {
      if (!is_late(facts_, offset, exam_.question) || !exam_.covers(offset.partition)) continue;
      // An open transaction has a finding of its own.
      if (index_.blocked_at.contains({offset.partition, offset.committed})) continue;
      late.push_back(&offset);
      if (is_stalled(offset)) stalled.push_back(&offset);
    }
    if (late.empty()) return explain_uncommitted();
    if (explain_quota(late)) return;
    if (stalled.empty()) return explain_growth(late);
    if (group_.description.members.empty()) return explain_absence(stalled);
    // Members that have just joined need time for their first commit.
    if (group_.description.state != "Stable" || index_.rebalanced.contains(group_.id())) return;
    std::map<Code, Finding> by_cause;
    for (const GroupOffset* offset : stalled) {
      Finding finding = explain_stall(*offset);
      const auto [first, is_new] = by_cause.emplace(finding.code, finding);
      first->second.related.insert(first->second.related.end(), finding.related.begin(),
                                   finding.related.end());
      if (!is_new && first->second.evidence.size() < 5)
        first->second.evidence.push_back(finding.cause);
    }
    for (auto& [code, finding] : by_cause) exam_.add(std::move(finding));
  }

 private:
  using Offsets = std::vector<const GroupOffset*>;

  std::optional<std::int64_t> changed_at(const GroupOffset& offset) const {
    const auto found = index_.changed.find({group_.id(), offset.partition});
    return found == index_.changed.end() ? std::nullopt : std::optional(found->second);
  }

  const GroupOffset* earlier(const GroupOffset& offset) const {
    return before_ == nullptr ? nullptr : before_->offset(offset.partition);
  }

  bool is_stalled(const GroupOffset& offset) const {
    if (const auto changed = changed_at(offset))
      return facts_.age(*changed, group_.description.coordinator) >= exam_.question.stalled_after;
    // Consumers that assign partitions themselves commit to a group without members.
    if (group_.description.members.empty() && !group_.description.protocol_type.empty())
      return true;
    const GroupOffset* const before = earlier(offset);
    constexpr std::chrono::seconds commit_interval(5);  // the default of auto.commit.interval.ms
    return before != nullptr && before->committed == offset.committed &&
           facts_.taken - facts_.earlier->taken > commit_interval;
  }

  Finding about(Code code, const Offsets& offsets, std::string_view symptom) const {
    const Lag lag = facts_.lag_of(group_);
    Lag known;
    for (const GroupOffset* offset : offsets) known.add(*offset, facts_.taken);
    const auto seconds = std::chrono::duration<double>(
        std::min(lag.seconds.value_or(known.seconds.value_or(0)), 3e9));
    Finding finding{.code = code,
                    .subject = group_subject(group_.id()),
                    .summary = fmt::format(
                        "group {} lags by {} ({}) and {}", group_.id(),
                        counted(lag.records.value_or(known.records.value_or(0)), "record"),
                        human_duration(std::chrono::duration_cast<Duration>(seconds)), symptom),
                    .next_command = command_on("cairn group describe", group_.id())};
    for (const GroupOffset* offset : offsets)
      finding.related.push_back(partition_subject(offset->partition));
    return finding;
  }

  Finding about_stall(Code code, const Offsets& offsets) const {
    Finding finding = about(code, offsets, "is not progressing");
    const GroupOffset& first = *offsets.front();
    if (const auto changed = changed_at(first)) {
      finding.since = from_timestamp(*changed);
      finding.evidence = {fmt::format("its offset on {} has been {} since {}", first.partition,
                                      first.committed, utc_text(*changed))};
    } else if (earlier(first) != nullptr && earlier(first)->committed == first.committed) {
      finding.evidence = {fmt::format("its offset on {} has been {} for at least {}",
                                      first.partition, first.committed,
                                      human_duration(facts_.taken - facts_.earlier->taken))};
    }
    return finding;
  }

  void explain_absence(const Offsets& stalled) {
    Finding finding = about_stall(Code::group_without_members, stalled);
    finding.cause = "it has no members: start a consumer, or delete the group if it is obsolete";
    const auto last = std::ranges::find_if(facts_.events, [&](const ReportedEvent& event) {
      return event.kind == EventKind::rebalance && event.group == group_.id();
    });
    if (last != facts_.events.end()) finding.evidence.push_back(as_evidence(*last));
    exam_.add(std::move(finding));
  }

  Finding explain_stall(const GroupOffset& offset) const {
    const TopicPartition& partition = offset.partition;
    Finding finding = about_stall(Code::group_stalled, {&offset});
    const auto owner = owners_.find(partition);
    if (owner == owners_.end()) {
      const auto next = owners_.lower_bound({partition.topic, PartitionIndex(0)});
      const bool reads_topic = next != owners_.end() && next->first.topic == partition.topic;
      finding.code = Code::partition_unassigned;
      finding.cause = fmt::format("no member owns {}{}", partition,
                                  reads_topic ? "" : " or any other partition of its topic");
      return finding;
    }
    const GroupMember& member = *owner->second;
    finding.related.push_back({Subject::Kind::client, member.client_id});
    const std::string owns =
        fmt::format("member {} owns {}", member_name(member.client_id, member.host), partition);
    const auto fetch = last_fetch(member, partition);
    if (!fetch) {
      finding.cause = fmt::format("unknown: {}, but {}", owns, fetch.error().message());
    } else if (!*fetch) {
      finding.code = Code::owner_not_fetching;
      finding.cause = owns + " and has not fetched it from its current leader";
    } else if (const auto& [reader, broker] = **fetch;
               reader->offset < facts_.log(partition)->end &&
               facts_.age(reader->time, broker) >= exam_.question.stalled_after) {
      finding.code = Code::owner_not_fetching;
      finding.cause = fmt::format("{} and has not fetched since {}", owns, utc_text(reader->time));
    } else {
      finding.code = Code::owner_not_committing;
      finding.cause =
          fmt::format("{} and fetches at offset {}, but does not commit", owns, reader->offset);
    }
    return finding;
  }

  /// Without a committed offset there is no lag, but the owner's last fetch shows its position.
  void explain_uncommitted() {
    const bool is_about_group = exam_.question.subject.kind == Subject::Kind::group;
    for (const auto& [partition, member] : owners_) {
      if (!index_.fetches.contains(partition) || group_.offset(partition) != nullptr) continue;
      const LogFacts* const log = facts_.log(partition);
      if (log == nullptr || !(is_about_group || exam_.covers(partition))) continue;
      const auto fetch = last_fetch(*member, partition).value_or(std::nullopt);
      if (!fetch || fetch->reader->offset >= log->end ||
          facts_.age(fetch->reader->time, fetch->broker) < exam_.question.stalled_after)
        continue;
      return exam_.add(
          {.code = Code::owner_not_fetching,
           .subject = group_subject(group_.id()),
           .summary = fmt::format("group {} has no committed offset on {} and is not progressing",
                                  group_.id(), partition),
           .cause = fmt::format("member {} owns {} and has not fetched since {}",
                                member_name(member->client_id, member->host), partition,
                                utc_text(fetch->reader->time)),
           .evidence = {fmt::format("it last fetched at offset {}, and the log ends at {}",
                                    fetch->reader->offset, log->end)},
           .since = from_timestamp(fetch->reader->time),
           .next_command = command_on("cairn group describe", group_.id()),
           .related = {partition_subject(partition), {Subject::Kind::client, member->client_id}}});
    }
  }

  /// Nothing if the member has not fetched. Fails if the reports do not tell.
  Result<std::optional<LagIndex::Fetch>> last_fetch(const GroupMember& member,
                                                    const TopicPartition& partition) const {
    const auto complete =
        index_.knows_all_readers.find({partition, facts_.partition(partition)->leader});
    if (complete == index_.knows_all_readers.end() || group_.type == "share")
      return invalid("the leader does not report its fetches");
    const status::ReaderId id = status::reader_id(member.client_id, member.host);
    std::optional<LagIndex::Fetch> latest;
    bool has_other_address = false;
    if (const auto fetches = index_.fetches.find(partition); fetches != index_.fetches.end()) {
      for (const LagIndex::Fetch& fetch : fetches->second) {
        has_other_address |= fetch.reader->id.client == id.client;
        if (fetch.reader->id == id && (!latest || fetch.reader->time > latest->reader->time))
          latest = fetch;
      }
    }
    if (latest && index_.namesakes.at({partition, id.client, id.host}) > 1) {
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

  bool explain_quota(const Offsets& late) {
    for (const ReportedEvent* event : index_.throttling) {
      if (event->code == "producer_byte_rate") continue;
      const auto is_throttled = [&](const GroupOffset* offset) {
        const auto owner = owners_.find(offset->partition);
        return owner != owners_.end() &&
               status::reader_id(owner->second->client_id, owner->second->host) ==
                   status::reader_id(event->client_id, event->host);
      };
      if (std::ranges::none_of(late, is_throttled)) continue;
      Finding finding = about(Code::lag_fetch_quota, late, "is throttled");
      finding.cause = fmt::format("member {} exceeds the quota {}",
                                  member_name(event->client_id, event->host), event->detail);
      finding.evidence = {as_evidence(*event)};
      finding.since = event->first;
      finding.next_command = "cairn quota list";
      exam_.add(std::move(finding));
      return true;
    }
    return false;
  }

  /// Records that were produced since the earlier survey; 0 if that is unknown.
  std::int64_t produced(const TopicPartition& partition) const {
    const LogFacts* const before = facts_.earlier->log(partition);
    const LogFacts* const now = facts_.log(partition);
    return before == nullptr || now == nullptr || before->end == no_offset || now->end == no_offset
               ? 0
               : now->end - before->end;
  }

  void explain_growth(const Offsets& late) {
    std::int64_t written = 0, read = 0;
    for (const GroupOffset* offset : late) {
      if (earlier(*offset) == nullptr) return;
      written += produced(offset->partition);
      read += offset->committed - earlier(*offset)->committed;
    }
    // Commits are periodic, so a short sample can miss up to a half of what was read.
    if (read <= 0 || read * 2 >= written) return;
    Finding finding = about(Code::lag_slow_consumer, late, "is falling behind");
    finding.cause = fmt::format(
        "it reads {:.0f} records per second from the lagging partitions, while producers write "
        "{:.0f}",
        facts_.rate(read), facts_.rate(written));
    const TopicPartition& busiest = std::ranges::max(late, {}, [this](const GroupOffset* one) {
                                      return produced(one->partition);
                                    })->partition;
    const auto& partitions = facts_.topic(busiest.topic)->partitions;
    std::int64_t of_topic = 0;
    for (const auto& partition : partitions) of_topic += produced({busiest.topic, partition.index});
    const auto count = static_cast<std::int64_t>(partitions.size());
    if (count >= 3 && produced(busiest) * 3 > of_topic * 2) {
      finding.code = Code::lag_skewed_keys;
      finding.evidence = {std::exchange(
          finding.cause,
          fmt::format(
              "the keys are skewed: {} receives {} % of the records of the topic's {} partitions",
              busiest, produced(busiest) * 100 / of_topic, count))};
    }
    exam_.add(std::move(finding));
  }

  Examination& exam_;
  const Facts& facts_;
  const LagIndex& index_;
  const GroupFacts& group_;
  const GroupFacts* before_;  // may be null
  std::map<TopicPartition, const GroupMember*> owners_;
};

}  // namespace

bool is_late(const Facts& facts, const GroupOffset& offset, const Question& question) {
  return offset.lag > 0 && offset.first_unread &&
         facts.age(*offset.first_unread, no_broker) >= question.stalled_after;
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
