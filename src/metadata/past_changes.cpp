// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/metadata/past_changes.hpp>

#include "wire.hpp"

namespace cairn::metadata {

void PastChanges::add(const Record& record) {
  if (const auto* change = std::get_if<protocol::PartitionChangeRecord>(&record.body)) {
    add_change(*change);
  } else if (const auto* whole = std::get_if<protocol::PartitionRecord>(&record.body)) {
    partitions_[whole->topic_id].erase(PartitionIndex(whole->partition_id));  // it sets any epoch
  } else if (const auto* removal = std::get_if<protocol::RemoveTopicRecord>(&record.body)) {
    partitions_.erase(removal->topic_id);
    deleted_.insert(removal->topic_id);
  }
}

/// An unclean election of a partition that is still recovering from another sets no recovery state.
/// So the end of a recovery counts too, as does one that has not ended.
log::Elections PastChanges::elections_since(const Image& image, const TopicId& topic,
                                            PartitionIndex index, Epoch epoch) const {
  const Partition* now = image.partition(topic, index);
  if (now == nullptr || epoch == no_epoch || epoch > now->leader_epoch)
    return log::Elections::unknown;
  const std::int32_t later_epochs = now->leader_epoch.value() - epoch.value();
  if (later_epochs == 0) return log::Elections::clean;
  if (now->recovery_state == LeaderRecoveryState::recovering) return log::Elections::unclean;
  const auto of_topic = partitions_.find(topic);
  if (of_topic == partitions_.end() || !of_topic->second.contains(index))
    return log::Elections::unknown;
  const Changes& seen = of_topic->second.at(index);
  if (seen.last_unclean && seen.epochs - *seen.last_unclean < later_epochs)
    return log::Elections::unclean;
  const bool has_seen_all = seen.epochs >= later_epochs || MUTANT("STRAY7");
  return has_seen_all ? log::Elections::clean : log::Elections::unknown;
}

void PastChanges::add_change(const protocol::PartitionChangeRecord& change) {
  Changes& seen = partitions_[change.topic_id][PartitionIndex(change.partition_id)];
  if (change.leader != leader_unchanged) ++seen.epochs;
  if (change.leader_recovery_state >= 0 || (seen.drops_all_in_sync(change) && !MUTANT("STRAY8")))
    seen.last_unclean = seen.epochs;
  if (change.isr) seen.isr = *change.isr;
  if (change.adding_replicas) seen.adding = *change.adding_replicas;
}

/// If only added replicas are in sync, the cancellation of their reassignment declares another
/// replica in sync. Like Kafka's, its record sets no recovery state.
bool PastChanges::Changes::drops_all_in_sync(const protocol::PartitionChangeRecord& change) const {
  if (!change.replicas || !change.adding_replicas || !change.isr || change.isr->size() != 1)
    return false;
  const auto stays = [&](std::int32_t id) { return std::ranges::count(*change.replicas, id) > 0; };
  const bool completes = !adding.empty() && std::ranges::all_of(adding, stays);
  return !completes && std::ranges::count(isr, change.isr->front()) == 0;
}

}  // namespace cairn::metadata
