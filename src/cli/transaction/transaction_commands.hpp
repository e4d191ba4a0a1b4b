// SPDX-License-Identifier: Apache-2.0
// What the commands below `cairn transaction` share, and the one that has a file of its own.
// Owner: add_transaction().
#pragma once

#include "core/program.hpp"

namespace cairn::cli {

void add_transaction_abort(CLI::App& transaction, Program& program);

/// Names brokers on standard error whose transactional ids are missing.
void warn_of_untold(const client::Untold& untold);

}  // namespace cairn::cli
