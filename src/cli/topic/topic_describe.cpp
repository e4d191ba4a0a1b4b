// SPDX-License-Identifier: Apache-2.0
// cairn topic describe
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/config/describe.hpp>
#include <cairn/config/protected_topics.hpp>
#include <cairn/survey/protection.hpp>

#include "core/name_hints.hpp"
#include "core/output.hpp"
#include "core/shared_logic.hpp"
#include "topic_commands.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using client::PartitionMetadata;
using client::TopicMetadata;
using runtime::Task;

struct DescribeArguments {
  std::vector<std::string> names;
  bool under_replicated = false;
  bool under_min_isr = false;
  bool unavailable = false;
  bool filters() const { return under_replicated || under_min_isr || unavailable; }
};

using Tiers = std::map<PartitionIndex, status::TieredPartition>;

std::string ids(const std::vector<BrokerId>& brokers) {
  return fmt::format("{}", fmt::join(brokers, ","));
}

/// An empty cell would shift the later columns for programs that split the line.
std::string ids_or_dash(const std::vector<BrokerId>& brokers) {
  return brokers.empty() ? "-" : ids(brokers);
}

struct PartitionFigures : LogFigures {
  PartitionFigures(const diagnosis::Facts& facts, const TopicPartition& partition) {
    const diagnosis::LogFacts* const log = facts.log(partition);
    add(log);
    if (log != nullptr && log->start != no_offset) start = log->start.value();
    if (log != nullptr && log->end != no_offset) end = log->end.value();
  }

  std::optional<std::int64_t> start, end;
};

void write_tiers(Json& json, const status::TieredPartition& tiers) {
  json.key("tiers").begin_object().field("log_start", tiers.log_start.value());
  json.field("local_start", tiers.local_start.value()).field("local_bytes", tiers.local_bytes);
  const auto figure = [&](std::string_view name, std::int64_t number) {
    write_number_or_null(json, name, tiers.is_counted ? std::optional(number) : std::nullopt);
  };
  figure("remote_segments", tiers.remote_segments);
  figure("remote_bytes", tiers.remote_bytes);
  figure("backlog_segments", tiers.backlog_segments);
  figure("backlog_bytes", tiers.backlog_bytes);
  json.end_object();
}

std::string tiers_as_text(const Tiers& tiers) {
  const auto bytes = [](std::int64_t count) { return human_bytes(static_cast<double>(count)); };
  Table table({">PARTITION", ">LOG START", ">LOCAL START", ">LOCAL", ">REMOTE", ">REMOTE SEGMENTS",
               ">TO UPLOAD"});
  for (const auto& [index, one] : tiers) {
    const auto if_counted = [&one](std::string text) {
      return one.is_counted ? std::move(text) : "-";
    };
    table.add({fmt::to_string(index.value()), fmt::to_string(one.log_start.value()),
               fmt::to_string(one.local_start.value()), bytes(one.local_bytes),
               if_counted(bytes(one.remote_bytes)), if_counted(fmt::to_string(one.remote_segments)),
               if_counted(bytes(one.backlog_bytes))});
  }
  return table.empty() ? "" : "\n" + table.text();
}

void describe_as_json(Json& json, const TopicMetadata& topic,
                      const std::vector<client::ConfigEntry>& configs, const Tiers& tiers,
                      const ProtectedTopics& entries, const diagnosis::Facts& facts) {
  const auto array = [&](const char* name, const std::vector<BrokerId>& brokers) {
    json.key(name).begin_array();
    for (const auto broker : brokers) json.value(broker.value());
    json.end_array();
  };
  json.begin_object().field("topic", topic.name).field("id", topic.id.text());
  json.field("internal", survey::is_internal(topic)).key("configs").begin_object();
  for (const auto& entry : configs) json.field(entry.name, entry.value.value_or(""));
  json.end_object().key("partitions").begin_array();
  for (const auto& partition : topic.partitions) {
    json.begin_object().field("partition", partition.index.value());
    json.field("leader", partition.leader.value());
    json.field("leader_epoch", partition.leader_epoch.value());
    array("replicas", partition.replicas);
    array("isr", partition.isr);
    array("offline", partition.offline);
    if (const auto found = tiers.find(partition.index); found != tiers.end())
      write_tiers(json, found->second);
    const PartitionFigures figures(facts, {topic.name, partition.index});
    write_number_or_null(json, "start", figures.start);
    write_number_or_null(json, "end", figures.end);
    figures.write(json);
    json.end_object();
  }
  write_protection(json.end_array(), entries, topic.name);
  json.end_object();
}

std::string leader_as_text(const PartitionMetadata& partition) {
  return partition.leader == no_broker ? "none" : fmt::to_string(partition.leader.value());
}

std::string describe_as_text(const TopicMetadata& topic,
                             const std::vector<client::ConfigEntry>& configs,
                             const ProtectedTopics& entries, const diagnosis::Facts& facts) {
  std::string set;
  for (const auto& entry : configs) {
    set += fmt::format("{}{}={}", set.empty() ? "" : " ", entry.name, entry.value.value_or("?"));
  }
  const auto replicas = topic.partitions.empty() ? 0 : topic.partitions.front().replicas.size();
  std::string out =
      fmt::format("topic {}  id {}  partitions {}  replicas {}{}{}", topic.name, topic.id,
                  topic.partitions.size(), replicas, set.empty() ? "" : "  set: ", set);
  if (const auto entry = entries ? config::protecting_entry(*entries, topic.name) : std::nullopt)
    out += "  protected by: " + *entry;
  out += '\n';
  Table table({">PARTITION", ">LEADER", "REPLICAS", "IN SYNC", "OFFLINE", ">START", ">END",
               ">RECORDS", ">SIZE"});
  for (const auto& partition : topic.partitions) {
    const PartitionFigures figures(facts, {topic.name, partition.index});
    table.add({fmt::to_string(partition.index.value()), leader_as_text(partition),
               ids(partition.replicas), ids_or_dash(partition.isr), ids_or_dash(partition.offline),
               number_or_dash(figures.start), number_or_dash(figures.end), figures.records_text(),
               figures.size_text()});
  }
  return out + table.text();
}

/// The topics with what a person asked for; what cannot be described is said and left out.
Task<std::expected<std::vector<TopicMetadata>, int>> topics_to_describe(
    const Globals& globals, Admin& admin, std::vector<std::string> names, int& code) {
  Result<std::vector<TopicMetadata>> topics;
  if (names.empty()) {
    topics = co_await admin.list_topics();
  } else {
    topics = co_await admin.describe_topics(std::move(names));
  }
  if (!topics) co_return std::unexpected(report(globals, "describe topics", topics.error()));
  for (const TopicMetadata& topic : *topics) {
    if (topic.error == ErrorCode::none) continue;
    const std::string hint = co_await hint_at_topic(admin.cluster(), topic.name);
    code = report("describe topic " + topic.name, topic.error,
                  "run `cairn topic list` to see the existing topics" + hint);
  }
  std::erase_if(*topics, [](const TopicMetadata& topic) { return topic.error != ErrorCode::none; });
  co_return *std::move(topics);
}

Task<int> describe_whole(const Globals& globals, Admin& admin, const DescribeArguments& arguments) {
  int code = 0;
  const auto topics = co_await topics_to_describe(globals, admin, arguments.names, code);
  if (!topics) co_return topics.error();
  const ProtectedTopics entries = co_await survey::query_protected_topics(admin);
  const diagnosis::Facts facts = co_await query_logs(admin, *topics);
  Printer out;
  Json json;
  json.begin_array();
  for (const auto& topic : *topics) {
    auto configs = co_await admin.describe_configs(client::ResourceKind::topic, topic.name);
    std::vector<client::ConfigEntry> own;
    if (configs) {
      for (auto& entry : *configs) {
        if (config::ConfigSource(entry.source) == config::ConfigSource::dynamic_topic)
          own.push_back(std::move(entry));
      }
    } else if (configs.error().code == ErrorCode::topic_authorization_failed) {
      warn_of_unknown_figures(
          {fmt::format("the settings of {} without DescribeConfigs", topic.name)});
    } else {
      co_return report(globals, "read the settings of topic " + topic.name, configs.error());
    }
    Tiers tiers;
    if (std::ranges::count(own, "remote.storage.enable", &client::ConfigEntry::name) > 0)
      tiers = co_await survey::query_tiers(admin.cluster(), topic);
    if (globals.json) {
      describe_as_json(json, topic, own, tiers, entries, facts);
    } else {
      out.buffer() += describe_as_text(topic, own, entries, facts) + tiers_as_text(tiers);
    }
  }
  json.end_array();
  if (globals.json) out.buffer() = json.text() + '\n';
  co_return code;
}

/// Of each topic the partitions that one of the filters wants.
std::vector<TopicMetadata> filtered(std::vector<TopicMetadata> topics,
                                    const DescribeArguments& arguments,
                                    const std::map<TopicPartition, client::Reassignment>& moves,
                                    const std::map<std::string, std::int32_t>& min_isr) {
  for (auto& topic : topics) {
    const auto wanted_isr = min_isr.find(topic.name);
    std::erase_if(topic.partitions, [&](const PartitionMetadata& partition) {
      const auto move = moves.find({topic.name, partition.index});
      const auto* moved = move == moves.end() ? nullptr : &move->second;
      const bool wanted =
          (arguments.under_replicated && !missing_replicas(partition, moved).empty()) ||
          (arguments.unavailable && partition.leader == no_broker) ||
          (arguments.under_min_isr && wanted_isr != min_isr.end() &&
           under_min_isr(partition, wanted_isr->second));
      return !wanted;
    });
  }
  std::erase_if(topics, [](const TopicMetadata& topic) { return topic.partitions.empty(); });
  return topics;
}

void print_partitions(const Globals& globals, const std::vector<TopicMetadata>& topics,
                      const ProtectedTopics& entries) {
  Printer out;
  Json json;
  json.begin_array();
  Table table({"TOPIC", ">PARTITION", ">LEADER", "REPLICAS", "IN SYNC", "NOT IN SYNC"});
  for (const auto& topic : topics) {
    if (globals.json) describe_as_json(json, topic, {}, {}, entries, {});
    for (const auto& partition : topic.partitions) {
      table.add({topic.name, fmt::to_string(partition.index.value()), leader_as_text(partition),
                 ids(partition.replicas), ids(partition.isr),
                 ids(missing_replicas(partition, nullptr))});
    }
  }
  json.end_array();
  if (globals.json) {
    out.line(json.text());
  } else {
    out.buffer() = table.empty() ? "no such partitions: none matches the filters\n" : table.text();
  }
}

Task<int> describe_some(const Globals& globals, Admin& admin, const DescribeArguments& arguments) {
  int code = 0;
  auto topics = co_await topics_to_describe(globals, admin, arguments.names, code);
  if (!topics) co_return topics.error();
  Result<std::map<TopicPartition, client::Reassignment>> moves;
  if (arguments.under_replicated) moves = co_await survey::query_reassignments(admin);
  if (!moves) co_return report(globals, "list the reassignments in progress", moves.error());
  Result<std::map<std::string, std::int32_t>> min_isr;
  if (arguments.under_min_isr) {
    std::vector<std::string> names;
    for (const auto& topic : *topics) names.push_back(topic.name);
    min_isr = co_await survey::query_min_isr(admin.cluster(), std::move(names));
  }
  if (!min_isr) co_return report(globals, "read min.insync.replicas", min_isr.error());
  ProtectedTopics entries;
  if (globals.json) entries = co_await survey::query_protected_topics(admin);
  print_partitions(globals, filtered(*std::move(topics), arguments, *moves, *min_isr), entries);
  co_return code;
}

Task<int> describe_topics(Session& /*session*/, Globals globals, DescribeArguments arguments,
                          Admin& admin) {
  if (arguments.filters()) co_return co_await describe_some(globals, admin, arguments);
  co_return co_await describe_whole(globals, admin, arguments);
}

}  // namespace

void add_topic_describe(CLI::App& topic, Program& program) {
  auto arguments = std::make_shared<DescribeArguments>();
  auto* command = add_command(topic, "describe",
                              "Show the partitions, leaders, replicas, ISR, offsets, sizes, tiers "
                              "and configuration overrides of topics",
                              "cairn topic describe orders\n"
                              "  cairn topic describe --under-replicated");
  command->add_option(
      "TOPIC", arguments->names,
      "Topic names; optional with a filter option, which then applies to all topics");
  command->add_flag("--under-replicated", arguments->under_replicated,
                    "Show only partitions that have out-of-sync replicas");
  command->add_flag("--under-min-isr", arguments->under_min_isr,
                    "Show only partitions with fewer in-sync replicas than min.insync.replicas");
  command->add_flag("--unavailable", arguments->unavailable,
                    "Show only partitions without a leader");
  add_json(*command, program);
  choose(*command, program, arguments, describe_topics, [](const DescribeArguments& given) {
    if (given.names.empty() && !given.filters()) throw CLI::RequiredError("TOPIC");
  });
}

}  // namespace cairn::cli
