// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/log/backlog.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/log/missing_segments.hpp>
#include <cairn/log/names.hpp>
#include <cairn/log/recovery.hpp>
#include <cairn/storage/unreadable_files.hpp>

#include "log/saved_start.hpp"
#include "log/transaction_index_sums.hpp"
#include "recovery/faulty_file.hpp"
#include "recovery/loss_marker.hpp"
#include "recovery/set_aside.hpp"

namespace cairn::storage {
namespace {

/// Follows a segment's name in its complete copy, until that has replaced the segment.
constexpr std::string_view readable_suffix = ".readable";

/// Reads the whole file, and writes it to `copy` if there is one. Returns how many bytes were
/// unreadable.
runtime::Task<Result<std::uint64_t>> read_through(runtime::Disk& disk, std::string path,
                                                  runtime::File* copy) {
  constexpr std::uint64_t piece = std::uint64_t{1} << 20;
  FaultyFile file(disk, std::move(path));
  CO_TRY(const std::uint64_t size, co_await file.open());
  std::uint64_t unreadable = 0;
  Bytes buffer;
  for (std::uint64_t at = 0; at < size; at += piece) {
    buffer.resize(std::min(piece, size - at));
    CO_TRY(const std::uint64_t lost, co_await file.read(at, buffer, log::smallest_sector));
    unreadable += lost;
    if (copy == nullptr) continue;
    const BytesView parts[] = {buffer};
    CO_TRY(co_await copy->write_at(at, parts));
  }
  co_return unreadable;
}

runtime::Task<Result<>> write_readable_copy(runtime::Disk& disk, std::string path) {
  const std::string unfinished = path + std::string(unfinished_suffix);
  CO_TRY(const auto copy, co_await disk.open(unfinished, runtime::OpenMode::create));
  CO_TRY(co_await copy->truncate(0));
  CO_TRY(co_await read_through(disk, path, copy.get()));
  CO_TRY(co_await copy->sync());
  CO_TRY(co_await disk.rename(unfinished, path + std::string(readable_suffix)));
  co_return co_await disk.sync_directory(runtime::parent_directory(path));
}

/// The repair itself replaces indexes, producer snapshots and leader epochs, at the right moment.
bool is_read_at_startup(std::string_view name) {
  return name == log::file_names::partition_metadata || name == log::segment_list_name ||
         name == saved_start_name || name == transaction_index_sums_name ||
         name == log::backlog_marker;
}

class UnreadableFiles {
 public:
  UnreadableFiles(runtime::Disk& disk, RepairMode mode) : disk_(disk), mode_(mode) {}

  runtime::Task<Result<>> replace_in(std::string directory) {
    if (directory.ends_with(log::metadata_log_directory)) co_return Result<>();
    CO_TRY(const auto entries, co_await disk_.list(directory));
    for (const runtime::DirectoryEntry& entry : entries) {
      const std::string path = directory + "/" + entry.name;
      const auto partition = log::parse_directory_name(entry.name);
      if (entry.is_directory && partition && partition->state == log::DirectoryState::live) {
        CO_TRY(co_await replace_in(path));
      } else if (entry.name.ends_with(readable_suffix)) {
        CO_TRY(co_await resume(path.substr(0, path.size() - readable_suffix.size())));
      } else if (entry.name.ends_with(".log") || is_read_at_startup(entry.name)) {
        CO_TRY(co_await replace_if_unreadable(path));
      }
    }
    co_return Result<>();
  }

  std::vector<std::string> take_lines() { return std::move(lines_); }

 private:
  runtime::Task<Result<>> replace_if_unreadable(std::string path) {
    // A file that cannot be opened may only lack a permission. The repair reports it.
    const Result<std::uint64_t> unreadable = co_await read_through(disk_, path, nullptr);
    if (unreadable.value_or(0) == 0) co_return Result<>();
    const bool is_segment = path.ends_with(".log");
    CO_TRY(const std::string kept, co_await name_for_whole(disk_, path));
    lines_.push_back(fmt::format("{}: {} bytes cannot be read{}; the original is kept as {}", path,
                                 *unreadable, is_segment ? ", and are replaced with zeros" : "",
                                 kept));
    if (mode_ != RepairMode::act) co_return Result<>();
    const std::string directory = runtime::parent_directory(path);
    if (is_segment) {
      // Zeros at the end of a log look like a write that was never acknowledged.
      CO_TRY(co_await write_loss_marker(disk_, directory, Offset(0)));
      CO_TRY(co_await write_readable_copy(disk_, path));
    }
    CO_TRY(co_await disk_.rename(path, kept));
    CO_TRY(co_await disk_.sync_directory(directory));
    co_return co_await resume(std::move(path));
  }

  /// Gives a complete copy the name of its segment, if that has been renamed.
  runtime::Task<Result<>> resume(std::string path) {
    const std::string copy = path + std::string(readable_suffix);
    CO_TRY(const runtime::FileStatus of_copy, co_await disk_.stat(copy));
    CO_TRY(const runtime::FileStatus of_segment, co_await disk_.stat(path));
    if (mode_ != RepairMode::act || !of_copy.exists || of_segment.exists) co_return Result<>();
    CO_TRY(co_await disk_.rename(copy, path));
    co_return co_await disk_.sync_directory(runtime::parent_directory(path));
  }

  runtime::Disk& disk_;
  RepairMode mode_;
  std::vector<std::string> lines_;
};

}  // namespace

runtime::Task<Result<std::vector<std::string>>> replace_unreadable_files(runtime::Disk& disk,
                                                                         std::string directory,
                                                                         RepairMode mode) {
  UnreadableFiles files(disk, mode);
  CO_TRY(co_await files.replace_in(std::move(directory)));
  co_return files.take_lines();
}

}  // namespace cairn::storage
