// SPDX-License-Identifier: Apache-2.0
// Diagnoses why a cluster does not respond, within seconds and regardless of the command's timeout,
// so that the user is not left waiting without output. Owner: the command.
#pragma once

#include <string>
#include <vector>

#include "core/shared_logic.hpp"
#include "program.hpp"

namespace cairn::cli {

/// How long a command waits for the quorum leader before it reports that there is none.
inline constexpr double leader_timeout_seconds = 3.5;

/// Returns the brokers that do not respond within one second.
runtime::Task<Silent> find_silent(Session& session, const Globals& globals,
                                  std::vector<client::BrokerNode> brokers);
/// "brokers 2 and 3 cannot be reached (the connection was refused)"; empty if all can be.
std::string describe_silent(const Silent& silent);

/// For a command that waits for records: after a moment, names the brokers that cannot be reached
/// at their advertised addresses. `cluster` is the command's client.
runtime::Task<> warn_of_unreachable_brokers(Session& session, Globals globals,
                                            client::Cluster& cluster);

/// One line on why the topic's leaders do not acknowledge records; empty if no cause is found.
runtime::Task<std::string> why_unacknowledged(Session& session, Globals globals, std::string topic);

/// Reports a quorum that does not respond at all, as Kafka's does without a leader. Names the
/// unreachable brokers, because they may be its controllers. Returns 1.
runtime::Task<int> report_silent_quorum(Session& session, Globals globals, Error error);

/// Runs the command. If it is slow and a cause is found, prints the cause once on standard error.
/// The command continues, because the problem may be transient.
runtime::Task<int> run_and_explain(Session& session, Globals globals, Command command);

/// Reports that the bootstrap address is a controller's, and names the brokers. Returns 2.
runtime::Task<int> refuse_controller(Session& session, std::shared_ptr<transport::Peer> controller);

}  // namespace cairn::cli
