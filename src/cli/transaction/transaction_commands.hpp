// SPDX-License-Identifier: Apache-2.0
// Declarations shared by the subcommands of `cairn transaction`.
// Owner: add_transaction().
#pragma once

#include "core/program.hpp"

namespace cairn::cli {

void add_transaction_abort(CLI::App& transaction, Program& program);

/// Warns on standard error about brokers whose transactional IDs could not be listed.
void warn_of_unlisted_brokers(const client::Untold& untold);

}  // namespace cairn::cli
