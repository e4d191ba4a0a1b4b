// SPDX-License-Identifier: Apache-2.0
// Reads the header and the records of a journal in which any block may be unreadable. Owner: a
// replay or a trim, in its frame.
#pragma once

#include <string>

#include <cairn/log/journal_scan.hpp>

#include "recovery/faulty_file.hpp"

namespace cairn::storage {

class JournalReader {
 public:
  JournalReader(runtime::Disk& disk, std::string path) : file_(disk, std::move(path)) {}

  /// Reads the whole file. Fails if it cannot be opened, or has a later format.
  runtime::Task<Result<log::JournalScan>> scan();
  /// Whether scan() has found exactly one valid copy of the header.
  bool lacks_header_copy() const { return lacks_header_copy_; }
  /// The views are valid until the next call. Fails if the record is no longer readable: that error
  /// may be temporary, so the journal must stay for the next replay.
  runtime::Task<Result<log::JournalRecord>> read(log::FoundRecord found, std::size_t block);

 private:
  runtime::Task<Result<std::optional<log::JournalHeader>>> read_header();

  FaultyFile file_;
  Bytes buffer_;
  bool lacks_header_copy_ = false;
};

}  // namespace cairn::storage
