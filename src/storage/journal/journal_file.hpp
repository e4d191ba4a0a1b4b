// SPDX-License-Identifier: Apache-2.0
// The file of a Journal: its header, its extents, and durable writes to it. Extents are written in
// advance, so a record's write changes no file metadata. Invariant: one write at a time, because
// the kernel reports a failure to only one of two syncs. Owner: the Journal, and a task that grows
// the file.
#pragma once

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
  JournalFile(std::unique_ptr<runtime::File> file, log::JournalHeader header)
      : file_(std::move(file)), header_(header) {}

  std::uint64_t salt() const { return header_.salt; }
  std::uint64_t size() const { return size_; }

  /// Returns the offset of the new extent.
  runtime::Task<Result<std::uint64_t>> add_extent();
  runtime::Task<Result<>> write(std::uint64_t offset, BytesView blocks);
  /// Writes both copies of the header in turn. A torn write leaves the other copy valid, and a copy
  /// that is corrupted later does not bring released records back.
  runtime::Task<Result<>> set_first_live(std::uint64_t record);

 private:
  std::unique_ptr<runtime::File> file_;
  log::JournalHeader header_;
  std::uint64_t size_ = log::journal_extents_start;
  Result<> broken_;  // after a failure no write succeeds, as its error may belong to another
  runtime::Turn writing_;
};

}  // namespace cairn::storage
