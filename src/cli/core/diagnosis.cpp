// SPDX-License-Identifier: Apache-2.0
#include "diagnosis.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/config/server_config.hpp>
#include <cairn/protocol/messages/describe_cluster.hpp>

namespace cairn::cli {

using runtime::Task;

namespace {

constexpr Duration probe_timeout = std::chrono::seconds(1);
/// Most commands finish within this time.
constexpr Duration diagnosis_delay = std::chrono::milliseconds(1500);
/// A broker waits a second for a quorum leader, and up to another for the voters.
constexpr double search_seconds = 3;

Task<> probe_broker(Session& session, runtime::Network& network, client::BrokerNode broker,
                    Silent& silent) {
  transport::Peer peer(session.shard, network, broker.endpoint, {});
  const Instant deadline = session.shard.clock().now() + probe_timeout;
  const auto ready = co_await peer.ready(deadline);
  const bool in_time = session.shard.clock().now() < deadline;
  co_await peer.stop();
  if (!ready) silent[broker.id] = in_time ? ready.error().message() : "no response";
}

/// Empty if all brokers respond. A bootstrap address that responds, beside advertised addresses of
/// another network, belongs to the wrong listener.
Task<std::string> describe_unreachable(Session& session, const Globals& globals,
                                       std::vector<client::BrokerNode> brokers) {
  const Silent silent = co_await find_silent(session, globals, brokers);
  if (silent.empty()) co_return "";
  const auto bootstrap = globals.client_options().bootstrap;
  const auto is_local = [](const runtime::Endpoint& one) { return config::is_loopback(one.host); };
  std::vector<std::string> addresses;
  bool is_other_network = silent.size() == brokers.size();
  for (const client::BrokerNode& broker : brokers) {
    if (!silent.contains(broker.id)) continue;
    addresses.push_back(
        fmt::format("broker {} advertises {}", broker.id, printable(to_string(broker.endpoint))));
    is_other_network |= is_local(broker.endpoint) && std::ranges::none_of(bootstrap, is_local);
  }
  const std::string seen =
      fmt::format("{}: {}", describe_silent(silent), fmt::join(addresses, ", "));
  if (!is_other_network) co_return seen;
  co_return fmt::format(
      "{}. {} responds, so it probably belongs to a listener for clients on another network, such "
      "as the host of a container. Use the port of the listener for this network, or correct "
      "advertised.listeners; `cairn doctor` checks each address",
      seen, globals.bootstrap);
}

/// Returns a one-line diagnosis, or an empty string if no problem is found.
Task<std::string> diagnose_cluster(Session& session, Globals globals) {
  globals.timeout_seconds = std::min(globals.timeout_seconds, search_seconds);
  client::Admin admin(session.shard, session.network, globals.client_options());
  client::Cluster& cluster = admin.cluster();
  const auto reached = co_await cluster.refresh(cluster.now() + probe_timeout);
  Result<client::QuorumDescription> quorum;
  if (reached) quorum = co_await admin.describe_quorum_as_known();
  std::vector<client::BrokerNode> brokers;
  for (const auto& [id, node] : cluster.metadata().brokers()) brokers.push_back(node);
  co_await admin.stop();
  if (!reached) co_return fmt::format("no response from {}", globals.bootstrap);
  if (quorum && !quorum->why_leaderless.empty()) co_return quorum->why_leaderless;
  if (quorum && !describe_lost_majority(*quorum).empty()) {
    co_return describe_lost_majority(*quorum);
  }
  // Kafka does not respond while its quorum has no leader. If the controllers are also brokers,
  // they show up as unreachable brokers.
  co_return co_await describe_unreachable(session, globals, std::move(brokers));
}

Task<> explain_silence(Session& session, Globals globals) {
  if (!co_await session.shard.clock().sleep_for(diagnosis_delay)) co_return;
  const std::string trouble = co_await diagnose_cluster(session, std::move(globals));
  if (trouble.empty() || co_await runtime::cancelled()) co_return;
  fmt::print(stderr, "cairn: still waiting: {}\n", trouble);
}

}  // namespace

Task<Silent> find_silent(Session& session, const Globals& globals,
                         std::vector<client::BrokerNode> brokers) {
  transport::SecureNetwork network(session.shard, session.network, globals.security);
  Silent silent;
  std::vector<Task<>> listening;
  for (auto& broker : brokers) {
    listening.push_back(probe_broker(session, network, std::move(broker), silent));
  }
  co_await runtime::do_all(session.shard.context(), std::move(listening));
  co_return silent;
}

std::string describe_silent(const Silent& silent) {
  std::map<std::string, std::vector<BrokerId>> by_reason;
  for (const auto& [id, why] : silent) by_reason[why].push_back(id);
  std::string out;
  for (const auto& [why, ids] : by_reason) {
    out += fmt::format("{}{} cannot be reached ({})", out.empty() ? "" : "; ",
                       name_all("broker", ids), why);
  }
  return out;
}

Task<> warn_of_unreachable_brokers(Session& session, Globals globals, client::Cluster& cluster) {
  const client::ClientOptions& options = cluster.options();
  if (!co_await session.shard.clock().sleep_for(std::min(diagnosis_delay, options.api_timeout / 2)))
    co_return;
  std::vector<client::BrokerNode> brokers;
  for (const auto& [id, node] : cluster.metadata().brokers()) {
    if (std::ranges::count(options.bootstrap, node.endpoint) > 0) co_return;  // the right listener
    brokers.push_back(node);
  }
  const std::string trouble = co_await describe_unreachable(session, globals, std::move(brokers));
  if (trouble.empty() || co_await runtime::cancelled()) co_return;
  fmt::print(stderr, "cairn: still waiting: {}\n", trouble);
}

Task<std::string> why_unacknowledged(Session& session, Globals globals, std::string topic) {
  globals.timeout_seconds = std::min(globals.timeout_seconds, 1.0);
  client::Admin admin(session.shard, session.network, globals.client_options());
  const std::vector<std::string> names = {std::move(topic)};
  auto topics = co_await admin.describe_topics(names);
  auto min_isr = co_await survey::query_min_isr(admin.cluster(), names);
  co_await admin.stop();
  ClusterStatus seen;
  seen.quorum = fail(ErrorCode::unsupported_version);  // the quorum is not queried
  if (topics) seen.topics = *std::move(topics);
  if (min_isr) seen.min_isr = *std::move(min_isr);
  const auto problems = judge(seen);
  const auto worst = std::ranges::find_if(problems, [](const Problem& problem) {
    return problem.kind == Problem::Kind::offline || problem.kind == Problem::Kind::under_min_isr;
  });
  if (worst == problems.end()) co_return co_await diagnose_cluster(session, std::move(globals));
  const bool refuses = worst->kind == Problem::Kind::under_min_isr;
  co_return fmt::format(
      "{}{} {}{}", refuses ? "NOT_ENOUGH_REPLICAS: " : "", worst->subject, worst->what,
      problems.size() > 1 ? fmt::format(" (and {} more)", problems.size() - 1) : "");
}

Task<int> report_silent_quorum(Session& session, Globals globals, Error error) {
  client::Cluster cluster(session.shard, session.network, globals.client_options());
  const auto reached = co_await cluster.refresh(cluster.now() + probe_timeout);
  std::vector<client::BrokerNode> brokers;
  for (const auto& [id, node] : cluster.metadata().brokers()) brokers.push_back(node);
  co_await cluster.stop();
  const std::string silent =
      describe_silent(co_await find_silent(session, globals, std::move(brokers)));
  if (!reached || silent.empty()) co_return report(globals, "describe the quorum", error);
  co_return report("describe the quorum", error.code,
                   "no response from the quorum leader; " + silent);
}

Task<int> run_and_explain(Session& session, Globals globals, Command command) {
  runtime::TaskGroup beside(session.shard.context());
  beside.spawn(explain_silence(session, std::move(globals)));
  const int code = co_await command(session);
  beside.cancel();
  co_await beside.join();
  co_return code;
}

/// The controller's error response to DescribeCluster contains the broker addresses.
Task<int> refuse_controller(Session& session, std::shared_ptr<transport::Peer> controller) {
  const Instant deadline = session.shard.clock().now() + probe_timeout;
  const auto result =
      co_await controller->call_by(protocol::DescribeClusterRequest{}, std::nullopt, deadline);
  constexpr std::string_view sign = "brokers are at ";
  const std::string said = result ? result->error_message.value_or("") : "";
  const auto at = said.find(sign);
  co_return refuse(
      fmt::format("{} is a controller; {}", to_string(controller->endpoint()),
                  at == std::string::npos ? "use the address of a broker" : said.substr(at)));
}

}  // namespace cairn::cli
