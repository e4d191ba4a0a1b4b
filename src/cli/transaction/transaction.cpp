// SPDX-License-Identifier: Apache-2.0
// cairn transaction list|describe|find-hanging|abort
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/output.hpp"
#include "core/shared_logic.hpp"
#include "transaction_commands.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using runtime::Task;

struct TransactionArguments {
  std::vector<std::string> ids;
  std::vector<std::string> topics;
  std::optional<double> open_for_seconds;
  std::string pattern;
};

void add_optional(Json& json, const char* name, const std::optional<std::int64_t>& value) {
  json.key(name);
  value ? json.value(*value) : json.null();
}

std::optional<std::int64_t> if_known(std::int64_t ms) {
  return ms == no_timestamp ? std::nullopt : std::optional(ms);
}

Task<int> list_transactions(Session& /*session*/, Globals globals, TransactionArguments arguments,
                            Admin& admin) {
  client::TransactionFilter filter{.pattern = arguments.pattern};
  if (arguments.open_for_seconds) {
    filter.states = {"Ongoing", "PrepareCommit",
                     "PrepareAbort"};  // idle IDs would match the duration filter
    filter.open_for = std::chrono::duration_cast<std::chrono::milliseconds>(
        duration_of(*arguments.open_for_seconds));
  }
  const auto found = co_await admin.list_transactions(std::move(filter));
  if (!found) co_return report(globals, "list transactions", found.error());
  Table table({"ID", "STATE", ">PRODUCER", ">COORDINATOR"});
  Json json;
  json.begin_array();
  for (const auto& each : found->all) {
    table.add({each.id, each.state, fmt::to_string(each.producer.value()),
               fmt::to_string(each.coordinator.value())});
    json.begin_object().field("transactional_id", each.id).field("state", each.state);
    json.field("producer_id", each.producer.value());
    json.field("coordinator", each.coordinator.value()).end_object();
  }
  json.end_array();
  Printer out(globals.json ? json.text() + '\n' : table.text());
  out.flush();
  warn_of_unlisted_brokers(found->untold);
  co_return found->untold.empty() ? 0 : 1;
}

std::string describe_as_text(const client::TransactionDescription& each, std::int64_t now_ms) {
  std::string out = fmt::format(
      "transactional id {}  state {}  producer {}  epoch {}  coordinator {}  timeout {} s\n",
      each.id, each.state, each.producer, each.epoch, each.coordinator,
      static_cast<double>(each.timeout.count()) / 1000);
  if (each.started != no_timestamp && each.state.starts_with("Complete")) {
    out += fmt::format("last transaction began at {}\n", utc_text(each.started));
  } else if (each.started != no_timestamp) {
    out += fmt::format("open since {} ({:.0f} s)\n", utc_text(each.started),
                       static_cast<double>(now_ms - each.started) / 1000);
  }
  Table table({"TOPIC", ">PARTITION"});
  for (const auto& partition : each.partitions) {
    table.add({partition.topic, fmt::to_string(partition.partition.value())});
  }
  return table.empty() ? out : out + table.text();
}

void describe_as_json(Json& json, const client::TransactionDescription& each) {
  json.begin_object().field("transactional_id", each.id).field("state", each.state);
  json.field("producer_id", each.producer.value());
  json.field("producer_epoch", std::int64_t{each.epoch.value()});
  json.field("coordinator", each.coordinator.value());
  json.field("timeout_ms", std::int64_t{each.timeout.count()});
  add_optional(json, "started", if_known(each.started));
  json.key("partitions").begin_array();
  for (const auto& partition : each.partitions) {
    json.begin_object().field("topic", partition.topic);
    json.field("partition", partition.partition.value()).end_object();
  }
  json.end_array().end_object();
}

Task<int> describe_transactions(Session& session, Globals globals, TransactionArguments arguments,
                                Admin& admin) {
  const auto described = co_await admin.describe_transactions(arguments.ids);
  if (!described) co_return report(globals, "describe transactions", described.error());
  const std::int64_t now_ms = to_timestamp(session.shard.clock().wall());
  int code = 0;
  Printer out;
  Json json;
  json.begin_array();
  for (const auto& each : *described) {
    if (each.error != ErrorCode::none) {
      code = report("describe transactional id " + each.id, each.error, each.message);
    } else if (globals.json) {
      describe_as_json(json, each);
    } else {
      out.buffer() += describe_as_text(each, now_ms);
    }
  }
  json.end_array();
  if (globals.json) out.buffer() = json.text() + '\n';
  co_return code;
}

std::string hanging_as_text(const std::vector<OpenTransaction>& hanging) {
  Table table({"TOPIC", ">PARTITION", ">START-OFFSET", ">PRODUCER", ">EPOCH", "LAST WRITE", "ID"});
  for (const auto& open : hanging) {
    table.add({open.partition.topic, fmt::to_string(open.partition.partition.value()),
               fmt::to_string(open.producer.open_since.value()),
               fmt::to_string(open.producer.id.value()), fmt::to_string(open.producer.epoch),
               utc_text(open.producer.last_write), open.owner ? open.owner->id : "-"});
  }
  std::string out = table.text();
  if (!hanging.empty()) {
    out += fmt::format("To end the first transaction, run: {}\n", command_to_end(hanging.front()));
  }
  return out;
}

std::string hanging_as_json(const std::vector<OpenTransaction>& hanging) {
  Json json;
  json.begin_array();
  for (const auto& open : hanging) {
    json.begin_object().field("topic", open.partition.topic);
    json.field("partition", open.partition.partition.value());
    json.field("start_offset", open.producer.open_since.value());
    json.field("producer_id", open.producer.id.value());
    json.field("producer_epoch", open.producer.epoch);
    json.field("coordinator_epoch", open.producer.coordinator_epoch);
    add_optional(json, "last_write", if_known(open.producer.last_write));
    json.key("transactional_id");
    open.owner ? json.value(open.owner->id) : json.null();
    json.end_object();
  }
  return std::move(json.end_array().text()) + '\n';
}

/// All partitions, or those of the named topics.
Task<Result<PartitionsByLeader>> where_to_look(Admin& admin, std::vector<std::string> topics) {
  CO_TRY(const auto all, co_await admin.list_topics());
  PartitionsByLeader where = by_leader(all);
  if (topics.empty()) co_return where;
  CO_TRY(auto named, co_await partitions_named(admin, std::move(topics)));
  std::ranges::sort(named);
  for (auto& [leader, partitions] : where) {
    std::erase_if(partitions, [&](const TopicPartition& partition) {
      return !std::ranges::binary_search(named, partition);
    });
  }
  co_return where;
}

Task<int> find_hanging(Session& /*session*/, Globals globals, TransactionArguments arguments,
                       Admin& admin) {
  auto where = co_await where_to_look(admin, arguments.topics);
  if (!where) co_return report(globals, "find hanging transactions", where.error());
  auto found = co_await find_open_transactions(admin, *std::move(where));
  if (!found) co_return report(globals, "find hanging transactions", found.error());
  const auto in_doubt =
      std::ranges::count(found->all, OpenTransaction::Fate::unknown, &OpenTransaction::fate);
  std::erase_if(found->all, [](const OpenTransaction& open) { return !open.needs_operator(); });
  Printer out(globals.json ? hanging_as_json(found->all) : hanging_as_text(found->all));
  out.flush();
  warn_of_unlisted_brokers(found->untold);
  if (in_doubt == 0 && found->completeness) co_return 0;
  if (in_doubt == 0) co_return report(globals, "check all partitions", found->completeness.error());
  fmt::print(stderr,
             "cairn: cannot check {} open transaction{} because a coordinator is not responding: "
             "try again later\n",
             in_doubt, in_doubt == 1 ? "" : "s");
  co_return 1;
}

}  // namespace

void warn_of_unlisted_brokers(const client::Untold& untold) {
  for (const auto& [broker, error] : untold) {
    fmt::print(stderr, "cairn: cannot list the transactional IDs of broker {}: {}: {}\n", broker,
               to_string(error.code), error.message());
  }
}

void add_transaction(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<TransactionArguments>();
  auto* transaction = add_command(
      app, "transaction", "List, describe and abort transactions, and find hanging transactions",
      "cairn transaction list");
  transaction->require_subcommand(1);

  auto* command = add_command(*transaction, "list", "List transactional IDs and their states",
                              "cairn transaction list --open-for 60");
  command
      ->add_option("--open-for", arguments->open_for_seconds,
                   "List only transactions that have been open for more than this many seconds")
      ->check(not_negative);
  command->add_option("--match", arguments->pattern,
                      "List only transactional IDs that fully match this regular expression");
  add_json(*command, program);
  choose(*command, program, arguments, list_transactions);

  command = add_command(*transaction, "describe",
                        "Show the state, producer, timeout and partitions of transactional IDs",
                        "cairn transaction describe billing-1");
  command->add_option("TRANSACTIONAL_ID", arguments->ids, "Transactional IDs to describe")
      ->required();
  add_json(*command, program);
  choose(*command, program, arguments, describe_transactions);

  command =
      add_command(*transaction, "find-hanging",
                  "Find hanging transactions, which stay open and block read_committed consumers",
                  "cairn transaction find-hanging --topic orders");
  command->add_option("--topic", arguments->topics,
                      "Search only this topic, as TOPIC or TOPIC:PARTITION[,PARTITION...]; "
                      "repeatable; default: all topics");
  add_json(*command, program);
  choose(*command, program, arguments, find_hanging);

  add_transaction_abort(*transaction, program);
}

}  // namespace cairn::cli
