// SPDX-License-Identifier: Apache-2.0
// cairn cluster reassign: starts, lists, cancels and awaits moves of replicas.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/survey/surveyor.hpp>

#include "cluster_commands.hpp"
#include "core/output.hpp"
#include "directory_moves.hpp"
#include "reassign_plan.hpp"
#include "reassign_wait.hpp"
#include "throttle.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using runtime::Task;

void add_brokers(Json& json, const char* name, const std::vector<BrokerId>& brokers) {
  json.key(name).begin_array();
  for (const auto broker : brokers) json.value(broker.value());
  json.end_array();
}

Task<int> list_moves(Admin& admin, const Globals& globals, const std::vector<std::string>& topics) {
  auto moves = co_await admin.list_reassignments();
  if (!moves) co_return report(globals, "list the reassignments in progress", moves.error());
  std::erase_if(*moves, [&topics](const auto& move) {
    return !topics.empty() && std::ranges::count(topics, move.first.topic) == 0;
  });
  Table table({"TOPIC", ">PARTITION", "REPLICAS", "ADDING", "REMOVING"});
  Json json;
  json.begin_array();
  for (const auto& [id, move] : *moves) {
    table.add({id.topic, fmt::to_string(id.partition.value()), with_commas(move.replicas),
               with_commas(move.adding), with_commas(move.removing)});
    json.begin_object().field("topic", id.topic).field("partition", id.partition.value());
    add_brokers(json, "replicas", move.replicas);
    add_brokers(json, "adding", move.adding);
    add_brokers(json, "removing", move.removing);
    json.end_object();
  }
  json.end_array();
  Printer out;
  if (globals.json) {
    out.line(json.text());
  } else {
    out.buffer() = table.empty() ? "no reassignment is in progress\n" : table.text();
  }
  co_return 0;
}

/// Says what was refused; the partitions that were not.
std::pair<Plan, int> accepted(const Plan& asked, const client::PartitionAnswers& answers,
                              const std::string& doing) {
  Plan done;
  int code = 0;
  for (const auto& [id, replicas] : asked) {
    const auto answer = answers.find(id);
    if (answer == answers.end()) {
      code = report(doing + fmt::format("{}", id), ErrorCode::unknown_server_error,
                    "the response does not include this partition");
    } else if (answer->second.error != ErrorCode::none) {
      code = report(doing + fmt::format("{}", id), answer->second.error, answer->second.message);
    } else {
      done.emplace(id, replicas);
    }
  }
  return {std::move(done), code};
}

/// A cancellation removes the new replicas, also those that stand in for an old one that is down.
/// Finds none if the topics cannot be described.
Task<std::vector<TopicPartition>> find_needed_copies(Admin& admin, const Plan& chosen,
                                                     const Reassignments& moves) {
  std::vector<TopicPartition> needed;
  const auto topics = co_await admin.describe_topics(topics_of(chosen));
  const auto min_isr = co_await survey::query_min_isr(admin.cluster(), topics_of(chosen));
  if (!topics || !min_isr) co_return needed;
  for (const client::TopicMetadata& topic : *topics) {
    for (const client::PartitionMetadata& partition : topic.partitions) {
      const TopicPartition id{topic.name, partition.index};
      if (!chosen.contains(id) || !min_isr->contains(topic.name)) continue;
      const auto& move = moves.at(id);
      const auto staying = std::ranges::count_if(partition.isr, [&move](BrokerId one) {
        return std::ranges::count(move.adding, one) == 0;
      });
      const auto required = std::min<std::ptrdiff_t>(
          min_isr->at(topic.name), std::ssize(move.replicas) - std::ssize(move.adding));
      if (staying < required && std::ssize(partition.isr) >= required) needed.push_back(id);
    }
  }
  co_return needed;
}

Task<int> cancel_moves(Admin& admin, const Globals& globals, const ReassignArguments& arguments) {
  const auto moves = co_await admin.list_reassignments();
  if (!moves) co_return report(globals, "list the reassignments in progress", moves.error());
  Plan chosen;
  for (const auto& [id, move] : *moves) {
    const bool topic =
        arguments.topics.empty() || std::ranges::count(arguments.topics, id.topic) > 0;
    const bool partition = arguments.partitions.empty() ||
                           std::ranges::count(arguments.partitions, id.partition.value()) > 0;
    if (!topic || !partition) continue;
    chosen.emplace(id, move.replicas);
  }
  std::vector<TopicPartition> needed;
  if (!chosen.empty()) needed = co_await find_needed_copies(admin, chosen, *moves);
  if (!needed.empty()) {
    fmt::print(stderr,
               "cairn: warning: without the new replicas, acks=all writes to {} fail until the old "
               "ones are in sync again\n",
               fmt::join(needed, ", "));
  }
  client::PartitionAnswers answers;
  if (!chosen.empty() && !arguments.dry_run) {
    auto answered = co_await cancel_reassignments(admin, chosen);
    if (!answered) co_return report(globals, "cancel the reassignments", answered.error());
    answers = *std::move(answered);
  }
  const auto [done, code] = arguments.dry_run
                                ? std::pair(chosen, 0)
                                : accepted(chosen, answers, "cancel the reassignment of ");
  Printer out;
  if (globals.json) {
    out.line(write_reassignment(done));
  } else {
    for (const auto& [id, replicas] : done) {
      out.line(fmt::format("{} the reassignment of {}",
                           arguments.dry_run ? "would cancel" : "cancelled", id));
    }
    if (chosen.empty()) out.line("nothing to cancel: no matching reassignment is in progress");
  }
  co_return code;
}

void print_moves(const Globals& globals, const Moves& moves, const Plan& done) {
  Printer out;
  if (globals.json) {
    out.line(write_reassignment(done));
    return;
  }
  Table table({"TOPIC", ">PARTITION", "FROM", "TO"});
  for (const auto& [id, replicas] : done) {
    const auto from = moves.from.find(id);
    table.add({id.topic, fmt::to_string(id.partition.value()),
               from == moves.from.end() ? "-" : with_commas(from->second), with_commas(replicas)});
  }
  if (!table.empty()) out.buffer() = table.text();
}

Task<int> move_directories(const Globals& globals, Admin& admin, const ReassignArguments& arguments,
                           const PlannedDirectories& directories) {
  if (!arguments.dry_run && arguments.bytes_per_second > 0 && !directories.empty()) {
    const Result<> throttled =
        co_await throttle_directory_moves(admin, directories, arguments.bytes_per_second);
    if (!throttled) co_return report(globals, "set the replication throttle", throttled.error());
  }
  if (!arguments.dry_run) {
    const Result<> started = co_await start_directory_moves(admin, directories);
    if (!started) co_return report(globals, "move replicas to their directories", started.error());
  }
  for (const auto& [replica, path] : directories) {
    if (globals.json) break;
    say("{} {} on broker {} to {}\n", arguments.dry_run ? "would move" : "moving", replica.of,
        replica.broker, path);
  }
  co_return 0;
}

Task<int> finish_directories(Session& session, const Globals& globals, Admin& admin,
                             const ReassignArguments& arguments,
                             const PlannedDirectories& directories) {
  if (arguments.dry_run || directories.empty()) co_return 0;
  const bool throttles = arguments.bytes_per_second > 0;
  Result<> done;
  if (arguments.wait) done = co_await await_directories(session, admin, directories);
  if (throttles && arguments.wait && done) {
    done = co_await release_directory_throttle(admin);
  } else if (throttles) {
    fmt::print(stderr,
               "cairn: moves between directories stay throttled until you run `cairn cluster "
               "reassign --unthrottle`\n");
  }
  co_return done ? 0 : report(globals, "move replicas to their directories", done.error());
}

Task<int> move_replicas(Session& session, const Globals& globals, Admin& admin,
                        const ReassignArguments& arguments, const Moves& moves) {
  if (arguments.dry_run || moves.to.empty()) {
    print_moves(globals, moves, moves.to);
    co_return co_await move_directories(globals, admin, arguments, moves.directories);
  }
  const bool throttles = arguments.bytes_per_second > 0;
  if (throttles) {  // before anything moves
    const auto throttled = co_await throttle_moves(admin, moves.from, moves.to, moves.others,
                                                   arguments.bytes_per_second);
    if (!throttled) co_return report(globals, "set the replication throttle", throttled.error());
  }
  const auto answers = co_await start_reassignments(admin, moves.to);
  if (!answers) co_return report(globals, "start the reassignments", answers.error());
  auto [started, code] = accepted(moves.to, *answers, "reassign ");
  print_moves(globals, moves, started);
  if (code == 0) code = co_await move_directories(globals, admin, arguments, moves.directories);
  if (!arguments.wait || started.empty()) {
    if (throttles && !globals.json) {
      say("the throttle remains in effect until you run `cairn cluster reassign --unthrottle`\n");
    }
    co_return code;
  }
  const int arrival = co_await await_arrival(session, globals, admin, started);
  if (arrival == 0 && !globals.json) say("reassigned {} partitions\n", started.size());
  if (throttles && arrival != 0) {
    fmt::print(stderr,
               "cairn: the throttle remains in effect until you run `cairn cluster reassign "
               "--unthrottle`\n");
  }
  if (throttles && arrival == 0) {
    const auto is_free = co_await release_throttles(admin, topics_of(moves.to));
    if (!is_free) co_return report(globals, "remove the replication throttle", is_free.error());
    if (!*is_free && !globals.json) {
      say("the throttle remains in effect for other reassignments, until you run `cairn cluster "
          "reassign --unthrottle`\n");
    }
  }
  co_return code != 0 ? code : arrival;
}

Task<int> move(Session& session, const Globals& globals, Admin& admin,
               const ReassignArguments& arguments) {
  const auto plan = co_await plan_moves(session, globals, admin, arguments);
  if (!plan) co_return plan.error();
  if (plan->to.empty() && plan->directories.empty() && !globals.json) {
    say("nothing to reassign: all replicas are already on the requested brokers\n");
    co_return 0;
  }
  const int code = co_await move_replicas(session, globals, admin, arguments, *plan);
  if (code != 0) co_return code;
  co_return co_await finish_directories(session, globals, admin, arguments, plan->directories);
}

/// Moves that go on are as fast then as they can be.
Task<int> unthrottle(Admin& admin, const Globals& globals, const ReassignArguments& arguments) {
  if (arguments.dry_run) {
    if (!globals.json) say("would remove all replication throttles\n");
    co_return 0;
  }
  const auto topics = co_await admin.list_topics();
  if (!topics) co_return report(globals, "list topics", topics.error());
  std::vector<std::string> names;
  for (const auto& topic : *topics) names.push_back(topic.name);
  const auto cleared = co_await clear_throttles(admin, std::move(names));
  if (!cleared) co_return report(globals, "remove the replication throttle", cleared.error());
  if (!globals.json) say("removed all replication throttles\n");
  co_return 0;
}

Task<int> reassign(Session& session, Globals globals, ReassignArguments arguments, Admin& admin) {
  if (arguments.list) co_return co_await list_moves(admin, globals, arguments.topics);
  if (arguments.cancel) co_return co_await cancel_moves(admin, globals, arguments);
  if (arguments.unthrottle) co_return co_await unthrottle(admin, globals, arguments);
  co_return co_await move(session, globals, admin, arguments);
}

/// The options that must stand together; a mistake is thrown, as CLI11 has it.
void check(const ReassignArguments& arguments) {
  const int ways = arguments.list + arguments.cancel + arguments.unthrottle +
                   !arguments.file.empty() + !arguments.replicas.empty() + arguments.spreads();
  if (ways != 1) {
    throw CLI::ValidationError("reassign",
                               "specify one of --replicas, --brokers, --replication-factor, "
                               "--file, --list, --cancel, --unthrottle");
  }
  const bool by_hand = !arguments.replicas.empty();
  if (by_hand && (arguments.topics.size() != 1 || arguments.partitions.empty())) {
    throw CLI::ValidationError("--replicas",
                               "requires exactly one --topic and at least one --partition");
  }
  if (arguments.spreads() && arguments.topics.empty() != arguments.all) {
    throw CLI::ValidationError("--brokers, --replication-factor",
                               "require either --topic or --all");
  }
  const bool takes_topics = by_hand || arguments.spreads() || arguments.cancel || arguments.list;
  if (!takes_topics && !arguments.topics.empty()) {
    throw CLI::ValidationError("--topic", "has no effect with --file or --unthrottle");
  }
  if (arguments.wait && (arguments.list || arguments.unthrottle)) {
    throw CLI::ValidationError("--wait", "has no effect with --list or --unthrottle");
  }
  if (!arguments.partitions.empty() && !by_hand && !arguments.cancel) {
    throw CLI::ValidationError("--partition", "requires --replicas or --cancel");
  }
  if (!arguments.partitions.empty() && arguments.topics.size() != 1) {
    throw CLI::ValidationError("--partition", "requires exactly one --topic");
  }
}

}  // namespace

void add_cluster_reassign(CLI::App& cluster, Program& program) {
  auto arguments = std::make_shared<ReassignArguments>();
  auto* command =
      add_command(cluster, "reassign",
                  "Reassign partition replicas to other brokers while the partitions stay online",
                  "cairn cluster reassign --topic orders --brokers 1,2,3,4 --wait\n"
                  "  cairn cluster reassign --topic orders --partition 0 --replicas 2,3,4");
  command->add_option("--topic", arguments->topics, "Topic to reassign; repeatable");
  command->add_option("--partition", arguments->partitions,
                      "Partition to reassign or cancel; requires exactly one --topic; repeatable");
  command->add_option("--replicas", arguments->replicas,
                      "New replicas of each --partition, as broker IDs such as 1,2,3; the first is "
                      "the preferred leader");
  command->add_option("--brokers", arguments->brokers,
                      "Spread the topics evenly over these brokers, such as 1,2,3, moving as few "
                      "replicas as possible; default with --replication-factor: all live brokers");
  command
      ->add_option("--replication-factor", arguments->replication_factor,
                   "New replication factor of the topics; default: unchanged")
      ->check(CLI::Range(1, 32767));
  command->add_flag(
      "--all", arguments->all,
      "Apply --brokers or --replication-factor to all topics, including internal topics");
  command->add_option("-f,--file", arguments->file,
                      "Read the plan from this JSON file, in the format of "
                      "kafka-reassign-partitions; --dry-run --json prints the same format");
  command->add_flag("--list", arguments->list,
                    "List the reassignments in progress between brokers");
  command->add_flag(
      "--cancel", arguments->cancel,
      "Cancel the reassignments in progress: all, or those selected by --topic and --partition");
  command->add_flag("-n,--dry-run", arguments->dry_run,
                    "Print what would change, and change nothing");
  command->add_flag("-w,--wait", arguments->wait, "Wait until the reassignments are complete");
  command
      ->add_option("--throttle", arguments->bytes_per_second,
                   "Limit reassignment traffic to this many bytes per second per broker, such as "
                   "50MB; with --wait, the throttle is removed on completion; default: no limit")
      ->transform(CLI::AsSizeValue(true))
      ->check(positive);
  command->add_flag("--unthrottle", arguments->unthrottle,
                    "Remove the replication throttles from all brokers and topics");
  add_json(*command, program);
  choose(*command, program, arguments, reassign, check);
}

}  // namespace cairn::cli
