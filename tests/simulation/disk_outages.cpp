// SPDX-License-Identifier: Apache-2.0
// Outages in an order that random faults rarely produce: the faulty node is needed just when it has
// lost data. They start from a recovered cluster with a running canary.
#include <algorithm>

#include <cairn/log/names.hpp>

#include "disk_nemesis.hpp"

namespace cairn::simulation {

using namespace std::chrono_literals;

namespace {

constexpr Duration longest_outage = 60s;

std::vector<int> others_with_role(const QuorumCluster& cluster, int faulty, Roles role) {
  std::vector<int> ids;
  for (int id = 1; id <= cluster.size(); ++id) {
    const bool has_role = cluster.roles(id) == role || cluster.roles(id) == Roles::combined;
    if (id != faulty && has_role) ids.push_back(id);
  }
  return ids;
}

}  // namespace

void DiskNemesis::stage_outage() {
  const Roles roles = cluster_.roles(faulty_);
  const bool is_voter = roles != Roles::broker;
  if (roles == Roles::controller || (is_voter && random().chance(0.5))) {
    return lose_metadata_while_voter_lags();
  }
  has_elr_&& random().chance(0.6) ? return_first_with_loss() : return_with_raised_log_start();
}

/// I7: a clean shutdown does not prove a log that has lost its end since.
void DiskNemesis::return_first_with_loss() {
  note("clean stop of all, the faulty node last");
  const std::vector<int> brokers = others_with_role(cluster_, faulty_, Roles::broker);
  for (const int id : brokers) stop_cleanly(id);
  stop_cleanly(faulty_);
  lose_log_end();
  cluster_.start(faulty_);
  // Combined nodes need a second one for their quorum. This one left the ISRs first.
  if (cluster_.roles(brokers.front()) == Roles::combined) cluster_.start(brokers.front());
  wait_for([this] { return node().ready(); }, longest_outage);
  others_.pass(7s);  // an election waits up to 5 s for further reports
}

/// I46: a flipped bit in a checkpoint deletes no records.
void DiskNemesis::return_with_raised_log_start() {
  constexpr Offset start(1);
  others_.pass(1s);  // the canary writes beyond the raised offset
  if (!canary_.trim(start)) return;
  stop_cleanly(faulty_);
  const std::string path = "/data/log-start-offset-checkpoint";
  const Bytes content = machine().content(path).value_or(Bytes());
  const std::string_view text = as_text(content);
  const std::size_t line = text.find(fmt::format("\n{} ", Canary::topic));
  if (line == std::string_view::npos) return;
  note("raised log start offset");
  machine().flip_bit(path, text.find('\n', line + 1) - 1, 1);
  cluster_.start(faulty_);
  if (!wait_for([this] { return has_recovered(cluster_); }, longest_outage)) return;
  node().partitions().for_each([&](const std::shared_ptr<partition::Partition>& replica) {
    if (replica->id().topic != Canary::topic || replica->log().log_start() <= start) return;
    broke("I46", fmt::format("{} starts at {} on broker {}, but was trimmed to {}", replica->id(),
                             replica->log().log_start(), faulty_, start));
  });
}

/// I20: the faulty voter does not help a lagging one to a majority.
void DiskNemesis::lose_metadata_while_voter_lags() {
  std::vector<int> voters = others_with_role(cluster_, faulty_, Roles::controller);
  if (voters.size() != 2) return;
  if (random().chance(0.5)) std::ranges::reverse(voters);
  const int lagging = voters[0], intact = voters[1];
  cluster_.kill(lagging);
  const Offset committed = cluster_.newest_image()->offset + 3;
  if (!wait_for([&] { return cluster_.newest_image()->offset > committed; }, 5s)) return;
  for (const int id : {intact, faulty_}) cluster_.kill(id);
  // A corrupt last batch would look like a torn write, which no voter can detect.
  const std::string directory = fmt::format("/data/{}", log::metadata_log_directory);
  const std::size_t batches = count_batches(machine(), directory);
  if (batches < 3 || !corrupt_batch(machine(), directory, batches - 3)) return;
  note(fmt::format("corrupt metadata while node {} lags and node {} is down", lagging, intact));
  cluster_.note_metadata_fault(faulty_);
  for (const int id : {faulty_, lagging}) cluster_.start(id);
  others_.pass(8s);
}

}  // namespace cairn::simulation
