// SPDX-License-Identifier: Apache-2.0
#include <cairn/config/remote_storage.hpp>
#include <cairn/metadata/implementation.hpp>
#include <cairn/metadata/tiering.hpp>

namespace cairn::metadata {
namespace {

bool is_set_to_true(const Overrides& topic, std::string_view key) {
  const auto set = topic.find(key);
  if (set == topic.end()) return false;
  const config::Option& option = *config::find(config::Scope::topic, key);
  return config::check_value(option, set->second) &&
         config::canonical(option, set->second) == "true";
}

ApiError check_brokers_for_tiering(const Image& image, const config::ServerConfig& server) {
  bool is_enabled = config::enables_remote_storage(server);
  std::vector<BrokerId> lacking;
  for (const auto& [id, broker] : image.brokers) {
    if (broker.features.contains(remote_storage_feature.name)) {
      is_enabled = true;
    } else if (implementation_of(broker.features) == Implementation::cairn) {
      lacking.push_back(id);
    }
  }
  if (!is_enabled) {
    return {ErrorCode::invalid_config,
            "Tiered Storage functionality is disabled in the broker. Topic cannot be configured "
            "with remote log storage."};
  }
  if (lacking.empty()) return {};
  return {ErrorCode::invalid_config,
          fmt::format("These brokers have no remote storage: {}. Set {} on them and restart them.",
                      fmt::join(lacking, ", "), config::remote_url_key)};
}

}  // namespace

bool is_tiered(const Overrides& topic) { return is_set_to_true(topic, "remote.storage.enable"); }

bool all_brokers_have_remote_storage(const Image& image) {
  for (const auto& [id, broker] : image.brokers) {
    if (!broker.features.contains(remote_storage_feature.name)) return false;
  }
  return true;
}

ApiError check_tiering_change(const Image& image, const config::ServerConfig& server,
                              std::string_view topic, const Overrides& after) {
  if (is_tiered(image, topic) == is_tiered(after)) return {};
  if (!is_tiered(after)) {
    if (is_set_to_true(after, "remote.log.delete.on.disable")) return {};
    return {ErrorCode::invalid_config,
            "Disabling remote storage makes the remote records unreachable. Set "
            "remote.log.delete.on.disable=true in the same request to discard them, or keep them "
            "readable with remote.storage.enable=true and remote.log.copy.disable=true."};
  }
  if (is_internal_topic(topic) || topic == config::remote_metadata_topic)
    return {ErrorCode::invalid_config, "Internal topics cannot use remote storage."};
  return check_brokers_for_tiering(image, server);
}

}  // namespace cairn::metadata
