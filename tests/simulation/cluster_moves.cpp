// SPDX-License-Identifier: Apache-2.0
// What an administrator asks the active controller for while faults strike: leaders where they were
// meant to be, replicas elsewhere. Whether it is done is seen in the metadata, not in the answer.
#include <cairn/balance/state.hpp>
#include <cairn/controller/controller.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/protocol/messages/alter_partition_reassignments.hpp>

#include "cluster_nemesis.hpp"

namespace cairn::simulation {
namespace {

using protocol::AlterPartitionReassignmentsRequest;

runtime::Task<> ask_for_preferred_leaders(controller::Controller& controller) {
  protocol::ElectLeadersRequest request;
  request.topic_partitions.reset();
  const auto answer = co_await controller.elect_leaders(std::move(request));
  static_cast<void>(answer);
}

runtime::Task<> lower_elr(controller::Controller& controller) {
  constexpr std::int8_t safe_downgrade = 2;
  protocol::UpdateFeaturesRequest request;
  request.feature_updates.push_back({.feature = std::string(metadata::elr_feature),
                                     .max_version_level = 0,
                                     .upgrade_type = safe_downgrade});
  const auto answer = co_await controller.update_features(std::move(request), 1);
  static_cast<void>(answer);
}

runtime::Task<> ask_for_move(controller::Controller& controller,
                             AlterPartitionReassignmentsRequest request) {
  const auto answer = co_await controller.alter_partition_reassignments(std::move(request));
  static_cast<void>(answer);
}

runtime::Task<> ask_for_default(controller::Controller& controller, std::string key,
                                std::string value) {
  constexpr std::int8_t broker_resource = 4;
  protocol::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = broker_resource,
                               .configs = {{.name = std::move(key), .value = std::move(value)}}});
  const auto answer = co_await controller.incremental_alter_configs(std::move(request));
  static_cast<void>(answer);
}

/// As many brokers as have replicas now, any of those that are registered.
std::vector<std::int32_t> other_replicas(Random& random, const metadata::Image& image,
                                         const metadata::Partition& state) {
  std::vector<std::int32_t> all, chosen;
  for (const auto& [id, broker] : image.brokers) all.push_back(id.value());
  while (!all.empty() && chosen.size() < state.replicas.size()) {
    const std::size_t pick = random.below(all.size());
    chosen.push_back(all[pick]);
    all.erase(all.begin() + static_cast<std::ptrdiff_t>(pick));
  }
  return chosen;
}

AlterPartitionReassignmentsRequest draw_move(Random& random, const metadata::Image& image) {
  AlterPartitionReassignmentsRequest request;
  for (const auto& [id, topic] : image.topics) {
    for (const auto& [index, state] : topic->partitions) {
      if (!random.chance(0.3)) continue;
      if (request.topics.empty() || request.topics.back().name != topic->name) {
        request.topics.emplace_back().name = topic->name;
      }
      auto& moved = request.topics.back().partitions.emplace_back();
      moved.partition_index = index.value();
      if (random.chance(0.85)) moved.replicas = other_replicas(random, image, state);
    }
  }
  return request;
}

}  // namespace

void ClusterNemesis::elect(int) {
  const auto leader = cluster_.leader();
  if (!leader) return;
  ++count_;
  runtime::Shard& shard = cluster_.node(*leader).controller()->shard();
  shard.tasks().spawn(ask_for_preferred_leaders(*cluster_.node(*leader).controller()));
}

void ClusterNemesis::give_up_elr() {
  const auto leader = cluster_.leader();
  if (!leader) return;
  runtime::Shard& shard = cluster_.node(*leader).controller()->shard();
  shard.tasks().spawn(lower_elr(*cluster_.node(*leader).controller()));
}

void ClusterNemesis::reassign(int) {
  const auto leader = cluster_.leader();
  if (!leader) return;
  ++count_;
  runtime::Shard& shard = cluster_.node(*leader).controller()->shard();
  controller::Controller& controller = *cluster_.node(*leader).controller();
  shard.tasks().spawn(ask_for_move(controller, draw_move(world_.random(), *controller.image())));
}

void ClusterNemesis::set_default(std::string_view key, std::string value) {
  const auto leader = cluster_.leader();
  if (!leader) return;
  controller::Controller& controller = *cluster_.node(*leader).controller();
  controller.shard().tasks().spawn(ask_for_default(controller, std::string(key), std::move(value)));
}

void ClusterNemesis::direct_balancer(int victim) {
  ++count_;
  const std::uint64_t choice = world_.random().below(10);
  if (choice < 5) return set_default(balance::drain_key, fmt::to_string(victim));
  if (choice < 7) return set_default(balance::drain_key, "");
  if (choice < 9) return set_default(balance::requested_key, fmt::to_string(count_));
  set_default(balance::enable_key, "false");
  last_up_to(std::chrono::seconds(3), [this] { set_default(balance::enable_key, "auto"); });
}

}  // namespace cairn::simulation
