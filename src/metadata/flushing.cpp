// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cairn/metadata/flushing.hpp>
#include <cairn/metadata/implementation.hpp>
#include <cairn/metadata/snapshot.hpp>

namespace cairn::metadata {
namespace {

/// A broker declares this feature with the range 0-1 if, with flush.messages=1, it acknowledges
/// only flushed records.
constexpr std::string_view flush_feature = "cairn.flush.before.ack";
/// A broker declares this feature if its static log.flush.interval.messages is 1.
constexpr std::string_view default_flush_feature = "cairn.flush.by.default";

bool declares(const Broker& process, std::string_view feature) {
  const auto range = process.features.find(feature);
  return range != process.features.end() && range->second.max > 0;
}

/// Releases before these declarations flush too, but their static setting is unknown.
bool honours_flush_messages(const Broker& process) {
  if (process.features.contains(flush_feature)) return declares(process, flush_feature);
  return implementation_of(process.features) == Implementation::cairn;
}

/// Whether these overrides turn flushing on or off; nothing if they do not set it.
std::optional<bool> flushing_in(const Overrides& overrides, ResourceType type) {
  const bool of_topic = type == ResourceType::topic;
  const std::string_view key = of_topic ? "flush.messages" : "log.flush.interval.messages";
  const auto set = overrides.find(key);
  if (set == overrides.end()) return std::nullopt;
  const auto* option = config::find(of_topic ? config::Scope::topic : config::Scope::broker, key);
  return config::check_value(*option, set->second) &&
         config::canonical(*option, set->second) == "1";
}

}  // namespace

std::vector<SupportedFeature> flush_declaration(const config::ServerConfig& server) {
  std::vector<SupportedFeature> features{{flush_feature, {0, 1}}};
  if (config::value_of(server, "log.flush.interval.messages") == "1") {
    features.push_back({default_flush_feature, {0, 1}});
  }
  return features;
}

bool flushes_before_ack(const Image& image, const Topic& topic, const Broker& process) {
  if (!honours_flush_messages(process)) return false;
  const ConfigResource by_precedence[] = {{ResourceType::topic, topic.name},
                                          {ResourceType::broker, fmt::format("{}", process.id)},
                                          {ResourceType::broker, ""}};
  for (const auto& [type, name] : by_precedence) {
    if (const auto set = flushing_in(*image.overrides(type, name), type)) return *set;
  }
  return declares(process, default_flush_feature);
}

std::vector<Record> withdraw_declarations(const Image& image, const ConfigResource& resource,
                                          const Overrides& after) {
  std::vector<Record> records;
  if (resource.type != ResourceType::topic && resource.type != ResourceType::broker) return records;
  const auto was = flushing_in(*image.overrides(resource.type, resource.name), resource.type);
  const auto is = flushing_in(after, resource.type);
  if (was == is || was == true || is == false) return records;
  for (const auto& [id, broker] : image.brokers) {
    if (!broker.fenced || !honours_flush_messages(broker)) continue;
    Broker amended = broker;
    amended.features[std::string(flush_feature)] = {0, 0};
    records.push_back(to_record(amended, image.metadata_version()));
  }
  return records;
}

}  // namespace cairn::metadata
