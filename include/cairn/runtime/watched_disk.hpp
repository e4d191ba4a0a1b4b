// SPDX-License-Identifier: Apache-2.0
// A Disk that records each operation in the DiskActivity of its log directory, and runs it on that
// directory's own threads if it might block the shard. Operations that are long by design
// (sync_behind, sync_all, remove_all, prefetch, compute) do not count as pending. Invariant: it
// changes no result. Used on one shard. Owner: the node; it outlives its files and locks.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include <cairn/runtime/clock.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/disk_activity.hpp>

namespace cairn::runtime {

/// Whether an operation that is usually fast may run on the shard's thread.
enum class InlineOperations : std::uint8_t { while_responsive, never };

class WatchedDisk : public Disk {
 public:
  /// Writes to the slot `slot` of each directory. All arguments outlive this.
  WatchedDisk(Disk& disk, Clock& clock, std::span<const std::unique_ptr<DiskActivity>> directories,
              std::size_t slot, InlineOperations inline_operations);
  ~WatchedDisk() override;

  Task<Result<std::unique_ptr<File>>> open(std::string path, OpenMode mode) override;
  Task<Result<std::vector<DirectoryEntry>>> list(std::string directory) override;
  Task<Result<>> rename(std::string from, std::string to) override;
  Task<Result<>> remove(std::string path) override;
  Task<Result<>> remove_all(std::string path) override;
  Task<Result<>> create_directory(std::string path) override;
  Task<Result<>> sync_directory(std::string path) override;
  Task<Result<FileStatus>> stat(std::string path) override;
  Task<Result<>> set_modified(std::string path, WallTime time) override;
  Task<Result<std::unique_ptr<DirectoryLock>>> lock(std::string path) override;
  Task<Result<Space>> free_space(std::string path) override;
  Task<> compute_for(Work work, std::function<void()> function) override;
  Task<> prefetch(std::vector<std::string> paths, bool (*wanted)(std::string_view)) override;

  class Route;  // to one directory

 private:
  Route& route_of(std::string_view path);

  DiskActivity elsewhere_{"", 1};               // of all other paths; it is never read
  std::vector<std::unique_ptr<Route>> routes_;  // longest path first; the last is for other paths
};

}  // namespace cairn::runtime
