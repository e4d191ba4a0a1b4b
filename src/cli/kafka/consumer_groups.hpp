// SPDX-License-Identifier: Apache-2.0
// The parts of kafka-consumer-groups that have files of their own. What each has
// printed before it fails stays. Owner: the tool.
#pragma once

#include "clients.hpp"
#include "tool.hpp"

namespace cairn::cli::kafka {

runtime::Task<Result<>> describe_groups(client::Admin& admin, Given given,
                                        std::vector<std::string> groups);
runtime::Task<Result<>> reset_offsets(Session& session, client::Admin& admin, Given given,
                                      std::vector<std::string> groups);

/// "\nError: ..." on standard output, where the tool says what went wrong.
void print_group_error(std::string_view why);

}  // namespace cairn::cli::kafka
