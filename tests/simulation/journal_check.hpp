// SPDX-License-Identifier: Apache-2.0
// The journal's invariant, checked on a simulated disk without simulated I/O: a live record agrees
// with the segment that it names. A replay of any other record could restore removed batches.
#pragma once

#include <string>
#include <vector>

#include <cairn/log/journal_format.hpp>

#include "world/world.hpp"

namespace cairn::simulation {

struct LiveAppend {
  std::uint64_t sequence = 0;
  std::uint64_t from = 0, to = 0;  // the bytes of its record
  log::JournalRecord::Append append;
};

/// The releases of an intact journal, and the entries that nothing has released, in order.
std::vector<LiveAppend> live_appends(BytesView journal);
/// Describes the first live record that differs from its segment; empty if there is none.
/// REQUIRES: no operation on a log is running, and no disk operation has failed since the start.
std::string find_stale_journal_record(const world::SimMachine& machine);
/// Describes a journal that a replay has kept as corrupt; else empty.
std::string find_rejected_journal(const world::SimMachine& machine);

}  // namespace cairn::simulation
