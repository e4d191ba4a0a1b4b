// SPDX-License-Identifier: Apache-2.0
#include "watched_disks.hpp"

#include <algorithm>
#include <functional>

namespace cairn::server {

Seams WatchedDisks::watch(const Seams& seams, const config::ServerConfig& config) {
  std::vector<std::string> paths = config.log.dirs;
  if (std::ranges::find(paths, config.metadata_log.dir) == paths.end()) {
    paths.push_back(config.metadata_log.dir);
  }
  for (const std::string& path : paths) {
    directories_.push_back(std::make_unique<runtime::DiskActivity>(path, seams.data.size() + 1));
  }
  using runtime::InlineOperations;
  const auto watched = [this](runtime::Shard& shard, runtime::Disk& disk,
                              InlineOperations inline_operations) -> runtime::Disk& {
    disks_.push_back(std::make_unique<runtime::WatchedDisk>(disk, shard.clock(), directories_,
                                                            disks_.size(), inline_operations));
    return *disks_.back();
  };
  std::vector<DataSeams> data;
  data.reserve(seams.data.size());
  for (const DataSeams& each : seams.data) {
    data.push_back({.shard = each.shard,
                    .disk = watched(each.shard, each.disk, InlineOperations::while_responsive),
                    .network = each.network,
                    .journal = each.journal,
                    .smallest_zero_copy = each.smallest_zero_copy});
  }
  return {.data = std::move(data),
          .control = seams.control,
          .control_disk = watched(seams.control, seams.control_disk, InlineOperations::never),
          .control_network = seams.control_network,
          .memory_bytes = seams.memory_bytes,
          .host_name = seams.host_name,
          .process_usage = seams.process_usage,
          .descriptors = seams.descriptors,
          .return_memory = seams.return_memory,
          .web = seams.web,
          .remote = seams.remote};
}

runtime::Task<std::unique_ptr<DiskMonitor>> WatchedDisks::start_monitor(
    const Seams& seams, const std::vector<std::unique_ptr<DataSide>>& shards,
    const std::vector<ControlSide::Socket>& for_clients, DirectoryId metadata_id) {
  DataSide& first = *shards.front();
  const config::ServerConfig& config = first.config;
  DiskMonitor::Options options{.node_id = config.node_id};
  const std::vector<storage::DirectoryReport> reports = co_await first.directories.describe();
  for (const auto& activity : directories_) {
    const auto report =
        std::ranges::find(reports, activity->path(), &storage::DirectoryReport::path);
    const bool in_log_dirs = report != reports.end();
    options.directories.push_back({.activity = *activity,
                                   .id = in_log_dirs ? report->id : metadata_id,
                                   .online = !in_log_dirs || report->online,
                                   .holds_partitions = in_log_dirs && config.broker_role,
                                   .holds_metadata = activity->path() == config.metadata_log.dir});
  }
  for (const ControlSide::Socket& socket : for_clients) {
    if (auto closer = socket.listener->closer()) options.clients.push_back(std::move(closer));
  }
  options.avoid = [&shards](const std::vector<DirectoryId>& unhealthy) {
    for (const auto& side : shards) {
      runtime::post(side->shard(),
                    [&side = *side, unhealthy] { side.directories.avoid(unhealthy); });
    }
  };
  co_await runtime::call_on_each(first.shard(), shards, [this](DataSide& side) {
    side.directories.on_full([this](const std::string& path) { note_no_space(path); });
  });
  auto monitor =
      std::make_unique<DiskMonitor>(seams.control, seams.control_disk, std::move(options));
  runtime::post(seams.control, [&monitor = *monitor] { monitor.start(); });
  co_return monitor;
}

void WatchedDisks::note_no_space(const std::string& directory) {
  for (const auto& activity : directories_) {
    if (activity->path() == directory) activity->note_no_space();
  }
}

void connect_monitor(DiskMonitor& monitor, controller::Controller& controller) {
  runtime::post(controller.shard(), [&monitor, &controller] {
    monitor.connect({.image = [&controller] { return controller.image(); },
                     .report_disk_conditions = std::bind_front(
                         &controller::Controller::report_disk_conditions, &controller),
                     .is_withdrawn = [&controller] { return controller.is_withdrawn(); }});
  });
}

}  // namespace cairn::server
