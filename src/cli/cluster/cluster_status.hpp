// SPDX-License-Identifier: Apache-2.0
// Looks at a cluster for health.hpp: asks what there is to ask, once. What an older broker does not
// serve is left out. Owner: the command.
#pragma once

#include "core/program.hpp"
#include "core/shared_logic.hpp"

namespace cairn::cli {

/// Fails if no broker answers; a quorum that does not answer is part of the status.
runtime::Task<Result<ClusterStatus>> look_at(Session& session, Globals globals,
                                             client::Admin& admin);

/// Makes a TLS handshake with each broker.
runtime::Task<> add_ending_certificates(Session& session, client::Admin& admin,
                                        ClusterStatus& status);

/// Asks for what holds up readers of committed records. Adds nothing where brokers do not tell.
runtime::Task<> add_open_transactions(client::Admin& admin, ClusterStatus& status);

/// The moves under way; none of a broker that knows no moves.
runtime::Task<Result<std::map<TopicPartition, client::Reassignment>>> moves_under_way(
    client::Admin& admin);
/// min.insync.replicas of each topic.
runtime::Task<Result<std::map<std::string, std::int32_t>>> min_isr_of(
    client::Admin& admin, std::vector<std::string> topics);

}  // namespace cairn::cli
