// SPDX-License-Identifier: Apache-2.0
// Findings about clients, from the brokers' histories: closed connections, failed logins, denials,
// throttling and rejected records.
#include <algorithm>

#include <fmt/ranges.h>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

std::string show_broker(const ReportedEvent& event) {
  return fmt::format("cairn config get broker {}", event.reported_by);
}

/// The most common of OpenSSL's reasons do not say what is wrong.
std::string explain_handshake(const std::string& reason) {
  if (reason == "wrong version number")
    return "it sends plaintext to a TLS listener; set its security.protocol to SSL or SASL_SSL";
  if (reason.ends_with("alert unknown ca") || reason.ends_with("alert certificate unknown"))
    return "it does not trust the broker's certificate; check its truststore, and that the "
           "certificate names the advertised host";
  if (reason.ends_with("alert bad certificate"))
    return "it rejects the broker's certificate, which probably does not name the host to which it "
           "connects; "
           "the subject alternative names must include the bootstrap and the advertised host";
  if (reason.ends_with("alert certificate expired"))
    return "it rejects the broker's certificate as expired";
  return reason;
}

std::optional<Finding> explain_close(const Examination&, const ReportedEvent& event) {
  Code code = Code::wrong_protocol;
  std::string cause = event.detail;
  if (event.code == event_code::tls_handshake) {
    code = Code::tls_handshake_failed;
    cause = explain_handshake(event.detail);
  } else if (event.code == event_code::connection_limit) {
    code = Code::connection_limit;
  } else if (event.code == event_code::unsupported_request) {
    code = Code::unsupported_api_version;
  } else if (event.code != event_code::invalid_frame) {
    return std::nullopt;
  }
  Finding finding = about_client(code, event, "is disconnected by the broker", std::move(cause),
                                 show_broker(event));
  finding.related.push_back(broker_subject(event.reported_by));
  return finding;
}

/// Behind a port mapping, a loopback address works: such a client has other connections that do.
std::optional<Finding> explain_departure(const Examination& exam, const ReportedEvent& event) {
  if (event.code != event_code::after_loopback_address || event.count < 3) return std::nullopt;
  const auto has_worked = [&](const auto& other) {
    return other.host == event.host && other.code == event_code::after_work;
  };
  if (std::ranges::any_of(exam.facts.events, has_worked)) return std::nullopt;
  const auto works = [&](const auto& other) {
    return other.host == event.host && other.has_worked;
  };
  for (const auto& [id, broker] : exam.facts.brokers) {
    if (std::ranges::any_of(broker.report.connections, works)) return std::nullopt;
  }
  return about_client(Code::advertised_loopback_address, event, "leaves after reading the metadata",
                      fmt::format("it is told the loopback address {}. It only needs the metadata, "
                                  "or it cannot reach that address; in that case, set "
                                  "advertised.listeners to one that it can",
                                  event.detail),
                      show_broker(event));
}

/// A failure before the client has named a user concerns the listener's settings.
std::optional<Finding> explain_login(const Examination&, const ReportedEvent& event) {
  return about_client(Code::login_failed, event, "cannot authenticate", event.detail,
                      event.principal.empty() ? show_broker(event) : "cairn user list");
}

std::optional<Finding> explain_denial(const Examination&, const ReportedEvent& event) {
  Finding finding = about_client(Code::access_denied, event, "is denied access", event.detail,
                                 "cairn acl list --principal " + shell_word(event.principal));
  if (!event.topic.empty()) {
    finding.evidence.emplace_back(
        "a consumer needs Read on a topic and a producer Write; both include Describe");
  } else if (!event.group.empty()) {
    finding.evidence.emplace_back("a consumer needs Read on its group, which includes Describe");
  }
  return finding;
}

std::optional<Finding> explain_wait(const Examination& exam, const ReportedEvent& event) {
  if (event.code != event_code::fetch_waited ||
      exam.question.subject.kind == Subject::Kind::cluster)
    return std::nullopt;
  const FetchWait wait(event);
  Finding finding = about_client(Code::fetches_wait, event,
                                 "gets records up to " + human_duration(wait.longest) + " late",
                                 fmt::format("its fetches wait for fetch.min.bytes={}, and less "
                                             "than that arrives; lower it, or fetch.max.wait.ms",
                                             wait.min_bytes),
                                 "cairn group list");
  relate_to_groups(exam.facts, event, finding);
  return finding;
}

std::optional<Finding> explain_throttling(const Examination& exam, const ReportedEvent& event) {
  Finding finding = about_client(Code::client_throttled, event, "is throttled",
                                 "it exceeds the quota " + event.detail, "cairn quota list");
  std::set<std::string> sharers;
  for (const ReportedEvent* other : exam.events(EventKind::throttling)) {
    if (other->detail == event.detail && sharers.size() < 5) sharers.insert(client_name(*other));
  }
  if (sharers.size() > 1)
    finding.evidence.push_back(fmt::format("the quota is shared by {}", fmt::join(sharers, ", ")));
  double in = 0, out = 0;
  for (const status::Connection& one : exam.report(event.reported_by).connections) {
    if (one.client_id != event.client_id || one.host != event.host) continue;
    const double seconds = std::max(to_seconds(exam.facts.age(one.opened, event.reported_by)), 1.0);
    in += static_cast<double>(one.bytes_in) / seconds;
    out += static_cast<double>(one.bytes_out) / seconds;
  }
  if (in > 0) {
    finding.evidence.push_back(
        fmt::format("its connections to broker {} have sent {}/s and received {}/s on average",
                    event.reported_by, human_bytes(in), human_bytes(out)));
  }
  return finding;
}

std::optional<Finding> explain_fencing(const Examination& exam, const ReportedEvent& event) {
  Finding finding =
      about_client(Code::producer_fenced, event, "is fenced as a producer",
                   "unknown: its epoch is outdated, and the brokers remember no newer producer; "
                   "its transaction may have timed out",
                   event.transactional_id.empty()
                       ? "cairn transaction list"
                       : command_on("cairn transaction describe", event.transactional_id));
  std::int64_t starts = 0;
  const ReportedEvent* latest = nullptr;
  for (const ReportedEvent& start : exam.facts.events) {
    if (start.code != event_code::producer_started ||
        start.transactional_id != event.transactional_id)
      continue;
    // A fenced producer that restarts takes the ID back, so the latest start may be its own.
    if (latest == nullptr || client_name(*latest) == client_name(event)) latest = &start;
    starts += start.count;
  }
  if (latest == nullptr || (starts == 1 && client_name(*latest) == client_name(event)))
    return finding;
  // A deployment fences the old instance once. Two that keep running take turns.
  if (starts <= 2 && exam.question.subject.kind == Subject::Kind::cluster) return std::nullopt;
  finding.cause = fmt::format("{} started a producer with the same transactional.id, {}",
                              client_name(*latest), event.transactional_id);
  if (client_name(*latest) == client_name(event)) {
    finding.cause +=
        "; two instances share that ID, or its transactions exceed "
        "transaction.timeout.ms and it starts again after each";
  }
  finding.evidence.push_back(as_evidence(*latest));
  return finding;
}

/// Rejections that are about the partition, such as NOT_ENOUGH_REPLICAS, have findings of their
/// own.
std::optional<Finding> explain_rejection(const Examination& exam, const ReportedEvent& event) {
  using enum ErrorCode;
  const auto is = [&event](ErrorCode error) { return event.code == to_string(error); };
  if (is(producer_fenced) || is(invalid_producer_epoch)) return explain_fencing(exam, event);
  Code code = Code::record_invalid;
  std::string cause = event.detail;
  if (is(message_too_large) || is(record_list_too_large)) {
    code = Code::record_too_large;
    if (!cause.contains("max.message.bytes")) cause = with_detail(cause, "see max.message.bytes");
  } else if (is(invalid_timestamp)) {
    code = Code::record_timestamp;
    cause = with_detail(cause,
                        "see message.timestamp.before.max.ms and message.timestamp.after.max.ms");
  } else if (is(out_of_order_sequence_number)) {
    code = Code::sequence_gap;
  } else if (!is(invalid_record) && !is(corrupt_message)) {
    return std::nullopt;
  }
  return about_client(code, event, "has records rejected by topic " + event.topic, std::move(cause),
                      command_on("cairn config get topic", event.topic));
}

}  // namespace

void examine_clients(Examination& exam) {
  using Explain = std::optional<Finding> (*)(const Examination&, const ReportedEvent&);
  static constexpr std::pair<EventKind, Explain> rules[] = {
      {EventKind::closed_connection, explain_close},
      {EventKind::disconnection, explain_departure},
      {EventKind::failed_login, explain_login},
      {EventKind::denial, explain_denial},
      {EventKind::throttling, explain_throttling},
      {EventKind::reading, explain_wait},
      {EventKind::rejected_request, explain_rejection}};
  // A client meets the same problem at every broker.
  std::set<std::tuple<Code, std::string, std::string>> reported;
  for (const auto& [kind, explain] : rules) {
    for (const ReportedEvent* event : exam.events(kind)) {
      auto finding = explain(exam, *event);
      if (finding && reported.emplace(finding->code, finding->summary, finding->cause).second)
        exam.add(*std::move(finding));
    }
  }
}

}  // namespace cairn::diagnosis
