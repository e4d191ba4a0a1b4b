// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/metadata/implementation.hpp>

namespace cairn::metadata {

std::string_view name_of(Implementation implementation) {
  if (implementation == Implementation::unknown) return "unknown";
  return implementation == Implementation::kafka ? "kafka" : "cairn";
}

Implementation implementation_of(const decltype(Broker::features)& features) {
  const auto is_marker = [](const auto& feature) { return feature.first.starts_with("cairn."); };
  // Releases without a marker have eligible leader replicas but no group.version. Kafka got both
  // in 4.0.
  const auto elr = features.find(elr_feature);
  const bool is_early_release =
      elr != features.end() && elr->second.max > 0 && !features.contains(group_version_feature);
  const bool is_cairn = is_early_release || std::ranges::any_of(features, is_marker);
  return is_cairn ? Implementation::cairn : Implementation::kafka;
}

Implementation broker_implementation(const Image& image, BrokerId id) {
  const Broker* broker = image.broker(id);
  return broker == nullptr ? Implementation::unknown : implementation_of(broker->features);
}

Implementation controller_implementation(const Image& image, BrokerId id) {
  const auto* controller = image.controllers.find(id);
  // Controllers register only from metadata.version 3.7 on.
  if (controller == nullptr) return broker_implementation(image, id);
  decltype(Broker::features) features;
  for (const auto& feature : controller->features) {
    features[feature.name] = {feature.min_supported_version, feature.max_supported_version};
  }
  return implementation_of(features);
}

bool has_kafka_broker(const Image& image) {
  for (const auto& [id, broker] : image.brokers) {
    if (implementation_of(broker.features) == Implementation::kafka) return true;
  }
  return false;
}

std::string why_cairn_cannot_join(std::string_view feature, std::int16_t level) {
  const FeatureRange range = supported_range(feature);
  if (range.contains(level)) return {};
  const bool is_too_high = level > range.max;
  return fmt::format(
      "feature {0} is finalized at level {1}, and this version of Cairn supports {2} to {3}; {4}"
      "run `kafka-features.sh {5} --feature {0}={6}`",
      feature, level, range.min, range.max, is_too_high ? "use a newer Cairn, or " : "",
      is_too_high ? "downgrade" : "upgrade", is_too_high ? range.max : range.min);
}

std::string why_cairn_cannot_join(const Image& image) {
  for (const auto& [name, level] : image.features) {
    if (std::string why = why_cairn_cannot_join(name, level); !why.empty()) return why;
  }
  return {};
}

}  // namespace cairn::metadata
