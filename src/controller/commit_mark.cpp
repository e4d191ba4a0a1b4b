// SPDX-License-Identifier: Apache-2.0
#include "commit_mark.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/text.hpp>
#include <cairn/log/checkpoint.hpp>

namespace cairn::controller {
namespace {

constexpr std::string_view commit_mark_file = "cairn-metadata-offset";

/// The offset is there twice, so that corruption is not taken for evidence.
std::string commit_mark_text(DirectoryId directory, Offset end) {
  return fmt::format("{} {} {}\n", end, directory, end);
}

/// Zero if the file is invalid, or describes the log of another directory.
Offset decode_commit_mark(std::string_view text, DirectoryId directory) {
  const std::int64_t end = text::leading_number<std::int64_t>(text).value_or(0);
  return Offset(text == commit_mark_text(directory, Offset(end)) ? end : 0);
}

/// Empty if it is missing or unreadable.
runtime::Task<Bytes> read_evidence(runtime::Disk& disk, std::string file) {
  const auto status = co_await disk.stat(file);
  if (!status || !status->exists) co_return Bytes{};
  auto content = co_await runtime::read_file(disk, std::move(file));
  co_return std::move(content).value_or(Bytes{});
}

}  // namespace

runtime::Task<CommitMark::Evidence> CommitMark::read() {
  std::vector<std::string> directories{identity_.metadata_directory};
  for (const std::string& directory : config_.log.dirs) {
    if (config_.broker_role && directory != directories.front()) directories.push_back(directory);
  }
  Evidence highest;
  for (const std::string& directory : directories) {
    const std::string mark = fmt::format("{}/{}", directory, commit_mark_file);
    const Bytes marked = co_await read_evidence(disk_, mark);
    const Offset end = decode_commit_mark(as_text(marked), identity_.directory);
    if (end > highest.end) highest = {end, mark};

    const std::string marker = fmt::format("{}/{}", directory, log::file_names::clean_shutdown);
    const Bytes clean = co_await read_evidence(disk_, marker);
    // A broker epoch is the offset of the broker's registration.
    const Offset registration(log::decode_clean_marker(clean).value());
    if (registration >= highest.end && registration.value() < INT64_MAX) {
      highest = {registration + 1, marker};
    }
  }
  co_return highest;
}

runtime::Task<> CommitMark::record(Offset end, runtime::TaskGroup& tasks) {
  if (!config_.controller_role) co_return;
  end_ = end;
  const auto& dirs = config_.log.dirs;
  const bool is_separate = std::ranges::find(dirs, identity_.metadata_directory) == dirs.end();
  // A separate metadata.log.dir may be restored whole. The quorum must not wait for a data disk.
  if (config_.broker_role && is_separate && !std::exchange(copying_, true)) {
    tasks.spawn(copy_to_log_directory());
  }
  co_await write(identity_.metadata_directory);
}

runtime::Task<> CommitMark::copy_to_log_directory() {
  for (Offset copied = no_offset; std::exchange(copied, end_) != end_;) {
    for (const std::string& directory : config_.log.dirs) {
      const std::string identity =
          fmt::format("{}/{}", directory, log::file_names::meta_properties);
      const auto formatted = co_await disk_.stat(identity);
      if (!formatted || !formatted->exists) continue;
      co_await write(directory);
      break;
    }
  }
  copying_ = false;
}

runtime::Task<> CommitMark::write(std::string directory) {
  const std::string file = fmt::format("{}/{}", directory, commit_mark_file);
  Bytes content = to_bytes(commit_mark_text(identity_.directory, end_));
  const Result<> written = co_await runtime::replace_file(disk_, file, std::move(content));
  if (!written) logging::warn("cannot write {}: {}", file, written.error().message());
}

}  // namespace cairn::controller
