// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/partition/compacted_copies.hpp>
#include <cairn/partition/partition.hpp>

namespace cairn::partition {

bool has_replica_behind(const metadata::Image& image, const TopicPartition& id) {
  const metadata::Topic* topic = image.topic(id.topic);
  const metadata::Partition* state = topic == nullptr ? nullptr : topic->partition(id.partition);
  return state == nullptr || state->isr.size() < state->replicas.size();
}

runtime::Task<> CompactedCopies::review(Partition& partition, const metadata::Partition& state) {
  const auto is_in = [this](const std::vector<BrokerId>& ids) {
    return std::ranges::count(ids, self_) > 0;
  };
  const bool is_eligible = is_in(state.isr) || is_in(state.elr) || is_in(state.last_known_elr);
  if (is_eligible || !partition.options().cleaning.compact || MUTANT("M4"))
    co_return forget(partition.key());
  const bool is_empty = partition.log().size() == 0 && partition.at_rest();
  const bool is_unfinished =
      is_empty || is_in(state.adding_replicas) || sources_.contains(partition.key());
  if (!is_unfinished || state.leader == no_broker) co_return;
  // After a restart, the source is unknown.
  BrokerId& source = sources_.try_emplace(partition.key(), no_broker).first->second;
  if (std::exchange(source, state.leader) == state.leader || is_empty) co_return;
  // Without a fetch in this leader epoch, the replica cannot be added to the ISR meanwhile.
  partition.follow(no_broker, state.leader_epoch);
  while (!partition.at_rest()) {
    if (!co_await clock_.sleep_for(std::chrono::milliseconds(1))) co_return;
  }
  logging::info(
      "removing records: partition={} reason=a compacted log is copied from one leader, and broker "
      "{} leads now",
      partition.id(), state.leader);
  const Result<> emptied = co_await partition.restart_as_follower(state.leader_epoch, Offset(0));
  if (!emptied)
    logging::warn("cannot restart the copy of {}: {}", partition.id(), emptied.error().message());
}

}  // namespace cairn::partition
