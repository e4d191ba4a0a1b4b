// SPDX-License-Identifier: Apache-2.0
// Starts the victim on a damaged disk as an operator would, and checks the result. Invariant: a
// command runs only if an error or `cairn doctor` has named it. Owner: none.
#pragma once

#include "clients.hpp"
#include "copies.hpp"

namespace cairn::sweeps {

/// What shows a sole node that it has lost records.
enum class Evidence : std::uint8_t {
  damaged_file,
  other_files,  // the damaged file may look as after a power loss
};

struct DamagedFile {
  std::string path;
  Bytes original;
  Evidence evidence = Evidence::damaged_file;
};

/// The only node starts, or names a command that makes it start. It serves no wrong record, loses
/// none that has an intact copy, and reports every loss that it can know of.
void check_sole_node(Testbed& testbed, Clients& clients, const Copies& copies,
                     const DamagedFile& file);
/// Nothing is lost. The operator replaces the disk if no command makes the node start.
void check_replica(Testbed& testbed, Clients& clients);

}  // namespace cairn::sweeps
