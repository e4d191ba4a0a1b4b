// SPDX-License-Identifier: Apache-2.0
// Which voters run. One that has just stopped still looks in sync, so each must prove it with a new
// fetch, which takes up to a second. Owner: the command.
#pragma once

#include <set>
#include <string>

#include <cairn/client/admin.hpp>

namespace cairn::cli {

/// The voters that give no such proof, apart from the leader and those in `skipped`.
runtime::Task<Result<std::set<BrokerId>>> find_idle_voters(client::Admin& admin,
                                                           client::QuorumDescription quorum,
                                                           std::set<BrokerId> skipped);

/// Empty if the other voters have a majority of their own, or if there are none.
runtime::Task<std::string> why_voter_is_needed(client::Admin& admin,
                                               client::QuorumDescription quorum, BrokerId leaving);

}  // namespace cairn::cli
