// SPDX-License-Identifier: Apache-2.0
// The typed settings of consumer groups.
#include <algorithm>

#include <cairn/base/text.hpp>

#include "values.hpp"

namespace cairn::config {
namespace {

/// Kafka also accepts the class names of its two assignors.
std::string built_in_assignor(const std::string& name) {
  const std::string package = "org.apache.kafka.coordinator.group.assignor.";
  if (name == "uniform" || name == package + "UniformAssignor") return "uniform";
  return name == "range" || name == package + "RangeAssignor" ? "range" : "";
}

}  // namespace

ConsumerGroupConfig consumer_group_config(const Values& values) {
  const auto protocols = values.list("group.coordinator.rebalance.protocols");
  const std::string policy = text::lower(values.text("group.consumer.migration.policy"));
  ConsumerGroupConfig config{
      .enabled = std::ranges::find(protocols, "consumer") != protocols.end(),
      .max_size = values.int32("group.consumer.max.size"),
      .assignors = {},
      .ignored_assignors = {},
      .may_upgrade = policy == "bidirectional" || policy == "upgrade",
      .may_downgrade = policy == "bidirectional" || policy == "downgrade",
      .regex_refresh_interval = values.ms("group.consumer.regex.refresh.interval.ms"),
      .fast_rebalance = values.flag("cairn.group.consumer.fast.rebalance.enable")};
  for (const std::string& name : values.list("group.consumer.assignors")) {
    const std::string built_in = built_in_assignor(name);
    built_in.empty() ? config.ignored_assignors.push_back(name)
                     : config.assignors.push_back(built_in);
  }
  if (config.assignors.empty()) config.assignors = {"uniform", "range"};
  return config;
}

}  // namespace cairn::config
