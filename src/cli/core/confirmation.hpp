// SPDX-License-Identifier: Apache-2.0
// Asks before a command deletes something. Invariant: any reply but yes, and the end of the input,
// keep it. Owner: the command.
#pragma once

#include "cli.hpp"

namespace cairn::cli {

/// Only a user at a terminal is asked, so that scripts keep working.
runtime::Task<bool> confirm_deletion(Session& session, std::string what);

}  // namespace cairn::cli
