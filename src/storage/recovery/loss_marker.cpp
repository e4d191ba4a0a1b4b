// SPDX-License-Identifier: Apache-2.0
#include "loss_marker.hpp"

#include <cairn/log/names.hpp>

#include "set_aside.hpp"

namespace cairn::storage {

std::string loss_marker_name(Offset high_watermark) {
  return fmt::format("{:020}.loss", high_watermark.value());
}

std::optional<Offset> parse_marker(std::string_view name, std::string_view suffix) {
  if (!name.ends_with(suffix)) return std::nullopt;
  name.remove_suffix(suffix.size());
  const auto file = log::parse_file_name(std::string(name) + ".log");
  if (!file) return std::nullopt;
  return file->offset;
}

std::optional<Offset> parse_loss_marker(std::string_view name) {
  return parse_marker(name, ".loss");
}

bool is_discarded_file(std::string_view name) {
  const std::size_t at = name.find(discarded_suffix);
  return at != std::string_view::npos && log::parse_file_name(name.substr(0, at)).has_value();
}

runtime::Task<Result<>> write_loss_marker(runtime::Disk& disk, std::string directory,
                                          Offset high_watermark) {
  std::string name = directory + "/" + loss_marker_name(high_watermark);
  CO_TRY(co_await runtime::write_file(disk, std::move(name), Bytes(), runtime::Durability::synced));
  co_return co_await disk.sync_directory(std::move(directory));
}

runtime::Task<Result<std::vector<std::string>>> save_discarded_files(runtime::Disk& disk,
                                                                     std::string directory) {
  CO_TRY(const auto entries, co_await disk.list(directory));
  std::vector<std::string> saved;
  for (const runtime::DirectoryEntry& entry : entries) {
    if (!is_discarded_file(entry.name) || entry.name.ends_with(unfinished_suffix)) continue;
    std::string name = entry.name;
    name.replace(name.find(discarded_suffix), std::string_view(discarded_suffix).size(),
                 saved_suffix);
    CO_TRY(std::string path, co_await free_name(disk, fmt::format("{}/{}", directory, name)));
    CO_TRY(co_await disk.rename(fmt::format("{}/{}", directory, entry.name), path));
    saved.push_back(std::move(path));
  }
  co_return saved;
}

runtime::Task<Result<>> remove_loss_files(runtime::Disk& disk, std::string directory) {
  CO_TRY(const auto entries, co_await disk.list(directory));
  for (const runtime::DirectoryEntry& entry : entries) {
    if (!is_discarded_file(entry.name)) continue;
    CO_TRY(co_await disk.remove(directory + "/" + entry.name));
  }
  CO_TRY(co_await disk.sync_directory(directory));
  for (const runtime::DirectoryEntry& entry : entries) {
    if (!parse_loss_marker(entry.name)) continue;
    CO_TRY(co_await disk.remove(directory + "/" + entry.name));
  }
  co_return co_await disk.sync_directory(std::move(directory));
}

}  // namespace cairn::storage
