// SPDX-License-Identifier: Apache-2.0
// cairn topic create|list|alter|delete; describe, protect and trim have files of their own.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/client/admin.hpp>
#include <cairn/config/protected_topics.hpp>
#include <cairn/survey/protection.hpp>

#include "core/confirmation.hpp"
#include "core/output.hpp"
#include "topic_commands.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using runtime::Task;

struct TopicArguments {
  std::vector<std::string> names;
  std::int32_t partitions = -1;
  std::int16_t replication_factor = -1;
  std::vector<std::string> configs;
  std::vector<std::string> removed_configs;
  std::vector<std::string> assignments;
  bool internal = false;
  bool if_absent = false;
  bool if_present = false;
  bool validate_only = false;
  bool is_confirmed = false;
};

bool agrees_with_assignment(const client::NewTopic& topic) {
  if (topic.assignment.empty()) return true;
  const auto replicas = std::ssize(topic.assignment.begin()->second);
  return (topic.partitions < 0 || topic.partitions == std::ssize(topic.assignment)) &&
         (topic.replication_factor < 0 || topic.replication_factor == replicas);
}

/// "1,2,3" for each partition in turn.
bool read_assignments(const std::vector<std::string>& texts, client::NewTopic& topic) {
  for (const auto& text : texts) {
    std::vector<BrokerId> replicas;
    for (const auto& id : CLI::detail::split(text, ',')) {
      std::int32_t number = 0;
      if (!CLI::detail::lexical_cast(as_decimal(id), number)) {
        refuse(fmt::format("expected broker IDs such as 1,2,3, found '{}'", text));
        return false;
      }
      replicas.emplace_back(number);
    }
    topic.assignment[static_cast<std::int32_t>(topic.assignment.size())] = std::move(replicas);
  }
  return true;
}

/// Says what became of each; 1 if one failed that must not.
int conclude(const std::vector<client::Answered>& answers, const std::string& verb,
             const std::string& done, ErrorCode tolerated) {
  int code = 0;
  for (const auto& answer : answers) {
    if (answer.error == ErrorCode::none) {
      say("{} topic {}\n", done, answer.name);
    } else if (answer.error != tolerated) {
      code = report(fmt::format("{} topic {}", verb, answer.name), answer.error, answer.message);
    }
  }
  return code;
}

/// Why there can be no topic of that name; empty: there can. The cluster would find out only after
/// it had made those before.
std::string why_no_name(const std::string& name, const TopicArguments& arguments) {
  constexpr std::size_t longest = 249;
  constexpr std::string_view letters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  const bool is_assignment = name.find_first_not_of("0123456789,") == std::string::npos;
  if (!arguments.assignments.empty() && arguments.names.size() > 1 && is_assignment) {
    return fmt::format(
        "'{}' was read as a topic name: repeat --assign for each partition, as in --assign {} "
        "--assign {}",
        name, arguments.assignments.back(), name);
  }
  const bool legal = !name.empty() && name.size() <= longest && name != "." && name != ".." &&
                     name.find_first_not_of(letters) == std::string::npos;
  if (legal) return "";
  return fmt::format("invalid topic name '{}': use 1 to {} letters, digits, '.', '_' and '-'", name,
                     longest);
}

/// A broker learns of a topic after the controller has confirmed it, so the next command could miss
/// it. The topics exist in any case, so a timeout or an error here is no failure.
Task<> await_metadata(Session& session, Admin& admin,
                      const std::vector<client::Answered>& created) {
  using namespace std::chrono_literals;
  std::vector<std::string> names;
  for (const client::Answered& topic : created) {
    if (topic.error == ErrorCode::none) names.push_back(topic.name);
  }
  const auto is_unknown = [](const client::TopicMetadata& topic) {
    return topic.error == ErrorCode::unknown_topic_or_partition;
  };
  runtime::Clock& clock = session.shard.clock();
  const Instant deadline = clock.now() + 5s;
  while (!names.empty() && clock.now() < deadline) {
    const auto topics = co_await admin.describe_topics(names);
    if (!topics || std::ranges::none_of(*topics, is_unknown)) co_return;
    if (!co_await clock.sleep_for(20ms)) co_return;
  }
}

Task<int> create(Session& session, Globals globals, TopicArguments arguments, Admin& admin) {
  std::vector<client::NewTopic> topics;
  for (const auto& name : arguments.names) {
    client::NewTopic topic;
    topic.name = name;
    topic.partitions = arguments.partitions;
    topic.replication_factor = arguments.replication_factor;
    topic.configs = read_configs(arguments.configs);
    if (!read_assignments(arguments.assignments, topic)) co_return 2;
    if (!agrees_with_assignment(topic))
      co_return refuse(
          "--assign has other numbers of partitions or replicas than --partitions and --replicas");
    topics.push_back(std::move(topic));
  }
  const auto effect = arguments.validate_only ? Admin::Effect::validate_only : Admin::Effect::real;
  auto answers = co_await admin.create_topics(std::move(topics), effect);
  if (answers && !arguments.validate_only) co_await await_metadata(session, admin, *answers);
  if (!answers) co_return report(globals, "create the topic", answers.error());
  for (client::Answered& answer : *answers)
    answer.message = with_advice(answer, config::Scope::topic, read_configs(arguments.configs));
  const char* done = arguments.validate_only ? "would create" : "created";
  co_return conclude(*answers, "create", done,
                     arguments.if_absent ? ErrorCode::topic_already_exists : ErrorCode::none);
}

bool names_internal_topic(const TopicArguments& arguments) {
  return std::ranges::any_of(
      arguments.names, [](const std::string& name) { return !survey::lost_with(name).empty(); });
}

/// Warns of what is lost. Only a user at a terminal is asked, so that scripts keep working.
Task<bool> confirm_internal_topics(Session& session, const TopicArguments& arguments) {
  for (const std::string& name : arguments.names) {
    if (const std::string_view lost = survey::lost_with(name); !lost.empty())
      fmt::print(stderr, "cairn: warning: deleting the internal topic {} erases {}\n", name, lost);
  }
  if (arguments.is_confirmed) co_return true;
  std::string names = fmt::to_string(fmt::join(arguments.names, ", "));
  co_return co_await confirm_deletion(session, std::move(names));
}

Task<int> delete_topics(Session& session, Globals globals, TopicArguments arguments, Admin& admin) {
  if (names_internal_topic(arguments)) {
    const bool is_confirmed = co_await confirm_internal_topics(session, arguments);
    if (!is_confirmed) co_return report_stopped("any topic was deleted");
  }
  auto answers = co_await admin.delete_topics(arguments.names);
  if (!answers) co_return report(globals, "delete the topic", answers.error());
  co_return conclude(
      *answers, "delete", "deleted",
      arguments.if_present ? ErrorCode::unknown_topic_or_partition : ErrorCode::none);
}

std::size_t replication_of(const client::TopicMetadata& topic) {
  return topic.partitions.empty() ? 0 : topic.partitions.front().replicas.size();
}

Task<int> list_topics(Session& /*session*/, Globals globals, TopicArguments arguments,
                      Admin& admin) {
  auto topics = co_await admin.list_topics();
  if (!topics) co_return report(globals, "list topics", topics.error());
  if (!arguments.internal) std::erase_if(*topics, survey::is_internal);
  const ProtectedTopics entries = co_await survey::query_protected_topics(admin);
  const diagnosis::Facts facts = co_await query_logs(admin, *std::move(topics));
  Printer out;
  Json json;
  Table table({"TOPIC", ">PARTITIONS", ">REPLICAS", "PROTECTED", ">RECORDS", ">SIZE"});
  json.begin_array();
  for (const auto& topic : facts.status.topics) {
    LogFigures figures;
    for (const diagnosis::LogFacts& log : facts.logs_of(topic)) figures.add(&log);
    json.begin_object().field("topic", topic.name);
    json.field("partitions", static_cast<std::int64_t>(topic.partitions.size()));
    json.field("replicas", static_cast<std::int64_t>(replication_of(topic)));
    json.field("internal", survey::is_internal(topic)).field("id", topic.id.text());
    write_protection(json, entries, topic.name);
    figures.write(json);
    json.end_object();
    const char* protection = "unknown";
    if (entries) protection = config::protecting_entry(*entries, topic.name) ? "yes" : "no";
    table.add({topic.name, fmt::to_string(topic.partitions.size()),
               fmt::to_string(replication_of(topic)), protection, figures.records_text(),
               figures.size_text()});
  }
  json.end_array();
  out.buffer() = globals.json ? json.text() + '\n' : table.text();
  co_return 0;
}

Task<int> alter(Session& /*session*/, Globals globals, TopicArguments arguments, Admin& admin) {
  client::Configs changes = read_configs(arguments.configs);
  if (!add_removals(changes, config::Scope::topic, arguments.removed_configs)) co_return 2;
  int code = 0;
  for (const auto& name : arguments.names) {
    if (arguments.partitions >= 0) {
      auto answer = co_await admin.create_partitions(name, arguments.partitions);
      if (!answer) {
        code = report(globals, "add partitions to " + name, answer.error());
      } else if (answer->error != ErrorCode::none) {
        code = report("add partitions to " + name, answer->error, answer->message);
      }
    }
    if (!changes.empty()) {
      auto answer = co_await admin.alter_configs(client::ResourceKind::topic, name, changes);
      if (!answer) {
        code = report(globals, "configure " + name, answer.error());
      } else if (answer->error != ErrorCode::none) {
        code = report("configure " + name, answer->error,
                      with_advice(*answer, config::Scope::topic, changes));
      }
    }
    if (code == 0) say("altered topic {}\n", name);
  }
  co_return code;
}

void add_topic_delete(CLI::App& topic, Program& program) {
  auto arguments = std::make_shared<TopicArguments>();
  auto* command = add_command(topic, "delete", "Delete topics and all their records",
                              "cairn topic delete orders");
  command->add_option("TOPIC", arguments->names, "Topic names")->required();
  command->add_flag("--if-exists", arguments->if_present, "Do not fail if a topic does not exist");
  command->add_flag("-y,--yes", arguments->is_confirmed,
                    "Do not ask on a terminal before an internal topic is deleted");
  choose(*command, program, arguments, delete_topics, [&program](const TopicArguments& given) {
    // The time that the user takes to reply is not a delay of the cluster.
    program.explains_itself = names_internal_topic(given);
  });
}

}  // namespace

void add_topic(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<TopicArguments>();
  auto* topic =
      add_command(app, "topic", "Create, list, describe, alter, trim, protect and delete topics",
                  "cairn topic list");
  topic->require_subcommand(1);
  const auto names = [&](CLI::App* command) {
    command->add_option("TOPIC", arguments->names, "Topic names")->required();
  };
  const auto configs = [&](CLI::App* command) {
    command
        ->add_option("-c,--config", arguments->configs,
                     "Set a topic configuration key, as key=value; repeatable")
        ->check(key_value);
  };

  auto* command = add_command(*topic, "create", "Create topics",
                              "cairn topic create orders --partitions 6 -c retention.ms=3600000\n"
                              "  cairn topic create payments --assign 1,2,3 --assign 2,3,1");
  names(command);
  command
      ->add_option("-p,--partitions", arguments->partitions,
                   "Number of partitions; default: the broker's num.partitions")
      ->check(not_negative);
  command
      ->add_option("-r,--replicas", arguments->replication_factor,
                   "Replication factor; default: the broker's default.replication.factor")
      ->check(not_negative);
  command->add_option("--assign", arguments->assignments,
                      "Replicas of one partition, as broker IDs such as 1,2,3; repeat for each "
                      "partition, in order");
  configs(command);
  command->add_flag("--if-not-exists", arguments->if_absent, "Do not fail if a topic exists");
  command->add_flag("--validate-only", arguments->validate_only,
                    "Validate the request without creating the topics");
  choose(*command, program, arguments, create, [](const TopicArguments& given) {
    for (const auto& name : given.names) {
      const std::string why = why_no_name(name, given);
      if (!why.empty()) throw CLI::ValidationError(why, CLI::ExitCodes::ValidationError);
    }
  });

  command = add_command(*topic, "list", "List topics with their record counts and sizes",
                        "cairn topic list --json");
  command->add_flag("--internal", arguments->internal, "Include internal topics");
  add_json(*command, program);
  choose(*command, program, arguments, list_topics);

  add_topic_describe(*topic, program);

  command = add_command(*topic, "alter", "Add partitions to topics or change their configuration",
                        "cairn topic alter orders --partitions 12 -c retention.bytes=1000000");
  names(command);
  command
      ->add_option("-p,--partitions", arguments->partitions,
                   "New total number of partitions; it can only be increased")
      ->check(not_negative);
  configs(command);
  command->add_option("--unset", arguments->removed_configs, "Reset this key to its default value");
  choose(*command, program, arguments, alter, [](const TopicArguments& given) {
    const bool nothing = given.configs.empty() && given.removed_configs.empty();
    if (nothing && given.partitions < 0) {
      throw CLI::RequiredError("one of --partitions, --config and --unset");
    }
  });

  add_topic_trim(*topic, program);
  add_topic_delete(*topic, program);
  add_topic_protect(*topic, program);
}

}  // namespace cairn::cli
