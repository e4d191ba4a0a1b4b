// SPDX-License-Identifier: Apache-2.0
#include "audit.hpp"
#include "history.hpp"
#include "sweeps.hpp"

namespace cairn::sweeps {
namespace {

using world::CallFault;

/// A flush finds the disk full on file systems that allocate at writeback, such as NFS.
bool needs_space(std::string_view operation) {
  constexpr std::string_view operations[] = {"write",  "allocate", "create",    "mkdir",
                                             "rename", "sync",     "write_back"};
  return std::ranges::find(operations, operation) != std::end(operations);
}

/// A power loss leaves the same before a call that changes nothing as before the next call, where
/// clients have at least as many acknowledgements.
bool changes_disk(std::string_view operation) {
  return needs_space(operation) || operation == "truncate" || operation == "remove";
}

CallFault branch_at_call(Testbed& testbed, Cases& cases, std::string_view operation,
                         const std::string& path) {
  if (cases.is_in_case()) return CallFault::none;
  const auto begin = [&](std::string_view fault) {
    return cases.begin(fmt::format("{} at {} {}", fault, operation, path));
  };
  if (begin("EIO")) return CallFault::io_error;
  if (needs_space(operation) && begin("ENOSPC")) return CallFault::no_space;
  if (operation == "write" && begin("short write")) return CallFault::short_write;
  if (changes_disk(operation) && begin("power loss")) testbed.cut_power_during_call();
  return CallFault::none;
}

}  // namespace

Problems sweep_calls(const Setup& setup, Cases& cases) {
  Testbed testbed(setup);
  Clients clients(testbed);
  testbed.disk().faults().intercepts = [&](std::string_view operation, const std::string& path) {
    return branch_at_call(testbed, cases, operation, path);
  };
  // Three nodes are too slow to run the later phases in every case.
  run_history(testbed, clients, [&] { return testbed.is_replicated() && cases.is_in_case(); });
  testbed.disk().faults().intercepts = nullptr;
  if (!cases.is_in_case()) confirm_steps(testbed, clients.ledger());
  // A failure that the node has ignored shows only once the page cache is lost.
  if (testbed.node().up()) testbed.cluster().crash(victim);
  testbed.keep_victim_up(true);
  check_victim(testbed, clients);
  if (cases.is_in_case()) cases.finish(testbed.problems());
  return testbed.problems();
}

}  // namespace cairn::sweeps
