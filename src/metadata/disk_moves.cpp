// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/metadata/disk_conditions.hpp>
#include <cairn/metadata/disk_moves.hpp>
#include <cairn/metadata/snapshot.hpp>

namespace cairn::metadata {
namespace {

bool has_only_slow_disks(const Broker& broker) {
  return std::ranges::all_of(disk_conditions(broker), [](const auto& one) {
    return one.second.state == log::DiskState::slow || one.second.state == log::DiskState::healthy;
  });
}

bool is_outside_an_isr(const Image& image, BrokerId id) {
  for (const auto& [topic_id, topic] : image.topics) {
    for (const auto& [index, partition] : topic->partitions) {
      if (partition.has_replica(id) && !partition.in_isr(id)) return true;
    }
  }
  return false;
}

}  // namespace

void DiskMoves::start(const Image& image, Offset last_offset) {
  *this = {};
  for (const auto& [id, broker] : image.brokers) {
    if (has_unhealthy_disk(broker)) displaced_.insert(id);
    if (has_stalled_disk(disk_conditions(broker))) last_move_[id] = last_offset;
  }
}

Decision<protocol::BrokerRegistrationResponse> DiskMoves::decide_report(
    const Image& image, const BrokerContext& context,
    const protocol::BrokerRegistrationRequest& report, Moving moving) {
  Decision<protocol::BrokerRegistrationResponse> decision;
  const BrokerId id(report.broker_id);
  const Broker* broker = image.broker(id);
  if (broker == nullptr || broker->incarnation != report.incarnation_id ||
      broker->epoch.value() != report.previous_broker_epoch) {
    decision.response.error_code = ErrorCode::stale_broker_epoch;
    return decision;
  }
  decision.response.broker_epoch = broker->epoch.value();
  Image after = image;
  if (std::optional<Broker> amended = with_reported_conditions(*broker, report)) {
    decision.records.push_back(to_record(*amended, image.metadata_version()));
    after.brokers.set(id, *std::move(amended));
  }
  const bool begins_to_stall = has_stalled_disk(disk_conditions(*after.broker(id))) &&
                               !has_stalled_disk(disk_conditions(*broker));
  // The broker may have been fenced since the stall began, which left nothing to move.
  if (begins_to_stall && is_outside_an_isr(image, id)) last_move_[id] = context.next_offset - 1;
  if (!has_unhealthy_disk(*after.broker(id))) {
    examined_for_moves_.erase(id);
    slow_since_.erase(id);
    return decision;
  }
  if (has_only_slow_disks(*after.broker(id)) &&
      context.now < slow_since_.try_emplace(id, context.now).first->second + slow_disk_delay) {
    return decision;
  }
  if (moving == Moving::postponed || !is_new(examined_for_moves_, id, after)) return decision;
  std::vector<Record> moves = leave_unhealthy_disks(after, context.server, id);
  if (moves.empty()) return decision;
  std::ranges::move(moves, std::back_inserter(decision.records));
  displaced_.insert(id);
  if (has_stalled_disk(disk_conditions(*after.broker(id)))) {
    last_move_[id] = context.next_offset + (std::ssize(decision.records) - 1);
  }
  return decision;
}

bool DiskMoves::has_applied_moves(BrokerId id, Offset applied) const {
  const auto found = last_move_.find(id);
  return found == last_move_.end() || applied >= found->second;
}

std::vector<Record> DiskMoves::restore(const Image& image, const config::ServerConfig& server,
                                       BrokerId id) {
  if (!displaced_.contains(id) || !server.controller.auto_leader_rebalance) return {};
  if (!image.is_active(id) || !has_healthy_disk(*image.broker(id))) return {};
  if (!is_new(examined_for_return_, id, image)) return {};
  RestoredLeaders restored = restore_leaders(image, server, id);
  if (restored.complete && !has_unhealthy_disk(*image.broker(id))) {
    displaced_.erase(id);
    examined_for_return_.erase(id);
  }
  return std::move(restored.records);
}

bool DiskMoves::is_new(Examined& examined, BrokerId id, const Image& image) {
  const Image before = std::exchange(examined[id], image);
  return !before.topics.same_as(image.topics) || !before.brokers.same_as(image.brokers) ||
         !before.configs.same_as(image.configs);
}

}  // namespace cairn::metadata
