// SPDX-License-Identifier: Apache-2.0
#include "guarantees.hpp"

#include <algorithm>

#include <cairn/base/text.hpp>
#include <cairn/metadata/failure_detector.hpp>

namespace cairn::cli::migration {
namespace {

void count_flushed_partitions(const Survey& survey, Guarantees& out) {
  std::map<BrokerId, std::string> defaults;
  for (const SurveyedNode& node : survey.nodes) {
    if (node.implementation == Implementation::unknown) continue;
    defaults[node.id] = node.setting("log.flush.interval.messages");
  }
  for (const client::TopicMetadata& topic : survey.status.topics) {
    const std::string own = survey.topic_setting(topic.name, "flush.messages");
    const auto flushes = [&](BrokerId id) {
      const auto broker = defaults.find(id);
      if (broker == defaults.end()) return false;
      return (own.empty() ? broker->second : own) == "1";
    };
    for (const client::PartitionMetadata& partition : topic.partitions) {
      ++out.partitions;
      out.flushed_partitions += std::ranges::all_of(partition.replicas, flushes) ? 1 : 0;
    }
  }
}

}  // namespace

Guarantees guarantees_of(const Survey& survey) {
  using std::chrono::milliseconds;
  Guarantees out;
  count_flushed_partitions(survey, out);
  const SurveyedNode* active = survey.node(survey.active_controller());
  if (active == nullptr) return out;
  const auto session =
      text::leading_number<std::int64_t>(active->setting("broker.session.timeout.ms"));
  if (!session) return out;
  out.after_exit = out.after_stall = milliseconds(*session);
  if (active->implementation != Implementation::cairn) return out;
  out.after_exit = milliseconds(0);
  const auto is_fast = [](const SurveyedNode& node) {
    return !node.is_broker || node.implementation == Implementation::cairn;
  };
  if (std::ranges::all_of(survey.nodes, is_fast)) {
    out.after_stall =
        std::chrono::ceil<milliseconds>(metadata::silence_limit(milliseconds(*session)));
  }
  return out;
}

}  // namespace cairn::cli::migration
