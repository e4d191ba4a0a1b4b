// SPDX-License-Identifier: Apache-2.0
// StreamsGroupTopologyDescriptionUpdate (key 93, KIP-1331), version 0. Kafka stores descriptions
// only with a Java plug-in. Without one it rejects this request, and never asks a member for it.
// Clients that derive the broker's release from the advertised APIs expect the key.
#include "group.hpp"

namespace cairn::broker {

runtime::Task<protocol::StreamsGroupTopologyDescriptionUpdateResponse> handle(
    Broker&, const RequestContext&, protocol::StreamsGroupTopologyDescriptionUpdateRequest) {
  co_return protocol::StreamsGroupTopologyDescriptionUpdateResponse{
      .error_code = ErrorCode::unsupported_version,
      .error_message = "The broker has no streams group topology description plugin configured."};
}

}  // namespace cairn::broker
