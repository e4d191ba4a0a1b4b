// SPDX-License-Identifier: Apache-2.0
// cairn cluster elect preferred|unclean
#include <fmt/format.h>

#include <cairn/client/admin.hpp>

#include "cluster_commands.hpp"
#include "core/output.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using client::Election;
using runtime::Task;

struct ElectArguments {
  std::string kind;
  std::vector<std::string> topics;
  std::vector<std::int32_t> partitions;
  bool all = false;
};

/// What is to be elected; nothing: all there is.
Task<Result<std::optional<client::Partitions>>> electorate(Admin& admin, ElectArguments arguments) {
  if (arguments.all) co_return std::nullopt;
  client::Partitions out;
  if (!arguments.partitions.empty()) {
    for (const auto index : arguments.partitions) {
      out.push_back({arguments.topics.front(), PartitionIndex(index)});
    }
    co_return out;
  }
  CO_TRY(const auto topics, co_await admin.describe_topics(arguments.topics));
  for (const auto& topic : topics) {
    if (topic.error != ErrorCode::none) {
      co_return fail(topic.error, "one of the topics cannot be described");
    }
    for (const auto& partition : topic.partitions) out.push_back({topic.name, partition.index});
  }
  co_return out;
}

int conclude(const Globals& globals, const client::PartitionAnswers& answers) {
  int code = 0;
  std::int64_t elected = 0;
  Printer out;
  Json json;
  json.begin_array();
  for (const auto& [id, answer] : answers) {
    const bool needless = answer.error == ErrorCode::election_not_needed;
    const bool done = answer.error == ErrorCode::none;
    elected += done;
    json.begin_object().field("topic", id.topic).field("partition", id.partition.value());
    json.field("elected", done).key("error");
    done || needless ? json.null() : json.value(to_string(answer.error));
    json.end_object();
    if (done && !globals.json) out.line(fmt::format("elected a leader for {}", id));
    if (done || needless) continue;
    out.flush();
    code = report(fmt::format("elect a leader for {}", id), answer.error, answer.message);
  }
  json.end_array();
  if (globals.json) {
    out.line(json.text());
  } else if (elected == 0 && code == 0) {
    out.line("no election is needed for the selected partitions");
  }
  return code;
}

Task<int> elect(Session& /*session*/, Globals globals, ElectArguments arguments, Admin& admin) {
  const auto kind = arguments.kind == "unclean" ? Election::unclean : Election::preferred;
  auto who = co_await electorate(admin, arguments);
  if (!who) co_return report(globals, "describe the topics", who.error());
  const auto answers = co_await admin.elect_leaders(kind, *who);
  if (!answers) co_return report(globals, "elect leaders", answers.error());
  co_return conclude(globals, *answers);
}

}  // namespace

void add_cluster_elect(CLI::App& cluster, Program& program) {
  auto arguments = std::make_shared<ElectArguments>();
  auto* command = add_command(cluster, "elect", "Run a preferred or unclean leader election",
                              "cairn cluster elect preferred --topic orders");
  command
      ->add_option(
          "KIND", arguments->kind,
          "Election type. preferred: elect the first replica if it is in sync. unclean: elect any "
          "live replica if no in-sync replica is available, which can lose records")
      ->required()
      ->check(CLI::IsMember({"preferred", "unclean"}));
  auto* topic = command->add_option("--topic", arguments->topics,
                                    "Elect leaders for the partitions of this topic; repeatable");
  command
      ->add_option(
          "--partition", arguments->partitions,
          "Elect a leader only for this partition; requires exactly one --topic; repeatable")
      ->needs(topic);
  auto* all =
      command->add_flag("--all", arguments->all, "Elect leaders for all partitions of all topics");
  topic->excludes(all);
  add_json(*command, program);
  choose(*command, program, arguments, elect, [](const ElectArguments& given) {
    if (!given.all && given.topics.empty()) throw CLI::RequiredError("--topic or --all");
    if (!given.partitions.empty() && given.topics.size() > 1) {
      throw CLI::ValidationError("--partition", "requires exactly one --topic");
    }
  });
}

}  // namespace cairn::cli
