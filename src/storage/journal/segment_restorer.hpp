// SPDX-License-Identifier: Apache-2.0
// Writes the batches of journal entries into the segments that lack them, and flushes every
// segment that an entry names: after a killed process the page cache may be all that has them.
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
  runtime::Task<Result<bool>> may_write(runtime::File& file, const log::JournalEntry& entry,
                                        JournalState state);
  runtime::Task<Result<bool>> is_in_last_segment(const log::JournalEntry& entry);
  runtime::Task<Result<bool>> is_unwritten_from(runtime::File& file, std::uint64_t at);
  std::string folder_of(const log::JournalEntry& entry) const;
  runtime::Task<Result<runtime::File*>> segment_of(const log::JournalEntry& entry);
  runtime::Task<Result<BytesView>> read(runtime::File& file, std::uint64_t at, std::size_t size);
  runtime::Task<Result<bool>> has_anchor(runtime::File& file, const log::JournalEntry& entry);
  runtime::Task<Result<bool>> has_other_batch(runtime::File& file, std::uint64_t at,
                                              std::uint32_t crc);

  runtime::Disk& disk_;
  std::string directory_;
  bool writes_;
  std::map<std::string, std::optional<TopicId>> topic_ids_;  // by partition directory
  std::map<std::string, Offset> last_segments_;  // the same; empty segments do not count
  std::map<std::string, std::unique_ptr<runtime::File>> open_;
  std::set<std::string> touched_;
  Bytes buffer_;
};

}  // namespace cairn::storage
