// SPDX-License-Identifier: Apache-2.0
#include "loss_marker.hpp"

#include <unordered_map>

#include <cairn/log/checkpoint.hpp>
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

runtime::Task<Result<>> mark_loss_in_all_logs(runtime::Disk& disk, std::string log_directory) {
  std::string checkpoint =
      fmt::format("{}/{}", log_directory, log::file_name(log::Checkpoint::high_watermark));
  const auto content = co_await runtime::read_file(disk, std::move(checkpoint));
  std::unordered_map<TopicPartition, Offset> known;
  if (const auto lines = log::decode_offset_checkpoint(content.value_or(Bytes()))) {
    for (const log::PartitionOffset& line : *lines) known[line.partition] = line.offset;
  }
  CO_TRY(const auto entries, co_await disk.list(log_directory));
  std::vector<std::string> marked;
  for (const runtime::DirectoryEntry& entry : entries) {
    if (!entry.is_directory || entry.name == log::metadata_log_directory) continue;
    const auto name = log::parse_directory_name(entry.name);
    if (!name || name->state != log::DirectoryState::live) continue;
    const Offset high_watermark = known.try_emplace(name->partition, 0).first->second;
    std::string folder = log_directory + "/" + entry.name;
    std::string marker = folder + "/" + loss_marker_name(high_watermark);
    const auto created = co_await disk.open(std::move(marker), runtime::OpenMode::create);
    if (!created && !runtime::is_no_space(created.error()))
      co_return std::unexpected(created.error());
    if (created) marked.push_back(std::move(folder));
  }
  // In this order, the file system commits all markers with the first flush.
  for (const std::string& folder : marked) {
    CO_TRY(co_await disk.sync_directory(folder));
  }
  co_return Result<>();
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
