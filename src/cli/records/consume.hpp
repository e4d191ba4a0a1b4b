// SPDX-License-Identifier: Apache-2.0
// What `cairn consume` does, for the commands that do the same under other names.
// Owner: none.
#pragma once

#include "consume_arguments.hpp"
#include "core/program.hpp"

namespace cairn::cli {

/// Prints records until the plan, the reader or a signal ends it; the exit code.
runtime::Task<int> consume(Session& session, Globals globals, ConsumeArguments arguments,
                           ConsumePlan plan, client::ClientOptions client_options);
/// The same as a member of the share group `arguments.share`.
runtime::Task<int> consume_share(Session& session, Globals globals, ConsumeArguments arguments,
                                 ConsumePlan plan, client::ClientOptions client_options);

}  // namespace cairn::cli
