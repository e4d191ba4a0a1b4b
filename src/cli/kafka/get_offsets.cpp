// SPDX-License-Identifier: Apache-2.0
// kafka-get-offsets
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text.hpp>

#include "clients.hpp"
#include "core/output.hpp"
#include "exceptions.hpp"
#include "tool_list.hpp"
#include "topic_pattern.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using runtime::Task;

namespace {

constexpr Option get_offsets_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    other_name("broker-list", "bootstrap-server"),
    {"command-config", Takes::text, "Client properties file"},
    {"topic", Takes::text, "Regular expression that selects topics; default: all topics"},
    {"partitions", Takes::text, "Partitions, such as 0,1,2"},
    {"topic-partitions", Takes::text,
     "Replaces --topic and --partitions: topic:0,topic:1-3,topic:4-,:0"},
    {"time", Takes::text,
     "latest (-1), earliest (-2), max-timestamp (-3), earliest-local (-4), latest-tiered (-5), or "
     "ms since 1970"},
    {"exclude-internal-topics", Takes::nothing, "Exclude internal topics"},
};

std::string check_get_offsets(const Given& given) {
  Rules rules(given);
  rules.needs("bootstrap-server");
  rules.demand(!given.has("topic-partitions") || (!given.has("topic") && !given.has("partitions")),
               "--topic-partitions cannot be used with --topic or --partitions");
  return rules.complaint();
}

Result<std::int64_t> read_place(const std::string& text) {
  constexpr std::pair<std::string_view, std::int64_t> names[] = {
      {"latest", -1},         {"earliest", -2},      {"max-timestamp", -3},
      {"earliest-local", -4}, {"latest-tiered", -5}, {"earliest-pending-upload", -6}};
  for (const auto& [name, value] : names) {
    if (text == name) return value;
  }
  const auto number = text::parse_integer(text);
  if (number) return *number;
  return invalid(fmt::format(
      "Malformed time argument {}. Please use -1 or latest / -2 or earliest / -3 or max-timestamp "
      "/ "
      "-4 or earliest-local / -5 or latest-tiered / -6 or earliest-pending-upload, or a specified "
      "long format timestamp",
      text));
}

/// Partitions `first` to `last`, both included, of the topics that match.
struct PartitionRule {
  TopicPattern topics;
  std::int64_t first = 0;
  std::int64_t last = std::numeric_limits<std::int32_t>::max();
};

/// Parses "topic:3", "topic:1-3" (3 is excluded), "topic:4-", "topic:-3", "topic" or ":0".
Result<PartitionRule> read_rule(std::string_view text) {
  const auto colon = text.rfind(':');
  const auto name = text.substr(0, colon);
  TRY(auto topics, TopicPattern::parse(name.empty() ? ".*" : name));
  PartitionRule rule{.topics = std::move(topics)};
  const auto range = colon == std::string_view::npos ? "" : text.substr(colon + 1);
  const auto dash = range.find('-');
  const auto from = range.substr(0, dash);
  const auto to = dash == std::string_view::npos ? "" : range.substr(dash + 1);
  const auto first = text::parse_integer(from);
  const auto end = text::parse_integer(to);
  if ((!from.empty() && !first) || (!to.empty() && !end)) {
    return invalid(fmt::format("Invalid rule specification: {}", text));
  }
  rule.first = first.value_or(0);
  if (end) rule.last = *end - 1;
  if (dash == std::string_view::npos && first) rule.last = *first;
  return rule;
}

Result<std::vector<PartitionRule>> read_rules(const Given& given) {
  std::vector<PartitionRule> rules;
  for (const auto& text : split(given.text("topic-partitions"), ',')) {
    TRY(auto rule, read_rule(text));
    rules.push_back(std::move(rule));
  }
  if (!rules.empty()) return rules;
  TRY(auto topics, TopicPattern::parse(given.text("topic", ".*")));
  for (const auto& id : split(given.text("partitions"), ',')) {
    const auto number = text::parse_integer(id);
    if (!number) {
      return invalid(
          fmt::format("--partitions expects a comma separated list of numeric partition ids, but "
                      "received: {}",
                      given.text("partitions")));
    }
    rules.push_back({topics, *number, *number});
  }
  if (rules.empty()) rules.push_back({.topics = std::move(topics)});
  return rules;
}

Task<Result<>> print_places(Admin& admin, Given given) {
  CO_TRY(const auto place, read_place(given.text("time", "latest")));
  CO_TRY(const auto rules, read_rules(given));
  const auto topics = co_await admin.list_topics();
  if (!topics) co_return invalid(exception_text(topics.error().code));
  std::map<TopicPartition, std::int64_t> wanted;
  for (const auto& topic : *topics) {
    if (topic.internal && given.has("exclude-internal-topics")) continue;
    for (const auto& partition : topic.partitions) {
      const std::int64_t index = partition.index.value();
      const bool meant = std::ranges::any_of(rules, [&](const PartitionRule& rule) {
        return rule.first <= index && index <= rule.last && rule.topics.matches(topic.name);
      });
      if (meant) wanted[{topic.name, partition.index}] = place;
    }
  }
  if (wanted.empty()) {
    co_return invalid("Could not match any topic-partitions with the specified filters");
  }
  const auto found = co_await admin.list_offsets(std::move(wanted));
  if (!found) co_return invalid(exception_text(found.error().code));
  Printer out;
  for (const auto& [partition, offset] : *found) {
    if (!offset) {
      complain(fmt::format("Skip getting offsets for topic-partition {} due to error: {}",
                           partition, exception_text(offset.error().code)));
    } else if (offset->offset != no_offset) {
      out.line(fmt::format("{}:{}:{}", partition.topic, partition.partition, offset->offset));
    }
  }
  co_return Result<>{};
}

Task<int> run_get_offsets_tool(Session&, Admin& admin, Given given) {
  const auto printed = co_await print_places(admin, std::move(given));
  if (!printed) co_return complain(fmt::format("Error occurred: {}", printed.error().message()));
  co_return 0;
}

}  // namespace

const Tool get_offsets_tool{.name = "kafka-get-offsets",
                            .what = "shows the offsets of partitions",
                            .instead = "cairn topic describe TOPIC",
                            .options = get_offsets_options,
                            .main_class = "GetOffsetShell",
                            .check = check_get_offsets,
                            .run_with_admin = run_get_offsets_tool};

}  // namespace cairn::cli::kafka
