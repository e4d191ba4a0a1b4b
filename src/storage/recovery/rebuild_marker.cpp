// SPDX-License-Identifier: Apache-2.0
#include "rebuild_marker.hpp"

#include <cairn/base/log.hpp>
#include <cairn/log/names.hpp>

#include "loss_marker.hpp"
#include "set_aside.hpp"

namespace cairn::storage {

namespace {

constexpr std::string_view rebuild_suffix = ".rebuild";

std::string rebuild_marker_path(std::string_view directory, Offset start) {
  return fmt::format("{}/{:020}{}", directory, start.value(), rebuild_suffix);
}

runtime::Task<Result<>> keep_as_discarded(runtime::Disk& disk, std::string segment) {
  CO_TRY(const runtime::FileStatus status, co_await disk.stat(segment));
  if (status.size == 0) co_return co_await disk.remove(segment);
  CO_TRY(const std::string kept, co_await free_name(disk, segment + discarded_suffix));
  co_return co_await disk.rename(segment, kept);
}

}  // namespace

std::optional<Offset> parse_rebuild_marker(std::string_view name) {
  return parse_marker(name, rebuild_suffix);
}

runtime::Task<Result<>> write_rebuild_marker(runtime::Disk& disk, std::string directory,
                                             Offset start) {
  std::string name = rebuild_marker_path(directory, start);
  CO_TRY(co_await runtime::write_file(disk, std::move(name), Bytes(), runtime::Durability::synced));
  co_return co_await disk.sync_directory(std::move(directory));
}

runtime::Task<Result<>> remove_rebuild_marker(runtime::Disk& disk, std::string directory,
                                              Offset start) {
  const Result<> removed = co_await disk.remove(rebuild_marker_path(directory, start));
  if (!removed && !runtime::is_not_found(removed.error())) co_return removed;
  co_return co_await disk.sync_directory(std::move(directory));
}

runtime::Task<Result<>> finish_discard(runtime::Disk& disk, std::string directory,
                                       std::set<std::string, std::less<>>& names) {
  std::optional<Offset> start;
  for (auto name = names.begin(); name != names.end() && !start; ++name) {
    start = parse_rebuild_marker(*name);
  }
  if (!start) co_return Result<>();
  logging::warn("resuming a rebuild interrupted by a crash: directory={} start={}", directory,
                *start);
  const std::set<std::string, std::less<>> found = names;
  for (const std::string& name : found) {
    const auto file = log::parse_file_name(name);
    const bool is_live = file && file->state == log::FileState::live;
    if (!is_live && name != log::file_names::leader_epochs) continue;
    const std::string path = fmt::format("{}/{}", directory, name);
    if (is_live && file->kind == log::FileKind::segment) {
      CO_TRY(co_await keep_as_discarded(disk, path));
    } else {
      CO_TRY(co_await disk.remove(path));
    }
    names.erase(name);
  }
  CO_TRY(co_await disk.sync_directory(directory));  // the new segment may reuse a name
  const std::string first = log::file_name(*start, log::FileKind::segment);
  std::string path = fmt::format("{}/{}", directory, first);
  CO_TRY(co_await runtime::write_file(disk, std::move(path), Bytes(), runtime::Durability::synced));
  names.insert(first);
  CO_TRY(co_await disk.sync_directory(directory));
  co_return co_await remove_rebuild_marker(disk, std::move(directory), *start);
}

}  // namespace cairn::storage
