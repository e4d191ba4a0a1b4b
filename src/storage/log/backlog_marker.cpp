// SPDX-License-Identifier: Apache-2.0
#include "backlog_marker.hpp"

#include <utility>

namespace cairn::storage {

runtime::Task<> load_backlog(runtime::Disk& disk, const LogFiles& files) {
  std::string name = files.path(log::backlog_marker);
  const Result<Bytes> content = co_await runtime::read_file(disk, std::move(name));
  files.backlog() = log::Backlog::decode(content ? as_text(*content) : "");
}

runtime::Task<Result<>> save_backlog(runtime::Disk& disk, const LogFiles& files) {
  log::Backlog& backlog = files.backlog();
  if (!backlog.exists() || std::exchange(backlog.is_saved, true)) co_return Result<>();
  std::string name = files.path(log::backlog_marker);
  Bytes content = to_bytes(backlog.encode());
  const Result<> saved = co_await runtime::replace_file(disk, std::move(name), std::move(content));
  if (!saved) backlog.is_saved = false;
  co_return saved || runtime::is_no_space(saved.error()) ? Result<>() : saved;
}

runtime::Task<Result<>> settle_backlog(runtime::Disk& disk, const LogFiles& files) {
  if (!files.backlog().exists()) co_return Result<>();
  if (!files.backlog().has_ended(files.first_base(), files.clean_point().value_or(no_offset)))
    co_return co_await save_backlog(disk, files);
  files.backlog() = {};
  std::string name = files.path(log::backlog_marker);
  const Result<> removed = co_await disk.remove(std::move(name));
  co_return removed || runtime::is_not_found(removed.error()) ? Result<>() : removed;
}

}  // namespace cairn::storage
