// SPDX-License-Identifier: Apache-2.0
#include "balancer_probe.hpp"

#include <fmt/ranges.h>

#include <cairn/metadata/balancer.hpp>
#include <cairn/metadata/reassignments.hpp>

namespace cairn::simulation {
namespace {

std::size_t count_racks(const metadata::Image& image, const std::vector<BrokerId>& replicas,
                        BrokerId without) {
  std::set<std::optional<std::string>> racks;
  for (const BrokerId id : replicas) {
    if (id != without) racks.insert(image.broker(id)->rack);
  }
  return racks.size();
}

bool is_next_change(const metadata::Partition* before, const metadata::Partition* after) {
  return before != nullptr && after != nullptr &&
         after->partition_epoch == before->partition_epoch + 1;
}

}  // namespace

void BalancerProbe::look(const std::shared_ptr<const metadata::Image>& image) {
  if (image == image_ || image == nullptr) return;
  balance::Status status = metadata::balancer_status(*image, config::ServerConfig{}, no_broker);
  for (const auto& [key, move] : status.state.moves) {
    const bool was_running = image_ == nullptr || metadata::is_running(*image_, key, move);
    if (!was_running && metadata::is_running(*image, key, move)) check_start(*image, key, move);
  }
  for (const auto& [key, move] : status_.state.moves) {
    if (metadata::is_running(*image_, key, move) && !metadata::is_running(*image, key, move))
      check_end(*image, key, move);
  }
  image_ = image;
  status_ = std::move(status);
}

void BalancerProbe::check_start(const metadata::Image& image, const balance::PartitionKey& key,
                                const balance::OwnMove& move) {
  ++started_moves_;
  const metadata::Partition* before = image_->partition(key.first, key.second);
  const metadata::Partition* after = image.partition(key.first, key.second);
  if (!is_next_change(before, after)) return;
  const auto wrong = [&](std::string_view what) {
    violations_.push_back(
        {"I47", fmt::format("the move of {}-{} from {} to {} ({}) {}", image.topic(key.first)->name,
                            key.second, move.from, move.to, to_string(move.reason), what)});
  };
  if (metadata::is_reassigning(*before)) wrong("replaces another reassignment");
  if (after->isr.size() < before->isr.size()) wrong("shrinks the ISR when it starts");
  // The rack of a replica that is out of sync protects nothing.
  if (before->isr.size() == before->replicas.size() &&
      count_racks(image, after->replicas, move.from) <
          count_racks(image, before->replicas, no_broker)) {
    wrong("loses a rack");
  }
}

/// Covers a completion and a cancellation. An operator's reassignment can end the move otherwise.
void BalancerProbe::check_end(const metadata::Image& image, const balance::PartitionKey& key,
                              const balance::OwnMove& move) {
  const metadata::Partition* before = image_->partition(key.first, key.second);
  const metadata::Partition* after = image.partition(key.first, key.second);
  if (!is_next_change(before, after) || after->replicas.size() + 1 != before->replicas.size() ||
      (after->has_replica(move.from) && after->has_replica(move.to))) {
    return;
  }
  if (before->leader == no_broker) return;  // the election sets a new ISR
  // Before a handover, the ISR holds the new replica besides the one that it replaces.
  // The record that fences another member also ends the move, if the leader has failed with it.
  const auto remaining = std::ranges::count_if(before->isr, [&](BrokerId id) {
    return id != move.to && (id == move.from || image.is_active(id));
  });
  if (std::ssize(after->isr) >= remaining) return;
  violations_.push_back(
      {"I47", fmt::format("the end of the move of {}-{} from {} to {} shrinks the ISR {} to {}",
                          image.topic(key.first)->name, key.second, move.from, move.to,
                          fmt::join(before->isr, ","), fmt::join(after->isr, ","))});
}

std::string BalancerProbe::remaining_work() const {
  const balance::State& state = status_.state;
  if (state.has_round() || state.served != status_.settings.requested) return "a round";
  if (!state.moves.empty() || !state.lost.empty()) return "a move or a repair";
  for (const auto& [id, directories] : state.members) {
    if (directories == 0 && !status_.settings.drains_broker(id))
      return fmt::format("a share for broker {}", id);
  }
  for (const auto& [id, topic] : image_->topics) {
    for (const auto& [index, partition] : topic->partitions) {
      const BrokerId preferred = partition.replicas.front();
      if (partition.leader != preferred && !status_.settings.drains_broker(preferred)) {
        return fmt::format("the preferred leader of {}-{}", topic->name, index);
      }
      for (const BrokerId replica : partition.replicas) {
        // A drain stops where it would lose a rack, or where every broker has a replica.
        const bool may_stay =
            image_->broker(replica)->rack || partition.replicas.size() == image_->brokers.size();
        if (status_.settings.drains_broker(replica) && !may_stay)
          return fmt::format("draining {}-{} from broker {}", topic->name, index, replica);
      }
    }
  }
  return "";
}

}  // namespace cairn::simulation
