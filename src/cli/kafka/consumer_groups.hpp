// SPDX-License-Identifier: Apache-2.0
// The actions of kafka-consumer-groups that have separate files. An action may print output before
// it fails. Owner: the tool.
#pragma once

#include "clients.hpp"
#include "tool.hpp"

namespace cairn::cli::kafka {

runtime::Task<Result<>> describe_groups(client::Admin& admin, Given given,
                                        std::vector<std::string> groups);
runtime::Task<Result<>> reset_offsets(Session& session, client::Admin& admin, Given given,
                                      std::vector<std::string> groups);

/// Prints "\nError: ..." on standard output, as Kafka's tool does.
void print_group_error(std::string_view why);

}  // namespace cairn::cli::kafka
