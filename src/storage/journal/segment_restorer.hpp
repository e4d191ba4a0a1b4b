// SPDX-License-Identifier: Apache-2.0
// Writes the batches of journal entries into the segments that lack them, and flushes every
// segment that an entry names: after a killed process the page cache may be all that has them.
// Batches that follow a gap in their segment are saved in a .damaged file.
// Owner: replay_journals().
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include <cairn/log/journal_format.hpp>
#include <cairn/storage/journal_replay.hpp>

namespace cairn::storage {

enum class JournalState : std::uint8_t {
  intact,
  corrupt,         // entries may be missing, and releases too
  without_header,  // also, it is unknown which entries a checkpoint has released
};

class SegmentRestorer {
 public:
  SegmentRestorer(runtime::Disk& disk, std::string directory, ReplayMode mode)
      : disk_(disk), directory_(std::move(directory)), writes_(mode == ReplayMode::apply) {}

  runtime::Task<Result<>> restore(const log::JournalRecord::Append& append, JournalState state,
                                  ReplayedJournal& counts);
  runtime::Task<Result<>> flush(runtime::DirectoryLock* lock);

 private:
  /// Of the segments that a partition had before the replay; no_offset if there is none.
  struct SegmentBases {
    Offset first = no_offset;  // retention has deleted all below it
    Offset last = no_offset, last_filled = no_offset;
  };

  runtime::Task<Result<>> save_if_segment_is_lost(const log::JournalRecord::Append& append,
                                                  JournalState state);
  runtime::Task<Result<>> save(const log::JournalRecord::Append& append);
  runtime::Task<Result<>> append_to_saved(const log::JournalRecord::Append& append);
  bool is_of_its_log(const log::JournalEntry& entry) const;
  runtime::Task<Result<SegmentBases>> bases_of(const log::JournalEntry& entry);
  std::string path_of(const log::JournalEntry& entry) const;
  runtime::Task<Result<bool>> may_write(runtime::File& file, const log::JournalEntry& entry,
                                        JournalState state);
  runtime::Task<Result<bool>> is_in_last_segment(const log::JournalEntry& entry);
  runtime::Task<Result<bool>> is_unwritten_from(runtime::File& file, std::uint64_t at);
  std::string folder_of(const log::JournalEntry& entry) const;
  runtime::Task<Result<runtime::File*>> segment_of(const log::JournalEntry& entry,
                                                   JournalState state);
  runtime::Task<Result<BytesView>> read(runtime::File& file, std::uint64_t at, std::size_t size);
  runtime::Task<Result<bool>> has_anchor(runtime::File& file, const log::JournalEntry& entry);
  runtime::Task<Result<bool>> has_other_batch(runtime::File& file, std::uint64_t at,
                                              std::uint32_t crc);

  runtime::Disk& disk_;
  std::string directory_;
  bool writes_;
  std::map<std::string, std::optional<TopicId>> topic_ids_;  // by partition directory
  std::map<std::string, SegmentBases> bases_;                // the same
  std::map<std::string, std::string> saved_;  // by segment: the file for batches that follow a gap
  std::set<std::string> grown_folders_;       // with a new file
  std::map<std::string, std::unique_ptr<runtime::File>> open_;
  std::set<std::string> touched_;
  Bytes buffer_;
};

}  // namespace cairn::storage
