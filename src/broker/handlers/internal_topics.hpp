// SPDX-License-Identifier: Apache-2.0
// What a topic gets that nobody created by hand: internal topics their own partitions, replicas and
// configuration, all others the defaults; this node's where they are set, else the controller's.
#pragma once

#include <string>
#include <vector>

#include <cairn/broker/broker.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/protocol/messages/create_topics.hpp>

namespace cairn::broker {

/// `brokers`: how many are registered. The single node's rule of one replica ends with the second.
protocol::CreateTopicsRequest::CreatableTopic auto_created_topic(const config::ServerConfig& config,
                                                                 const std::string& name,
                                                                 std::size_t brokers);
protocol::CreateTopicsRequest::CreatableTopic remote_metadata_creation(
    const config::RemoteStorageConfig& config, std::size_t brokers);

/// After it the newest image has them, save those that the controller could not create. A client
/// waits for the answer to another question meanwhile, so not for long.
runtime::Task<> create_missing(Broker& broker, std::vector<std::string> names);
/// For Metadata and FindCoordinator, which clients repeat: returns at once while creations are
/// slow.
runtime::Task<> create_for_lookup(Broker& broker, std::vector<std::string> names);
/// As create_missing(), for topics that the caller has described.
runtime::Task<> create_as_broker(Broker& broker,
                                 std::vector<protocol::CreateTopicsRequest::CreatableTopic> topics);

/// Whether the metadata makes this shard the leader of a partition that it does not lead yet, as
/// while the log is recovered. A listing by the topic's coordinator would lack that partition.
bool has_unopened_leadership(const Broker& broker, std::string_view topic);

}  // namespace cairn::broker
