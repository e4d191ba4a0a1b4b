// SPDX-License-Identifier: Apache-2.0
// ApiVersions, key 18, versions 0-5.
//   0-2  keys and ranges; 1 adds throttle_time_ms
//   3    the client names its software (KIP-511); features, finalized features and their epoch
//        (KIP-584). The header of the answer stays version 0, so old clients can read it
//   4    features whose lowest level is 0 are listed too (KAFKA-17011)
//   5    the client says which node of which cluster it believes to talk to (KIP-1242)
// A version we do not know is answered in version 0 with UNSUPPORTED_VERSION and our range of this
// API (client_session.cpp). Produce is advertised from 0 although 0-2 are refused: librdkafka looks
// there to see whether compression is understood (KAFKA-18659).
#include <algorithm>
#include <string_view>

#include <cairn/coordinator/group_features.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/protocol/api_table.hpp>
#include <cairn/protocol/clock_tag.hpp>

#include "dispatch/route.hpp"
#include "session.hpp"

namespace cairn::broker {
namespace {

using protocol::ApiVersionsResponse;

ApiVersionsResponse::ApiVersion range_of(protocol::ApiKey key, protocol::VersionRange versions) {
  ApiVersionsResponse::ApiVersion range;
  range.api_key = static_cast<std::int16_t>(key);
  range.min_version = versions.min;
  range.max_version = versions.max;
  return range;
}

bool is_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

/// Letters and digits, with '-' and '.' between them.
bool is_software_name(std::string_view name) {
  if (name.empty() || !is_letter_or_digit(name.front()) || !is_letter_or_digit(name.back())) {
    return false;
  }
  return std::ranges::all_of(name,
                             [](char c) { return is_letter_or_digit(c) || c == '-' || c == '.'; });
}

/// A client that kept the address of a node which is gone finds out here, before it takes another
/// cluster, or another node, for the one it knows. Controllers are not compared, as in Kafka.
ErrorCode check_destination(const Broker& broker, const RequestContext& context,
                            const protocol::ApiVersionsRequest& request) {
  const bool names_node = request.node_id != -1;
  if (request.cluster_id.has_value() != names_node) return ErrorCode::invalid_request;
  if (!names_node || context.caller.on_controller_listener || broker.cluster_id.empty()) {
    return ErrorCode::none;
  }
  const bool is_here =
      request.cluster_id == broker.cluster_id && request.node_id == broker.node_id().value();
  return is_here ? ErrorCode::none : ErrorCode::rebootstrap_required;
}

/// Clients choose a group protocol if they see its APIs, and then cannot fall back.
bool is_disabled(const Broker& broker, protocol::ApiKey key) {
  using enum protocol::ApiKey;
  switch (key) {
    case consumer_group_heartbeat:
    case consumer_group_describe:
      return !coordinator::has_consumer_groups(broker.config, *broker.image());
    case streams_group_heartbeat:
    case streams_group_describe:
    case streams_group_topology_description_update:
      return !coordinator::has_streams_groups(broker.config, *broker.image());
    case share_group_heartbeat:
    case share_group_describe:
    case share_fetch:
    case share_acknowledge:
    case describe_share_group_offsets:
    case alter_share_group_offsets:
    case delete_share_group_offsets:
      return !coordinator::has_share_groups(*broker.image());
    default:
      return false;
  }
}

void add_features(ApiVersionsResponse& response, const Broker& broker, std::int16_t version) {
  for (const auto& feature : metadata::supported_features()) {
    if (version < 4 && feature.range.min == 0) continue;
    response.supported_features.emplace_back();
    auto& supported = response.supported_features.back();
    supported.name = feature.name;
    supported.min_version = feature.range.min;
    supported.max_version = feature.range.max;
  }
  const auto image = broker.image();
  auto add_finalized = [&response](std::string_view name, std::int16_t level) {
    response.finalized_features.emplace_back();
    auto& finalized = response.finalized_features.back();
    finalized.name = name;
    finalized.min_version_level = finalized.max_version_level = level;
  };
  // A client takes a finalized level for a promise of all brokers (transaction.version 2:
  // transactions as of KIP-890). It must not see a level that a broker which is still to be
  // upgraded does not serve.
  for (const auto& [name, level] : image->features) {
    const bool is_served = metadata::supported_range(name).contains(level) &&
                           (name == metadata::metadata_version_feature ||
                            metadata::all_brokers_support(*image, name, level));
    if (is_served) add_finalized(name, level);
  }
  if (broker.kraft_version() > 0) {
    add_finalized(metadata::kraft_version_feature, broker.kraft_version());
  }
  response.finalized_features_epoch = image->offset.value();
}

}  // namespace

ApiVersionsResponse unsupported_api_versions() {
  ApiVersionsResponse response;
  response.error_code = ErrorCode::unsupported_version;
  constexpr auto key = protocol::ApiKey::api_versions;
  response.api_keys.push_back(range_of(key, protocol::api_entry(key).advertised));
  return response;
}

runtime::Task<ApiVersionsResponse> handle(Broker& broker, const RequestContext& context,
                                          protocol::ApiVersionsRequest request) {
  ApiVersionsResponse response;
  if (context.version >= 3 && (!is_software_name(request.client_software_name) ||
                               !is_software_name(request.client_software_version))) {
    response.error_code = ErrorCode::invalid_request;
    co_return response;
  }
  response.error_code = check_destination(broker, context, request);
  if (response.error_code != ErrorCode::none) co_return response;
  for (const Route& route : routes()) {
    const protocol::ApiEntry& api = protocol::api_entry(route.key);
    if (!is_served(api, context.caller.on_controller_listener)) continue;
    if (is_disabled(broker, api.key)) continue;
    const protocol::VersionRange versions = broker.offered(api);
    if (versions.min <= versions.max) response.api_keys.push_back(range_of(api.key, versions));
  }
  if (context.version >= 3) add_features(response, broker, context.version);
  if (protocol::requests_clock(request.unknown_tags))
    protocol::set_clock(response.unknown_tags, broker.shard.clock().wall());
  co_return response;
}

}  // namespace cairn::broker
