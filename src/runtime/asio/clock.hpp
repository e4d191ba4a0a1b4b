// SPDX-License-Identifier: Apache-2.0
// The clock that a Context keeps for its shard, its disk and its listeners. The first call for a
// context ends the process if there are not enough file descriptors for an event loop.
#pragma once

#include <cairn/runtime/clock.hpp>

namespace cairn::runtime::asio {

Clock& clock_of(Context& context);

}  // namespace cairn::runtime::asio
