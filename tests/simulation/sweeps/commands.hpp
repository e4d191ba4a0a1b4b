// SPDX-License-Identifier: Apache-2.0
// Runs the `cairn` commands that the victim's errors name, with the production command line on the
// simulated disk and network. Owner: none.
#pragma once

#include "testbed.hpp"

namespace cairn::sweeps {

/// The last command in `text` that repairs something, such as "cairn log repair /data"; empty if
/// there is none.
std::string find_remedy(const std::string& text);
/// Adds the command's output to the testbed's log, as errors. `cairn log` runs on the victim's
/// machine. REQUIRES: the victim is down for that.
void run_command(Testbed& testbed, const std::string& line);
/// The output of `cairn doctor`. It does not count as a report: nothing tells an operator to ask.
std::string ask_doctor(Testbed& testbed);

}  // namespace cairn::sweeps
