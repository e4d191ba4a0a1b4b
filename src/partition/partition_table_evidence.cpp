// SPDX-License-Identifier: Apache-2.0
// Tracks what each replica can prove about its log, as the metadata changes (ADR 0015).
#include <algorithm>

#include <cairn/base/event_codes.hpp>
#include <cairn/base/log.hpp>
#include <cairn/partition/log_evidence.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/partition/replication.hpp>

namespace cairn::partition {

using runtime::Task;

namespace {

HistoryEvent replica_event(const Partition& partition, BrokerId self, const char* code,
                           std::string detail) {
  return {.kind = EventKind::replication,
          .code = code,
          .topic = partition.id().topic,
          .partition = partition.id().partition.value(),
          .broker = self,
          .detail = std::move(detail)};
}

/// Either the metadata was restored from an older copy, or this replica's epochs are corrupt.
HistoryEvent explain_rejected_leadership(const Partition& partition, BrokerId self) {
  const log::EpochEntry latest = partition.log().epochs().entries().back();
  std::string detail =
      fmt::format("the metadata has leader epoch {}, but the log has records of epoch {}",
                  partition.leader_epoch(), latest.epoch);
  logging::error(
      "partition {} is not served: {}. If the metadata log was restored from a backup, stop the "
      "node and run `cairn log rescue`",
      partition.id(), detail);
  return replica_event(partition, self, event_code::epoch_behind_log, std::move(detail));
}

/// Removes the records whose epochs the metadata has not reached. Committed ones are saved first.
Task<> truncate_later_epochs(std::shared_ptr<Partition> partition) {
  const Epoch epoch = partition->leader_epoch();
  const auto entries = partition->log().epochs().entries();
  const auto later = std::ranges::upper_bound(entries, epoch, {}, &log::EpochEntry::epoch);
  if (later == entries.end()) co_return;
  const Result<> cut = co_await partition->cut_as_follower(epoch, later->start_offset, no_offset);
  if (cut) co_return;
  logging::warn("cannot truncate records of a later epoch than the metadata has: partition={}: {}",
                partition->id(), cut.error().message());
}

}  // namespace

bool PartitionTable::started_clean() const {
  const metadata::Broker* self = image_->broker(static_config_.node_id);
  return self != nullptr && self->features.contains(metadata::clean_start_feature);
}

void PartitionTable::admit(const std::shared_ptr<Partition>& partition) {
  if (started_clean()) partition->account_for();
  if (!replication_) return;
  partition->connect(*replication_);
  const storage::PartitionLog& log = partition->log();
  if (log.damage().first_to_repair()) replication_->repairs().submit(partition);
  if (log.damage().loss()) {
    std::string detail =
        fmt::format("records may be missing, and the log ends at offset {}", log.log_end());
    shard_.record(replica_event(*partition, static_config_.node_id, event_code::records_lost,
                                std::move(detail)));
  }
}

/// An image in which this broker is still fenced may show an ISR from before its restart.
Task<> PartitionTable::note_evidence(std::shared_ptr<Partition> partition,
                                     const metadata::Partition& state) {
  if (!replication_) co_return;
  const BrokerId self = static_config_.node_id;
  // The report of a leader that cannot lead asks the controller for another one.
  const bool cannot_lead = state.leader == self && partition->is_ahead_of_metadata();
  if (cannot_lead) shard_.record(explain_rejected_leadership(*partition, self));
  if (state.leader == no_broker || cannot_lead) {
    if (state.replicas.size() > 1) replication_->log_reporter().add(partition);
    co_return;
  }
  replication_->log_reporter().remove(partition->key());
  // No leader accepts the fetches of such a replica. If a majority is in sync without its epochs,
  // they are corrupt, or their records were never committed.
  const bool is_outvoted = !state.in_isr(self) && 2 * state.isr.size() > state.replicas.size();
  if (is_outvoted && partition->is_ahead_of_metadata() && !stopping_) {
    tasks_.spawn(truncate_later_epochs(partition));
  }
  if (!state.in_isr(self) || !image_->is_active(self)) co_return;
  partition->account_for();
  if (!partition->log().damage().loss()) co_return;
  if (const Result<> cleared = co_await partition->log().clear_loss(); !cleared) {
    logging::warn("cannot remove the loss marker of a replica that is in sync partition={}: {}",
                  partition->id(), cleared.error().message());
  }
}

Task<> PartitionTable::report_logs() {
  constexpr Duration longest_wait = std::chrono::seconds(1);
  if (!replication_) co_return;
  co_await replication_->log_reporter().wait_until_sent(shard_.clock().now() + longest_wait);
}

bool PartitionTable::is_proven() const {
  const BrokerId self = static_config_.node_id;
  for (const auto& [id, local] : topics_) {
    const metadata::Topic* topic = image_->topic(id);
    if (topic == nullptr) continue;
    for (const auto& [index, state] : topic->partitions) {
      const bool is_eligible = state.in_isr(self) || std::ranges::count(state.elr, self) > 0;
      if (!is_eligible || state.replicas.size() == 1) continue;
      if (!directories_.share().owns(topic->name, index)) continue;
      const std::shared_ptr<Partition> partition = find(id, index);
      if (!(partition ? has_proven_log(*partition) : started_clean())) return false;
    }
  }
  return true;
}

}  // namespace cairn::partition
