// SPDX-License-Identifier: Apache-2.0
#include "exchange.hpp"
#include "handlers/group/group.hpp"
#include "handlers/share/share.hpp"

namespace cairn::broker {

std::span<const Route> share_and_streams_routes() {
  using namespace protocol;
  static constexpr auto slice =
      routes_of<ShareGroupHeartbeatRequest, ShareGroupDescribeRequest, ShareFetchRequest,
                ShareAcknowledgeRequest, InitializeShareGroupStateRequest,
                ReadShareGroupStateRequest, WriteShareGroupStateRequest,
                DeleteShareGroupStateRequest, ReadShareGroupStateSummaryRequest,
                DescribeShareGroupOffsetsRequest, AlterShareGroupOffsetsRequest,
                DeleteShareGroupOffsetsRequest, StreamsGroupHeartbeatRequest,
                StreamsGroupDescribeRequest, StreamsGroupTopologyDescriptionUpdateRequest>();
  return slice;
}

}  // namespace cairn::broker
