// SPDX-License-Identifier: Apache-2.0
// cairn cluster can-stop: exit code 0 if the nodes may be stopped now, and 1 if not or unknown.
#include <algorithm>

#include <fmt/ranges.h>

#include <cairn/survey/stop_surveyor.hpp>

#include "cluster_commands.hpp"
#include "core/diagnosis.hpp"
#include "core/output.hpp"

namespace cairn::cli {
namespace {

using diagnosis::StopRisk;
using runtime::Task;

struct CanStopArguments {
  std::vector<std::int32_t> ids;
  std::vector<std::string> racks;
  double wait_seconds = 0;
  double down_seconds = 0;  // 0: a cluster that is down is never a reason for a yes
  bool ignores_unavoidable = false;
  bool all = false;
};

struct StopAnswer {
  std::set<BrokerId> nodes = {};
  std::vector<StopRisk> risks = {};
  Silent unchecked = {};
  bool is_cluster_down = false;  // for as long as --allow-if-down requires

  bool allows(const CanStopArguments& arguments) const {
    return is_cluster_down || std::ranges::all_of(risks, [&arguments](const StopRisk& risk) {
             return risk.is_unavoidable && arguments.ignores_unavoidable;
           });
  }
};

/// A misspelled name would stop nothing, and so get a yes. Fails with invalid_config.
Result<std::set<BrokerId>> chosen_nodes(const diagnosis::StopFacts& facts,
                                        const CanStopArguments& arguments) {
  const ClusterStatus& status = facts.status;
  std::set<BrokerId> known, chosen;
  std::map<std::string, std::vector<BrokerId>> racks;
  for (const auto* brokers : {&status.cluster.brokers, &status.cluster.fenced}) {
    for (const client::BrokerNode& broker : *brokers) {
      known.insert(broker.id);
      if (broker.rack) racks[*broker.rack].push_back(broker.id);
    }
  }
  if (status.quorum) {
    for (const auto* replicas : {&status.quorum->voters, &status.quorum->observers}) {
      for (const client::QuorumReplica& one : *replicas) known.insert(one.id);
    }
  }
  for (const std::int32_t id : arguments.ids) {
    if (!known.contains(BrokerId(id)) && why_state_is_unknown(facts).empty())
      return invalid(
          fmt::format("there is no node {}; the nodes are {}", id, fmt::join(known, ", ")));
    chosen.emplace(id);
  }
  for (const std::string& rack : arguments.racks) {
    const auto found = racks.find(rack);
    if (found == racks.end()) {
      return invalid(fmt::format("--rack: no broker is in the rack '{}'; see `cairn cluster info`",
                                 printable(rack)));
    }
    chosen.insert(found->second.begin(), found->second.end());
  }
  return chosen;
}

Task<Result<StopAnswer>> ask_can_stop(const CanStopArguments& arguments,
                                      survey::StopSurveyor& surveyor) {
  CO_TRY(const diagnosis::StopFacts facts, co_await surveyor.survey());
  StopAnswer answer{.unchecked = facts.status.silent};
  CO_TRY(answer.nodes, chosen_nodes(facts, arguments));
  answer.risks = diagnosis::stop_risks(facts, answer.nodes);
  co_return answer;
}

const char* remedy_for(const StopRisk& risk) {
  if (risk.kind == StopRisk::Kind::unknown_state)
    return "start the controllers that are down; `cairn doctor` shows what is missing";
  return risk.is_unavoidable
             ? "waiting does not help: add replicas or voters, move them, or accept the outage "
               "with --ignore-unavoidable"
             : "start the nodes that are down, free space on full disks, and wait with --wait; "
               "`cairn doctor` shows what is missing";
}

void print_stop_json(const StopAnswer& answer, const CanStopArguments& arguments) {
  Json json;
  const auto add_ids = [&json](const char* name, const auto& ids) {
    json.key(name).begin_array();
    for (const BrokerId id : ids) json.value(id.value());
    json.end_array();
  };
  json.begin_object().field("can_stop", answer.allows(arguments));
  json.field("cluster_down", answer.is_cluster_down);
  add_ids("nodes", answer.nodes);
  json.key("risks").begin_array();
  for (const StopRisk& risk : answer.risks) {
    json.begin_object().field("kind", to_string(risk.kind));
    if (risk.kind >= StopRisk::Kind::offline)
      json.field("topic", risk.partition.topic)
          .field("partition", risk.partition.partition.value());
    add_ids("remaining", risk.remaining);
    json.field("required", static_cast<std::int64_t>(risk.required));
    json.field("unavoidable", risk.is_unavoidable).field("what", describe(risk)).end_object();
  }
  Printer().line(json.end_array().end_object().text());
}

void print_stop_text(const StopAnswer& answer, const CanStopArguments& arguments) {
  constexpr std::size_t few = 10;
  if (answer.is_cluster_down)
    return say("yes: the cluster is down; all of its known addresses refuse connections\n");
  const bool allows = answer.allows(arguments);
  const std::string nodes = name_all("node", {answer.nodes.begin(), answer.nodes.end()});
  say("{}: {} {} be stopped now\n", allows ? "yes" : "NO", nodes, allows ? "may" : "should not");
  const std::size_t shown =
      arguments.all ? answer.risks.size() : std::min(answer.risks.size(), few);
  for (std::size_t i = 0; i < shown; ++i) say("  {}\n", describe(answer.risks[i]));
  if (shown < answer.risks.size())
    say("  and {} more: use --all to list them\n", answer.risks.size() - shown);
  if (allows) return;
  if (!answer.unchecked.empty()) say("{}\n", describe_silent(answer.unchecked));
  say("{}\n", remedy_for(answer.risks.front()));
}

Task<int> can_stop(Session& session, Globals globals, CanStopArguments arguments) {
  survey::StopSurveyor surveyor(session.shard, session.network, globals.client_options());
  runtime::Clock& clock = session.shard.clock();
  const Instant deadline = clock.now() + duration_of(arguments.wait_seconds);
  Progress progress(globals.errors_go_to_terminal);
  Instant down_since = clock.now();
  Result<StopAnswer> answer;
  for (;;) {
    answer = co_await ask_can_stop(arguments, surveyor);
    const ErrorCode code = code_of(answer);
    if (code == ErrorCode::invalid_config) co_return refuse(std::string(answer.error().message()));
    if (code == ErrorCode::cluster_authorization_failed ||
        code == ErrorCode::topic_authorization_failed)
      break;
    const bool is_down = diagnosis::is_cluster_down(surveyor.contacts());
    if (!is_down) down_since = clock.now();
    if (is_down && arguments.down_seconds > 0 &&
        clock.now() - down_since >= duration_of(arguments.down_seconds))
      answer = StopAnswer{.is_cluster_down = true};
    if ((answer && answer->allows(arguments)) || clock.now() >= deadline) break;
    progress.show(clock.now(), "waiting: " + (answer ? describe(answer->risks.front())
                                                     : std::string(answer.error().message())));
    if (co_await session.stop.wait_until(clock, clock.now() + std::chrono::milliseconds(250)))
      break;
  }
  progress.clear();
  if (!answer && arguments.down_seconds > 0 && surveyor.contacts().size() == 1) {
    fmt::print(stderr,
               "cairn: one address cannot show that the cluster is down; for --allow-if-down, "
               "list every broker in --bootstrap\n");
  }
  if (!answer) co_return report(globals, "check the nodes", answer.error());
  globals.json ? print_stop_json(*answer, arguments) : print_stop_text(*answer, arguments);
  co_return answer->allows(arguments) ? 0 : 1;
}

}  // namespace

void add_cluster_can_stop(CLI::App& cluster, Program& program) {
  auto arguments = std::make_shared<CanStopArguments>();
  auto* command = add_command(
      cluster, "can-stop",
      "Check that nodes can be stopped now without stopping writes or the quorum; exit code 0 if "
      "so, 1 if not or unknown",
      "cairn cluster can-stop 2 --wait 300\n  cairn cluster can-stop --rack eu-west-1a");
  command->add_option("ID", arguments->ids, "The node.id of each broker or controller")
      ->delimiter(',')
      ->check(not_negative);
  command
      ->add_option("--rack", arguments->racks,
                   "All brokers of this rack; dedicated controllers have none, so add their IDs")
      ->allow_extra_args(false);
  CLI::Option* const wait =
      command
          ->add_option("--wait", arguments->wait_seconds,
                       "Wait up to this many seconds for a yes; default: check once")
          ->check(not_negative);
  command->add_flag("--ignore-unavoidable", arguments->ignores_unavoidable,
                    "Accept an outage that no waiting prevents, as of a topic with one replica");
  command
      ->add_option("--allow-if-down", arguments->down_seconds,
                   "Say yes once all bootstrap addresses, at least two, and all known brokers have "
                   "refused connections for this many seconds; list every broker in --bootstrap")
      ->check(positive)
      ->needs(wait);
  command->add_flag("--all", arguments->all, "List all partitions, not only the first ten");
  add_json(*command, program);
  choose(*command, program, arguments, can_stop, [&program](const CanStopArguments& given) {
    if (given.ids.empty() && given.racks.empty())
      throw CLI::ValidationError("name the nodes by their IDs, or with --rack",
                                 CLI::ExitCodes::ValidationError);
    program.explains_itself = true;
    program.awaits_cluster = given.wait_seconds > 0;
  });
}

}  // namespace cairn::cli
