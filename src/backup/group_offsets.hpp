// SPDX-License-Identifier: Apache-2.0
// Replays __consumer_offsets into the state of a backup, so that a restore needs no copy of that
// topic. Private to this module.
#pragma once

#include <cairn/backup/state.hpp>
#include <cairn/record/batch.hpp>

namespace cairn::backup {

using OffsetRows = Rows<OffsetKey, GroupOffset>;

/// Fails if a committed offset cannot be parsed. A batch may be replayed again after that.
Result<> replay_offsets(PartitionIndex source, const record::BatchView& batch, OffsetRows& rows);
/// Removes all that came from one partition of that topic.
void forget_offsets(PartitionIndex source, OffsetRows& rows);

}  // namespace cairn::backup
