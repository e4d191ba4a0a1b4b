// SPDX-License-Identifier: Apache-2.0
#include "config_targets.hpp"

#include <cairn/metadata/configs.hpp>

namespace cairn::broker {

std::optional<std::string> why_not_this_node(BrokerId self, const std::string& name) {
  const auto id = metadata::parse_broker_id(name);
  if (!id) return fmt::format("Node id must be an integer, but it is: {}", name);
  if (id == self) return std::nullopt;
  return fmt::format("Unexpected node id. Expected {}, but received {}", self, name);
}

std::optional<config::ConfigError> why_not_alter(const Broker& broker,
                                                 const RequestContext& context,
                                                 const std::string& name,
                                                 const std::vector<std::string>& directories) {
  if (!context.caller.on_controller_listener) {
    if (auto why = why_not_this_node(broker.node_id(), name)) {
      return config::ConfigError{ErrorCode::invalid_request, *std::move(why)};
    }
    const std::string why =
        config::why_not_cordon(broker.config.log.dirs, broker.config.absolute_paths(directories));
    if (why.empty()) return std::nullopt;
    return config::ConfigError{ErrorCode::invalid_request, "requirement failed: " + why};
  }
  // A controller does not know the broker's directories: it can only take some off the list.
  const auto set = broker.image()->overrides(config::ResourceType::broker, name);
  const auto at = set->find(cordoned_key);
  const auto cordoned = config::split_list(at == set->end() ? "" : at->second);
  const bool all_are = std::ranges::all_of(directories, [&cordoned](const std::string& directory) {
    return std::ranges::find(cordoned, directory) != cordoned.end();
  });
  if (all_are) return std::nullopt;
  return config::ConfigError{ErrorCode::invalid_config,
                             "When updating cordoned.log.dirs via controllers,  the new value must "
                             "be a subset of the current configuration value."};
}

}  // namespace cairn::broker
