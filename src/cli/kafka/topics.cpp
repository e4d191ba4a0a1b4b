// SPDX-License-Identifier: Apache-2.0
// kafka-topics
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>

#include "clients.hpp"
#include "core/output.hpp"
#include "tool_list.hpp"
#include "topic_descriptions.hpp"
#include "topic_pattern.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using runtime::Task;

namespace {

constexpr Option topics_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"command-config", Takes::text, "Client properties file"},
    {"list", Takes::nothing, "List topics"},
    {"create", Takes::nothing, "Create the topic"},
    {"describe", Takes::nothing, "Show topics with their partitions"},
    {"alter", Takes::nothing, "Add partitions (settings: kafka-configs)"},
    {"delete", Takes::nothing, "Delete topics"},
    {"topic", Takes::text, "Topic name; a regular expression except with --create"},
    {"topic-id", Takes::text, "Describe the topic with this id"},
    {"partitions", Takes::integer, "Number of partitions"},
    {"replication-factor", Takes::integer, "Number of replicas of each partition"},
    {"replica-assignment", Takes::text, "Brokers of each partition: 1:2,2:3"},
    {"config", Takes::texts, "With --create: a topic configuration, as name=value; repeatable"},
    {"delete-config", Takes::texts, "No longer supported: see kafka-configs"},
    {"if-exists", Takes::nothing, "Do not fail if the topic does not exist"},
    {"if-not-exists", Takes::nothing, "Do not fail if the topic already exists"},
    {"exclude-internal", Takes::nothing, "Exclude internal topics"},
    {"topics-with-overrides", Takes::nothing, "Describe: only topics with configuration overrides"},
    {"under-replicated-partitions", Takes::nothing, "Describe: only under-replicated partitions"},
    {"under-min-isr-partitions", Takes::nothing,
     "Describe: only partitions whose ISR is below min.insync.replicas"},
    {"at-min-isr-partitions", Takes::nothing,
     "Describe: only partitions whose ISR size equals min.insync.replicas"},
    {"unavailable-partitions", Takes::nothing, "Describe: only partitions without a live leader"},
    {"partition-size-limit-per-response", Takes::integer,
     "Describe: maximum number of partitions per response"},
};

std::string check_topics(const Given& given) {
  const auto actions = {"create", "list", "alter", "describe", "delete"};
  Rules rules(given);
  rules.demand(
      std::ranges::count_if(actions, [&](const char* action) { return given.has(action); }) == 1,
      "Command must include exactly one action: --list, --describe, --create, --alter or --delete");
  rules.demand(given.has("bootstrap-server"), "--bootstrap-server must be specified");
  if (!given.has("list") && !given.has("describe")) rules.needs("topic");
  if (given.has("alter")) rules.excludes("alter", {"config"}).needs("partitions");
  if (given.has("describe") && given.has("if-exists")) {
    rules.demand(given.has("topic") || given.has("topic-id"),
                 "--topic or --topic-id is required to describe a topic");
  }
  if (given.has("create"))
    rules.excludes("replica-assignment", {"partitions", "replication-factor"});
  rules.excludes("config", {"list", "describe", "delete"});
  rules.excludes("partitions", {"list", "describe", "delete"});
  rules.excludes("replication-factor", {"list", "describe", "delete", "alter"});
  rules.excludes("replica-assignment", {"list", "describe", "delete"});
  for (const auto* filter : {"under-replicated-partitions", "under-min-isr-partitions",
                             "at-min-isr-partitions", "unavailable-partitions"}) {
    rules.excludes(filter, {"topics-with-overrides", "list", "create", "alter", "delete"});
  }
  rules.excludes("topics-with-overrides", {"list", "create", "alter", "delete"});
  rules.excludes("if-exists", {"list", "create"});
  rules.excludes("if-not-exists", {"list", "describe", "alter", "delete"});
  rules.excludes("exclude-internal", {"create", "alter", "delete"});
  return rules.complaint();
}

/// Prints the error on standard output, where scripts expect it, and on standard error.
int topics_failed(std::string_view why) {
  say("Error while executing topic command : {}\n", why);
  return complain(fmt::format("ERROR {}", why));
}

using Assignment = std::map<std::int32_t, std::vector<BrokerId>>;

/// "1:2,2:3": the brokers of each partition in turn.
Result<Assignment> read_replica_assignment(const Given& given) {
  Assignment assignment;
  for (const auto& partition : split(given.text("replica-assignment"), ',')) {
    const auto index = static_cast<std::int32_t>(assignment.size());
    auto& replicas = assignment[index];
    for (const auto& id : split(partition, ':')) {
      const auto number = text::parse_integer(id);
      if (!number) return invalid(fmt::format("For input string: \"{}\"", id));
      const BrokerId broker(static_cast<std::int32_t>(*number));
      if (std::ranges::count(replicas, broker) > 0) {
        return invalid(
            fmt::format("Partition replica lists may not contain duplicate entries: {}", broker));
      }
      replicas.push_back(broker);
    }
    if (replicas.size() != assignment.at(0).size()) {
      return invalid(fmt::format("Partition {} has different replication factor: [{}]", index,
                                 fmt::join(replicas, ", ")));
    }
  }
  return assignment;
}

Result<client::NewTopic> new_topic(const Given& given) {
  client::NewTopic topic;
  topic.name = given.text("topic");
  const auto partitions = given.number("partitions");
  const auto replicas = given.number("replication-factor");
  constexpr std::int64_t most = std::numeric_limits<std::int16_t>::max();
  if (replicas && (*replicas < 1 || *replicas > most)) {
    return invalid("The replication factor must be between 1 and 32767 inclusive");
  }
  if (partitions && *partitions < 1) {
    return invalid("The partitions must be greater than 0");
  }
  topic.partitions = static_cast<std::int32_t>(partitions.value_or(-1));
  topic.replication_factor = static_cast<std::int16_t>(replicas.value_or(-1));
  for (const auto& [key, value] : read_properties(given.texts("config"))) {
    if (value.empty()) {
      return invalid(
          "requirement failed: Invalid topic config: all configs to be added must be in the format "
          "\"key=val\".");
    }
    topic.configs[std::string(text::trim(key))] = std::string(text::trim(value));
  }
  TRY(auto assignment, read_replica_assignment(given));
  topic.assignment = std::move(assignment);
  return topic;
}

Task<int> create_topic(Admin& admin, Given given) {
  auto topic = new_topic(given);
  if (!topic) co_return topics_failed(topic.error().message());
  const std::string name = topic->name;
  if (name.find_first_of("._") != std::string::npos) {
    say("WARNING: Due to limitations in metric names, topics with a period ('.') or underscore "
        "('_') could collide. To avoid issues it is best to use either, but not both.\n");
  }
  std::vector<client::NewTopic> topics;
  topics.push_back(*std::move(topic));
  const auto results = co_await admin.create_topics(std::move(topics));
  if (!results) co_return topics_failed(results.error().message());
  const auto& result = results->front();
  if (result.error == ErrorCode::topic_already_exists && given.has("if-not-exists")) co_return 0;
  if (result.error != ErrorCode::none) co_return topics_failed(result.message);
  say("Created topic {}.\n", name);
  co_return 0;
}

/// The topics that --topic, --topic-id and --exclude-internal select, in order.
Task<Result<std::vector<std::string>>> chosen_topics(Admin& admin, Given given) {
  std::optional<TopicPattern> pattern;
  if (given.has("topic")) {
    CO_TRY(const auto parsed, TopicPattern::parse(given.text("topic")));
    pattern = parsed;
  }
  CO_TRY(const auto topics, co_await admin.list_topics());
  std::vector<std::string> names;
  const std::string id = given.text("topic-id");
  for (const auto& topic : topics) {
    if (topic.internal && given.has("exclude-internal")) continue;
    const bool wanted =
        !id.empty() ? topic.id.text() == id : !pattern || pattern->matches(topic.name);
    if (wanted) names.push_back(topic.name);
  }
  if (names.empty() && !given.has("if-exists") && !given.has("list")) {
    if (!id.empty()) {
      co_return invalid(fmt::format("TopicId '{}' does not exist as expected", id));
    }
    if (pattern) {
      co_return invalid(fmt::format("Topic '{}' does not exist as expected", given.text("topic")));
    }
  }
  co_return names;
}

Task<int> add_partitions(Admin& admin, Given given, std::vector<std::string> names) {
  const auto assignment = read_replica_assignment(given);
  if (!assignment) co_return topics_failed(assignment.error().message());
  const auto total = static_cast<std::int32_t>(required(given.number("partitions")));
  for (const auto& name : names) {
    std::vector<std::vector<BrokerId>> added;
    if (!assignment->empty()) {
      const auto topics = co_await admin.describe_topics({name});
      if (!topics) co_return topics_failed(topics.error().message());
      const auto before = static_cast<std::int32_t>(topics->front().partitions.size());
      for (const auto& [index, replicas] : *assignment) {
        if (index >= before) added.push_back(replicas);
      }
    }
    const auto result = co_await admin.create_partitions(name, total, std::move(added));
    if (!result) co_return topics_failed(result.error().message());
    if (result->error != ErrorCode::none) co_return topics_failed(result->message);
  }
  co_return 0;
}

Task<int> remove_topics(Admin& admin, std::vector<std::string> names) {
  if (names.empty()) co_return 0;
  const auto results = co_await admin.delete_topics(std::move(names));
  if (!results) co_return topics_failed(results.error().message());
  for (const auto& result : *results) {
    if (result.error != ErrorCode::none) co_return topics_failed(result.message);
  }
  co_return 0;
}

/// The cluster state that the filters of --describe need.
struct TopicSurroundings {
  std::set<BrokerId> live;
  std::map<TopicPartition, client::Reassignment> moves;
  std::map<std::string, std::vector<client::ConfigEntry>> configs;

  const client::Reassignment* move_of(const std::string& topic, PartitionIndex index) const {
    const auto found = moves.find({topic, index});
    return found == moves.end() ? nullptr : &found->second;
  }
  std::size_t min_isr(const std::string& topic) const {
    const auto& entries = configs.at(topic);
    const auto found =
        std::ranges::find(entries, "min.insync.replicas", &client::ConfigEntry::name);
    const auto number =
        found == entries.end() ? std::nullopt : text::parse_integer(found->value.value_or(""));
    return static_cast<std::size_t>(number.value_or(1));
  }
};

/// Excludes replicas that a reassignment is adding.
std::size_t replication_factor(const DescribedPartition& partition,
                               const client::Reassignment* move) {
  return move ? move->replicas.size() - move->adding.size() : partition.replicas.size();
}

bool is_shown(const Given& given, const TopicSurroundings& around, const std::string& topic,
              const DescribedPartition& partition) {
  const bool leaderless = partition.leader == no_broker;
  bool filtered = false;
  const auto wants = [&](const char* filter) {
    filtered = filtered || given.has(filter);
    return given.has(filter);
  };
  const auto* move = around.move_of(topic, partition.index);
  if (wants("under-replicated-partitions") &&
      replication_factor(partition, move) > partition.isr.size()) {
    return true;
  }
  if (wants("unavailable-partitions") && (leaderless || !around.live.contains(partition.leader))) {
    return true;
  }
  if (wants("under-min-isr-partitions") &&
      (leaderless || partition.isr.size() < around.min_isr(topic))) {
    return true;
  }
  if (wants("at-min-isr-partitions") && partition.isr.size() == around.min_isr(topic)) return true;
  return !filtered;
}

std::string topic_line(const DescribedTopic& topic, const TopicSurroundings& around) {
  std::string configs;
  for (const auto& entry : around.configs.at(topic.name)) {
    if (entry.is_default()) continue;
    configs += fmt::format("{}{}={}", configs.empty() ? "" : ",", entry.name,
                           entry.value.value_or("null"));
  }
  const auto& first = topic.partitions.front();
  return fmt::format(
      "Topic: {}\tTopicId: {}\tPartitionCount: {}\tReplicationFactor: {}\tConfigs: {}\n",
      topic.name, topic.id, topic.partitions.size(),
      replication_factor(first, around.move_of(topic.name, first.index)), configs);
}

std::string partition_line(const std::string& topic, const DescribedPartition& partition,
                           const client::Reassignment* move) {
  const auto known = [](const std::optional<std::vector<BrokerId>>& brokers) {
    return brokers ? fmt::format("{}", fmt::join(*brokers, ",")) : "N/A";
  };
  std::string out = fmt::format(
      "\tTopic: {}\tPartition: {}\tLeader: {}\tReplicas: {}\tIsr: {}", topic, partition.index,
      partition.leader == no_broker ? "none" : fmt::to_string(partition.leader.value()),
      fmt::join(partition.replicas, ","), fmt::join(partition.isr, ","));
  if (move) {
    out += fmt::format("\tAdding Replicas: {}\tRemoving Replicas: {}", fmt::join(move->adding, ","),
                       fmt::join(move->removing, ","));
  }
  return out + fmt::format("\tElr: {}\tLastKnownElr: {}\n", known(partition.eligible),
                           known(partition.last_eligible));
}

Task<Result<TopicSurroundings>> look_around(Admin& admin, std::vector<std::string> names) {
  TopicSurroundings around;
  CO_TRY(const auto cluster, co_await admin.describe_cluster());
  for (const auto& broker : cluster.brokers) around.live.insert(broker.id);
  auto moves = co_await admin.list_reassignments();
  if (!moves && moves.error().code != ErrorCode::unsupported_version) {
    co_return std::unexpected(moves.error());
  }
  if (moves) around.moves = *std::move(moves);
  if (names.empty()) co_return around;
  CO_TRY(around.configs, co_await admin.describe_topic_configs(std::move(names), {}));
  co_return around;
}

Task<int> describe_chosen(Admin& admin, Given given, std::vector<std::string> names) {
  constexpr std::int64_t usual_page = 2000;
  const auto page = given.number("partition-size-limit-per-response").value_or(usual_page);
  const auto topics = co_await describe_topics(admin, names, static_cast<std::int32_t>(page));
  if (!topics) co_return topics_failed(topics.error().message());
  const auto around = co_await look_around(admin, std::move(names));
  if (!around) co_return topics_failed(around.error().message());
  const bool filtered = given.has("under-replicated-partitions") ||
                        given.has("under-min-isr-partitions") ||
                        given.has("at-min-isr-partitions") || given.has("unavailable-partitions");
  const bool overrides = given.has("topics-with-overrides");
  Printer out;
  for (const auto& topic : *topics) {
    // The topic may have been deleted since it was listed.
    if (topic.partitions.empty() || !around->configs.contains(topic.name)) continue;
    const bool has_own = std::ranges::any_of(around->configs.at(topic.name),
                                             [](const auto& entry) { return !entry.is_default(); });
    if (!filtered && (!overrides || has_own)) out.buffer() += topic_line(topic, *around);
    for (const auto& partition : topic.partitions) {
      if (overrides || !is_shown(given, *around, topic.name, partition)) continue;
      out.buffer() +=
          partition_line(topic.name, partition, around->move_of(topic.name, partition.index));
    }
    out.settle();
  }
  co_return 0;
}

Task<int> run_topics_tool(Session&, Admin& admin, Given given) {
  if (given.has("delete-config")) {
    complain("delete-config is no longer supported: see kafka-configs --delete-config");
  }
  if (given.has("create")) co_return co_await create_topic(admin, std::move(given));
  auto names = co_await chosen_topics(admin, given);
  if (!names) co_return topics_failed(names.error().message());
  if (given.has("list")) {
    say("{}\n", fmt::join(*names, "\n"));
    co_return 0;
  }
  if (given.has("alter")) co_return co_await add_partitions(admin, given, *std::move(names));
  if (given.has("delete")) co_return co_await remove_topics(admin, *std::move(names));
  co_return co_await describe_chosen(admin, given, *std::move(names));
}

}  // namespace

const Tool topics_tool{.name = "kafka-topics",
                       .what = "creates, lists, describes, alters and deletes topics",
                       .instead = "cairn topic",
                       .options = topics_options,
                       .main_class = "TopicCommand",
                       .check = check_topics,
                       .run_with_admin = run_topics_tool};

}  // namespace cairn::cli::kafka
