// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/compaction_gaps.hpp>
#include <cairn/partition/compacted_copies.hpp>
#include <cairn/partition/partition.hpp>
#include <cairn/storage/log_verification.hpp>

namespace cairn::partition {
namespace {

/// Kafka and earlier releases report no bound, but compact only below their high watermark.
Offset removal_bound_of_leader(const Partition& partition, const FetchedRecords& fetched) {
  if (fetched.leader_removal_bound) return *fetched.leader_removal_bound;
  const bool may_be_compacted = partition.log().files().is_compacted() && !MUTANT("K7");
  return may_be_compacted ? fetched.leader_high_watermark : no_offset;
}

}  // namespace

bool has_replica_behind(const metadata::Image& image, const TopicPartition& id) {
  const metadata::Topic* topic = image.topic(id.topic);
  const metadata::Partition* state = topic == nullptr ? nullptr : topic->partition(id.partition);
  return state == nullptr || state->isr.size() < state->replicas.size();
}

/// The leader of an epoch that this broker did not see is unknown.
void CompactedCopies::note_leader(const replication::ReplicaKey& key, BrokerId leader,
                                  Epoch epoch) {
  const auto found = sources_.find(key);
  if (found == sources_.end()) return;
  Source& source = found->second;
  const bool is_other = leader != no_broker && leader != source.leader;
  if (is_other || epoch.value() > source.epoch.value() + 1) source.leader = no_broker;
  source.epoch = epoch;
}

bool CompactedCopies::admits(const Partition& partition, const FetchedRecords& fetched,
                             BytesView batches) {
  const Offset bound = removal_bound_of_leader(partition, fetched);
  if (fetched.at >= bound) return true;
  if (partition.log().size() == 0) sources_[partition.key()] = {partition.leader(), fetched.epoch};
  if (!log::end_of_gaps(batches, fetched.at, bound)) return true;
  const auto source = sources_.find(partition.key());
  if (source == sources_.end()) return MUTANT("K5");
  return source->second.leader != no_broker || MUTANT("M4");
}

/// The bound is raised only now, because the first append to an empty log resets it.
void CompactedCopies::note_appended(Partition& partition, const FetchedRecords& fetched,
                                    BytesView batches) {
  storage::PartitionLog& log = partition.log();
  const Offset bound = removal_bound_of_leader(partition, fetched);
  const auto gaps_end = log::end_of_gaps(batches, fetched.at, std::min(bound, log.log_end()));
  if (gaps_end && !MUTANT("K8")) log.raise_removal_bound(*gaps_end);
  if (log.log_end() >= bound) forget(partition.key());
}

runtime::Task<Result<>> CompactedCopies::start_again(Partition& partition) {
  storage::PartitionLog& log = partition.log();
  const std::string reason =
      fmt::format("leader {} may have removed tombstones above this replica's log end {}",
                  partition.leader(), log.log_end());
  if (is_new_copy(partition.key())) {
    logging::info("removing records: partition={} reason={}", partition.id(), reason);
    co_return co_await log.truncate_fully_and_start_at(log.earliest());
  }
  Result<> room = co_await storage::check_room_to_discard(log, log.log_start());
  if (!room) {
    room.error().detail = ErrorDetail(fmt::format(
        "{}, and {}; free that space, or move the replica with `cairn cluster reassign`", reason,
        room.error().message()));
    co_return room;
  }
  logging::warn("rebuilding a replica: partition={} reason={}", partition.id(), reason);
  co_return co_await log.discard_from(log.log_start());
}

bool CompactedCopies::is_new_copy(const replication::ReplicaKey& key) const {
  if (sources_.contains(key)) return true;
  const metadata::Partition* state = image_ ? image_->partition(key.topic, key.partition) : nullptr;
  return state != nullptr && std::ranges::count(state->adding_replicas, self_) > 0 &&
         !state->in_isr(self_) && std::ranges::count(state->elr, self_) == 0;
}

}  // namespace cairn::partition
