// SPDX-License-Identifier: Apache-2.0
// DescribeCluster (key 60), versions 0-2. 1: which kind of endpoints, and the answer says which
// were given; 2: fenced brokers on request. Broker listeners list brokers, controller listeners
// controllers.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/metadata/features.hpp>

#include "admin.hpp"
#include "handlers/on_controller.hpp"
#include "topic_view.hpp"

namespace cairn::broker {
namespace {

using protocol::DescribeClusterRequest;
using protocol::DescribeClusterResponse;

enum class EndpointType : std::int8_t { unknown = 0, broker = 1, controller = 2 };

std::string_view name_of(EndpointType type) {
  return type == EndpointType::broker ? "BROKER" : "CONTROLLER";
}

/// For who has asked a controller for brokers: the first listener of each, of a few.
std::string broker_addresses(const metadata::Image& image) {
  constexpr std::size_t enough = 3;
  std::vector<std::string> addresses;
  for (const auto& [id, broker] : image.brokers) {
    if (broker.fenced || broker.endpoints.empty() || addresses.size() == enough) continue;
    const metadata::Endpoint& first = broker.endpoints.front();
    addresses.push_back(runtime::to_string({first.host, first.port}));
  }
  return addresses.empty() ? "" : fmt::format("; brokers are at {}", fmt::join(addresses, ","));
}

bool refused(EndpointType ours, const metadata::Image& image, const DescribeClusterRequest& request,
             DescribeClusterResponse& response) {
  const EndpointType wanted(static_cast<EndpointType>(request.endpoint_type));
  if (wanted != EndpointType::broker && wanted != EndpointType::controller) {
    response.error_code = ErrorCode::unsupported_endpoint_type;
    response.error_message = fmt::format("Unsupported endpoint type {}", request.endpoint_type);
  } else if (wanted != ours) {
    response.error_code = ErrorCode::mismatched_endpoint_type;
    response.error_message = fmt::format(
        "The request was sent to an endpoint of type {}, but we wanted an endpoint of "
        "type {}{}",
        name_of(ours), name_of(wanted),
        ours == EndpointType::controller ? broker_addresses(image) : "");
  } else if (ours == EndpointType::controller && image.metadata_version() > 0 &&
             !metadata::supports_controller_registration(image.metadata_version())) {
    response.error_code = ErrorCode::unsupported_version;
    response.error_message =
        "Direct-to-controller communication is not supported with the current MetadataVersion.";
  }
  return response.error_code != ErrorCode::none;
}

/// As Metadata does, it names a controller always, and all brokers while none serves.
void add_brokers(const metadata::Image& image, const RequestContext& context, BrokerId self,
                 const DescribeClusterRequest& request, DescribeClusterResponse& response) {
  const bool fenced_too = request.include_fenced_brokers || !anybody_serves(image);
  for (const auto& [id, broker] : image.brokers) {
    const metadata::Endpoint* endpoint = broker.endpoint(context.caller.listener);
    if (endpoint == nullptr || (broker.fenced && !fenced_too)) continue;
    auto& entry = response.brokers.emplace_back();
    entry.broker_id = id.value();
    entry.host = endpoint->host;
    entry.port = endpoint->port;
    entry.rack = broker.rack;
    entry.is_fenced = broker.fenced;
  }
  response.controller_id = controller_for_clients(image, self, context.caller.listener).value();
}

void add_controllers(const metadata::Image& image, const RequestContext& context,
                     DescribeClusterResponse& response) {
  for (const auto& [id, controller] : image.controllers) {
    for (const auto& end : controller.end_points) {
      if (end.name != context.caller.listener) continue;
      auto& entry = response.brokers.emplace_back();
      entry.broker_id = id.value();
      entry.host = end.host;
      entry.port = end.port;
    }
  }
}

}  // namespace

runtime::Task<DescribeClusterResponse> handle(Broker& broker, const RequestContext& context,
                                              DescribeClusterRequest request) {
  DescribeClusterResponse response;
  const auto ours =
      context.caller.on_controller_listener ? EndpointType::controller : EndpointType::broker;
  const auto image = broker.image();
  if (refused(ours, *image, request, response)) {
    // Version 0 cannot say which endpoints it wants.
    if (context.version == 0) response.error_code = ErrorCode::invalid_request;
    co_return response;
  }
  response.endpoint_type = request.endpoint_type;
  response.cluster_id = broker.cluster_id;
  if (request.include_cluster_authorized_operations) {
    response.cluster_authorized_operations = cluster_operations;
  }
  if (ours == EndpointType::broker) {
    add_brokers(*image, context, broker.node_id(), request, response);
    co_return response;
  }
  auto call = [&controller = broker.controller]() -> runtime::Task<BrokerId> {
    return controller.ask_active_controller();
  };
  auto asking = on_controller(broker, std::move(call));
  response.controller_id = (co_await std::move(asking)).value();
  add_controllers(*image, context, response);
  co_return response;
}

}  // namespace cairn::broker
