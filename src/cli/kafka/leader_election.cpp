// SPDX-License-Identifier: Apache-2.0
// kafka-leader-election
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>

#include "clients.hpp"
#include "core/output.hpp"
#include "core/text_file.hpp"
#include "exceptions.hpp"
#include "json_integer.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using runtime::Task;

namespace {

constexpr Option election_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"command-config", Takes::text, "Client properties file"},
    other_name("admin.config", "command-config"),
    {"election-type", Takes::text, "preferred or unclean"},
    {"topic", Takes::text, "The topic of --partition"},
    {"partition", Takes::integer, "Partition whose leader is elected"},
    {"all-topic-partitions", Takes::nothing,
     "Elect leaders for all partitions that need an election"},
    {"path-to-json-file", Takes::text,
     R"(JSON file with the partitions: {"partitions":[{"topic":"orders","partition":0}]})"},
};

std::string check_election(const Given& given) {
  const std::string type = text::lower(given.text("election-type"));
  Rules rules(given);
  rules.needs("bootstrap-server").needs("election-type");
  rules.demand(type == "preferred" || type == "unclean",
               fmt::format("{} is no election type: PREFERRED or UNCLEAN", type));
  rules.demand(
      given.has("topic") + given.has("all-topic-partitions") + given.has("path-to-json-file") == 1,
      "One and only one of the following options is required: topic, "
      "all-topic-partitions, path-to-json-file");
  rules.demand(given.has("topic") == given.has("partition"),
               "Missing required option(s): topic and partition go together");
  return rules.complaint();
}

Result<client::Partitions> read_partitions(std::string_view text) {
  const auto json = nlohmann::json::parse(text, nullptr, false);
  if (json.is_discarded() || !json.is_object()) return invalid("Replica election data is empty");
  const auto list = json.find("partitions");
  if (list == json.end() || !list->is_array()) {
    return invalid("Replica election data is missing \"partitions\" field");
  }
  client::Partitions partitions;
  for (const auto& entry : *list) {
    const bool whole = entry.is_object() && entry.contains("topic") && entry["topic"].is_string() &&
                       entry.contains("partition") && fits_in<std::int32_t>(entry["partition"]);
    if (!whole) return invalid(fmt::format("expected a topic and a partition: {}", entry.dump()));
    partitions.push_back({entry["topic"].get<std::string>(),
                          PartitionIndex(entry["partition"].get<std::int32_t>())});
  }
  std::ranges::sort(partitions);
  if (std::ranges::adjacent_find(partitions) != partitions.end()) {
    return invalid("Replica election data contains duplicate partitions");
  }
  return partitions;
}

Task<Result<std::optional<client::Partitions>>> partitions_to_elect(Session& session, Given given) {
  if (given.has("all-topic-partitions")) co_return std::nullopt;
  if (given.has("topic")) {
    const PartitionIndex index(static_cast<std::int32_t>(required(given.number("partition"))));
    co_return client::Partitions{{given.text("topic"), index}};
  }
  const std::string file = given.text("path-to-json-file");
  CO_TRY(const auto text, co_await read_text_file(session, file));
  auto partitions = read_partitions(text);
  if (!partitions) co_return invalid(fmt::format("{}: {}", file, partitions.error().message()));
  co_return *std::move(partitions);
}

Task<int> run_election_tool(Session& session, Admin& admin, Given given) {
  auto partitions = co_await partitions_to_elect(session, given);
  if (!partitions) co_return complain(partitions.error());
  const bool unclean = text::lower(given.text("election-type")) == "unclean";
  const char* type = unclean ? "UNCLEAN" : "PREFERRED";
  const auto election = unclean ? client::Election::unclean : client::Election::preferred;
  const auto results = co_await admin.elect_leaders(election, *std::move(partitions));
  if (!results) {
    const bool late = results.error().code == ErrorCode::request_timed_out;
    if (late) say("Timeout waiting for election results\n");
    co_return complain(exception_text(results.error().code));
  }
  std::vector<std::string> elected;
  std::vector<std::string> valid;
  std::string failures;
  std::size_t failed = 0;
  for (const auto& [partition, result] : *results) {
    if (result.error == ErrorCode::none) {
      elected.push_back(fmt::format("{}", partition));
    } else if (result.error == ErrorCode::election_not_needed) {
      valid.push_back(fmt::format("{}", partition));
    } else {
      failures += fmt::format("Error completing leader election ({}) for partition: {}: {}\n", type,
                              partition, exception_text(result.error, result.message));
      failed++;
    }
  }
  if (!elected.empty()) {
    say("Successfully completed leader election ({}) for partitions {}\n", type,
        fmt::join(elected, ", "));
  }
  if (!valid.empty())
    say("Valid replica already elected for partitions {}\n", fmt::join(valid, ", "));
  say("{}", failures);
  if (failed == 0) co_return 0;
  co_return complain(fmt::format("{} replica(s) could not be elected", failed));
}

}  // namespace

const Tool leader_election_tool{.name = "kafka-leader-election",
                                .what = "triggers preferred or unclean leader elections",
                                .instead = "cairn cluster elect",
                                .options = election_options,
                                .main_class = "LeaderElectionCommand",
                                .check = check_election,
                                .run_with_admin = run_election_tool};

}  // namespace cairn::cli::kafka
