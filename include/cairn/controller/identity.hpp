// SPDX-License-Identifier: Apache-2.0
// What a node tells its controller about itself and its broker. Values only.
// Owner: the controller, which keeps copies.
#pragma once

#include <functional>

#include <cairn/metadata/image.hpp>
#include <cairn/protocol/api_table.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::controller {

/// Who this node is: from meta.properties, which exists before the controller starts.
struct Identity {
  std::string cluster_id;          // empty until an empty node has found its cluster
  DirectoryId directory;           // of the directory that holds the metadata log
  std::string metadata_directory;  // its path: __cluster_metadata-0 lies in it
  Uuid incarnation;                // random, one a process
  std::vector<metadata::Endpoint> controller_endpoints;  // as advertised
  bool host_is_guessed = false;  // one of them says localhost for want of a name
};

/// What the node's own broker says of itself.
struct LocalBroker {
  std::vector<metadata::Endpoint> endpoints;  // advertised, of the broker's listeners
  std::vector<DirectoryId> log_dirs;
  BrokerEpoch previous_epoch = no_broker_epoch;  // from the clean-shutdown files; -1 if unclean
  /// Called when the active controller has not all that is forwarded to it, or has it again.
  std::function<runtime::Task<>(protocol::ApiRanges)> narrow{};
};

}  // namespace cairn::controller
