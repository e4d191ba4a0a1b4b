// SPDX-License-Identifier: Apache-2.0
// kafka-metadata-quorum
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/required.hpp>
#include <cairn/protocol/messages/describe_cluster.hpp>

#include "clients.hpp"
#include "columns.hpp"
#include "core/output.hpp"
#include "exceptions.hpp"
#include "node_storage.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using client::QuorumDescription;
using client::QuorumReplica;
using runtime::Task;

namespace {

constexpr Option quorum_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"bootstrap-controller", Takes::text, "Bootstrap controllers, instead of --bootstrap-server"},
    {"command-config", Takes::text,
     "Client properties file; add-controller: the new controller's configuration file"},
    {"status", Takes::nothing, "Show the leader, the voters and their lag"},
    {"replication", Takes::nothing, "Show the replication state of each voter and observer"},
    {"human-readable", Takes::nothing, "With --replication: times as \"17 ms ago\""},
    {"controller-id", Takes::integer, "remove-controller: its node.id", 'i'},
    {"controller-directory-id", Takes::text, "remove-controller: its directory.id", 'd'},
    {"dry-run", Takes::nothing, "Add, remove: show the change without applying it"},
};

std::string check_quorum(const Given& given) {
  const std::string& command = given.words().front();
  Rules rules(given);
  rules.demand(given.has("bootstrap-server") != given.has("bootstrap-controller"),
               "one of the arguments --bootstrap-server --bootstrap-controller is required");
  if (command == "remove-controller") {
    return rules.needs("controller-id").needs("controller-directory-id").complaint();
  }
  if (command == "add-controller") {
    rules.demand(given.has("command-config"),
                 "You must supply the configuration file of the controller you are adding when "
                 "using add-controller.");
    return rules.complaint();
  }
  rules.demand(
      given.has("status") != given.has("replication"),
      given.has("status")
          ? "Only one of --status or --replication should be specified with describe"
          : "One of --status or --replication must be specified with describe sub-command");
  rules.demand(!given.has("human-readable") || given.has("replication"),
               "The option --human-readable is only supported along with --replication");
  return rules.complaint();
}

std::string endpoint_text(const client::ControllerListener& listener) {
  return fmt::format("{}://{}", listener.name, to_string(listener.endpoint));
}

/// [{"id": 1, "directoryId": "...", "endpoints": ["CONTROLLER://host:9093"]}]
std::string nodes_text(const QuorumDescription& quorum,
                       const std::vector<QuorumReplica>& replicas) {
  std::vector<std::string> nodes;
  for (const auto& replica : replicas) {
    std::string node = fmt::format("{{\"id\": {}", replica.id);
    if (!replica.directory.is_zero()) {
      node += fmt::format(", \"directoryId\": \"{}\"", replica.directory);
    }
    std::vector<std::string> endpoints;
    const auto known = quorum.listeners.find(replica.id);
    for (std::size_t i = 0; known != quorum.listeners.end() && i < known->second.size(); i++) {
      endpoints.push_back(fmt::format("\"{}\"", endpoint_text(known->second[i])));
    }
    if (!endpoints.empty())
      node += fmt::format(", \"endpoints\": [{}]", fmt::join(endpoints, ", "));
    nodes.push_back(node + "}");
  }
  return fmt::format("[{}]", fmt::join(nodes, ", "));
}

void print_status(const std::string& cluster_id, const QuorumDescription& quorum) {
  const auto& voters = quorum.voters;
  const auto leader = std::ranges::find(voters, quorum.leader, &QuorumReplica::id);
  const auto last = std::ranges::min_element(voters, {}, &QuorumReplica::log_end);
  std::int64_t lag = 0;
  std::int64_t lag_ms = 0;
  if (leader != voters.end() && last != leader) {
    lag = leader->log_end - last->log_end;
    const bool known = leader->last_caught_up >= 0 && last->last_caught_up >= 0;
    lag_ms = known ? leader->last_caught_up - last->last_caught_up : -1;
  }
  Printer out;
  const auto line = [&](std::string_view name, const auto& value) {
    out.line(fmt::format("{:<24}{}", name, value));
  };
  line("ClusterId:", cluster_id);
  line("LeaderId:", quorum.leader);
  line("LeaderEpoch:", quorum.epoch);
  line("HighWatermark:", quorum.high_watermark);
  line("MaxFollowerLag:", lag);
  line("MaxFollowerLagTimeMs:", lag_ms);
  line("CurrentVoters:", nodes_text(quorum, voters));
  line("CurrentObservers:", nodes_text(quorum, quorum.observers));
}

void print_replication(const QuorumDescription& quorum, std::int64_t now, bool readable) {
  Columns table({{"NodeId", 0, true},
                 {"DirectoryId", 0, true},
                 {"LogEndOffset", 0, true},
                 {"Lag", 0, true},
                 {"LastFetchTimestamp", 0, true},
                 {"LastCaughtUpTimestamp", 0, true},
                 {"Status", 0, true},
                 {""}});
  const auto time = [&](std::int64_t at) {
    if (at < 0 || !readable) return fmt::to_string(at);
    return fmt::format("{} ms ago", std::max<std::int64_t>(now - at, 0));
  };
  const auto leader = std::ranges::find(quorum.voters, quorum.leader, &QuorumReplica::id);
  const Offset end = leader == quorum.voters.end() ? Offset(0) : leader->log_end;
  const auto add = [&](const QuorumReplica& replica, const char* status) {
    table.add({fmt::to_string(replica.id.value()), replica.directory.text(),
               fmt::to_string(replica.log_end.value()), fmt::to_string(end - replica.log_end),
               time(replica.last_fetch), time(replica.last_caught_up), status, ""});
  };
  if (leader != quorum.voters.end()) add(*leader, "Leader");
  for (const auto& voter : quorum.voters) {
    if (voter.id != quorum.leader) add(voter, "Follower");
  }
  for (const auto& observer : quorum.observers) add(observer, "Observer");
  say("{}", table.text('\t'));
}

/// Also works at a controller, which does not describe brokers.
Task<Result<std::string>> cluster_id_of(Admin& admin, bool of_controllers) {
  protocol::DescribeClusterRequest request;
  request.endpoint_type = of_controllers ? 2 : 1;
  auto& cluster = admin.cluster();
  CO_TRY(const auto response,
         co_await cluster.call_any(std::move(request), cluster.api_deadline()));
  co_return response.cluster_id;
}

Task<int> describe_quorum(Session& session, Admin& admin, Given given) {
  const auto quorum = co_await admin.describe_quorum();
  if (!quorum) co_return complain(exception_text(quorum.error().code));
  if (given.has("replication")) {
    print_replication(*quorum, to_timestamp(session.shard.clock().wall()),
                      given.has("human-readable"));
    co_return 0;
  }
  const auto id = co_await cluster_id_of(admin, given.has("bootstrap-controller"));
  if (!id) co_return complain(exception_text(id.error().code));
  print_status(*id, *quorum);
  co_return 0;
}

/// Returns 0, or prints the error and returns 1.
int conclude(const Result<client::Answered>& result) {
  if (!result) return complain(exception_text(result.error().code));
  if (result->error == ErrorCode::none) return 0;
  return complain(exception_text(result->error, result->message));
}

Task<int> remove_controller(Admin& admin, Given given) {
  const auto directory = Uuid::parse(given.text("controller-directory-id"));
  if (!directory) {
    co_return complain(fmt::format("Failed to parse --controller-directory-id: {}",
                                   given.text("controller-directory-id")));
  }
  const BrokerId id(static_cast<std::int32_t>(required(given.number("controller-id"))));
  const bool dry = given.has("dry-run");
  if (!dry && conclude(co_await admin.remove_voter(id, *directory)) != 0) co_return 1;
  say("{} KRaft controller {} with directory id {}\n", dry ? "DRY RUN of removing" : "Removed", id,
      *directory);
  co_return 0;
}

struct NewVoter {
  BrokerId id;
  DirectoryId directory;
  std::vector<client::ControllerListener> listeners;
};

/// Reads the new voter's identity from its configuration file (--command-config).
Task<Result<NewVoter>> new_voter(Session& session, std::string file) {
  CO_TRY(const auto server, co_await load_server(session, std::move(file)));
  if (!server.controller_role) {
    co_return invalid("process.roles did not contain 'controller' in configuration file.");
  }
  NewVoter voter{.id = server.node_id, .directory = {}, .listeners = controller_listeners(server)};
  const auto directories = co_await look_at_storage(session, server);
  for (const Storage& found : directories) {
    const bool known = found.path == server.metadata_log.dir && found.meta;
    if (known && found.meta->directory_id) voter.directory = *found.meta->directory_id;
  }
  if (voter.directory.is_zero()) {
    co_return invalid(fmt::format("No directory id found in {}", server.metadata_log.dir));
  }
  co_return voter;
}

Task<int> add_controller(Session& session, Admin& admin, Given given) {
  const auto voter = co_await new_voter(session, given.text("command-config"));
  if (!voter) co_return complain(voter.error());
  const bool dry = given.has("dry-run");
  if (!dry &&
      conclude(co_await admin.add_voter(voter->id, voter->directory, voter->listeners)) != 0) {
    co_return 1;
  }
  std::vector<std::string> endpoints;
  for (const auto& listener : voter->listeners) endpoints.push_back(endpoint_text(listener));
  say("{} controller {} with directory id {} and endpoints: {}\n",
      dry ? "DRY RUN of adding" : "Added", voter->id, voter->directory, fmt::join(endpoints, ", "));
  co_return 0;
}

Task<int> run_quorum_tool(Session& session, Admin& admin, Given given) {
  const std::string& command = given.words().front();
  if (command == "add-controller") co_return co_await add_controller(session, admin, given);
  if (command == "remove-controller") co_return co_await remove_controller(admin, given);
  co_return co_await describe_quorum(session, admin, given);
}

}  // namespace

const Tool metadata_quorum_tool{.name = "kafka-metadata-quorum",
                                .what = "shows and changes the quorum of controllers",
                                .instead = "cairn cluster quorum",
                                .commands = "describe|add-controller|remove-controller",
                                .options = quorum_options,
                                .main_class = "MetadataQuorumCommand",
                                .check = check_quorum,
                                .run_with_admin = run_quorum_tool};

}  // namespace cairn::cli::kafka
