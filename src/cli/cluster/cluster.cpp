// SPDX-License-Identifier: Apache-2.0
// cairn cluster info. Each other subcommand has a file of its own.
#include <fmt/format.h>

#include <cairn/client/admin.hpp>
#include <cairn/diagnosis/partition_verdict.hpp>
#include <cairn/survey/surveyor.hpp>

#include "cluster_commands.hpp"
#include "core/diagnosis.hpp"
#include "core/output.hpp"
#include "core/program.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using runtime::Task;

/// The number of partitions that a broker leads, and of replicas that it hosts.
struct Share {
  int leads = 0;
  int holds = 0;
};

struct Controller {
  BrokerId id = no_broker;
  std::string why_unknown;  // if set, brokers, leaders and replicas may be stale
};

/// Returns the quorum leader, because a KRaft broker reports an arbitrary live broker as the
/// controller. A ZooKeeper cluster has no quorum, and `named` is its controller.
Task<Controller> active_controller(Session& session, Globals globals, BrokerId named) {
  globals.timeout_seconds = std::min(globals.timeout_seconds, leader_timeout_seconds);
  Admin admin(session.shard, session.network, globals.client_options());
  const auto quorum = co_await admin.describe_quorum_as_known();
  co_await admin.stop();
  if (quorum) co_return Controller{quorum->leader, quorum->why_leaderless};
  if (quorum.error().code == ErrorCode::unsupported_version) co_return Controller{named, ""};
  co_return Controller{no_broker, "no response from the controller quorum leader"};
}

struct Overview {
  client::ClusterDescription cluster;
  std::int64_t topics = 0;
  std::int64_t partitions = 0;
  std::int64_t leaderless = 0;
  std::int64_t under_replicated = 0;
  std::map<BrokerId, Share> shares;
  Controller controller;
  Silent silent;  // looked for only if the controller is unknown
};

bool has_replicas_outside_isr(const ClusterStatus& status) {
  return std::ranges::any_of(status.topics, [](const client::TopicMetadata& topic) {
    return std::ranges::any_of(
        topic.partitions, [](const auto& one) { return one.isr.size() < one.replicas.size(); });
  });
}

void count(const ClusterStatus& status, Overview& out) {
  out.topics = std::ssize(status.topics);
  for (const auto& topic : status.topics) {
    for (const auto& partition : topic.partitions) {
      out.partitions++;
      const auto verdict = diagnosis::verdict_of(status, status.storage, topic.name, partition);
      out.leaderless += verdict.condition == diagnosis::Condition::offline ? 1 : 0;
      out.under_replicated += verdict.missing.empty() ? 0 : 1;
      out.shares[partition.leader].leads++;
      for (const auto replica : partition.replicas) out.shares[replica].holds++;
    }
  }
}

std::string overview_as_json(Overview& seen) {
  Json json;
  json.begin_object().field("cluster_id", seen.cluster.cluster_id);
  json.field("controller", seen.controller.id.value());
  json.field("topics", seen.topics).field("partitions", seen.partitions);
  json.field("leaderless", seen.leaderless).field("under_replicated", seen.under_replicated);
  json.field("as_last_known", !seen.controller.why_unknown.empty());
  json.key("brokers").begin_array();
  const auto add = [&](const client::BrokerNode& broker, bool fenced) {
    const Share share = seen.shares[broker.id];
    json.begin_object().field("id", broker.id.value()).field("host", broker.endpoint.host);
    json.field("port", std::int64_t{broker.endpoint.port}).key("rack");
    broker.rack ? json.value(*broker.rack) : json.null();
    json.field("fenced", fenced).field("silent", seen.silent.contains(broker.id));
    json.field("leads", share.leads).field("replicas", share.holds).end_object();
  };
  for (const auto& broker : seen.cluster.brokers) add(broker, false);
  for (const auto& broker : seen.cluster.fenced) add(broker, true);
  return std::move(json.end_array().end_object().text()) + '\n';
}

std::string overview_as_text(Overview& seen) {
  Table table({">BROKER", "ADDRESS", "RACK", "STATE", ">LEADS", ">REPLICAS"});
  const auto add = [&](const client::BrokerNode& broker, const char* state) {
    const Share share = seen.shares[broker.id];
    table.add({fmt::to_string(broker.id.value()), to_string(broker.endpoint),
               broker.rack.value_or("-"), seen.silent.contains(broker.id) ? "silent" : state,
               fmt::to_string(share.leads), fmt::to_string(share.holds)});
  };
  for (const auto& broker : seen.cluster.brokers) add(broker, "running");
  for (const auto& broker : seen.cluster.fenced) add(broker, "fenced");
  const auto& [controller, why_unknown] = seen.controller;
  const auto if_any = [](const char* what, std::int64_t number) {
    return number > 0 ? fmt::format("  {} {}", what, number) : "";
  };
  std::string text = fmt::format(
      "cluster {}  controller {}  topics {}  partitions {}{}{}\n", seen.cluster.cluster_id,
      controller == no_broker ? "unknown" : fmt::to_string(controller.value()), seen.topics,
      seen.partitions, if_any("without leader", seen.leaderless),
      if_any("under-replicated", seen.under_replicated));
  if (!why_unknown.empty()) {
    text += why_unknown +
            "\nThe table shows the last known state; brokers marked silent are unreachable now:\n";
  }
  return text + table.text();
}

Task<int> info(Session& session, Globals globals, NoArguments /*arguments*/, Admin& admin) {
  auto cluster = co_await admin.describe_cluster();
  if (!cluster) co_return report(globals, "describe the cluster", cluster.error());
  auto topics = co_await admin.list_topics();
  if (!topics) co_return report(globals, "list topics", topics.error());
  ClusterStatus status;
  status.topics = *std::move(topics);
  Overview seen;
  seen.cluster = *std::move(cluster);
  seen.controller = co_await active_controller(session, globals, seen.cluster.controller);
  if (!seen.controller.why_unknown.empty()) {
    seen.silent = co_await find_silent(session, globals, seen.cluster.brokers);
  } else if (has_replicas_outside_isr(status)) {
    auto moves = co_await survey::query_reassignments(admin);
    if (moves) status.moves = *std::move(moves);
  }
  count(status, seen);
  Printer out(globals.json ? overview_as_json(seen) : overview_as_text(seen));
  co_return 0;
}

}  // namespace

void add_cluster(CLI::App& app, Program& program) {
  auto* cluster =
      add_command(app, "cluster",
                  "Inspect the cluster, reassign partitions, elect leaders and manage controllers",
                  "cairn cluster health");
  cluster->require_subcommand(1);
  auto* command =
      add_command(*cluster, "info",
                  "Show the cluster ID, the active controller, the brokers and partition counts",
                  "cairn cluster info");
  add_json(*command, program);
  command->callback([&program] {
    program.explains_itself = true;
    program.chosen = [&program](Session& session) {
      return run_action(session, program.globals, NoArguments{}, std::function(info));
    };
  });
  add_cluster_health(*cluster, program);
  add_cluster_can_stop(*cluster, program);
  add_cluster_quorum(*cluster, program);
  add_cluster_balance(*cluster, program);
  add_cluster_decommission(*cluster, program);
  add_cluster_reassign(*cluster, program);
  add_cluster_elect(*cluster, program);
  add_cluster_controllers(*cluster, program);
  add_cluster_unregister(*cluster, program);
}

}  // namespace cairn::cli
