// SPDX-License-Identifier: Apache-2.0
// KIP-392: where a consumer had better read than at the leader, as Kafka's RackAwareReplicaSelector
// says. It goes by what the leader knows of its followers and by the brokers' registrations. Pure;
// asked by Fetch.
#pragma once

#include <string_view>

#include <cairn/metadata/image.hpp>
#include <cairn/partition/partition.hpp>

namespace cairn::broker {

/// Of the replicas in that rack that are in sync and hold the offset the one that has most. No
/// broker: the leader, which is asked, for it stands in that rack itself, or none of these does.
BrokerId near_replica(const partition::Partition& partition, Offset offset, std::string_view rack,
                      const metadata::Image& image, std::string_view listener);

}  // namespace cairn::broker
