// SPDX-License-Identifier: Apache-2.0
// The clock that a Context keeps for its shard, and for the pauses of its disk and its listeners:
// those pause when descriptors have run out, and a new clock would need one.
#pragma once

#include <cairn/runtime/clock.hpp>

namespace cairn::runtime::asio {

Clock& clock_of(Context& context);

}  // namespace cairn::runtime::asio
