// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/mutant.hpp>
#include <cairn/base/text.hpp>
#include <cairn/metadata/balancer_state.hpp>
#include <cairn/metadata/handovers.hpp>

#include "new_records.hpp"
#include "wire.hpp"

namespace cairn::metadata {
namespace {

/// A list of TOPIC_ID:PARTITION:PARTITION_EPOCH, beside the balancer's state.
constexpr std::string_view handovers_key = "cairn.handovers";
/// A value holds at most 32,767 bytes.
constexpr std::size_t most_handover_orders = 700;
constexpr std::uint32_t handover_tag = 10'000;

}  // namespace

bool hands_over(const Image& image, BrokerId broker) {
  const Broker* registered = image.broker(broker);
  return registered != nullptr && registered->features.contains(handover_feature.name) &&
         !MUTANT("M2");
}

bool controller_orders_handovers(const Image& image, BrokerId controller) {
  if (controller != no_broker) return controller_declares(image, controller, handover_feature.name);
  for (const auto& [id, unused] : image.controllers) {
    if (!controller_declares(image, id, handover_feature.name)) return false;
  }
  return !image.controllers.empty();
}

HandoverOrders handover_orders(const Image& image) {
  HandoverOrders orders;
  const auto entries = balancer_entries(image);
  const auto found = entries->find(handovers_key);
  if (found == entries->end()) return orders;
  for (const std::string_view element : text::split(found->second, ',')) {
    const std::vector<std::string_view> fields = text::split(element, ':');
    if (fields.size() < 3) continue;
    const std::optional<Uuid> topic = Uuid::parse(fields[0]);
    const auto index = text::number<std::int32_t>(fields[1]);
    const auto epoch = text::number<std::int32_t>(fields[2]);
    if (topic && index && epoch) orders[{*topic, PartitionIndex(*index)}] = *epoch;
  }
  return orders;
}

bool is_ordered(const HandoverOrders& orders, const PartitionId& id, const Partition& partition) {
  const auto found = orders.find(id);
  return found != orders.end() && found->second == partition.partition_epoch;
}

bool needs_handover(const Image& image, const Partition& partition, const Record& election) {
  const auto& change = std::get<protocol::PartitionChangeRecord>(election.body);
  return change.leader >= 0 && BrokerId(change.leader) != partition.leader &&
         image.is_active(partition.leader) && hands_over(image, partition.leader);
}

std::optional<Record> order_handovers(const Image& image, const std::vector<PartitionId>& ids) {
  if (ids.empty()) return std::nullopt;
  HandoverOrders orders = handover_orders(image);
  std::erase_if(orders, [&image](const auto& one) {
    const Partition* partition = image.partition(one.first.first, one.first.second);
    return partition == nullptr || partition->partition_epoch != one.second;
  });
  const std::size_t standing = orders.size();
  for (const PartitionId& id : ids) {
    if (orders.size() >= most_handover_orders) break;
    orders.emplace(id, image.partition(id.first, id.second)->partition_epoch);
  }
  if (orders.size() == standing) return std::nullopt;
  std::string list;
  for (const auto& [id, epoch] : orders)
    list += fmt::format("{}{}:{}:{}", list.empty() ? "" : ",", id.first.text(), id.second, epoch);
  return config_record(balancer_resource(), handovers_key, std::move(list));
}

bool is_reassignment_ready(const std::vector<BrokerId>& replicas, const std::vector<BrokerId>& isr,
                           const std::vector<BrokerId>& adding,
                           const std::vector<BrokerId>& removing) {
  if (adding.empty() && removing.empty()) return false;
  const auto in_isr = [&isr](BrokerId id) { return contains(isr, id); };
  const std::vector<BrokerId> staying = without(replicas, removing);
  if (!std::ranges::all_of(adding, in_isr) || std::ranges::none_of(staying, in_isr)) return false;
  return adding.size() >= removing.size() || std::ranges::all_of(staying, in_isr);
}

bool awaits_removal_of_leader(const Partition& partition) {
  return contains(partition.removing_replicas, partition.leader) &&
         is_reassignment_ready(partition.replicas, partition.isr, partition.adding_replicas,
                               partition.removing_replicas);
}

std::size_t settled_factor(std::size_t replicas, std::size_t adding, std::size_t removing) {
  if (MUTANT("M1") || adding == 0) return replicas;
  return std::max<std::size_t>(replicas - std::min(replicas, std::max(adding, removing)), 1);
}

std::size_t factor_for_leader(const Image& image, const Partition& partition) {
  const std::size_t all = partition.replicas.size();
  if (partition.adding_replicas.empty()) return all;
  if (supports_elr(image) && !controller_orders_handovers(image, no_broker)) return all;
  return settled_factor(all, partition.adding_replicas.size(), partition.removing_replicas.size());
}

void mark_as_handover(ProposedPartition& proposed) {
  proposed.unknown_tags.push_back({handover_tag, {}});
}

bool is_handover(const ProposedPartition& proposed) {
  return std::ranges::count(proposed.unknown_tags, handover_tag, &protocol::UnknownTag::tag) > 0;
}

}  // namespace cairn::metadata
