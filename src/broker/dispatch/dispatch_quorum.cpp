// SPDX-License-Identifier: Apache-2.0
#include "apis.hpp"
#include "exchange.hpp"
#include "handlers/by_controller.hpp"

namespace cairn::broker {

std::span<const Route> quorum_routes() {
  using namespace protocol;
  static constexpr auto slice =
      routes_of<VoteRequest, BeginQuorumEpochRequest, EndQuorumEpochRequest, AlterPartitionRequest,
                EnvelopeRequest, FetchSnapshotRequest, BrokerRegistrationRequest,
                BrokerHeartbeatRequest, UnregisterBrokerRequest, AllocateProducerIdsRequest,
                ControllerRegistrationRequest, AssignReplicasToDirsRequest, AddRaftVoterRequest,
                RemoveRaftVoterRequest, UpdateRaftVoterRequest, UnregisterControllerRequest>();
  return slice;
}

}  // namespace cairn::broker
