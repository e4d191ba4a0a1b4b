// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <set>

#include <cairn/base/mutant.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/metadata/partitions.hpp>

#include "wire.hpp"

namespace cairn::metadata {
namespace {

bool is_no_op(const protocol::PartitionChangeRecord& record) {
  return !record.isr && record.leader == leader_unchanged && !record.replicas &&
         !record.removing_replicas && !record.adding_replicas && record.leader_recovery_state < 0 &&
         !record.directories && !record.eligible_leader_replicas && !record.last_known_elr;
}

}  // namespace

PartitionChange::PartitionChange(const TopicId& topic, PartitionIndex index,
                                 const Partition& partition, Rules rules)
    : topic_(topic),
      index_(index),
      partition_(partition),
      rules_(std::move(rules)),
      isr_(partition.isr),
      replicas_(partition.replicas),
      adding_(partition.adding_replicas),
      removing_(partition.removing_replicas),
      elr_(partition.elr),
      last_known_elr_(partition.last_known_elr),
      directories_(partition.directories),
      recovery_(partition.recovery_state) {}

PartitionChange& PartitionChange::set_target_isr(std::vector<BrokerId> isr) {
  isr_ = std::move(isr);
  return *this;
}

PartitionChange& PartitionChange::set_target_replicas(std::vector<BrokerId> replicas,
                                                      std::vector<BrokerId> adding,
                                                      std::vector<BrokerId> removing) {
  replicas_ = std::move(replicas);
  adding_ = std::move(adding);
  removing_ = std::move(removing);
  return *this;
}

PartitionChange& PartitionChange::set_recovery_state(LeaderRecoveryState state) {
  recovery_ = state;
  return *this;
}

PartitionChange& PartitionChange::set_unclean_shutdown(BrokerId replica) {
  unclean_shutdown_ = replica;
  return *this;
}

PartitionChange& PartitionChange::set_directory(BrokerId replica, const DirectoryId& directory) {
  // Written before there were directories: what the others have is not known.
  directories_.resize(partition_.replicas.size(), migrating_directory);
  const auto at = std::ranges::find(partition_.replicas, replica);
  ASSERT(at != partition_.replicas.end(), "only a replica has a directory");
  directories_[static_cast<std::size_t>(at - partition_.replicas.begin())] = directory;
  return *this;
}

PartitionChange& PartitionChange::set_election(Election election) {
  election_ = election;
  return *this;
}

PartitionChange& PartitionChange::set_leader(BrokerId replica) {
  chosen_ = replica;
  return *this;
}

PartitionChange& PartitionChange::set_new_leader_epoch() {
  new_leader_epoch_ = true;
  return *this;
}

PartitionChange& PartitionChange::set_handed_over() {
  is_handed_over_ = true;
  return *this;
}

std::optional<Record> PartitionChange::build() {
  protocol::PartitionChangeRecord record;
  record.topic_id = topic_;
  record.partition_id = index_.value();
  complete_reassignment();
  take_out_absent();
  if (rules_.elr) update_elr();
  elect_into(record);
  // Without ELR an ISR never empties: its last member stays, so that it alone may lead again.
  if (!record.isr && isr_ != partition_.isr && (!isr_.empty() || rules_.elr)) {
    record.isr = to_numbers(isr_);
  }
  bump_leader_epoch(record);
  note_elr(record);
  note_replicas(record);
  if (record.leader_recovery_state < 0 && recovery_ != partition_.recovery_state) {
    record.leader_recovery_state = static_cast<std::int8_t>(recovery_);
  }
  if (is_no_op(record)) return std::nullopt;
  return Record{std::move(record), record_versions(rules_.metadata_version).partition_change};
}

/// A reassignment is over once all that are being added are in sync, and, where there will be fewer
/// replicas than before, all that stay.
void PartitionChange::complete_reassignment() {
  if (!is_reassignment_ready(replicas_, isr_, adding_, removing_) || awaits_handover()) return;
  std::vector<BrokerId> replicas = without(replicas_, removing_);
  std::vector<BrokerId> isr = without(isr_, removing_);
  const bool can_lead = std::ranges::any_of(isr, [&](BrokerId id) { return may_lead(id); });
  if (!can_lead) return;
  replicas_ = std::move(replicas);
  isr_ = std::move(isr);
  elr_ = without(elr_, removing_);
  adding_.clear();
  removing_.clear();
}

/// A leader that is replaced for a failure cannot hand over.
bool PartitionChange::awaits_handover() const {
  const BrokerId leader = partition_.leader;
  const bool is_replaced = chosen_ != no_broker && chosen_ != leader;
  if (is_handed_over_ || is_replaced || !contains(removing_, leader)) return false;
  return may_lead(leader) && rules_.hands_over && rules_.hands_over(leader);
}

/// Who went while nobody was left to lead stays in the ISR until somebody of it leads again.
void PartitionChange::take_out_absent() {
  if (partition_.leader != no_broker) return;
  std::vector<BrokerId> present;
  std::ranges::copy_if(isr_, std::back_inserter(present),
                       [this](BrokerId id) { return may_lead(id); });
  if (!present.empty()) isr_ = std::move(present);
}

bool PartitionChange::below_min_isr() const {
  const std::size_t factor = settled_factor(replicas_.size(), adding_.size(), removing_.size());
  return isr_.size() < factor && std::ssize(isr_) < rules_.min_isr;
}

/// KIP-966: whoever left the ISR while it is below the minimum stays eligible, unless it stopped
/// uncleanly.
void PartitionChange::update_elr() {
  if (!below_min_isr()) {
    elr_.clear();
    last_known_elr_.clear();
    return;
  }
  std::set<BrokerId> candidates(partition_.elr.begin(), partition_.elr.end());
  candidates.insert(partition_.isr.begin(), partition_.isr.end());
  elr_.clear();
  for (const BrokerId id : candidates) {
    const bool lacks_records = id == unclean_shutdown_ && !MUTANT("L5");
    if (!contains(isr_, id) && !lacks_records && contains(replicas_, id)) elr_.push_back(id);
  }
}

/// Its broker may lead, and its records are there.
bool PartitionChange::available(BrokerId id) const {
  if (!rules_.acceptable(id)) return false;
  const auto at = std::ranges::find(partition_.replicas, id);
  const auto place = static_cast<std::size_t>(at - partition_.replicas.begin());
  return !rules_.has_directory || place >= directories_.size() ||
         rules_.has_directory(id, directories_[place]);
}

/// Only a member of the ISR of a partition with a leader is known to have kept running.
bool PartitionChange::awaits_report(BrokerId id) const {
  if (id == chosen_ || partition_.replicas.size() == 1) return false;
  const bool kept_running = partition_.leader != no_broker && contains(isr_, id);
  return !kept_running && rules_.reports_logs && rules_.reports_logs(id);
}

bool PartitionChange::is_healthy(BrokerId id) const {
  return !rules_.is_healthy || rules_.is_healthy(partition_, id);
}

bool PartitionChange::may_lead(BrokerId id) const {
  const bool clean = contains(isr_, id) || (rules_.elr && isr_.empty() && contains(elr_, id));
  return clean && available(id) && !awaits_report(id);
}

/// It began anew, and has nothing yet.
bool PartitionChange::lost(BrokerId id) const {
  const auto at = std::ranges::find(partition_.replicas, id);
  const auto place = static_cast<std::size_t>(at - partition_.replicas.begin());
  return place < directories_.size() && directories_[place] == lost_directory;
}

bool PartitionChange::may_elect_last_known() const {
  return rules_.elr && elr_.empty() && isr_.empty() && partition_.last_known_elr.size() == 1 &&
         available(partition_.last_known_elr.front()) &&
         !awaits_report(partition_.last_known_elr.front());
}

PartitionChange::Elected PartitionChange::elect() const {
  if (chosen_ != no_broker) {
    if (election_ == Election::unclean && available(chosen_)) return {chosen_, true};
    if (may_lead(chosen_)) return {chosen_, false};
  }
  const BrokerId preferred = replicas_.front();
  if (election_ == Election::preferred && may_lead(preferred) && is_healthy(preferred)) {
    return {preferred, false};
  }
  if (may_lead(partition_.leader)) return {partition_.leader, false};
  for (const BrokerId id : replicas_) {
    if (may_lead(id) && is_healthy(id)) return {id, false};
  }
  for (const BrokerId id : replicas_) {
    if (may_lead(id)) return {id, false};
  }
  if (may_elect_last_known()) return {partition_.last_known_elr.front(), true};
  if (election_ == Election::unclean) {
    for (const BrokerId id : replicas_) {
      if (available(id) && !awaits_report(id)) return {id, true};
    }
    const auto is_available = [this](BrokerId id) { return available(id); };
    if (std::ranges::any_of(replicas_, is_available))
      return {no_broker, false};  // until it reports
  }
  // One that has nothing only where nobody has anything, or where it was asked for.
  const auto is_lost = [this](BrokerId id) { return lost(id); };
  if (election_ == Election::unclean || std::ranges::all_of(replicas_, is_lost)) {
    for (const BrokerId id : replicas_) {
      if (lost(id) && rules_.acceptable(id)) return {id, true};
    }
  }
  return {no_broker, false};
}

void PartitionChange::elect_into(protocol::PartitionChangeRecord& record) {
  const Elected elected = elect();
  if (elected.leader == partition_.leader) return;
  record.leader = elected.leader.value();
  if (elected.leader == no_broker) {
    if (rules_.elr && partition_.leader != no_broker) last_known_elr_ = {partition_.leader};
    return;
  }
  if (lost(elected.leader)) {
    set_directory(elected.leader, rules_.directory_of_new ? rules_.directory_of_new(elected.leader)
                                                          : unassigned_directory);
  }
  if (elected.unclean) {
    isr_ = {elected.leader};
    record.isr = to_numbers(isr_);
    elr_.clear();
    last_known_elr_.clear();
    if (partition_.recovery_state != LeaderRecoveryState::recovering) {
      record.leader_recovery_state = static_cast<std::int8_t>(LeaderRecoveryState::recovering);
    }
    recovery_ = LeaderRecoveryState::recovering;
  } else if (isr_.empty()) {  // from the ELR
    isr_ = {elected.leader};
    elr_ = below_min_isr() ? without(elr_, isr_) : std::vector<BrokerId>();
    last_known_elr_.clear();
  }
}

/// Naming the same leader raises the leader epoch, so that a replica that was taken out is fenced.
void PartitionChange::bump_leader_epoch(protocol::PartitionChangeRecord& record) const {
  if (record.leader != leader_unchanged) return;
  const auto missing_from = [](const std::vector<BrokerId>& now) {
    return [&now](BrokerId id) { return !contains(now, id); };
  };
  const bool replica_left = std::ranges::any_of(partition_.replicas, missing_from(replicas_));
  const bool isr_shrank = !isr_.empty() && std::ranges::any_of(partition_.isr, missing_from(isr_));
  if (new_leader_epoch_ || replica_left ||
      (isr_shrank && bumps_leader_epoch_on_isr_shrink(rules_.metadata_version))) {
    record.leader = partition_.leader.value();
  }
}

/// Where the feature is off what is left of it goes.
void PartitionChange::note_elr(protocol::PartitionChangeRecord& record) {
  if (!rules_.elr) {
    elr_.clear();
    last_known_elr_.clear();
  }
  if (elr_ != partition_.elr) record.eligible_leader_replicas = to_numbers(elr_);
  if (last_known_elr_ != partition_.last_known_elr) {
    record.last_known_elr = to_numbers(last_known_elr_);
  }
}

void PartitionChange::note_replicas(protocol::PartitionChangeRecord& record) const {
  if (replicas_ != partition_.replicas) record.replicas = to_numbers(replicas_);
  if (adding_ != partition_.adding_replicas) record.adding_replicas = to_numbers(adding_);
  if (removing_ != partition_.removing_replicas) record.removing_replicas = to_numbers(removing_);
  if (!supports_directories(rules_.metadata_version)) return;
  if (!record.replicas) {
    if (directories_ != partition_.directories) record.directories = directories_;
    return;
  }
  auto& directories = record.directories.emplace();
  for (const BrokerId id : replicas_) {
    const auto at = std::ranges::find(partition_.replicas, id);
    const auto place = static_cast<std::size_t>(at - partition_.replicas.begin());
    if (place < directories_.size()) {
      directories.push_back(directories_[place]);
    } else if (at != partition_.replicas.end()) {
      directories.push_back(migrating_directory);  // from before there were directories
    } else {
      directories.push_back(rules_.directory_of_new ? rules_.directory_of_new(id)
                                                    : unassigned_directory);
    }
  }
}

}  // namespace cairn::metadata
