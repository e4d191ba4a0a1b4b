// SPDX-License-Identifier: Apache-2.0
// Starts a process for Processes::launch(). It uses fork(), because posix_spawn() cannot write the
// pid file, and before glibc 2.34 cannot close all descriptors. Owner: none.
#pragma once

#include <cairn/runtime/processes.hpp>

namespace cairn::runtime::asio {

struct Spawned {
  ProcessId id = 0;
  int error = 0;  // an errno
};

/// Returns when the program runs, or has failed to start.
Spawned spawn(Processes::Launch& launch);

}  // namespace cairn::runtime::asio
