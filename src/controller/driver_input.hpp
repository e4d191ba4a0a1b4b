// SPDX-License-Identifier: Apache-2.0
// The inputs that the driver passes to the quorum node one at a time: requests and responses of
// other nodes, and reports of an unreachable leader. Invariant: each request gets exactly one
// response, or is dismissed when the driver stops. Owner: Controller::Core.
#pragma once

#include <memory>
#include <optional>
#include <variant>

#include <cairn/protocol/reader.hpp>
#include <cairn/raft/messages.hpp>
#include <cairn/runtime/event.hpp>

#include "quorum_link.hpp"

namespace cairn::controller {

/// Another node's request to the quorum node, pending until the driver has a response.
struct QuorumQuestion {
  explicit QuorumQuestion(raft::Request requested) : request(std::move(requested)) {}

  raft::Request request;
  std::optional<raft::Response> response;
  protocol::Records records;  // of a fetch, or the bytes of a snapshot
  runtime::Latch answered;
};

/// The quorum leader has stopped responding.
struct LeaderIsSilent {};

using DriverInput = std::variant<std::shared_ptr<QuorumQuestion>, QuorumAnswer, LeaderIsSilent>;

}  // namespace cairn::controller
