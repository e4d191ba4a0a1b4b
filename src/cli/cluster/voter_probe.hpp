// SPDX-License-Identifier: Apache-2.0
// Whether the quorum can do without a voter. Invariant: another voter counts only if the leader has
// just seen it fetch the end of the metadata log. Owner: the command.
#pragma once

#include <string>

#include <cairn/client/admin.hpp>

namespace cairn::cli {

/// Empty if the other voters have a majority of their own, or if there are none.
runtime::Task<std::string> why_voter_is_needed(client::Admin& admin,
                                               client::QuorumDescription quorum, BrokerId leaving);

}  // namespace cairn::cli
