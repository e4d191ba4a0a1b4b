// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/mutant.hpp>
#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/coordinator/shard_owners.hpp>
#include <cairn/coordinator/share_coordinator.hpp>
#include <cairn/coordinator/transaction_coordinator.hpp>
#include <cairn/machine/placement.hpp>

namespace cairn::coordinator {

int ShardOwners::of(std::string_view topic, PartitionIndex partition) const {
  return MUTANT("S2") ? here() : ShardSlot::owner(topic, partition, share_.shards);
}

int ShardOwners::of(const TopicId& topic, PartitionIndex partition) const {
  const metadata::Topic* known = image_->topic(topic);
  return known == nullptr ? here() : of(known->name, partition);
}

int ShardOwners::of_group(std::string_view group) const {
  return of_coordinator(offsets_topic, group);
}

int ShardOwners::of_transaction(std::string_view transactional_id) const {
  return of_coordinator(transactions_topic, transactional_id);
}

int ShardOwners::of_share_state(std::string_view coordinator_key) const {
  return of_coordinator(share_state_topic, coordinator_key);
}

int ShardOwners::of_coordinator(std::string_view topic, std::string_view id) const {
  const metadata::Topic* known = image_->topic(topic);
  if (known == nullptr || known->partition_count() == 0) return here();
  return of(topic, machine::partition_for(id, known->partition_count()));
}

}  // namespace cairn::coordinator
