// SPDX-License-Identifier: Apache-2.0
// Findings about brokers that are about to reject connections, the clients that hold them, and
// clients that keep creating producers.
#include <algorithm>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

/// A client needs a few connections to a broker for each of its producers and consumers.
constexpr std::int64_t many_for_one_client = 500;

bool is_near(std::int64_t connections, std::int64_t limit) {
  return limit > 0 && connections * 10 >= limit * 8;
}

void examine_holders(Examination& exam, BrokerId id, const status::Report& report) {
  const status::Node& node = *report.node();
  std::map<std::pair<std::string, std::string>, std::int64_t> by_client;
  std::map<std::string, std::int64_t> by_host;
  for (const status::ConnectionHolder& holder : report.holders) {
    by_client[{holder.client_id, holder.host}] += holder.connections;
    by_host[holder.host] += holder.connections;
  }
  if (by_client.empty()) return;
  const auto& [largest, held] =
      *std::ranges::max_element(by_client, {}, [](const auto& one) { return one.second; });
  const HistoryEvent client{.client_id = largest.first, .host = largest.second};
  Finding finding{
      .code = Code::connections_near_limit,
      .subject = broker_subject(id),
      .cause = fmt::format("{} holds {} of them", client_name(client), human_count(held)),
      .next_command = fmt::format("cairn config get broker {}", id),
      .related = client_subjects(client)};
  if (held * 2 > node.connections)
    finding.cause +=
        "; it creates producers or consumers without closing them, or many instances share that ID "
        "and address";
  if (is_near(node.connections, node.max_connections)) {
    finding.summary = fmt::format(
        "broker {} has {} of the {} connections that max.connections and its file descriptors "
        "allow",
        id, human_count(node.connections), human_count(node.max_connections));
  } else if (is_near(by_host[client.host], node.max_connections_per_ip)) {
    finding.summary = fmt::format(
        "broker {} has {} connections from {}, and max.connections.per.ip is {}", id,
        human_count(by_host[client.host]), client.host, human_count(node.max_connections_per_ip));
  } else if (held >= many_for_one_client) {
    finding.code = Code::many_connections;
    finding.summary = fmt::format("broker {} has {}", id, counted(node.connections, "connection"));
  } else {
    return;
  }
  exam.add(std::move(finding));
}

void examine_producer_churn(Examination& exam) {
  constexpr std::int64_t least_producers = 20;
  std::map<std::pair<std::string, std::string>, ReportedEvent> by_client;
  for (const ReportedEvent* event :
       exam.events(EventKind::producer_start, std::chrono::minutes(1))) {
    // A script runs the cairn command once for each file.
    if (event->code != event_code::producer_id_issued ||
        (event->client_id == "cairn-cli" && !exam.is_about(*event)))
      continue;
    const auto [sum, is_new] = by_client.try_emplace({event->client_id, event->host}, *event);
    if (is_new) continue;
    sum->second.count += event->count;
    sum->second.first = std::min(sum->second.first, event->first);
  }
  for (const auto& [client, sum] : by_client) {
    const Duration span = sum.last - sum.first;
    const double rate = static_cast<double>(sum.count) / std::max(to_seconds(span), 1.0);
    if (sum.count < least_producers || span < exam.shortest_loop() || rate < 1) continue;
    Finding finding = about_client(
        Code::producer_churn, sum, fmt::format("gets {:.1f} new producer IDs per second", rate),
        "it creates a producer for each record or task, or many short-lived processes share its "
        "ID; brokers remember each ID for producer.id.expiration.ms, so reuse one producer",
        command_on("cairn why client", client.first.empty() ? client.second : client.first));
    finding.evidence = {fmt::format("it got {} within {}", counted(sum.count, "producer ID"),
                                    human_duration(span))};
    exam.add(std::move(finding));
  }
}

}  // namespace

bool has_many_connections(const BrokerFacts& broker) {
  const status::Node* const node = broker.report.node();
  return node != nullptr && (node->connections >= many_for_one_client ||
                             is_near(node->connections, node->max_connections) ||
                             is_near(node->connections, node->max_connections_per_ip));
}

void examine_connections(Examination& exam) {
  examine_producer_churn(exam);
  for (const auto& [id, broker] : exam.facts.brokers) {
    if (has_many_connections(broker)) examine_holders(exam, id, broker.report);
  }
}

}  // namespace cairn::diagnosis
