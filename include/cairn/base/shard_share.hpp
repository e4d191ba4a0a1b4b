// SPDX-License-Identifier: Apache-2.0
// An alias of ShardSlot, for programs that use this installed header. New code includes
// shard_slot.hpp.
#pragma once

#include <cairn/base/shard_slot.hpp>

namespace cairn {

using ShardShare = ShardSlot;

}  // namespace cairn
