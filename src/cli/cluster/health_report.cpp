// SPDX-License-Identifier: Apache-2.0
#include "health_report.hpp"

#include <algorithm>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/utc.hpp>

#include "core/output.hpp"

namespace cairn::cli {

namespace {

using Kind = Problem::Kind;

std::int64_t partitions_of(const ClusterStatus& status) {
  std::int64_t count = 0;
  for (const auto& topic : status.topics) {
    count += static_cast<std::int64_t>(topic.partitions.size());
  }
  return count;
}

void add_ids(Json& json, const char* name, const std::vector<BrokerId>& ids) {
  json.key(name).begin_array();
  for (const auto id : ids) json.value(id.value());
  json.end_array();
}

/// The name used in JSON output.
const char* name_of(Problem::Kind kind) {
  switch (kind) {
    case Kind::no_quorum_leader:
      return "no_quorum_leader";
    case Kind::unhealthy_disk:
      return "unhealthy_disk";
    case Kind::epoch_behind_log:
      return "epoch_behind_log";
    case Kind::corrupt_replica:
      return "corrupt_replica";
    case Kind::lagging_voter:
      return "lagging_voter";
    case Kind::voteless_controller:
      return "voteless_controller";
    case Kind::fenced_broker:
      return "fenced_broker";
    case Kind::silent_broker:
      return "silent_broker";
    case Kind::security:
      return "security";
    case Kind::remote_storage:
      return "remote_storage";
    case Kind::retention_delayed:
      return "retention_delayed";
    case Kind::not_examined:
      return "not_examined";
    case Kind::rack_spread:
      return "rack_spread";
    case Kind::fetch_failing:
      return "fetch_failing";
    case Kind::unknown_topic:
      return "unknown_topic";
    case Kind::offline:
      return "offline";
    case Kind::under_min_isr:
      return "under_min_isr";
    case Kind::under_replicated:
      return "under_replicated";
    case Kind::stuck:
      return "stuck_transaction";
  }
  return "";
}

void add_open(Json& json, const OpenTransaction& open) {
  json.field("start_offset", open.producer.open_since.value());
  json.field("producer_id", open.producer.id.value()).key("transactional_id");
  open.owner ? json.value(open.owner->id) : json.null();
  json.field("last_write", open.producer.last_write);
}

void add_directory(Json& json, const status::Directory& directory) {
  json.key("directory");
  directory.path.empty() ? json.null() : json.value(directory.path);
  json.field("directory_id", directory.id).field("state", to_string(directory.state));
  if (directory.total_bytes <= 0) return;
  json.field("free_bytes", directory.free_bytes).field("total_bytes", directory.total_bytes);
  if (directory.is_filling()) json.field("seconds_until_full", directory.seconds_left);
}

void add_storage_fields(Json& json, const Problem& problem) {
  if (problem.directory) add_directory(json, *problem.directory);
  if (problem.replicas.empty()) return;
  json.key("partitions").begin_array();
  for (const TopicPartition& id : problem.replicas) {
    json.begin_object()
        .field("topic", id.topic)
        .field("partition", id.partition.value())
        .end_object();
  }
  json.end_array();
}

/// Adds nothing if no directory is filling.
void add_filling_directories(Json& json, const std::vector<status::Directory>& directories) {
  if (std::ranges::none_of(directories, &status::Directory::is_filling)) return;
  json.key("filling_directories").begin_array();
  for (const status::Directory& directory : directories) {
    if (!directory.is_filling()) continue;
    add_directory(json.begin_object().field("node", directory.broker.value()), directory);
    json.end_object();
  }
  json.end_array();
}

bool is_about_node(const Problem& problem) { return problem.kind < Kind::unknown_topic; }

std::string line_of(const Problem& problem) {
  return fmt::format("  {}{}{}\n", printable(problem.subject), problem.subject.empty() ? "" : " ",
                     printable(problem.what));
}

/// Counts the problems by kind, and the partitions whose ISR lacks each broker.
std::string sums_of(std::span<const Problem> problems) {
  struct Sum {
    Kind kind;
    const char* are;
  };
  constexpr Sum sums[] = {{Kind::unknown_topic, "topics cannot be described"},
                          {Kind::offline, "partitions are offline"},
                          {Kind::under_min_isr, "partitions reject acks=all writes"},
                          {Kind::under_replicated, "partitions are under-replicated"},
                          {Kind::stuck, "transactions block read_committed consumers"}};
  std::vector<std::string> counts;
  for (const auto& [kind, are] : sums) {
    const auto count = std::ranges::count(problems, kind, &Problem::kind);
    if (count > 0) counts.push_back(fmt::format("{} {}", count, are));
  }
  std::map<BrokerId, int> missing;
  for (const auto& problem : problems) {
    for (const BrokerId id : problem.missing) missing[id]++;
  }
  std::string out = fmt::format("  {}\n", fmt::join(counts, ", "));
  for (const auto& [id, count] : missing) {
    out += fmt::format("  broker {} is missing from the ISR of {} partitions\n", id, count);
  }
  return out;
}

}  // namespace

std::string health_as_text(const ClusterStatus& status, const std::vector<Problem>& problems,
                           Detail detail) {
  constexpr std::ptrdiff_t few = 10;
  std::string out = fmt::format(
      "{}  cluster {}  brokers {}  partitions {}{}\n", problems.empty() ? "healthy" : "NOT healthy",
      status.cluster.cluster_id, status.cluster.brokers.size(), partitions_of(status),
      status.moves.empty() ? "" : fmt::format("  being moved {}", status.moves.size()));
  const auto rest = std::ranges::find_if_not(problems, is_about_node);
  for (const auto& problem : std::span(problems.begin(), rest)) out += line_of(problem);
  if (status.is_as_last_known()) {
    out += "  The rest is the last known state: metadata is not updated without a quorum leader.\n";
  }
  for (const auto& [broker, facts] : status.ending) {
    out += fmt::format("  broker {}: certificate {} expires on {:%F %R} UTC\n", broker,
                       facts.subject, in_utc(facts.expires));
  }
  for (const status::Directory& directory : status.storage.directories) {
    if (!directory.is_filling()) continue;
    out += fmt::format("  broker {}: {} has {}\n", directory.broker,
                       diagnosis::directory_name(directory), diagnosis::describe_space(directory));
  }
  if (!status.disabled_group_features.empty()) {
    out += fmt::format(
        "  Some group types are disabled. Once all nodes are upgraded, run `cairn feature upgrade "
        "{}`.\n",
        fmt::join(status.disabled_group_features, " "));
  }
  const std::span others(rest, problems.end());
  const bool shortens = detail == Detail::ten && std::ssize(others) > few;
  if (std::ssize(others) > few) out += sums_of(others);
  for (const auto& problem : shortens ? others.first(few) : others) out += line_of(problem);
  if (shortens) {
    out += fmt::format("  and {} more: use --all to list them\n", std::ssize(others) - few);
  }
  return out;
}

std::string health_as_json(const ClusterStatus& status, const std::vector<Problem>& problems) {
  Json json;
  json.begin_object().field("healthy", problems.empty());
  json.field("cluster_id", status.cluster.cluster_id);
  json.field("brokers", static_cast<std::int64_t>(status.cluster.brokers.size()));
  json.field("partitions", partitions_of(status));
  json.field("moves", static_cast<std::int64_t>(status.moves.size()));
  json.field("as_last_known", status.is_as_last_known());
  if (!status.disabled_group_features.empty()) {
    json.key("disabled_group_features").begin_array();
    for (const std::string& feature : status.disabled_group_features) json.value(feature);
    json.end_array();
  }
  json.key("ending_certificates").begin_array();
  for (const auto& [broker, facts] : status.ending) {
    json.begin_object().field("broker", broker.value()).field("subject", facts.subject);
    json.field("ends", fmt::format("{:%FT%TZ}", in_utc(facts.expires)));
    json.end_object();
  }
  json.end_array();
  add_filling_directories(json, status.storage.directories);
  json.key("problems").begin_array();
  for (const auto& problem : problems) {
    json.begin_object().field("kind", name_of(problem.kind));
    if (problem.node != no_broker) json.field("node", problem.node.value());
    add_storage_fields(json, problem);
    if (problem.kind == Kind::unknown_topic) json.field("topic", problem.subject);
    if (problem.kind >= Kind::offline) {
      json.field("topic", problem.partition.topic);
      json.field("partition", problem.partition.partition.value());
    }
    if (problem.open) {
      add_open(json, *problem.open);
    } else if (problem.kind >= Kind::offline) {
      json.field("leader", problem.metadata.leader.value());
      add_ids(json, "replicas", problem.metadata.replicas);
      add_ids(json, "isr", problem.metadata.isr);
      add_ids(json, "missing", problem.missing);
    }
    const auto sentence =
        problem.subject.empty() ? problem.what : problem.subject + " " + problem.what;
    json.field("what", sentence).end_object();
  }
  return std::move(json.end_array().end_object().text());
}

}  // namespace cairn::cli
