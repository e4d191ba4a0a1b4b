// SPDX-License-Identifier: Apache-2.0
// What keeps a cluster from answering, found within seconds whatever the command's patience: it is
// for whoever sits before a command that says nothing. Owner: the command.
#pragma once

#include <string>
#include <vector>

#include "core/shared_logic.hpp"
#include "program.hpp"

namespace cairn::cli {

/// What a command that has to know the quorum's leader gives it: then it is said that there is
/// none.
inline constexpr double leader_patience_seconds = 3.5;

/// Asks each for a sign of life, for a second.
runtime::Task<Silent> find_silent(Session& session, const Globals& globals,
                                  std::vector<client::BrokerNode> brokers);
/// "brokers 2 and 3 cannot be reached (the connection was refused)"; empty if all can be.
std::string describe_silent(const Silent& silent);

/// What keeps the topic's leaders from acknowledging records, in a line; empty if nothing is found.
runtime::Task<std::string> why_unacknowledged(Session& session, Globals globals, std::string topic);

/// Of a quorum that does not even say that it has no leader, as Kafka's: names brokers that are
/// silent, for those may be its controllers. Returns 1.
runtime::Task<int> report_silent_quorum(Session& session, Globals globals, Error error);

/// Runs the command. If it takes long says once on standard error what is wrong, where something
/// is; the command goes on, for that may pass.
runtime::Task<int> run_and_explain(Session& session, Globals globals, Command command);

/// Of an address that is a controller's: names those of the brokers. Returns 2.
runtime::Task<int> refuse_controller(Session& session, std::shared_ptr<transport::Peer> controller);

}  // namespace cairn::cli
