// SPDX-License-Identifier: Apache-2.0
// Which resource of a configuration request this node may answer for, and what only a broker itself
// can say of its configuration, in Kafka's words. Shared by the handlers that alter and describe
// configurations.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include <cairn/broker/broker.hpp>
#include <cairn/broker/request_context.hpp>
#include <cairn/config/describe.hpp>

namespace cairn::broker {

inline constexpr std::string_view cordoned_key = "cordoned.log.dirs";

/// Why a request for this broker's configuration is not for this node; nothing if it is.
std::optional<std::string> why_not_this_node(BrokerId self, const std::string& name);

/// Why the broker `name` may not be changed through this node, or not cordon these directories.
std::optional<config::ConfigError> why_not_alter(const Broker& broker,
                                                 const RequestContext& context,
                                                 const std::string& name,
                                                 const std::vector<std::string>& directories);

/// The log directories that the resource of a request is to have cordoned.
template <class Resource>
std::vector<std::string> to_cordon(const Resource& resource) {
  for (const auto& entry : resource.configs) {
    if (entry.name != cordoned_key || !entry.value) continue;
    if constexpr (requires { entry.config_operation; }) {
      const auto operation = config::AlterOperation(entry.config_operation);
      if (operation == config::AlterOperation::remove) continue;
      if (operation == config::AlterOperation::subtract) continue;
    }
    return config::split_list(*entry.value);
  }
  return {};
}

/// Moves what this node refuses by itself out of the request, each resource with its refusal. What
/// a broker has forwarded it has judged.
template <class Resource, class Refusal>
void refuse_brokers(const Broker& broker, const RequestContext& context,
                    std::vector<Resource>& resources, std::vector<Refusal>& refusals) {
  const auto refused = [&](const Resource& resource) {
    const auto type = config::ResourceType(resource.resource_type);
    if (type != config::ResourceType::broker || resource.resource_name.empty()) return false;
    const auto why = why_not_alter(broker, context, resource.resource_name, to_cordon(resource));
    if (!why) return false;
    Refusal& refusal = refusals.emplace_back();
    refusal.error_code = why->code;
    refusal.error_message = why->message;
    refusal.resource_type = resource.resource_type;
    refusal.resource_name = resource.resource_name;
    return true;
  };
  if (!context.caller.forwarded) std::erase_if(resources, refused);
}

}  // namespace cairn::broker
