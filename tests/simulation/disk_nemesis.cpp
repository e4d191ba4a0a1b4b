// SPDX-License-Identifier: Apache-2.0
#include "disk_nemesis.hpp"

#include <algorithm>
#include <numeric>

#include <fmt/ranges.h>

#include <cairn/base/log.hpp>

namespace cairn::simulation {

using namespace std::chrono_literals;

namespace {

/// Kinds that hold records appear more than once.
constexpr StoredFile corrupted_kinds[] = {StoredFile::segment,
                                          StoredFile::segment,
                                          StoredFile::segment,
                                          StoredFile::segment,
                                          StoredFile::coordinator_segment,
                                          StoredFile::coordinator_segment,
                                          StoredFile::journal,
                                          StoredFile::journal,
                                          StoredFile::index,
                                          StoredFile::producer_snapshot,
                                          StoredFile::leader_epochs,
                                          StoredFile::checkpoint,
                                          StoredFile::identity,
                                          StoredFile::metadata_segment,
                                          StoredFile::metadata_snapshot,
                                          StoredFile::quorum_state};

/// The nodes 1 to `count`. std::shuffle differs between standard libraries.
std::vector<int> shuffled_nodes(Random& random, int count) {
  std::vector<int> nodes(static_cast<std::size_t>(count));
  std::iota(nodes.begin(), nodes.end(), 1);
  for (std::size_t left = nodes.size(); left > 1; --left) {
    std::swap(nodes[left - 1], nodes[random.below(left)]);
  }
  return nodes;
}

}  // namespace

DiskNemesis::DiskNemesis(world::World& world, QuorumCluster& cluster, const ClusterPlan& plan,
                         ClusterNemesis& others, ReplicaProbe& probe)
    : world_(world),
      cluster_(cluster),
      others_(others),
      probe_(probe),
      faulty_(plan.faulty_disk),
      has_elr_(plan.elr),
      canary_(world, cluster) {
  probe_.distrust(BrokerId(faulty_));
}

void DiskNemesis::misbehave() {
  using Self = DiskNemesis;
  static constexpr void (Self::* faults[])() = {&Self::corrupt_file,
                                                &Self::corrupt_file,
                                                &Self::corrupt_file,
                                                &Self::restart_with_damage,
                                                &Self::restart_with_damage,
                                                &Self::stop_all_with_damage,
                                                &Self::stop_all_with_damage,
                                                &Self::take_snapshot,
                                                &Self::hang,
                                                &Self::slow_down,
                                                &Self::fill};
  others_.pass(between(10, 700));
  others_.pass_some_steps();
  if (!snapshot_) return take_snapshot();
  (this->*faults[random().below(std::size(faults))])();
}

void DiskNemesis::add_to(RunResult& result) const {
  result.faults += injected_.size();
  result.plan += fmt::format("; disk of node {}: {};", faulty_, fmt::join(injected_, ", "));
}

// ---- restarts ----

void DiskNemesis::restart_with_damage() {
  if (random().chance(0.4)) {
    note("clean stop");
    stop_cleanly(faulty_);
  } else if (node().up()) {
    const bool loses_power = random().chance(0.6);
    note(loses_power ? "power loss" : "kill");
    loses_power ? cluster_.crash(faulty_) : cluster_.kill(faulty_);
  }
  wait_for([this] { return are_records_redundant() && cluster_.is_metadata_redundant(faulty_); },
           has_elr_ ? 500ms : 3s);
  damage_at_rest();
  if (random().chance(0.8)) cluster_.start(faulty_);
}

/// All brokers stop, and the faulty node usually returns long before the others.
void DiskNemesis::stop_all_with_damage() {
  const bool is_clean = random().chance(0.4), spares_controllers = random().chance(0.5);
  note(is_clean ? "clean stop of all" : "power loss of all");
  for (const int id : shuffled_nodes(random(), cluster_.size())) {
    const bool is_spared = spares_controllers && cluster_.roles(id) == Roles::controller;
    if ((is_spared && id != faulty_) || !cluster_.node(id).up()) continue;
    const bool stops = is_clean && (id == faulty_ || random().chance(0.7));
    stops ? stop_cleanly(id) : cluster_.crash(id);
  }
  damage_at_rest();
  std::vector<int> order = shuffled_nodes(random(), cluster_.size());
  if (random().chance(0.75)) {
    for (const int id : order) {
      if (cluster_.roles(id) == Roles::controller && !cluster_.node(id).up()) cluster_.start(id);
    }
    std::iter_swap(order.begin(), std::ranges::find(order, faulty_));
  }
  for (const int id : order) {
    if (cluster_.node(id).up()) continue;
    cluster_.start(id);
    // A broker that lost power can register only after its session has ended.
    if (id == faulty_) wait_for([this] { return node().ready(); }, 3s);
    if (cluster_.roles(id) != Roles::controller) others_.pass(between(0, 1'000));
  }
}

/// A node that does not end in time is killed.
void DiskNemesis::stop_cleanly(int id) {
  SimNode& stopped = cluster_.node(id);
  if (!stopped.up()) return;
  stopped.stop();
  wait_for([&] { return stopped.ended(); }, 3s);
  cluster_.kill(id);
}

// ---- lost and changed data ----

/// With eligible leader replicas, two replicas always have all committed records. Without them, any
/// ISR member can become the last one, so the faulty node must be in no ISR.
bool DiskNemesis::are_records_redundant() const {
  const BrokerId faulty(faulty_);
  const metadata::Image& image = *cluster_.newest_image();
  if (!has_elr_) return !cluster_.node(faulty_).up() && is_relieved(image, faulty);
  return !any_partition(image, [&](const metadata::Partition& state) {
    const auto is_other = [&](BrokerId id) { return id != faulty; };
    return state.has_replica(faulty) && std::ranges::none_of(state.isr, is_other) &&
           std::ranges::none_of(state.elr, is_other);
  });
}

void DiskNemesis::take_snapshot() {
  note("snapshot");
  snapshot_ = machine().snapshot();
}

void DiskNemesis::damage_at_rest() {
  const std::uint64_t drawn = random().below(10);
  if (drawn < 4) return roll_back();
  if (drawn < 6) return lose_log_end();
  if (drawn == 6) return take_snapshot();
  for (std::int64_t left = random().between(1, 3); left > 0; --left) corrupt_file();
}

void DiskNemesis::corrupt_file() {
  const StoredFile kind = corrupted_kinds[random().below(std::size(corrupted_kinds))];
  const auto path = draw_file(random(), machine(), kind);
  if (!path) return;
  const auto size = [&] { return machine().content(*path).value_or(Bytes()).size(); };
  const std::size_t old_bytes = size();
  if (node().up() && path->ends_with(".log")) others_.pass(cache_residence);
  if (size() < old_bytes || !are_records_redundant()) return;
  const bool of_metadata = is_in_metadata_directory(*path);
  if ((of_metadata || kind == StoredFile::identity) && !cluster_.is_metadata_redundant(faulty_)) {
    return;
  }
  // Without ELR, the faulty node may be the only eligible replica when it reads the sector.
  const DiskFailure failure = has_elr_ ? DiskFailure::allowed : DiskFailure::excluded;
  const std::string fault = corrupt_somewhere(random(), machine(), *path, old_bytes, failure);
  note(fault + (node().up() ? " while running" : ""));
  if (of_metadata) cluster_.note_metadata_fault(faulty_);
  if (kind == StoredFile::identity) may_need_new_disk_ = true;
}

/// As on a disk that acknowledged flushes without performing them.
void DiskNemesis::lose_log_end() {
  const auto kind = random().chance(0.7) ? StoredFile::segment : StoredFile::coordinator_segment;
  const auto some = draw_file(random(), machine(), kind);
  if (!some || !are_records_redundant()) return;
  std::string last = *some;
  Bytes content;
  for (const std::string& path : machine().files_below(runtime::parent_directory(*some) + "/")) {
    Bytes held = machine().content(path).value_or(Bytes());
    if (classify_file(path) != kind || held.empty()) continue;
    last = path;
    content = std::move(held);
  }
  content.resize(random().below(content.size()));
  note(fmt::format("{} shortened to {}", last, content.size()));
  machine().damage(last, std::move(content));
}

void DiskNemesis::roll_back() {
  if (!snapshot_ || !are_records_redundant()) return;
  cluster_.crash(faulty_);  // the probes must know that the page cache is lost
  const bool with_metadata = cluster_.is_metadata_redundant(faulty_);
  const bool with_logs = !with_metadata || random().chance(0.85);
  note(!with_logs      ? "rollback of the metadata"
       : with_metadata ? "rollback"
                       : "rollback of the logs");
  machine().restore(*snapshot_, [&](const std::string& path) {
    return is_in_metadata_directory(path) ? with_metadata : with_logs;
  });
  if (with_metadata) cluster_.note_metadata_fault(faulty_);
}

// ---- faults that last ----

void DiskNemesis::hang() {
  const bool of_flushes = random().chance(0.5);
  note(of_flushes ? "hung flushes" : "hung disk");
  machine().set_hang(of_flushes ? world::Hang::flushes : world::Hang::everything);
  others_.last_up_to(12s, [this] { machine().set_hang(world::Hang::none); });
}

void DiskNemesis::slow_down() {
  note("slow disk");
  machine().faults().flush_delay = between(150, 600);
  others_.last_up_to(30s, [this] { machine().faults().flush_delay = {}; });
}

void DiskNemesis::fill() {
  note("full disk");
  machine().faults().stays_full = true;
  machine().faults().new_files_need_space = random().chance(0.5);  // as on XFS
  others_.last_up_to(12s, [this] { machine().faults().stays_full = false; });
}

void DiskNemesis::end_faults() {
  machine().set_hang(world::Hang::none);
  machine().faults().flush_delay = {};
  machine().faults().stays_full = false;
}

// ---- common ----

bool DiskNemesis::wait_for(const std::function<bool()>& done, Duration limit) {
  const Instant deadline = world_.now() + limit;
  while (!done()) {
    if (world_.now() >= deadline || !is_sound()) return false;
    others_.pass(100ms);
  }
  return true;
}

bool DiskNemesis::is_sound() {
  return cluster_.violations().empty() && probe_.violations().empty();
}

/// Only the first violation is a cause.
void DiskNemesis::broke(std::string_view invariant, std::string what) {
  if (is_sound()) probe_.violations().push_back({invariant, std::move(what)});
}

void DiskNemesis::note(std::string fault) {
  logging::debug("nemesis: {} at node {}", fault, faulty_);
  injected_.push_back(std::move(fault));
}

Duration DiskNemesis::between(int least_ms, int most_ms) {
  return std::chrono::milliseconds(random().between(least_ms, most_ms));
}

}  // namespace cairn::simulation
