// SPDX-License-Identifier: Apache-2.0
// The part of configuration requests that concerns the node's certificates and logins: a change is
// validated before it is stored, and the effective state can be described.
#pragma once

#include <span>
#include <string>
#include <utility>
#include <vector>

#include <cairn/broker/broker.hpp>
#include <cairn/config/describe.hpp>

namespace cairn::broker {

/// The entries of the cairn.status.* keys that `keys` names. They are not settings, so they are
/// listed only on request.
runtime::Task<std::vector<config::Entry>> describe_security(Broker& broker,
                                                            std::span<const std::string> keys);

struct BrokerChange {
  std::string broker;  // empty: the default of all brokers
  std::vector<config::Alteration> alterations;
  bool replaces_all = false;
};

/// Why this node could not run with the change; empty if it could, or if the controller will reject
/// the change anyway.
runtime::Task<std::string> why_unusable(Broker& broker, BrokerChange change);

/// Moves each unusable change of a broker's configuration out of the request, with its error
/// result.
template <class Resource, class Rejection>
runtime::Task<> refuse_unusable(Broker& broker, std::vector<Resource>& resources,
                                std::vector<Rejection>& rejections) {
  for (Resource& resource : std::exchange(resources, {})) {
    std::string why;
    if (config::ResourceType(resource.resource_type) == config::ResourceType::broker) {
      constexpr bool is_incremental = requires { resource.configs.front().config_operation; };
      BrokerChange change{resource.resource_name, {}, !is_incremental};
      for (const auto& entry : resource.configs) {
        auto operation = entry.value ? config::AlterOperation::set : config::AlterOperation::remove;
        if constexpr (is_incremental) operation = config::AlterOperation(entry.config_operation);
        change.alterations.push_back(
            {.key = entry.name, .operation = operation, .value = entry.value});
      }
      why = co_await why_unusable(broker, std::move(change));
    }
    if (why.empty()) {
      resources.push_back(std::move(resource));
      continue;
    }
    Rejection& rejection = rejections.emplace_back();
    rejection.error_code = ErrorCode::invalid_request;
    rejection.error_message = std::move(why);
    rejection.resource_type = resource.resource_type;
    rejection.resource_name = resource.resource_name;
  }
}

}  // namespace cairn::broker
