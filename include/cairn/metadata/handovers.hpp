// SPDX-License-Identifier: Apache-2.0
// A planned change of leader is a handover: the leader stops appending, waits until the ISR has its
// whole log, and says so in an AlterPartition request, which elects the successor (ADR 0019). It is
// due when the controller has ordered it, or when a reassignment lacks only the leader's removal.
// Invariant: an order holds for one partition epoch. Pure.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include <cairn/metadata/features.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/metadata/record.hpp>
#include <cairn/protocol/messages/alter_partition.hpp>

namespace cairn::metadata {

/// Brokers and controllers declare this if they implement ADR 0019.
inline constexpr SupportedFeature handover_feature{"cairn.handover", {0, 0}};
bool hands_over(const Image& image, BrokerId broker);
/// With no_broker: whether every controller does.
bool controller_orders_handovers(const Image& image, BrokerId controller);

using PartitionId = std::pair<TopicId, PartitionIndex>;
/// The partition epoch for which each handover to the preferred leader was ordered.
using HandoverOrders = std::map<PartitionId, std::int32_t>;

HandoverOrders handover_orders(const Image& image);
bool is_ordered(const HandoverOrders& orders, const PartitionId& id, const Partition& partition);
/// Whether the record of a preferred election would replace a leader that can hand over.
bool needs_handover(const Image& image, const Partition& partition, const Record& election);
/// Adds as many orders as fit, and drops the void ones. Nothing if none is added.
std::optional<Record> order_handovers(const Image& image, const std::vector<PartitionId>& ids);

/// Whether a reassignment has all the replicas in sync that it needs in order to end.
bool is_reassignment_ready(const std::vector<BrokerId>& replicas, const std::vector<BrokerId>& isr,
                           const std::vector<BrokerId>& adding,
                           const std::vector<BrokerId>& removing);
bool awaits_removal_of_leader(const Partition& partition);

/// Caps min.insync.replicas. A reassignment does not raise it before the new replicas are in sync.
std::size_t settled_factor(std::size_t replicas, std::size_t adding, std::size_t removing);
/// The same for a leader. Another kind of controller counts all replicas when it decides who is
/// eligible, and the leader must then do so too.
std::size_t factor_for_leader(const Image& image, const Partition& partition);

using ProposedPartition = protocol::AlterPartitionRequest::PartitionData;
void mark_as_handover(ProposedPartition& proposed);
bool is_handover(const ProposedPartition& proposed);

}  // namespace cairn::metadata
