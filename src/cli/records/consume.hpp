// SPDX-License-Identifier: Apache-2.0
// The implementation of `cairn consume`, shared with the commands that emulate Kafka's tools.
// Owner: none.
#pragma once

#include "consume_arguments.hpp"
#include "core/program.hpp"

namespace cairn::cli {

/// Prints records until a limit in the plan, a closed output or a signal. Returns the exit code.
runtime::Task<int> consume(Session& session, Globals globals, ConsumeArguments arguments,
                           ConsumePlan plan, client::ClientOptions client_options);
/// The same as a member of the share group `arguments.share`.
runtime::Task<int> consume_share(Session& session, Globals globals, ConsumeArguments arguments,
                                 ConsumePlan plan, client::ClientOptions client_options);

}  // namespace cairn::cli
