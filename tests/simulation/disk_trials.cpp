// SPDX-License-Identifier: Apache-2.0
// The end of a run with a faulty disk: the cluster recovers, and then its progress is measured
// while a disk fault is the only fault (I41 to I45).
#include <algorithm>

#include <cairn/metadata/disk_conditions.hpp>

#include "disk_nemesis.hpp"

namespace cairn::simulation {

using namespace std::chrono_literals;

namespace {

constexpr Duration longest_recovery = 60s;
/// A disk that was slow repeatedly counts as slow for up to four minutes more.
constexpr Duration longest_return = 5min;
constexpr Duration longest_lag_with_hung_disk = 10s;
/// Five seconds, and the longest retry backoff of the producer and of the consumer.
constexpr Duration longest_lag_after_errors = 7s;
constexpr Duration longest_stay_of_slow_disk = 30s;

/// Whether the metadata names this broker as the leader of a partition that it does not serve.
bool leads_offline_partition(const metadata::Image& image, BrokerId broker,
                             const NodeReplicas& replicas) {
  for (const auto& [id, topic] : image.topics) {
    for (const auto& [index, state] : topic->partitions) {
      if (state.leader != broker) continue;
      const auto replica = replicas ? replicas.find(id, index) : nullptr;
      if (replica == nullptr || !replica->leads()) return true;
    }
  }
  return false;
}

bool has_cordon(const metadata::Image& image) {
  std::size_t cordoned = 0;
  for (const auto& [id, broker] : image.brokers) {
    if (broker.cordoned_log_dirs) cordoned += broker.cordoned_log_dirs->size();
  }
  return cordoned > 0;
}

double in_seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

}  // namespace

bool DiskNemesis::finish() {
  if (!is_sound() || !recover()) return false;
  if (cluster_.roles(faulty_) == Roles::controller && random().chance(0.5)) return true;
  // A half-open connection is a network fault until it times out, also after the cluster recovers.
  world_.fabric().reset_forgotten();
  // The cordon of a drain ends with the broker's next heartbeat.
  cluster_.run_until([this] { return !has_cordon(*cluster_.newest_image()); }, longest_recovery);
  if (!canary_.create_topic(canary_.spread())) {
    broke("I29", "the canary's topic was not created");
    return false;
  }
  canary_.start();
  if (!canary_.advances_within(longest_recovery)) broke("I29", "the canary makes no progress");
  if (is_sound()) random().chance(0.25) ? stage_outage() : run_trial();
  canary_.stop();
  return is_sound() && recover();
}

// ---- recovery ----

bool DiskNemesis::recover() {
  end_faults();
  const auto is_back = [this] {
    cluster_.start_missing();
    return has_recovered(cluster_);
  };
  if (needs_new_disk(machine()) && !replace_disk()) return false;
  if (may_need_new_disk_ && !wait_for(is_back, 15s) && !replace_disk()) return false;
  // A repair can take a replica out of its ISR again.
  if (wait_for([&] { return is_back() && find_damage(node()).empty(); }, longest_return)) {
    return true;
  }
  if (const std::string damage = find_damage(node()); !damage.empty()) {
    broke("I44", fmt::format("on node {}, {}", faulty_, damage));
  } else {
    broke("I29", fmt::format("the cluster did not recover (ready: {}, all vote: {}) {} {}",
                             cluster_.all_ready(), cluster_.all_vote(), probe_.unsettled(),
                             node().refusal()));
  }
  return false;
}

/// What the operator does if a node rejects its directory or keeps a partition offline.
bool DiskNemesis::replace_disk() {
  const BrokerId faulty(faulty_);
  const auto is_unavailable = [&](const metadata::Partition& state) {
    const auto is_other = [&](BrokerId id) { return id != faulty; };
    const auto in_sync = std::ranges::count_if(state.isr, is_other);
    if (state.leader != no_broker) return in_sync < 2;
    // An election waits for two eligible replicas.
    return in_sync + std::ranges::count_if(state.elr, is_other) >= 2;
  };
  const auto others_serve = [&] {
    cluster_.start_missing();
    const metadata::Image& image = *cluster_.newest_image();
    return !any_partition(image, is_unavailable) &&
           !leads_offline_partition(image, faulty, node().partitions()) &&
           cluster_.is_metadata_redundant(faulty_) && (!has_elr_ || are_records_redundant());
  };
  if (!wait_for(others_serve, longest_recovery)) {
    broke("I45", "the other nodes do not serve without the faulty one: " + probe_.unsettled());
    return false;
  }
  note("new disk");
  cluster_.crash(faulty_);
  cluster_.wipe(faulty_);
  snapshot_.reset();
  may_need_new_disk_ = false;
  return true;
}

// ---- progress ----

void DiskNemesis::run_trial() {
  const bool is_broker = cluster_.roles(faulty_) != Roles::controller;
  others_.pass(between(200, 1'200));
  // The trials of slow disks take longest, so they are rarest.
  const std::uint64_t drawn = random().below(is_broker ? 12 : 7);
  if (drawn < 4) {
    note(drawn < 2 ? "only hung flushes" : "only a hung disk");
    machine().set_hang(drawn < 2 ? world::Hang::flushes : world::Hang::everything);
    expect_relief(longest_lag_with_hung_disk, longest_lag_with_hung_disk);
  } else if (drawn < 7) {
    note("only a full disk");
    machine().faults().stays_full = machine().faults().new_files_need_space = true;
    expect_relief(longest_lag_after_errors, longest_lag_after_errors);
  } else if (drawn == 7) {
    note("only a slow disk");
    machine().faults().flush_delay = 300ms;
    expect_relief(longest_stay_of_slow_disk, longest_stay_of_slow_disk);
  } else if (drawn == 8) {
    expect_slow_replica_to_stay();
  } else {
    expect_corruption_to_be_bypassed();
  }
}

/// I41
void DiskNemesis::check_lag(Duration longest) {
  if (canary_.corrupt_records() > 0) broke("I2", "the canary read a corrupt record");
  if (canary_.lag() <= longest) return;
  broke("I41", fmt::format("with {}, a partition made no progress for {:.1f} s{}", injected_.back(),
                           in_seconds(canary_.lag()), canary_.describe()));
}

/// I41, I42: the clients continue without the faulty replica while the fault lasts.
void DiskNemesis::expect_relief(Duration longest_lag, Duration longest_stay) {
  const auto has_left = [&] {
    check_lag(longest_lag);
    return is_relieved(*cluster_.newest_image(), BrokerId(faulty_));
  };
  if (!wait_for(has_left, longest_stay)) {
    return broke("I42", fmt::format("with {}, broker {} is still in an ISR after {:.0f} s",
                                    injected_.back(), faulty_, in_seconds(longest_stay)));
  }
  // A controller without the broker role is in no ISR, so its fault needs time to have an effect.
  const Instant since = world_.now() + (cluster_.roles(faulty_) == Roles::controller ? 5s : 0s);
  const auto has_advanced = [&] {
    check_lag(longest_lag);
    return canary_.progress() > since;
  };
  wait_for(has_advanced, longest_recovery);
}

/// I41: a new consumer reads past a corrupt batch of the partition that the faulty broker leads.
void DiskNemesis::expect_corruption_to_be_bypassed() {
  others_.pass(cache_residence);
  const metadata::Topic* topic = cluster_.newest_image()->topic(Canary::topic);
  std::string directory;
  for (const auto& [index, state] : topic->partitions) {
    if (state.leader == BrokerId(faulty_))
      directory = fmt::format("/data/{}-{}", topic->name, index);
  }
  if (directory.empty() || !corrupt_batch(machine(), directory, 0)) return;
  note("only a corrupt leader");
  canary_.start();
  const Instant since = world_.now();
  const auto has_advanced = [&] {
    check_lag(longest_lag_after_errors);
    return canary_.progress() > since;
  };
  wait_for(has_advanced, longest_recovery);
}

/// I43: while another broker is down, the ISRs need the slow replica.
void DiskNemesis::expect_slow_replica_to_stay() {
  const int stopped = faulty_ == cluster_.size() ? faulty_ - 1 : faulty_ + 1;
  stop_cleanly(stopped);
  note(fmt::format("a slow disk while node {} is down", stopped));
  machine().faults().flush_delay = 300ms;
  const auto check = [&] {
    const auto is_too_small = [](const metadata::Partition& state) { return state.isr.size() < 2; };
    if (any_partition(*cluster_.newest_image(), is_too_small)) {
      broke("I43", "an ISR fell below min.insync.replicas because of a slow disk");
    }
    check_lag(longest_stay_of_slow_disk);
  };
  const auto is_reported = [&] {
    check();
    return metadata::has_unhealthy_disk(*cluster_.newest_image()->broker(BrokerId(faulty_)));
  };
  if (!wait_for(is_reported, longest_stay_of_slow_disk)) return;
  // The controller acts on a report at once. Later, an overloaded follower may leave by its lag.
  const Instant until = world_.now() + 3s;
  const auto has_stayed = [&] {
    check();
    return world_.now() >= until;
  };
  wait_for(has_stayed, longest_recovery);
}

}  // namespace cairn::simulation
