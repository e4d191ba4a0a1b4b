// SPDX-License-Identifier: Apache-2.0
// What a log directory's checkpoints say about its partitions, for the offline verification. A
// missing or invalid checkpoint says nothing. Owner: the verification that reads them.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/storage/journal_replay.hpp>

namespace cairn::storage {

/// What the checkpoints of its log directory say of a partition.
struct Checkpointed {
  bool stopped_clean = false;
  Offset clean_point = no_offset;   // with one, holes alone are no sign of a loss
  Offset end{0};                    // what was flushed or committed once
  std::optional<Offset> log_start;  // below the first segment if the log is tiered
  Offset flushed{0};                // the recovery point
  Offset journal_end{0};            // after a power loss, a replay extends the log to this offset
};

/// The checkpoints and journals of a log directory, and whether it was stopped cleanly.
class Checkpoints {
 public:
  runtime::Task<> read(runtime::Disk& disk, std::string directory) {
    for (const log::Checkpoint kind :
         {log::Checkpoint::recovery_point, log::Checkpoint::high_watermark}) {
      for (const auto& [partition, offset] : co_await entries_of(disk, directory, kind)) {
        Checkpointed& checkpointed = of_[log::directory_name(partition)];
        checkpointed.end = std::max(checkpointed.end, offset);
        if (kind == log::Checkpoint::recovery_point) checkpointed.flushed = offset;
      }
    }
    for (const auto& entry : co_await entries_of(disk, directory, log::Checkpoint::clean_point)) {
      of_[log::directory_name(entry.partition)].clean_point = entry.offset;
    }
    for (const auto& entry : co_await entries_of(disk, directory, log::Checkpoint::log_start)) {
      of_[log::directory_name(entry.partition)].log_start = entry.offset;
    }
    const auto marker =
        co_await disk.stat(directory + "/" + std::string(log::file_names::clean_shutdown));
    stopped_clean_ = marker && marker->exists;
    if (!stopped_clean_) co_await read_journals(disk, directory);  // else a start discards them
  }

  Checkpointed of(const std::string& partition_directory) const {
    const auto at = of_.find(partition_directory.substr(partition_directory.rfind('/') + 1));
    Checkpointed checkpointed = at == of_.end() ? Checkpointed() : at->second;
    // The metadata log is recovered at every start, and the marker of a clean stop says nothing of
    // it.
    checkpointed.stopped_clean =
        stopped_clean_ && !partition_directory.ends_with(log::metadata_log_directory);
    return checkpointed;
  }

 private:
  runtime::Task<> read_journals(runtime::Disk& disk, std::string directory) {
    const auto journals = co_await replay_journals(disk, std::move(directory), ReplayMode::inspect);
    if (!journals) co_return;
    for (const ReplayedJournal& journal : *journals) {
      for (const auto& [name, end] : journal.restored_ends) {
        of_[name].journal_end = std::max(of_[name].journal_end, end);
      }
    }
  }

  static runtime::Task<std::vector<log::PartitionOffset>> entries_of(runtime::Disk& disk,
                                                                     std::string directory,
                                                                     log::Checkpoint kind) {
    const auto content =
        co_await runtime::read_file(disk, directory + "/" + std::string(log::file_name(kind)));
    auto entries = content ? log::decode_offset_checkpoint(*content)
                           : Result<std::vector<log::PartitionOffset>>();
    co_return entries ? *std::move(entries) : std::vector<log::PartitionOffset>();
  }

  std::map<std::string, Checkpointed, std::less<>> of_;
  bool stopped_clean_ = false;
};

}  // namespace cairn::storage
