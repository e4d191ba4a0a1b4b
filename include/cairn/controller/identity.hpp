// SPDX-License-Identifier: Apache-2.0
// The identity of a node and of its broker, as passed to its controller. Values only. Owner: the
// controller, which keeps copies.
#pragma once

#include <functional>

#include <cairn/metadata/image.hpp>
#include <cairn/protocol/api_table.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::controller {

/// This node's identity, from meta.properties, which exists before the controller starts.
struct Identity {
  std::string cluster_id;          // empty until an empty node has found its cluster
  DirectoryId directory;           // of the directory that holds the metadata log
  std::string metadata_directory;  // its path; contains __cluster_metadata-0
  Uuid incarnation;                // random, new for each process
  std::vector<metadata::Endpoint> controller_endpoints;  // as advertised
  bool host_is_guessed = false;  // one uses localhost because no host was set
};

/// The registration data of the node's own broker.
struct LocalBroker {
  std::vector<metadata::Endpoint> endpoints;  // advertised, of the broker's listeners
  std::vector<DirectoryId> log_dirs;
  BrokerEpoch previous_epoch = no_broker_epoch;  // from the clean-shutdown files; -1 if unclean
  /// Called when the active controller stops or resumes supporting all forwarded API versions.
  std::function<runtime::Task<>(protocol::ApiRanges)> narrow{};
};

}  // namespace cairn::controller
