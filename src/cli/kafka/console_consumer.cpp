// SPDX-License-Identifier: Apache-2.0
// kafka-console-consumer
#include <fmt/format.h>

#include <cairn/base/text.hpp>

#include "clients.hpp"
#include "record_printer.hpp"
#include "records/consume.hpp"
#include "tool_list.hpp"
#include "topic_pattern.hpp"

namespace cairn::cli::kafka {

using runtime::Task;

namespace {

constexpr Option consumer_options_taken[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"topic", Takes::text, "Topic to consume from"},
    {"include", Takes::text, "Regular expression that selects the topics to consume"},
    other_name("whitelist", "include"),
    {"from-beginning", Takes::nothing, "Start at the earliest offset if none is committed"},
    {"max-messages", Takes::integer, "Exit after this many records"},
    {"timeout-ms", Takes::number, "Exit if no record arrives for this many milliseconds"},
    {"group", Takes::text, "Consumer group to join"},
    {"partition", Takes::integer, "Partition to consume; starts at its end without --offset"},
    {"offset", Takes::text, "earliest, latest, or the offset to begin at"},
    {"isolation-level", Takes::text, "read_uncommitted or read_committed"},
    {"formatter-property", Takes::texts,
     "print.key, print.timestamp, print.headers, key.separator, ... =VALUE"},
    other_name("property", "formatter-property"),
    {"formatter-config", Takes::text, "Formatter properties file"},
    {"formatter", Takes::text, "DefaultMessageFormatter or NoOpMessageFormatter"},
    {"key-deserializer", Takes::text, "StringDeserializer, LongDeserializer, ..."},
    {"value-deserializer", Takes::text, "Deserializer for values; see --key-deserializer"},
    {"command-property", Takes::texts, "Consumer property, such as fetch.max.bytes=1000000"},
    other_name("consumer-property", "command-property"),
    {"command-config", Takes::text, "Consumer properties file"},
    other_name("consumer.config", "command-config"),
    {"skip-message-on-error", Takes::nothing, "Ignored: every record can be printed"},
    {"enable-systest-events", Takes::nothing, "Ignored"},
};

bool is_offset(const std::string& text) {
  return text == "earliest" || text == "latest" || text::parse_integer(text).value_or(-1) >= 0;
}

std::string check_console_consumer(const Given& given) {
  Rules rules(given);
  rules.demand(given.has("topic") != given.has("include"),
               "Exactly one of --include/--topic is required.");
  rules.demand(!given.has("partition") || given.has("topic"),
               "The topic is required when partition is specified.");
  rules.demand(!given.has("partition") || !given.has("from-beginning") || !given.has("offset"),
               "Options from-beginning and offset cannot be specified together.");
  rules.demand(given.has("partition") || !given.has("offset"),
               "The partition is required when offset is specified.");
  rules.demand(!given.has("partition") || !given.has("group"),
               "Options group and partition cannot be specified together.");
  rules.demand(!given.has("offset") || is_offset(given.text("offset")),
               fmt::format("The provided offset value '{}' is incorrect. Valid values are "
                           "'earliest', 'latest', or a non-negative long.",
                           given.text("offset")));
  return rules.needs("bootstrap-server").complaint();
}

Properties consumer_properties(const Given& given) {
  Properties properties = read_properties(given.texts("command-property"));
  properties["bootstrap.servers"] = given.text("bootstrap-server");
  properties.try_emplace("client.id", "console-consumer");
  if (given.has("group")) properties["group.id"] = given.text("group");
  if (given.has("isolation-level")) properties["isolation.level"] = given.text("isolation-level");
  return properties;
}

/// Translates the options into the equivalent arguments of `cairn consume`.
Result<std::pair<ConsumeArguments, ConsumePlan>> plan_consuming(
    const Given& given, const client::ConsumerOptions& options) {
  ConsumeArguments arguments;
  ConsumePlan plan;
  plan.options = options;
  plan.options.auto_commit = false;  // only printed records are committed
  arguments.group = options.group_id;
  arguments.topics = {given.text("topic", given.text("include"))};
  if (!given.has("topic")) {
    TRY(const auto pattern, TopicPattern::parse(arguments.topics.front()));
    arguments.regex = true;
    plan.pattern = pattern.text();
  }
  if (const auto partition = given.number("partition")) {
    arguments.partitions.push_back(static_cast<std::int32_t>(*partition));
  }
  if (const auto most = given.number("max-messages"); most && *most >= 0) {
    arguments.count = static_cast<std::uint64_t>(*most);
  }
  if (const auto ms = given.number("timeout-ms"); ms && *ms >= 0) {
    plan.idle_limit = duration_of(static_cast<double>(*ms) / 1000);
  }
  using Kind = StartPoint::Kind;
  const std::string offset = given.text("offset");
  if (options.offset_reset == client::OffsetReset::latest) plan.start.kind = Kind::end;
  if (offset == "earliest") plan.start.kind = Kind::beginning;
  if (const auto number = text::parse_integer(offset)) plan.start = {Kind::offset, *number};
  if (!options.group_id.empty() && options.auto_commit) plan.commit = CommitWhen::after_output;
  return std::pair(std::move(arguments), std::move(plan));
}

Task<Result<RecordPrinter>> printer_of(Session& session, Given given) {
  auto properties = read_properties(given.texts("formatter-property"));
  for (const auto* key : {"key", "value"}) {
    const std::string option = fmt::format("{}-deserializer", key);
    if (given.has(option)) {
      properties.try_emplace(fmt::format("{}.deserializer", key), given.text(option));
    }
  }
  CO_TRY(const auto all,
         co_await load_properties(session, given.text("formatter-config"), std::move(properties)));
  co_return RecordPrinter::make(given.text("formatter"), all);
}

Task<int> run_console_consumer(Session& session, Given given) {
  auto properties =
      co_await load_properties(session, given.text("command-config"), consumer_properties(given));
  if (!properties) co_return complain(properties.error());
  properties->try_emplace("auto.offset.reset", given.has("from-beginning") ? "earliest" : "latest");
  const auto client_options = co_await kafka::client_options(session, *properties);
  if (!client_options) co_return complain(client_options.error());
  const auto options = consumer_options(*properties);
  if (!options) co_return complain(options.error());
  const auto printer = co_await printer_of(session, given);
  if (!printer) co_return complain(printer.error());
  auto planned = plan_consuming(given, *options);
  if (!planned) co_return complain(planned.error());
  auto& [arguments, plan] = *planned;
  std::uint64_t printed = 0;
  plan.print = [&](std::string& to, const client::PolledRecords& among,
                   const record::RecordView& record) {
    printer->print(to, among, record);
    printed++;
  };
  Globals globals;
  globals.bootstrap = properties->at("bootstrap.servers");
  constexpr Duration for_ever = std::chrono::years(1);
  int code = 0;
  if (co_await await_broker(session, *client_options, plan.idle_limit.value_or(for_ever))) {
    code = co_await consume(session, globals, arguments, plan, *client_options);
  }
  complain(fmt::format("Processed a total of {} messages", printed));
  co_return code;
}

}  // namespace

const Tool console_consumer_tool{.name = "kafka-console-consumer",
                                 .what = "prints the records of a topic",
                                 .instead = "cairn consume TOPIC",
                                 .options = consumer_options_taken,
                                 .main_class = "ConsoleConsumer",
                                 .check = check_console_consumer,
                                 .run = run_console_consumer};

}  // namespace cairn::cli::kafka
