// SPDX-License-Identifier: Apache-2.0
#include "audit.hpp"

#include "simulation/disk_damage.hpp"

namespace cairn::sweeps {
namespace {

/// has_recovered() is too slow to ask after each step.
bool poll(Testbed& testbed, const std::function<bool()>& condition, Duration limit) {
  const Instant deadline = testbed.world().now() + limit;
  while (!condition()) {
    if (testbed.world().now() >= deadline) return false;
    testbed.run_for(milliseconds(50));
  }
  return true;
}

bool leads_everything(Testbed& testbed) {
  return !simulation::any_partition(
      *testbed.cluster().newest_image(),
      [](const metadata::Partition& state) { return state.leader != BrokerId(victim); });
}

void make_victim_lead(Testbed& testbed, Clients& clients) {
  // A replica leaves the ISR again if it finds that it must be rebuilt.
  for (int attempt = 0; attempt < 5 && testbed.problems().empty(); ++attempt) {
    await_recovery(testbed);
    if (leads_everything(testbed)) return;
    clients.elect_victim();
    if (poll(testbed, [&testbed] { return leads_everything(testbed); }, seconds(2))) return;
  }
  if (testbed.problems().empty()) testbed.problems().emplace_back("the node is not elected");
}

}  // namespace

void await_recovery(Testbed& testbed) {
  if (!testbed.problems().empty()) return;
  simulation::QuorumCluster& cluster = testbed.cluster();
  const auto has_recovered = [&cluster] {
    return cluster.newest_image() != nullptr && simulation::has_recovered(cluster);
  };
  if (poll(testbed, has_recovered, step_limit)) return;
  testbed.problems().push_back(testbed.node().ready() ? "the cluster does not recover"
                                                      : fmt::format("the node does not start: {}",
                                                                    testbed.node().refusal()));
}

Verdict read_and_judge(Testbed& testbed, Clients& clients, const std::function<Excuses()>& excuses,
                       Duration limit) {
  const Instant began = testbed.world().now();
  for (;;) {
    const Readout readout = clients.read();
    if (!testbed.problems().empty()) return {};
    Verdict verdict = judge(clients.ledger(), readout, excuses());
    const Duration waited = testbed.world().now() - began;
    if (!verdict.wrong.empty() || verdict.missing.empty() || waited >= limit) return verdict;
    testbed.run_for(milliseconds(200) + waited / 2);
  }
}

void check_served(Testbed& testbed, Clients& clients, const Excuses& excuses) {
  const Verdict verdict =
      read_and_judge(testbed, clients, [&excuses] { return excuses; }, step_limit);
  std::ranges::copy(verdict.wrong, std::back_inserter(testbed.problems()));
  std::ranges::copy(verdict.missing, std::back_inserter(testbed.problems()));
}

void check_victim(Testbed& testbed, Clients& clients, const Excuses& excuses) {
  // A coordinator that has lost epochs assigns them again, and the partitions reject them.
  const auto states = excuses.destroyed.find(transaction_states);
  const bool has_lost_epochs = states != excuses.destroyed.end() && !states->second.empty();
  clients.restart(has_lost_epochs ? "another writer" : "writer");
  clients.append(1);
  clients.transact(Ending::commit);
  make_victim_lead(testbed, clients);
  check_served(testbed, clients, excuses);
  if (!testbed.is_replicated()) return;
  for (const simulation::Violation& one : testbed.cluster().violations()) {
    testbed.problems().push_back(fmt::format("{}: {}", one.invariant, one.what));
  }
}

}  // namespace cairn::sweeps
