// SPDX-License-Identifier: Apache-2.0
// The last check of a decommission, after which the operator discards the disks. Invariant: it
// passes only if the broker has reported no stray there, or with a warning if it cannot report.
// Owner: the command.
#pragma once

#include <cairn/survey/surveyor.hpp>

#include "core/program.hpp"

namespace cairn::cli {

/// Waits up to the timeout while the broker deletes the strays that other replicas cover. Returns
/// why the disks are still needed; empty if they are not.
runtime::Task<std::string> await_no_strays(Session& session, survey::Surveyor& surveyor,
                                           client::Admin& admin, balance::Drain drain);

}  // namespace cairn::cli
