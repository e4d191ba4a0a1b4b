// SPDX-License-Identifier: Apache-2.0
#include "backlog_marker.hpp"

namespace cairn::storage {

runtime::Task<Result<>> save_backlog(runtime::Disk& disk, LogFiles& files) {
  if (!files.backlog().exists() || files.backlog().is_saved) co_return Result<>();
  std::string name = files.path(log::backlog_marker);
  Result<> saved =
      co_await runtime::write_file(disk, std::move(name), Bytes(), runtime::Durability::synced);
  if (saved) saved = co_await disk.sync_directory(files.directory());
  files.backlog().is_saved = saved.has_value();
  co_return saved || runtime::is_no_space(saved.error()) ? Result<>() : saved;
}

runtime::Task<Result<>> settle_backlog(runtime::Disk& disk, LogFiles& files) {
  if (!files.backlog().exists()) co_return Result<>();
  if (files.has_dirty_backlog()) co_return co_await save_backlog(disk, files);
  files.backlog() = {};
  std::string name = files.path(log::backlog_marker);
  const Result<> removed = co_await disk.remove(std::move(name));
  co_return removed || runtime::is_not_found(removed.error()) ? Result<>() : removed;
}

}  // namespace cairn::storage
