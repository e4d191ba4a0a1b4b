// SPDX-License-Identifier: Apache-2.0
// kafka-reassign-partitions
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "clients.hpp"
#include "cluster/assignments.hpp"
#include "cluster/directory_moves.hpp"
#include "cluster/throttle.hpp"
#include "core/output.hpp"
#include "core/text_file.hpp"
#include "exceptions.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using runtime::Task;

namespace {

constexpr Option reassign_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"command-config", Takes::text, "Client properties file"},
    {"generate", Takes::nothing, "Propose an assignment of topics to the brokers of --broker-list"},
    {"execute", Takes::nothing, "Start the reassignments in --reassignment-json-file"},
    {"verify", Takes::nothing,
     "Show the status of the reassignments; remove throttles once all are complete"},
    {"cancel", Takes::nothing, "Cancel the reassignments and keep the original replicas"},
    {"list", Takes::nothing, "List the reassignments in progress"},
    {"reassignment-json-file", Takes::text,
     R"({"partitions":[{"topic":"orders","partition":0,"replicas":[1,2]}],"version":1})"},
    {"topics-to-move-json-file", Takes::text, R"({"topics":[{"topic":"orders"}],"version":1})"},
    {"broker-list", Takes::text, "The brokers of --generate: 1,2,3"},
    {"disable-rack-aware", Takes::nothing, "Generate: ignore racks"},
    {"throttle", Takes::number, "Execute: limit replication to this many bytes per second"},
    {"preserve-throttles", Takes::nothing, "Verify, cancel: do not remove throttles"},
    {"additional", Takes::nothing, "Execute: proceed even if other reassignments are in progress"},
    {"timeout", Takes::number, "Timeout in milliseconds"},
    {"replica-alter-log-dirs-throttle", Takes::number,
     "Execute: limit moves between log directories to this many bytes per second"},
    {"disallow-replication-factor-change", Takes::nothing,
     "Execute: fail if the replication factor of a partition would change"},
};

std::string check_reassign(const Given& given) {
  const auto actions = {"generate", "execute", "verify", "cancel", "list"};
  Rules rules(given);
  rules.demand(
      std::ranges::count_if(actions, [&](const char* action) { return given.has(action); }) == 1,
      "Command must include exactly one action: --generate, --execute, --verify, --cancel, --list");
  rules.demand(given.has("bootstrap-server"), "Please specify --bootstrap-server");
  if (given.has("generate")) rules.needs("topics-to-move-json-file").needs("broker-list");
  if (given.has("execute") || given.has("verify") || given.has("cancel")) {
    rules.needs("reassignment-json-file");
  }
  return rules.complaint();
}

Result<std::vector<std::string>> read_topics(std::string_view text) {
  const auto json = nlohmann::json::parse(text, nullptr, false);
  const bool good = !json.is_discarded() && json.is_object() && json.contains("topics") &&
                    json["topics"].is_array() && !json["topics"].empty();
  if (!good) return invalid("expected {\"topics\":[{\"topic\":\"name\"}],\"version\":1}");
  std::vector<std::string> topics;
  for (const auto& entry : json["topics"]) {
    const bool named = entry.is_object() && entry.contains("topic") && entry["topic"].is_string();
    if (!named) return invalid(fmt::format("expected a topic, found {}", entry.dump()));
    topics.push_back(entry["topic"].get<std::string>());
  }
  return topics;
}

/// Formats a plan as Kafka's tool does, with "any" as the log directory of each replica.
std::string plan_text(const Plan& plan) {
  std::vector<std::string> partitions;
  for (const auto& [id, replicas] : plan) {
    const std::vector<std::string> directories(replicas.size(), "\"any\"");
    partitions.push_back(
        fmt::format(R"({{"topic":"{}","partition":{},"replicas":[{}],"log_dirs":[{}]}})", id.topic,
                    id.partition, fmt::join(replicas, ","), fmt::join(directories, ",")));
  }
  return fmt::format(R"({{"version":1,"partitions":[{}]}})", fmt::join(partitions, ","));
}

/// The current replicas of all partitions of the topics.
Task<Result<Plan>> current_places(Admin& admin, std::vector<std::string> topics) {
  const auto described = co_await admin.describe_topics(std::move(topics));
  if (!described) co_return invalid(exception_text(described.error().code));
  for (const auto& topic : *described) {
    if (topic.error != ErrorCode::none) {
      co_return invalid(
          exception_text(topic.error, fmt::format("Topic {} not found.", topic.name)));
    }
  }
  co_return replicas_of(*described);
}

template <class Places>
std::string names_of_partitions(const Places& places) {
  std::vector<std::string> names;
  for (const auto& [id, value] : places) names.push_back(fmt::format("{}", id));
  return fmt::format("{}", fmt::join(names, ","));
}

Task<Result<>> propose(Session& session, Admin& admin, Given given) {
  CO_TRY(const auto text, co_await read_text_file(session, given.text("topics-to-move-json-file")));
  CO_TRY(auto topics, read_topics(text));
  const auto brokers = read_broker_ids(given.text("broker-list"));
  if (!brokers) co_return invalid("--broker-list: expected broker ids, each once, as 1,2,3");
  const auto cluster = co_await admin.describe_cluster();
  if (!cluster) co_return invalid(exception_text(cluster.error().code));
  std::vector<SpreadTarget> targets;
  for (const auto id : *brokers) {
    const auto found = std::ranges::find(cluster->brokers, id, &client::BrokerNode::id);
    if (found == cluster->brokers.end()) co_return invalid(fmt::format("Unknown broker id {}", id));
    targets.push_back({id, given.has("disable-rack-aware") ? std::nullopt : found->rack});
  }
  CO_TRY(const auto now, co_await current_places(admin, topics));
  const auto proposed = plan_spread(now, std::move(targets), std::nullopt);
  if (!proposed) {
    co_return invalid(fmt::format("Replication factor: {} larger than available brokers: {}.",
                                  proposed.error().replicas, brokers->size()));
  }
  say("Current partition replica assignment\n{}\n\nProposed partition reassignment "
      "configuration\n{}\n",
      plan_text(now), plan_text(*proposed));
  co_return Result<>{};
}

/// The current replicas of the plan's partitions.
Task<Result<Plan>> places_before(Admin& admin, Given given, const Plan& plan) {
  auto all = co_await current_places(admin, topics_of(plan));
  if (!all) co_return all;
  Plan before;
  for (const auto& [id, replicas] : plan) {
    const auto found = all->find(id);
    if (found == all->end()) co_return invalid(fmt::format("Unable to find partition: {}", id));
    if (given.has("disallow-replication-factor-change") &&
        found->second.size() != replicas.size()) {
      co_return invalid(fmt::format("{} would have {} replicas instead of {}", id, replicas.size(),
                                    found->second.size()));
    }
    before.insert(*found);
  }
  co_return before;
}

Task<Result<>> move_to_directories(Admin& admin, PlannedDirectories directories) {
  const Result<> started = co_await start_directory_moves(admin, directories);
  if (!started) co_return invalid(exception_text(started.error().code, started.error().message()));
  for (const auto& [replica, path] : directories) {
    say("Successfully started moving log directory to {} for replica {} with broker {} \n", path,
        replica.of, replica.broker);
  }
  co_return Result<>{};
}

std::string directory_status(const PlannedReplica& replica, const std::string& wanted,
                             const ReplicaDirectory& now) {
  const std::string subject = fmt::format("Partition {} on broker {}", replica.of, replica.broker);
  const std::string move = fmt::format("Reassignment of replica {}-{}", replica.of, replica.broker);
  if (now.current.empty()) return subject + " is not found in any live log dir.";
  if (now.future == wanted) return move + " is still in progress.";
  if (!now.future.empty()) {
    return fmt::format("{} is being moved to log dir {} instead of {}.", subject, now.future,
                       wanted);
  }
  if (now.current == wanted) return move + " completed successfully.";
  return fmt::format("{} is not being moved from log dir {} to {}.", subject, now.current, wanted);
}

Task<Result<>> execute(Admin& admin, Given given, ReassignmentFile file) {
  const Plan& plan = file.plan;
  const auto under_way = co_await admin.list_reassignments();
  if (!under_way) co_return invalid(exception_text(under_way.error().code));
  if (!under_way->empty() && !given.has("additional")) {
    co_return invalid(
        "Cannot execute because there is an existing partition assignment.  Use --additional to "
        "override this and create a new partition assignment in addition to the existing one.");
  }
  CO_TRY(const auto before, co_await places_before(admin, given, plan));
  say("Current partition replica assignment\n\n{}\n\nSave this to use as the "
      "--reassignment-json-file option during rollback\n",
      plan_text(before));
  if (const auto rate = given.number("throttle"); rate && *rate >= 0) {
    say("Warning: You must run --verify periodically, until the reassignment completes, to ensure "
        "the throttle is removed.\n");
    const auto throttled = co_await throttle_moves(admin, before, plan, *under_way, *rate);
    if (!throttled) co_return invalid(exception_text(throttled.error().code));
    say("The inter-broker throttle limit was set to {} B/s\n", *rate);
  }
  if (const auto rate = given.number("replica-alter-log-dirs-throttle"); rate && *rate >= 0) {
    const auto throttled = co_await throttle_directory_moves(admin, file.directories, *rate);
    if (!throttled) co_return invalid(exception_text(throttled.error().code));
    say("The replica-alter-dir throttle limit was set to {} B/s\n", *rate);
  }
  const auto results = co_await start_reassignments(admin, plan);
  if (!results) co_return invalid(exception_text(results.error().code));
  std::string errors;
  for (const auto& [id, result] : *results) {
    if (result.error != ErrorCode::none) errors += fmt::format("\n{}: {}", id, result.message);
  }
  if (!errors.empty()) co_return invalid("Error reassigning partition(s):" + errors);
  say("Successfully started partition reassignment{} for {}\n", plan.size() == 1 ? "" : "s",
      names_of_partitions(plan));
  co_return co_await move_to_directories(admin, file.directories);
}

Task<Result<>> clear(Admin& admin, const Plan& plan) {
  const auto topics = topics_of(plan);
  const auto cluster = co_await admin.describe_cluster();
  if (!cluster) co_return invalid(exception_text(cluster.error().code));
  std::vector<BrokerId> brokers;
  for (const auto& broker : cluster->brokers) brokers.push_back(broker.id);
  say("Clearing broker-level throttles on broker{} {}\nClearing topic-level throttles on topic{} "
      "{}\n",
      brokers.size() == 1 ? "" : "s", fmt::join(brokers, ","), topics.size() == 1 ? "" : "s",
      fmt::join(topics, ","));
  const auto cleared = co_await clear_throttles(admin, topics);
  if (!cleared) co_return invalid(exception_text(cleared.error().code));
  co_return Result<>{};
}

Task<Result<>> verify(Admin& admin, Given given, ReassignmentFile file) {
  const Plan& plan = file.plan;
  const auto directories = co_await find_directories(admin, file.directories);
  if (!directories) co_return invalid(exception_text(directories.error().code));
  const auto under_way = co_await admin.list_reassignments();
  if (!under_way) co_return invalid(exception_text(under_way.error().code));
  const auto now = co_await admin.describe_topics(topics_of(plan));
  if (!now) co_return invalid(exception_text(now.error().code));
  Plan places = replicas_of(*now);
  Printer out;
  out.line("Status of partition reassignment:");
  for (const auto& [id, wanted] : plan) {
    if (under_way->contains(id)) {
      out.line(fmt::format("Reassignment of partition {} is still in progress.", id));
    } else if (places[id] == wanted) {
      out.line(fmt::format("Reassignment of partition {} is completed.", id));
    } else {
      out.line(
          fmt::format("There is no active reassignment of partition {}, but replica set is {} "
                      "rather than {}.",
                      id, fmt::join(places[id], ","), fmt::join(wanted, ",")));
    }
  }
  bool is_moving = !under_way->empty();
  for (const auto& [replica, found] : *directories) {
    out.line(directory_status(replica, file.directories[replica], found));
    is_moving = is_moving || !found.future.empty();
  }
  if (directories->empty()) out.line("");
  out.flush();
  if (is_moving || given.has("preserve-throttles")) co_return Result<>{};
  co_return co_await clear(admin, plan);
}

Task<Result<>> cancel(Admin& admin, Given given, ReassignmentFile file) {
  const Plan& plan = file.plan;
  const auto under_way = co_await admin.list_reassignments();
  if (!under_way) co_return invalid(exception_text(under_way.error().code));
  Plan active = plan;
  std::erase_if(active, [&](const auto& entry) { return !under_way->contains(entry.first); });
  if (active.empty()) {
    say("None of the specified partition reassignments are active.\n");
  } else {
    const auto results = co_await cancel_reassignments(admin, active);
    if (!results) co_return invalid(exception_text(results.error().code));
    for (const auto& [id, result] : *results) {
      if (result.error == ErrorCode::none) continue;
      co_return invalid(
          fmt::format("Error cancelling partition reassignment for:\n{}: {}", id, result.message));
    }
    say("Successfully cancelled partition reassignment{} for: {}\n", active.size() == 1 ? "" : "s",
        names_of_partitions(active));
  }
  const auto directories = co_await find_directories(admin, file.directories);
  if (!directories) co_return invalid(exception_text(directories.error().code));
  PlannedDirectories back;
  for (const auto& [replica, found] : *directories) {
    if (!found.future.empty()) back[replica] = found.current;
  }
  CO_TRY(co_await move_to_directories(admin, std::move(back)));
  if (given.has("preserve-throttles")) co_return Result<>{};
  co_return co_await clear(admin, plan);
}

Task<Result<>> list_under_way(Admin& admin) {
  const auto moves = co_await admin.list_reassignments();
  if (!moves) co_return invalid(exception_text(moves.error().code));
  Printer out;
  out.line(moves->empty() ? "No partition reassignments found."
                          : "Current partition reassignments:");
  const auto part = [](const char* name, const std::vector<BrokerId>& ids) {
    return ids.empty() ? "" : fmt::format(" {}: {}.", name, fmt::join(ids, ","));
  };
  for (const auto& [id, move] : *moves) {
    out.line(fmt::format("{}:{}{}{}", id, part("replicas", move.replicas),
                         part("adding", move.adding), part("removing", move.removing)));
  }
  co_return Result<>{};
}

Task<Result<>> reassign(Session& session, Admin& admin, Given given) {
  if (given.has("list")) co_return co_await list_under_way(admin);
  if (given.has("generate")) co_return co_await propose(session, admin, given);
  const std::string file = given.text("reassignment-json-file");
  CO_TRY(const auto text, co_await read_text_file(session, file));
  const auto plan = read_reassignment(text);
  if (!plan) co_return invalid(fmt::format("{}: {}", file, plan.error()));
  if (given.has("execute")) co_return co_await execute(admin, given, *plan);
  if (given.has("verify")) co_return co_await verify(admin, given, *plan);
  co_return co_await cancel(admin, given, *plan);
}

Task<int> run_reassign_tool(Session& session, Admin& admin, Given given) {
  const auto done = co_await reassign(session, admin, std::move(given));
  if (done) co_return 0;
  say("{}\n", done.error().message());  // Kafka's tool uses standard output too
  co_return 1;
}

}  // namespace

const Tool reassign_partitions_tool{.name = "kafka-reassign-partitions",
                                    .what = "moves replicas between brokers",
                                    .instead = "cairn cluster reassign",
                                    .options = reassign_options,
                                    .main_class = "ReassignPartitionsCommand",
                                    .check = check_reassign,
                                    .run_with_admin = run_reassign_tool};

}  // namespace cairn::cli::kafka
