// SPDX-License-Identifier: Apache-2.0
// The FindCoordinator response of a FakeCluster: its only broker coordinates every group. Used by
// FakeGroup.
#pragma once

#include <cairn/protocol/messages/find_coordinator.hpp>

#include "fake_cluster.hpp"

namespace cairn::client::testing {

inline Reply this_coordinator(const char* id, std::int16_t version) {
  protocol::FindCoordinatorResponse response;
  response.coordinators.push_back(
      {.key = id, .node_id = 1, .host = "memory", .port = FakeCluster::port});
  return answer(response, version);
}

}  // namespace cairn::client::testing
