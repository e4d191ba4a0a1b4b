// SPDX-License-Identifier: Apache-2.0
// Notes on what the clients of the question do, for problems that lie in the clients themselves.
#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

struct ClientActivity {
  std::int64_t connections = 0, produces = 0, produce_bytes = 0, produce_us = 0;
  double produces_per_second = 0;
  bool has_worked = false, has_read_metadata = false;
  std::set<std::string> listeners = {};
};

ClientActivity activity_of_subject(const Examination& exam) {
  ClientActivity sum;
  for (const auto& [id, broker] : exam.facts.brokers) {
    for (const status::Connection& one : broker.report.connections) {
      if (!exam.is_about(
              {.client_id = one.client_id, .principal = one.principal, .host = one.host}))
        continue;
      ++sum.connections;
      sum.produces += one.produces;
      sum.produce_bytes += one.produce_bytes;
      sum.produce_us += one.produce_us;
      sum.produces_per_second += static_cast<double>(one.produces) /
                                 std::max(to_seconds(exam.facts.age(one.opened, id)), 1.0);
      sum.has_worked |= one.has_worked;
      sum.has_read_metadata |= one.requests > 1;
      sum.listeners.insert(one.listener);
    }
  }
  for (const ReportedEvent* event : exam.events(EventKind::disconnection)) {
    if (exam.is_about(*event))
      (event->code == event_code::after_work ? sum.has_worked : sum.has_read_metadata) = true;
  }
  return sum;
}

std::string describe_producer(const ClientActivity& activity) {
  constexpr double small_bytes = 2'048, frequent = 10;
  const auto requests = static_cast<double>(activity.produces);
  const double size = static_cast<double>(activity.produce_bytes) / requests;
  return fmt::format(
      "on average it sends {:.1f} produce requests per second, of {} each, and the brokers respond "
      "in {}{}",
      activity.produces_per_second, human_bytes(size),
      milliseconds_text(static_cast<double>(activity.produce_us) / requests / 1000),
      size < small_bytes && activity.produces_per_second >= frequent
          ? ". It hardly batches; if it is too slow, check whether it flushes or waits after each "
            "record"
          : "");
}

void note_closed_connections(Examination& exam) {
  constexpr std::int64_t least_closed = 10;
  std::int64_t closed = 0;
  WallTime first = WallTime::max(), last = WallTime::min();
  for (const ReportedEvent* event : exam.events(EventKind::disconnection)) {
    if (!exam.is_about(*event)) continue;
    closed += event->count;
    first = std::min(first, event->first);
    last = std::max(last, event->last);
  }
  if (closed < least_closed || last - first < exam.shortest_loop()) return;
  exam.notes.push_back(
      fmt::format("it has opened and closed {} within {}, which is {:.1f} per second",
                  counted(closed, "connection"), human_duration(last - first),
                  static_cast<double>(closed) / std::max(to_seconds(last - first), 1.0)));
}

bool has_got_errors(const Examination& exam) {
  return std::ranges::any_of(exam.events(EventKind::error_response),
                             [&](const ReportedEvent* event) { return exam.is_about(*event); });
}

void note_nameless_failures(Examination& exam) {
  for (const ReportedEvent* event : exam.events(EventKind::closed_connection)) {
    if (!event->client_id.empty() || event->code == event_code::client_timeout ||
        exam.is_about(*event))
      continue;
    exam.notes.push_back(
        fmt::format("a client at {} is disconnected before it can send its ID; if this is it, run "
                    "`cairn why client {}`",
                    event->host, event->host));
    return;
  }
}

/// The instances of one application usually have client IDs that begin alike.
std::string_view application_of(std::string_view client_id) {
  return client_id.substr(0, client_id.find_first_of("-_.0123456789"));
}

}  // namespace

void note_shared_group(Examination& exam) {
  const Subject& subject = exam.question.subject;
  for (const GroupFacts& group : exam.facts.groups) {
    const auto& members = group.description.members;
    const auto own = std::ranges::find_if(members, [&](const client::GroupMember& member) {
      return subject == group_subject(group.id()) ||
             (subject.kind == Subject::Kind::client && subject.name == member.client_id);
    });
    if (own == members.end()) continue;
    const auto other = std::ranges::find_if(members, [&](const client::GroupMember& member) {
      return application_of(member.client_id) != application_of(own->client_id);
    });
    if (other == members.end()) continue;
    exam.notes.push_back(fmt::format(
        "{} and {} are both members of group {}, so each record goes to only one of them; "
        "if they are different applications, give each its own group.id",
        own->client_id, other->client_id, group.id()));
    return;
  }
}

void note_client_activity(Examination& exam) {
  const auto reports = [](const auto& broker) { return broker.second.report.node() != nullptr; };
  if (exam.question.subject.kind != Subject::Kind::client ||
      std::ranges::none_of(exam.facts.brokers, reports))
    return;
  const ClientActivity activity = activity_of_subject(exam);
  if (activity.connections > 0) {
    exam.notes.push_back(fmt::format("it has {} to the listener {}",
                                     counted(activity.connections, "connection"),
                                     fmt::join(activity.listeners, " and ")));
  } else {
    exam.notes.push_back(activity.has_worked || activity.has_read_metadata
                             ? "it has closed its connections within the last five minutes"
                             : "no broker lists a connection with this client ID, user or address; "
                               "check the name, and the client's bootstrap.servers");
  }
  note_closed_connections(exam);
  if (activity.produces > 0) exam.notes.push_back(describe_producer(activity));
  if (activity.connections == 0) note_nameless_failures(exam);
  if (activity.has_read_metadata && !activity.has_worked && !has_got_errors(exam)) {
    exam.notes.emplace_back(
        "it has only read the metadata. If it should produce or consume, it probably cannot reach "
        "the brokers' advertised addresses: run `cairn doctor` from its machine, with its "
        "bootstrap address");
  }
}

}  // namespace cairn::diagnosis
