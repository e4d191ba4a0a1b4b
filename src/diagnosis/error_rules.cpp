// SPDX-License-Identifier: Apache-2.0
// Findings about errors that brokers return repeatedly to a client, on any API, unless another
// finding explains them.
#include <algorithm>

#include <cairn/base/similar_name.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

constexpr std::int64_t least_errors = 3;

enum class Expected : std::uint8_t {
  always,   // applications and tools use it to find out a state
  briefly,  // clients recover from it, as after an election or a rebalance
  never,
};

struct KnownError {
  ErrorCode code;
  Expected expected;
  const char* advice = "";
};

constexpr KnownError known_errors[] = {
    {ErrorCode::topic_already_exists, Expected::always},
    {ErrorCode::election_not_needed, Expected::always},
    {ErrorCode::security_disabled, Expected::always, "the cluster has no authorizer"},
    {ErrorCode::group_id_not_found, Expected::always},
    {ErrorCode::resource_not_found, Expected::always},
    {ErrorCode::transactional_id_not_found, Expected::always},
    {ErrorCode::concurrent_transactions, Expected::always},
    {ErrorCode::duplicate_sequence_number, Expected::always},
    {ErrorCode::unknown_topic_or_partition, Expected::briefly,
     "the topic, or that partition of it, did not exist at the time"},
    {ErrorCode::rebalance_in_progress, Expected::always},  // rebalances have rules of their own
    {ErrorCode::illegal_generation, Expected::briefly,
     "the group has rebalanced since the member joined"},
    {ErrorCode::unknown_member_id, Expected::briefly,
     "the client is not a member: it was removed from the group, or it assigns partitions itself "
     "and uses the group.id of a group that has members"},
    {ErrorCode::stale_member_epoch, Expected::briefly},
    {ErrorCode::fenced_member_epoch, Expected::briefly},
    {ErrorCode::unknown_subscription_id, Expected::briefly},
    {ErrorCode::offset_out_of_range, Expected::briefly,
     "the offset is not in the log; check auto.offset.reset and the offsets that it seeks to"},
    {ErrorCode::invalid_topic_exception, Expected::never,
     "a topic's name may have only letters, digits, '.', '_' and '-', and internal topics cannot "
     "be written"},
    {ErrorCode::invalid_transaction_timeout, Expected::never,
     "its transaction.timeout.ms exceeds the broker's transaction.max.timeout.ms"},
    {ErrorCode::offset_metadata_too_large, Expected::never, "see offset.metadata.max.bytes"},
    {ErrorCode::invalid_required_acks, Expected::never, "acks must be 0, 1 or all"},
    {ErrorCode::invalid_group_id, Expected::never, "set group.id"},
};

KnownError known_error(const HistoryEvent& event) {
  for (const KnownError& known : known_errors) {
    if (event.code == to_string(known.code)) return known;
  }
  for (int number = 1; number < INT8_MAX * 2; ++number) {
    const auto code = static_cast<ErrorCode>(number);
    if (event.code == to_string(code))
      return {code, is_retriable(code) ? Expected::briefly : Expected::never};
  }
  return {ErrorCode::unknown_server_error, Expected::never};
}

bool is_of_client(const Finding& finding, const HistoryEvent& event) {
  const Subject client{Subject::Kind::client,
                       event.client_id.empty() ? event.host : event.client_id};
  return std::ranges::count(finding.related, client) > 0;
}

/// The findings of the other rules quote the events that they explain. Those about a group's
/// rebalances also explain what its other members are told.
bool explains(const Finding& finding, const ReportedEvent& event) {
  if (finding.code == Code::repeated_error || finding.code == Code::routine_error ||
      finding.code == Code::unknown_topic)
    return false;
  const bool is_of_group = finding.subject == group_subject(event.group);
  if (is_of_group && event.code == to_string(ErrorCode::rebalance_in_progress))
    return severity_of(finding.code) != Severity::info;
  if (!is_of_group && !is_of_client(finding, event)) return false;
  if (event.code.ends_with("_AUTHORIZATION_FAILED")) return finding.code == Code::access_denied;
  if (event.code == to_string(ErrorCode::offset_out_of_range) &&
      finding.code == Code::offsets_out_of_range)
    return true;
  return std::ranges::any_of(finding.evidence,
                             [&](const std::string& line) { return line.contains(event.code); });
}

bool is_connected(const Facts& facts, const HistoryEvent& event) {
  return std::ranges::any_of(facts.brokers, [&](const auto& broker) {
    return std::ranges::any_of(broker.second.report.connections, [&](const auto& connection) {
      return connection.client_id == event.client_id && connection.host == event.host &&
             connection.opened <= to_timestamp(event.last);
    });
  });
}

std::string similar_topic(const Facts& facts, std::string_view name) {
  SimilarName similar(name);
  for (const client::TopicMetadata& topic : facts.status.topics) similar.consider(topic.name);
  return similar.best();
}

/// Errors with the same key share a finding.
using ErrorKey = std::tuple<std::string_view, std::string_view, std::string_view, std::string_view>;

ErrorKey error_key(const HistoryEvent& event) {
  return {event.client_id, event.host, event.code, event.group.empty() ? event.topic : event.group};
}

/// A client that restarts after an error may get the next one minutes later, or from another
/// broker. Such errors are too rare for a warning about anything but that client.
std::map<ErrorKey, std::int64_t> recent_error_totals(const Examination& exam) {
  std::map<ErrorKey, std::int64_t> totals;
  for (const ReportedEvent* event : exam.events(EventKind::error_response)) {
    if (exam.is_about(*event)) totals[error_key(*event)] += event->count;
  }
  return totals;
}

/// Clients ask for a missing topic only a few times, and then once in five minutes.
std::optional<Finding> explain_unknown_topic(const Examination& exam, const ReportedEvent& event,
                                             std::int64_t total) {
  const bool waits =
      is_connected(exam.facts, event) &&
      exam.facts.age(to_timestamp(event.first), event.reported_by) >= exam.shortest_loop() / 2;
  const bool is_subject = exam.question.subject.kind != Subject::Kind::cluster;
  if (!waits && !(is_subject && total >= least_errors)) return std::nullopt;
  const std::string similar = similar_topic(exam.facts, event.topic);
  Finding finding = about_client(
      Code::unknown_topic, event, fmt::format("uses topic {}, which does not exist", event.topic),
      similar.empty()
          ? "its name is misspelled, or the topic was deleted or never created; the "
            "broker or the client does not allow automatic creation"
          : "its name is misspelled, or the topic is still to be created: there is a topic " +
                similar,
      "cairn topic list");
  if (!similar.empty()) finding.related.push_back({Subject::Kind::topic, similar});
  relate_to_groups(exam.facts, event, finding);
  return finding;
}

std::optional<Finding> explain_error(const Examination& exam, const ReportedEvent& event,
                                     std::int64_t total) {
  constexpr std::chrono::seconds longest_retry_pause(10);
  if (total < least_errors || exam.age(event) > Examination::recent) return std::nullopt;
  const KnownError known = known_error(event);
  // In a rolling restart, every broker returns such an error once.
  if (known.expected == Expected::briefly && event.count < least_errors) return std::nullopt;
  // The cairn command tries one type of group after another.
  if (known.expected == Expected::always && event.client_id == "cairn-cli") return std::nullopt;
  const Duration span = event.last - event.first;
  const Subject::Kind asked = exam.question.subject.kind;
  const bool goes_on = exam.age(event) <= 2 * longest_retry_pause;
  bool needs_action = false;
  if (known.expected == Expected::never) {
    needs_action = asked == Subject::Kind::client || span >= exam.shortest_loop();
  } else if (known.expected == Expected::briefly) {
    // The cause of a lasting retriable error has a finding of its own in the whole cluster.
    constexpr std::int64_t least_retries = 10;  // a rolling restart causes one for each broker
    needs_action = goes_on && (event.count >= least_retries || !is_retriable(known.code)) &&
                   span >= exam.question.stalled_after / 2 &&
                   span / event.count <= longest_retry_pause &&
                   (asked == Subject::Kind::client || !is_retriable(known.code));
  }
  if (!needs_action && asked != Subject::Kind::client) return std::nullopt;
  const std::string_view api = std::string_view(event.detail).substr(0, event.detail.find(':'));
  const std::string_view message = std::string_view(event.detail).substr(api.size());
  return about_client(
      needs_action ? Code::repeated_error : Code::routine_error, event,
      fmt::format("has received {} {}", event.code, counted(total, "time")),
      fmt::format("its {} requests{} fail with {}{}{}{}", api, resource_of(event), event.code,
                  message, *known.advice == '\0' ? "" : "; ", known.advice),
      !event.group.empty()                       ? command_on("cairn group describe", event.group)
      : exam.facts.topic(event.topic) != nullptr ? command_on("cairn topic describe", event.topic)
      : is_retriable(known.code)                 ? "cairn cluster health"
                                 : fmt::format("cairn config get broker {}", event.reported_by));
}

}  // namespace

bool names_unknown_topic(const Facts& facts, const HistoryEvent& event) {
  return event.kind == EventKind::error_response && !event.topic.empty() &&
         event.code == to_string(ErrorCode::unknown_topic_or_partition) &&
         facts.topic(event.topic) == nullptr;
}

void examine_errors(Examination& exam) {
  constexpr std::size_t most_findings = 50;  // each costs a pass over the findings and the topics
  const auto totals = recent_error_totals(exam);
  std::set<ErrorKey> reported;
  for (const ReportedEvent* event :
       exam.events(EventKind::error_response, 2 * Examination::recent)) {
    // The console and a backup show their errors to their users.
    if (event->client_id == "cairn-console" || event->client_id == "cairn-backup") continue;
    if (reported.size() == most_findings) continue;
    if (exam.question.subject.kind == Subject::Kind::client && !exam.is_about(*event)) continue;
    const ErrorKey key = error_key(*event);
    if (reported.contains(key)) continue;
    const auto recent = totals.find(key);
    const std::int64_t total = std::max(event->count, recent == totals.end() ? 0 : recent->second);
    auto finding = names_unknown_topic(exam.facts, *event)
                       ? explain_unknown_topic(exam, *event, total)
                       : explain_error(exam, *event, total);
    if (!finding) continue;
    const auto cause = std::ranges::find_if(
        exam.findings, [event](const Finding& one) { return explains(one, *event); });
    if (cause != exam.findings.end()) {
      std::ranges::move(client_subjects(*event), std::back_inserter(cause->related));
      continue;
    }
    reported.insert(key);
    exam.add(*std::move(finding));
  }
}

}  // namespace cairn::diagnosis
