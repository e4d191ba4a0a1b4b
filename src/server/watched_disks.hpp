// SPDX-License-Identifier: Apache-2.0
// A node's log directories with their DiskActivity, and a WatchedDisk for each shard that uses
// them. Owner: Node::Parts; it outlives every part that holds a file.
#pragma once

#include <memory>
#include <vector>

#include <cairn/runtime/watched_disk.hpp>
#include <cairn/server/node.hpp>

#include "control_side.hpp"
#include "data_side.hpp"
#include "disk_monitor.hpp"

namespace cairn::server {

class WatchedDisks {
 public:
  /// Returns seams whose data shards and controller use watched disks. Call it once.
  Seams watch(const Seams& seams, const config::ServerConfig& config);

  /// Returns a monitor that starts on the controller's shard. Call it on the first data shard, once
  /// the directories have their IDs. `seams` came from watch(); all but `for_clients` outlive it.
  runtime::Task<std::unique_ptr<DiskMonitor>> start_monitor(
      const Seams& seams, const std::vector<std::unique_ptr<DataSide>>& shards,
      const std::vector<ControlSide::Socket>& for_clients, DirectoryId metadata_id);

 private:
  void note_no_space(const std::string& directory);

  // log.dirs in order, then a separate metadata.log.dir.
  std::vector<std::unique_ptr<runtime::DiskActivity>> directories_;
  std::vector<std::unique_ptr<runtime::WatchedDisk>> disks_;
};

/// Lets the monitor report to the controller. Any shard may call this.
void connect_monitor(DiskMonitor& monitor, controller::Controller& controller);

}  // namespace cairn::server
