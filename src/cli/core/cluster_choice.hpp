// SPDX-License-Identifier: Apache-2.0
// Chooses the cluster of a command that does not name one: a profile, or the local cluster.
// Invariant: a profile's credentials go to another address only if the command line names both.
// Owner: load_client_properties().
#pragma once

#include "kafka/clients.hpp"
#include "program.hpp"

namespace cairn::cli {

/// Sets `profile` and `client_properties`, if a profile applies.
runtime::Task<Result<>> choose_profile(Session& session, Globals& globals);
/// For a command without any address: uses the running local cluster, unless another broker has the
/// default address. A secure cluster also gives its login to a command that has none.
/// Fails if a profile was meant to give the address.
runtime::Task<Result<>> choose_local_cluster(Session& session, Globals& globals,
                                             kafka::Properties& properties);

}  // namespace cairn::cli
