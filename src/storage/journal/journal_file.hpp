// SPDX-License-Identifier: Apache-2.0
// The file of a Journal: its header, its extents, and durable writes to it. Extents are written in
// advance, so a record's write changes no file metadata. Invariant: each descriptor has one write
// at a time, because the kernel reports a failure once to each. Owner: the Journal, and its tasks
// that write or grow the file.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include <cairn/log/journal_format.hpp>
#include <cairn/storage/environment.hpp>
#include <cairn/storage/journal_options.hpp>

namespace cairn::storage {

class JournalFile {
 public:
  /// A file without extents. It gets its name only with a durable header.
  static runtime::Task<Result<std::shared_ptr<JournalFile>>> create(Environment& environment,
                                                                    std::string path,
                                                                    log::JournalHeader header);
  JournalFile(std::unique_ptr<runtime::File> file, log::JournalHeader header);

  std::uint64_t salt() const { return header_.salt; }
  std::uint64_t size() const { return size_; }
  /// As many writes can be in flight.
  std::size_t descriptors() const { return descriptors_.size(); }

  /// Returns the offset of the new extent.
  runtime::Task<Result<std::uint64_t>> add_extent();
  runtime::Task<Result<>> write(std::uint64_t offset, BytesView blocks);
  /// Returns when the writes that were requested before the call have ended.
  runtime::Task<> drain();
  /// Does nothing while another call runs. After a failure, it skips some calls.
  runtime::Task<> add_descriptor(runtime::Disk& disk, std::string path);
  runtime::Task<Result<>> set_first_live(std::uint64_t record);
  /// States in the header that the records up to this one are durable.
  runtime::Task<Result<>> confirm(std::uint64_t record);

 private:
  struct Descriptor {
    std::unique_ptr<runtime::File> file;
    runtime::Turn turn;
  };

  Descriptor& next_descriptor();
  runtime::Task<Result<>> write_header();

  std::deque<Descriptor> descriptors_;
  std::size_t queued_writes_ = 0;  // that found no idle descriptor
  bool is_opening_ = false;
  int calls_until_attempt_ = 0;
  log::JournalHeader header_;
  runtime::Turn header_turn_;
  std::uint64_t size_ = log::journal_extents_start;
  Result<> broken_;  // after a failure no write succeeds, as its error may belong to another
};

}  // namespace cairn::storage
