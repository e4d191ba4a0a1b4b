// SPDX-License-Identifier: Apache-2.0
// The balancer's settings and state in an image, and the decisions about them that need no soft
// state (ADR 0016). Invariant: only a balancer that is on writes state, except for the mark of a
// new cluster, the removal of moves and the controller's settings. Pure.
#pragma once

#include <cairn/balance/state.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/metadata/decision.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/protocol/messages/alter_partition_reassignments.hpp>
#include <cairn/protocol/messages/create_partitions.hpp>
#include <cairn/protocol/messages/create_topics.hpp>

namespace cairn::metadata {

/// Brokers and controllers declare this if they implement ADR 0016.
inline constexpr SupportedFeature balancer_feature{"cairn.balancer", {0, 0}};
bool runs_balancer(const Image& image, BrokerId controller);
bool controller_declares(const Image& image, BrokerId controller, std::string_view feature);

/// No broker has this ID, so no node applies the entries and no request can change them. Kafka
/// stores them, and requires a number.
ConfigResource balancer_resource();
/// The state's entries. The pointer changes only when they do.
std::shared_ptr<const Overrides> balancer_entries(const Image& image);
/// `controller` is the active one, or no_broker if that is unknown.
balance::Entries describe_balancer(const Image& image, const config::ServerConfig& server,
                                   BrokerId controller);
balance::Status balancer_status(const Image& image, const config::ServerConfig& server,
                                BrokerId controller);
/// Copies cairn.balancer.* from the active controller's file into the metadata, for the brokers.
std::vector<Record> publish_balancer_settings(const Image& image,
                                              const config::ServerConfig& server);
/// Those that are set at run time.
std::set<BrokerId> drained_brokers(const Image& image);

std::vector<Record> state_records(const Image& image, const balance::State& state);
/// Appends to the first records of a cluster the mark by which cairn.balancer.enable=auto is on.
std::vector<Record> with_new_cluster_mark(std::vector<Record> records);
/// Begins a round for the brokers that have joined or have a new directory, and for a request.
void note_events(const Image& image, const balance::Settings& settings, balance::State& state);

// Each adds the records by which the operator's placement ends the balancer's move of a partition,
// and holds the partition for the rest of the round.
void note_manual(const Image& image, const protocol::AlterPartitionReassignmentsRequest& request,
                 Decision<protocol::AlterPartitionReassignmentsResponse>& decision);
void note_manual(const Image& image, const protocol::CreateTopicsRequest& request,
                 Decision<protocol::CreateTopicsResponse>& decision);
void note_manual(const Image& image, const protocol::CreatePartitionsRequest& request,
                 Decision<protocol::CreatePartitionsResponse>& decision);

}  // namespace cairn::metadata
