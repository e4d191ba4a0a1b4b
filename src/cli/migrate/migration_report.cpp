// SPDX-License-Identifier: Apache-2.0
#include "migration_report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/output.hpp"
#include "guarantees.hpp"
#include "kafka/metadata_versions.hpp"

namespace cairn::cli::migration {
namespace {

std::string_view product_name(Implementation implementation) {
  if (implementation == Implementation::unknown) return "unknown";
  return implementation == Implementation::kafka ? "Kafka" : "Cairn";
}

std::string_view severity_name(Severity severity) {
  return severity == Severity::blocker ? "blocker" : "note";
}

std::string_view quorum_kind(const Survey& survey) {
  if (survey.has_zookeeper()) return "zookeeper";
  return survey.level(metadata::kraft_version_feature) > 0 ? "dynamic" : "static";
}

std::string metadata_version_of(const Survey& survey) {
  return kafka::metadata_version_name(survey.level(metadata::metadata_version_feature));
}

std::string survey_headline(const Survey& survey) {
  const auto count = [&](Implementation kind) {
    return std::ranges::count(survey.nodes, kind, &SurveyedNode::implementation);
  };
  return fmt::format("Cluster {}: {} Kafka and {} Cairn nodes, {} quorum, metadata.version {}\n",
                     survey.status.cluster.cluster_id, count(Implementation::kafka),
                     count(Implementation::cairn), quorum_kind(survey),
                     metadata_version_of(survey));
}

void write_survey(Json& json, const Survey& survey) {
  json.field("cluster_id", survey.status.cluster.cluster_id).field("quorum", quorum_kind(survey));
  json.field("metadata_version", metadata_version_of(survey)).key("nodes").begin_array();
  for (const SurveyedNode& node : survey.nodes) {
    json.begin_object().field("id", node.id.value()).field("roles", node.roles());
    json.field("implementation", name_of(node.implementation))
        .field("address", to_string(node.address));
    json.field("active_controller", node.id == survey.active_controller()).end_object();
  }
  json.end_array();
}

std::string fencing_time(std::chrono::milliseconds time) {
  if (time.count() == 0) return "at once";
  return fmt::format("after {:g} s", std::chrono::duration<double>(time).count());
}

}  // namespace

std::string assessment_as_text(const Survey& survey, const Assessment& assessment,
                               Implementation target) {
  std::string text = survey_headline(survey);
  for (const Finding& finding : assessment.findings) {
    text +=
        fmt::format("\n{} [{}] {}{}\n  Remedy: {}\n", severity_name(finding.severity), finding.code,
                    finding.nodes.empty() ? "" : name_all("node", finding.nodes) + ": ",
                    finding.message, finding.remedy);
  }
  const std::string_view to = product_name(target);
  if (assessment.remaining.empty()) {
    return text + fmt::format("\nAll nodes run {}{}.\n", to,
                              assessment.is_blocked() ? ", but the cluster is not healthy" : "");
  }
  const SurveyedNode& next = *survey.node(assessment.remaining.front());
  text += fmt::format("\nNodes to replace with {}, in order: {}\n", to,
                      fmt::join(assessment.remaining, ", "));
  if (assessment.is_blocked())
    return text + "Do not stop any node now: resolve the blockers first.\n";
  return text + fmt::format("It is safe to replace node {} ({}{}) now.\n", next.id, next.roles(),
                            next.id == survey.active_controller() ? ", the active controller" : "");
}

std::string assessment_as_json(const Survey& survey, const Assessment& assessment,
                               Implementation target) {
  Json json;
  const auto write_ids = [&](std::string_view key, const std::vector<BrokerId>& ids) {
    json.key(key).begin_array();
    for (const BrokerId id : ids) json.value(id.value());
    json.end_array();
  };
  json.begin_object()
      .field("target", name_of(target))
      .field("safe", !assessment.is_blocked())
      .key("next");
  assessment.remaining.empty() ? json.null() : json.value(assessment.remaining.front().value());
  write_ids("remaining", assessment.remaining);
  json.key("findings").begin_array();
  for (const Finding& finding : assessment.findings) {
    json.begin_object()
        .field("severity", severity_name(finding.severity))
        .field("code", finding.code);
    write_ids("nodes", finding.nodes);
    json.field("message", finding.message).field("remedy", finding.remedy).end_object();
  }
  write_survey(json.end_array(), survey);
  return json.end_object().text() + '\n';
}

std::string migration_status_as_text(const Survey& survey) {
  Table table({">NODE", "IMPLEMENTATION", "ROLES", "ADDRESS", "NOTE"});
  for (const SurveyedNode& node : survey.nodes) {
    const bool is_active = node.failure.empty() && node.id == survey.active_controller();
    table.add({fmt::format("{}", node.id), std::string(product_name(node.implementation)),
               std::string(node.roles()), to_string(node.address),
               is_active ? "active controller" : node.failure});
  }
  const Guarantees found = guarantees_of(survey);
  std::string text = fmt::format(
      "{}\n{}\nDurability: {} of {} partitions flush a record on every replica before acks=all "
      "succeeds.\n",
      survey_headline(survey), table.text(), found.flushed_partitions, found.partitions);
  if (found.flushed_partitions < found.partitions) {
    text += "  The others can lose acknowledged records if their replicas lose power together.\n";
  }
  if (!found.after_exit || !found.after_stall) {
    return text + "Failover: unknown, because the active controller cannot be described.\n";
  }
  return text + fmt::format(
                    "Failover: a broker is fenced {} if its process exits, and {} if it stalls or "
                    "is cut off.\n",
                    fencing_time(*found.after_exit), fencing_time(*found.after_stall));
}

std::string migration_status_as_json(const Survey& survey) {
  const Guarantees found = guarantees_of(survey);
  Json json;
  write_survey(json.begin_object(), survey);
  json.field("partitions", found.partitions).field("flushed_partitions", found.flushed_partitions);
  for (const auto& [key, time] : {std::pair("fencing_after_exit_ms", found.after_exit),
                                  std::pair("fencing_after_stall_ms", found.after_stall)}) {
    time ? json.field(key, std::int64_t{time->count()}) : json.key(key).null();
  }
  return json.end_object().text() + '\n';
}

}  // namespace cairn::cli::migration
