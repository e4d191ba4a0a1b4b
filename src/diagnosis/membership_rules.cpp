// SPDX-License-Identifier: Apache-2.0
// Findings about the members of groups: rebalances that repeat or do not end, rejected and idle
// members, and offsets that were reset or have expired.
#include <algorithm>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

void add_from_event(Examination& exam, Finding finding, const ReportedEvent& event) {
  finding.evidence.push_back(as_evidence(event));
  if (!finding.since) finding.since = event.first;
  finding.related = client_subjects(event);
  exam.add(std::move(finding));
}

/// Nothing for the triggers that are part of normal operation.
std::optional<Code> trigger_of(const HistoryEvent& event) {
  if (event.code == event_code::session_expired) return Code::rebalances_session_expired;
  if (event.code == event_code::subscription_changed) return Code::rebalances_subscription;
  if (event.code == event_code::rebalance_timeout ||
      event.code == event_code::poll_interval_exceeded)
    return Code::rebalances_poll_interval;
  // The reason in a LeaveGroup request is free text; Java's is "consumer poll timeout has expired."
  const bool has_left =
      event.code == event_code::member_left || event.code == event_code::last_member_left;
  const std::size_t reason = event.detail.find("client reason:");
  if (has_left && reason != std::string::npos &&
      event.detail.find("poll", reason) != std::string::npos) {
    return Code::rebalances_poll_interval;
  }
  return event.code == event_code::member_left ? std::optional(Code::rebalances_member_restarts)
                                               : std::nullopt;
}

const char* explanation_of_trigger(Code code) {
  switch (code) {
    case Code::rebalances_session_expired:
      return "stops sending heartbeats: it crashes, pauses or loses its connection for longer than "
             "its session timeout, or it is a static member and exceeds max.poll.interval.ms";
    case Code::rebalances_poll_interval:
      return "exceeds max.poll.interval.ms between two polls: raise it, or lower max.poll.records";
    case Code::rebalances_subscription:
      return "keeps changing its subscription, or subscribes to a pattern that new topics match";
    default:
      return "keeps leaving and joining again";
  }
}

/// The instances of an application often share a client ID and an address. A deployment then causes
/// one event for each of them, and its rollback a second one.
std::int64_t events_of_deployments(const Examination& exam, const ReportedEvent& event, Code code) {
  const GroupFacts* const group = exam.facts.group(event.group);
  if (group == nullptr || code == Code::rebalances_poll_interval) return 0;
  return 2 * std::ranges::count_if(group->description.members, [&](const auto& member) {
           return is_same_client(member, event);
         });
}

/// False if the members have left for good, as when an application is scaled down.
bool has_rejoined(const Examination& exam, const ReportedEvent& exit, WallTime since) {
  return std::ranges::any_of(exam.facts.events, [&](const ReportedEvent& event) {
    return event.code == event_code::member_joined && event.group == exit.group &&
           event.client_id == exit.client_id && event.last > since;
  });
}

/// Whether the group has offsets, and no record has waited long for it.
bool keeps_up(const Examination& exam, const std::string& id) {
  const GroupFacts* const group = exam.facts.group(id);
  return group != nullptr && !group->offsets.empty() &&
         std::ranges::none_of(group->offsets, [&](const GroupOffset& offset) {
           return is_late(exam.facts, offset, exam.question);
         });
}

void examine_repeated_rebalances(Examination& exam) {
  constexpr std::chrono::minutes window(30);  // three times the default max.poll.interval.ms fit
  std::map<std::tuple<std::string, Code, std::string, std::string>,
           std::vector<const ReportedEvent*>>
      alike;
  for (const ReportedEvent* event : exam.events(EventKind::rebalance, window)) {
    if (const auto code = trigger_of(*event))
      alike[{event->group, *code, event->client_id, event->host}].push_back(event);
  }
  for (const auto& [key, events] : alike) {
    const auto& [group, code, client_id, host] = key;
    // One rebalance can cause events of two codes.
    std::map<std::string_view, std::int64_t> by_code;
    std::int64_t count = 0;
    for (const ReportedEvent* event : events)
      count = std::max(count, by_code[event->code] += event->count);
    const WallTime first = events.back()->first;
    // Members of one process share their client ID, and stop or crash at the same moment.
    const Duration shortest = by_code.contains(event_code::poll_interval_exceeded)
                                  ? exam.shortest_loop()
                                  : exam.question.stalled_after;
    const bool is_one_incident = events.front()->last - first < shortest;
    if (count < (code == Code::rebalances_member_restarts ? 5 : 3) || is_one_incident) continue;
    if (count <= events_of_deployments(exam, *events.front(), code)) continue;
    if (code == Code::rebalances_member_restarts &&
        (exam.has(Code::rebalances_poll_interval, group_subject(group)) ||
         exam.has(Code::rebalances_subscription, group_subject(group)) ||
         !has_rejoined(exam, *events.front(), first)))
      continue;
    if (exam.age(*events.front()) > 2 * Examination::recent) continue;
    Finding finding = about_group(
        code, group, fmt::format("has rebalanced {} because of one client", counted(count, "time")),
        fmt::format("member {} {}", member_name(client_id, host), explanation_of_trigger(code)));
    // Only Java's client states its reason; that of the others is inferred.
    if (by_code.size() == 1 && by_code.contains(event_code::poll_interval_exceeded)) {
      finding.cause += ". A member that unsubscribes and subscribes again looks the same";
      if (keeps_up(exam, group)) finding.code = Code::rebalances_subscription;
    }
    finding.since = first;
    add_from_event(exam, std::move(finding), *events.front());
  }
}

/// A member that only neglects poll() still sends heartbeats, by default every 3 s.
void explain_if_silent(const Examination& exam, BrokerId coordinator,
                       const status::AwaitedMember& member, Finding& finding) {
  const std::chrono::milliseconds session(member.session_ms);
  const Duration silence = exam.facts.age(member.last_heartbeat, coordinator);
  if (member.last_heartbeat == no_timestamp ||
      silence < std::min<Duration>(session / 3, std::chrono::seconds(10)))
    return;
  finding.code = Code::rebalance_waits_for_session;
  finding.cause = fmt::format(
      "member {} has sent no heartbeat for {}: it has probably stopped without leaving the group. "
      "The coordinator removes it in at most {}, because its session.timeout.ms is {}",
      member_name(member.client_id, member.host), human_duration(silence),
      human_duration(std::max<Duration>(session - silence, {})), member.session_ms);
}

void examine_awaited(Examination& exam, BrokerId coordinator) {
  using Step = status::AwaitedMember::Step;
  std::map<std::string, std::vector<const status::AwaitedMember*>> by_group;
  for (const status::AwaitedMember& member : exam.report(coordinator).awaited) {
    if (member.since > 0 &&
        exam.facts.age(member.since, coordinator) >= exam.question.stalled_after)
      by_group[member.group].push_back(&member);
  }
  for (const auto& [group, members] : by_group) {
    const status::AwaitedMember& first = *members.front();
    const auto [code, what] =
        first.step == Step::join ? std::pair(Code::rebalance_waits_for_join, "has not rejoined")
        : first.step == Step::sync
            ? std::pair(Code::rebalance_waits_for_sync, "has not sent its SyncGroup request")
            : std::pair(Code::rebalance_waits_for_revocation,
                        "has not released the partitions that it must revoke");
    Finding finding = about_group(
        code, group,
        "has been rebalancing for " + human_duration(exam.facts.age(first.since, coordinator)),
        fmt::format("member {} {}; it does not call poll(), because it is blocked or still "
                    "processing its last records",
                    member_name(first.client_id, first.host), what));
    explain_if_silent(exam, coordinator, first, finding);
    finding.since = from_timestamp(first.since);
    for (const status::AwaitedMember* member : members) {
      finding.related.push_back({Subject::Kind::client, member->client_id});
      if (finding.evidence.size() < 5)
        finding.evidence.push_back("the coordinator waits for member " + member->member);
    }
    exam.add(std::move(finding));
  }
}

Finding explain_group_event(const ReportedEvent& event) {
  const auto is = [&event](ErrorCode error) { return event.code == to_string(error); };
  const std::string rejects = "rejects " + client_name(event);
  if (event.code == event_code::offsets_reset) {
    return about_group(Code::offsets_reset, event.group,
                       "continues from other offsets than it committed",
                       client_name(event) + " reset them");
  }
  if (event.code == event_code::offsets_expired) {
    return about_group(Code::offsets_expired, event.group,
                       "has lost committed offsets, and will start from auto.offset.reset",
                       "they were unused for longer than offsets.retention.minutes");
  }
  if (is(ErrorCode::inconsistent_group_protocol) || is(ErrorCode::unsupported_assignor)) {
    return about_group(Code::no_common_assignor, event.group, rejects,
                       "the client and the group have no assignor or protocol in common: check "
                       "partition.assignment.strategy, group.remote.assignor and group.protocol");
  }
  if (is(ErrorCode::fenced_instance_id) || is(ErrorCode::unreleased_instance_id)) {
    return about_group(Code::duplicate_instance_id, event.group, rejects,
                       "two running consumers have the same " + event.detail);
  }
  return about_group(Code::member_rejected, event.group, rejects,
                     is(ErrorCode::group_max_size_reached)
                         ? "the group has reached its maximum size"
                     : is(ErrorCode::invalid_session_timeout)
                         ? "its session.timeout.ms is outside the broker's "
                           "group.min.session.timeout.ms and group.max.session.timeout.ms"
                         : "unknown: the coordinator responded with " + event.code);
}

void examine_group_events(Examination& exam) {
  constexpr std::chrono::hours jumps_matter_for(1);
  std::set<std::pair<std::string, Code>> reported;
  for (const ReportedEvent* event : exam.events(EventKind::group, jumps_matter_for)) {
    Finding finding = explain_group_event(*event);
    const bool is_jump = severity_of(finding.code) == Severity::info;
    if (!is_jump && exam.age(*event) > Examination::recent) continue;
    // Offsets of abandoned groups expire all the time.
    if (finding.code == Code::offsets_expired && exam.question.subject.kind != Subject::Kind::group)
      continue;
    if (reported.emplace(event->group, finding.code).second)
      add_from_event(exam, std::move(finding), *event);
  }
}

void examine_idle_members(Examination& exam, const GroupFacts& group) {
  // Members of other groups may share partitions, hold standby tasks, or have none to read.
  if (group.description.protocol_type != "consumer" || group.description.state != "Stable") return;
  const auto& members = group.description.members;
  const auto idle =
      std::ranges::count_if(members, [](const auto& member) { return member.partitions.empty(); });
  if (idle == 0) return;
  const auto partitions = static_cast<std::int64_t>(group.owners().size());
  Finding finding = about_group(
      Code::idle_members, group.id(),
      fmt::format("has {} without partitions", counted(idle, "member")),
      partitions < std::ssize(members)
          ? fmt::format("it has {}, but only {}", counted(std::ssize(members), "member"),
                        counted(partitions, "partition"))
          : fmt::format(
                "the subscriptions differ, or the assignor {} distributes each topic separately",
                group.description.assignor));
  for (const auto& member : members) {
    if (member.partitions.empty())
      finding.related.push_back({Subject::Kind::client, member.client_id});
  }
  exam.add(std::move(finding));
}

}  // namespace

void examine_membership(Examination& exam) {
  examine_repeated_rebalances(exam);
  examine_group_events(exam);
  for (const auto& [id, broker] : exam.facts.brokers) examine_awaited(exam, id);
  for (const GroupFacts& group : exam.facts.groups) examine_idle_members(exam, group);
}

}  // namespace cairn::diagnosis
