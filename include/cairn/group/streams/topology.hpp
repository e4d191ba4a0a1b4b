// SPDX-License-Identifier: Apache-2.0
// The topology of a streams group, compared with the cluster's topics: how many tasks each
// subtopology has, and which partition counts its internal topics need. A repartition topic gets
// the highest count upstream, or that of the topics it is copartitioned with. A changelog has one
// partition for each task. Pure functions.
#pragma once

#include <cairn/group/consumer/cluster_view.hpp>
#include <cairn/group/streams/group.hpp>

namespace cairn::group {

enum class StreamsStatus : std::int8_t {
  stale_topology,
  missing_source_topics,
  incorrectly_partitioned_topics,
  missing_internal_topics,
  shutdown_application,
  assignment_delayed,
  missing_client_tags,
};

using StatusEntry = protocol::StreamsGroupHeartbeatResponse::Status;

inline StatusEntry status_entry(StreamsStatus code, std::string detail) {
  return {.status_code = std::to_underlying(code), .status_detail = std::move(detail)};
}

struct ConfiguredSubtopology {
  std::int32_t tasks = 0;
  bool is_stateful = false;
  std::map<std::string, std::int32_t> sources;  // partition counts, repartition topics included
};

struct ConfiguredTopology {
  std::int64_t metadata_hash = 0;                              // of the topics that exist
  std::optional<StatusEntry> problem;                          // nothing: tasks can be assigned
  std::map<std::string, ConfiguredSubtopology> subtopologies;  // by ID
  std::map<std::string, std::int32_t> internal_partitions;
  std::vector<protocol::CreateTopicsRequest::CreatableTopic> missing_topics;
};

/// Calls visit(name) for each topic that the subtopologies of a message or of a record name.
void for_each_topic(const auto& subtopologies, auto visit) {
  for (const auto& part : subtopologies) {
    for (const std::string& topic : part.source_topics) visit(topic);
    for (const std::string& topic : part.repartition_sink_topics) visit(topic);
    for (const auto& topic : part.repartition_source_topics) visit(topic.name);
    for (const auto& topic : part.state_changelog_topics) visit(topic.name);
  }
}

Topology stored_topology(const protocol::StreamsGroupHeartbeatRequest::Topology& topology);
/// The same topology, whatever the order of its subtopologies.
bool is_same_topology(Topology one, Topology other);
/// What can be checked without the cluster's topics. STREAMS_INVALID_TOPOLOGY, INVALID_REQUEST.
Result<> check_topology(const Topology& topology);
/// STREAMS_INVALID_TOPOLOGY.
Result<ConfiguredTopology> configure_topology(const Topology& topology, const ClusterView& cluster);

}  // namespace cairn::group
