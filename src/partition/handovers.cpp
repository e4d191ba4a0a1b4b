// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/log.hpp>
#include <cairn/metadata/balancer_state.hpp>
#include <cairn/partition/handovers.hpp>
#include <cairn/partition/partition.hpp>

namespace cairn::partition {
namespace {

/// Appends are held only if the followers need less than this to catch up, and for no longer.
constexpr Duration longest_hold = std::chrono::seconds(1);
/// A reassignment must end even if producers with acks=1 always stay ahead of the followers.
constexpr Duration longest_forced_hold = std::chrono::seconds(10);
constexpr Duration hold_check_interval = std::chrono::milliseconds(1);
constexpr Duration lag_check_interval = std::chrono::milliseconds(100);
constexpr Duration pause_after_hold = std::chrono::seconds(2);

bool is_handing_over(const Partition& partition) {
  return partition.leads() && partition.leader_state()->is_handing_over();
}

}  // namespace

void Handovers::adopt(std::shared_ptr<const metadata::Image> image) {
  image_ = std::move(image);
  auto entries = metadata::balancer_entries(*image_);
  if (std::exchange(entries_, entries) == entries) return;
  metadata::HandoverOrders orders = metadata::handover_orders(*image_);
  has_new_orders_ = has_new_orders_ || orders != orders_;
  orders_ = std::move(orders);
}

std::vector<metadata::PartitionId> Handovers::take_ordered() {
  std::vector<metadata::PartitionId> ids;
  if (!std::exchange(has_new_orders_, false)) return ids;
  for (const auto& [id, epoch] : orders_) ids.push_back(id);
  return ids;
}

void Handovers::consider(const std::shared_ptr<Partition>& partition) {
  if (tasks_.stopping() || !is_due(*partition)) return;
  const auto [found, is_new] = running_.try_emplace(partition->key());
  found->second.partition = partition;
  if (is_new) tasks_.spawn(run(found->second));
}

runtime::Task<> Handovers::stop() {
  tasks_.cancel();
  co_await tasks_.join();
}

/// Coordinators acknowledge only what is committed, so their appends need not wait.
bool Handovers::holds(const Partition& partition) const {
  const auto found = running_.find(partition.key());
  return found != running_.end() && found->second.is_holding && !partition.is_internal();
}

runtime::Task<> Handovers::wait(const Partition& partition) {
  if (holds(partition)) co_await running_.at(partition.key()).released.wait();
}

const metadata::Partition* Handovers::state_of(const Partition& partition) const {
  if (!partition.check_leader()) return nullptr;
  const metadata::Partition* state =
      image_->partition(partition.topic_id(), partition.id().partition);
  const std::int32_t epoch = partition.leader_state()->leadership().partition_epoch;
  return state != nullptr && state->partition_epoch == epoch ? state : nullptr;
}

bool Handovers::is_due(const Partition& partition) const {
  const metadata::Partition* state = state_of(partition);
  if (state == nullptr) return false;
  return metadata::awaits_removal_of_leader(*state) ||
         (metadata::is_ordered(orders_, {partition.topic_id(), partition.id().partition}, *state) &&
          image_->is_active(state->replicas.front()));
}

runtime::Task<> Handovers::run(Running& running) {
  const std::shared_ptr<Partition>& partition = running.partition;
  runtime::Clock& clock = shard_.clock();
  // By then, a follower that has stalled has left the ISR.
  const Instant forced_from = clock.now() + 2 * lag_time_max_;
  while (is_due(*partition)) {
    const bool keeps_up = partition->leader_state()->isr_keeps_up(partition->log().log_end(),
                                                                  clock.now(), longest_hold);
    const bool is_forced =
        clock.now() >= forced_from && metadata::awaits_removal_of_leader(*state_of(*partition));
    Duration pause = lag_check_interval;
    if ((keeps_up || is_forced) && !partition->leader_state()->proposal()) {
      co_await attempt(running, is_forced ? longest_forced_hold : longest_hold);
      if (!is_due(*partition)) break;
      logging::info("the handover of {} has not ended in time, and will be repeated",
                    partition->id());
      pause = pause_after_hold;
    }
    if (!co_await clock.sleep_for(pause)) break;
  }
  const replication::ReplicaKey key = partition->key();
  running_.erase(key);
}

runtime::Task<> Handovers::attempt(Running& running, Duration limit) {
  runtime::Clock& clock = shard_.clock();
  const std::shared_ptr<Partition> held = running.partition;
  Partition& partition = *held;
  running.is_holding = true;
  Instant deadline = clock.now() + limit;
  while (is_due(partition) && clock.now() < deadline && !partition.propose_handover()) {
    if (!co_await clock.sleep_for(hold_check_interval)) break;
  }
  deadline = clock.now() + longest_hold;
  while (is_handing_over(partition) && clock.now() < deadline) {
    if (!co_await clock.sleep_for(hold_check_interval)) break;
  }
  running.is_holding = false;
  running.released.set();
}

}  // namespace cairn::partition
