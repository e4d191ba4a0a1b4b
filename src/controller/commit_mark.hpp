// SPDX-License-Identifier: Apache-2.0
// Evidence of how far the metadata log was committed, kept outside __cluster_metadata-0 so that it
// reveals a restored backup. The file `cairn-metadata-offset` is written before a block of producer
// IDs is used, because a reused ID makes a new producer's batches look like duplicates. The clean
// shutdown marker adds the offset of the broker's last registration. Owner: Controller::Core.
#pragma once

#include <optional>
#include <string>

#include <cairn/config/server_config.hpp>
#include <cairn/controller/identity.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/task_group.hpp>

namespace cairn::controller {

class CommitMark {
 public:
  CommitMark(runtime::Disk& disk, const config::ServerConfig& config, const Identity& identity)
      : disk_(disk), config_(config), identity_(identity) {}

  struct Evidence {
    Offset end{0};  // all below it was committed
    std::string file;
  };
  /// The highest offset that any file proves. Unreadable files prove nothing.
  runtime::Task<Evidence> read();
  /// Does nothing on a node without the controller role. A failed write is only logged.
  runtime::Task<> record(Offset end, runtime::TaskGroup& tasks);

 private:
  runtime::Task<> write(std::string directory);
  runtime::Task<> copy_to_log_directory();

  runtime::Disk& disk_;
  const config::ServerConfig& config_;
  const Identity& identity_;
  Offset end_{0};
  bool copying_ = false;
};

}  // namespace cairn::controller
