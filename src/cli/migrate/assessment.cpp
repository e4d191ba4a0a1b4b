// SPDX-License-Identifier: Apache-2.0
#include "assessment.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "changed_settings.hpp"
#include "kafka/clients.hpp"
#include "kafka/metadata_versions.hpp"
#include "node_settings.hpp"
#include "tiered_storage.hpp"

namespace cairn::cli::migration {
namespace {

/// A Kafka controller over Cairn brokers changes the least, so Cairn's controllers come last and
/// leave first. Replacing the active controller last costs only one election.
std::vector<BrokerId> replacement_order(const Survey& survey, Implementation target) {
  std::vector<const SurveyedNode*> nodes;
  for (const SurveyedNode& node : survey.nodes) {
    if (node.implementation != target) nodes.push_back(&node);
  }
  std::ranges::sort(nodes, {}, [&](const SurveyedNode* node) {
    const int stage = !node->is_controller ? 0 : node->is_broker ? 1 : 2;
    return std::tuple(target == Implementation::cairn ? stage : -stage,
                      node->id == survey.active_controller(), node->id);
  });
  std::vector<BrokerId> ids;
  ids.reserve(nodes.size());
  for (const SurveyedNode* node : nodes) ids.push_back(node->id);
  return ids;
}

void check_feature_levels(const Survey& survey, Implementation target,
                          std::vector<Finding>& findings) {
  if (target == Implementation::kafka) {
    const std::string name =
        kafka::metadata_version_name(survey.level(metadata::metadata_version_feature));
    findings.push_back({Severity::note, "kafka-version", "metadata.version is " + name,
                        fmt::format("start Kafka {} or later", name.substr(0, name.find('-')))});
    return;
  }
  for (const auto& [name, level] : survey.features) {
    const std::string why = metadata::why_cairn_cannot_join(name, level);
    if (why.empty()) continue;
    findings.push_back({Severity::blocker, "feature", why, "change the level first"});
  }
}

/// Kafka 3.x could run the consumer protocol as a preview, without its feature.
void check_group_types(const Survey& survey, std::vector<Finding>& findings) {
  std::vector<std::string> unsupported;
  for (const client::GroupListing& group : survey.groups) {
    const std::string type = CLI::detail::to_lower(group.type);
    const std::string feature = type == "consumer" ? "group.version" : type + ".version";
    const bool is_served = type.empty() || type == "classic" || survey.level(feature) > 0;
    if (!is_served && group.state != "Empty") unsupported.push_back(fmt::format("{:?}", group.id));
  }
  if (unsupported.empty()) return;
  findings.push_back(
      {Severity::blocker, "group-type",
       "these groups use a protocol whose feature is not enabled: " + first_names(unsupported),
       "enable the feature with kafka-features.sh, or use the classic protocol"});
}

void check_nodes(const Survey& survey, std::vector<Finding>& findings) {
  for (const SurveyedNode& node : survey.nodes) {
    if (node.implementation != Implementation::unknown) continue;
    findings.push_back({Severity::blocker,
                        "node-unreachable",
                        fmt::format("the node at {} cannot be described: {}",
                                    to_string(node.address), node.failure),
                        node.is_broker
                            ? "start it, and use credentials with DescribeConfigs on the cluster"
                            : "start it, or run this command on a node's host with --config FILE",
                        {node.id}});
  }
  if (survey.departed_controllers.empty()) return;
  const bool is_removable = metadata::supports_controller_unregistration(
      survey.level(metadata::metadata_version_feature));
  findings.push_back(
      {is_removable ? Severity::blocker : Severity::note, "departed-controller",
       "the controller is registered but not part of the quorum, which can block feature upgrades",
       is_removable ? "start it, or run kafka-cluster.sh unregister-controller"
                    : "run kafka-cluster.sh unregister-controller once metadata.version is 4.4",
       survey.departed_controllers});
}

/// The check may call a step safe only if it has seen everything that the step depends on.
void check_coverage(const Survey& survey, const Assessment& assessment,
                    std::vector<Finding>& findings) {
  if (!survey.hidden_topics.empty()) {
    findings.push_back(
        {Severity::blocker, "not-verified",
         "the user may not describe these topics: " + first_names(survey.hidden_topics),
         "use credentials with Describe and DescribeConfigs on all topics"});
  }
  for (const std::string& failure : survey.failed_queries) {
    findings.push_back({Severity::blocker, "not-verified", failure,
                        "repeat the check, with Describe on the cluster"});
  }
  if (assessment.remaining.empty()) return;
  const SurveyedNode& next = *survey.node(assessment.remaining.front());
  const bool has_file =
      survey.file && survey.file->config && survey.file->config->node_id == next.id;
  if (next.implementation == Implementation::unknown || !next.settings.empty() || has_file) return;
  findings.push_back({Severity::blocker,
                      "not-verified",
                      "the controller does not report its settings",
                      "run this command on its host, with --config FILE",
                      {next.id}});
}

void check_zookeeper_migration(const Survey& survey, std::vector<Finding>& findings) {
  for (const SurveyedNode& node : survey.nodes) {
    const client::ConfigEntry* roles = node.entry("process.roles");
    const bool has_no_role = roles != nullptr && node.setting("process.roles").empty();
    if (!node.migrates_from_zookeeper && !has_no_role) continue;
    add_finding(findings, {Severity::blocker,
                           "zookeeper",
                           "the migration from ZooKeeper is not finished",
                           "restart all brokers in KRaft mode, and then the controllers without "
                           "zookeeper.metadata.migration.enable",
                           {node.id}});
  }
}

void check_health(const Survey& survey, std::vector<Finding>& findings) {
  std::vector<std::string> partitions, moving;
  for (const Problem& problem : judge(survey.status)) {
    using enum Problem::Kind;
    if (problem.kind >= unknown_topic) {
      partitions.push_back(problem.subject);
      continue;
    }
    const bool is_fenced = problem.kind == fenced_broker;
    findings.push_back({Severity::blocker, is_fenced ? "fenced-broker" : "quorum",
                        problem.subject + (problem.subject.empty() ? "" : " ") + problem.what,
                        is_fenced ? "start it, or remove it with `cairn cluster unregister`"
                                  : "start the controllers, and wait until they have caught up"});
  }
  if (!partitions.empty()) {
    findings.push_back(
        {Severity::blocker, "under-replicated",
         "these partitions are offline or under-replicated: " + first_names(partitions),
         "wait until they have caught up; `cairn cluster health` shows the cause"});
  }
  for (const auto& [partition, move] : survey.status.moves)
    moving.push_back(fmt::format("{}", partition));
  if (moving.empty()) return;
  findings.push_back({Severity::blocker, "reassignment",
                      "these partitions are being reassigned: " + first_names(moving),
                      "wait for the reassignment, or cancel it"});
}

void check_redundancy(const Survey& survey, MigrationGoal goal, Assessment& assessment) {
  const Severity severity = goal.accepts_downtime ? Severity::note : Severity::blocker;
  const std::set remaining(assessment.remaining.begin(), assessment.remaining.end());
  const auto is_remaining = [&](BrokerId id) { return remaining.contains(id); };
  std::vector<std::string> topics;
  for (const client::TopicMetadata& topic : survey.status.topics) {
    const auto min_isr = survey.status.min_isr.find(topic.name);
    const std::int32_t needed = min_isr == survey.status.min_isr.end() ? 1 : min_isr->second;
    const auto cannot_spare = [&](const client::PartitionMetadata& partition) {
      return std::ssize(partition.replicas) <= needed &&
             std::ranges::any_of(partition.replicas, is_remaining);
    };
    if (std::ranges::any_of(topic.partitions, cannot_spare)) topics.push_back(topic.name);
  }
  if (!topics.empty()) {
    assessment.findings.push_back(
        {severity, "no-spare-replica",
         "these topics have no more replicas than min.insync.replicas, so acks=all writes fail "
         "while "
         "a replica is stopped: " +
             first_names(topics),
         "add replicas with `cairn cluster reassign`, or pass --accept-downtime"});
  }
  const auto& quorum = survey.status.quorum;
  if (!quorum || quorum->voters.size() > 2 ||
      std::ranges::none_of(quorum->voters, is_remaining, &client::QuorumReplica::id)) {
    return;
  }
  assessment.findings.push_back(
      {severity, "no-spare-voter",
       fmt::format("the quorum has no majority while one of its {} voters is stopped",
                   quorum->voters.size()),
       "add controllers until there are three, or pass --accept-downtime"});
}

void note_changes(const Survey& survey, Implementation target, Assessment& assessment) {
  const BrokerId next = assessment.remaining.front();
  if (survey.file && survey.file->config && survey.file->config->node_id != next) {
    assessment.findings.push_back({Severity::note, "config-unchecked",
                                   fmt::format("{} is the file of node {}, not of the next node",
                                               survey.file->path, survey.file->config->node_id),
                                   fmt::format("repeat the check with the file of node {}", next)});
  }
  if (target == Implementation::kafka) {
    assessment.findings.push_back({Severity::note, "durability",
                                   "Kafka acknowledges records before it flushes them",
                                   "stop each Cairn node with SIGTERM; after a crash, run `cairn "
                                   "log repair` before Kafka starts"});
  } else {
    assessment.findings.push_back(
        {Severity::note, "durability",
         "by default Cairn flushes records before it acknowledges them, which adds latency on slow "
         "disks",
         "to flush as Kafka does, set log.flush.interval.messages=9223372036854775807"});
  }
}

}  // namespace

Assessment assess(const Survey& survey, MigrationGoal goal) {
  Assessment assessment{.remaining = replacement_order(survey, goal.target), .findings = {}};
  std::vector<Finding>& findings = assessment.findings;
  if (survey.has_zookeeper()) {
    findings.push_back({Severity::blocker, "zookeeper", "the cluster uses ZooKeeper",
                        "migrate it to KRaft with Kafka 3.9 first"});
    return assessment;
  }
  check_nodes(survey, findings);
  check_zookeeper_migration(survey, findings);
  check_coverage(survey, assessment, findings);
  check_health(survey, findings);
  if (!assessment.remaining.empty()) {
    check_feature_levels(survey, goal.target, findings);
    if (goal.target == Implementation::cairn) {
      check_group_types(survey, findings);
      check_changed_settings(survey, findings);
    }
    check_redundancy(survey, goal, assessment);
    check_settings(survey, goal.target, findings);
    check_tiered_storage(survey, goal.target, findings);
    note_changes(survey, goal.target, assessment);
  }
  const std::vector<Finding> found = std::exchange(findings, {});
  for (const Severity severity : {Severity::blocker, Severity::note}) {
    std::ranges::copy_if(found, std::back_inserter(findings),
                         [&](const Finding& one) { return one.severity == severity; });
  }
  return assessment;
}

}  // namespace cairn::cli::migration
