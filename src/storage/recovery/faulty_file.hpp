// SPDX-License-Identifier: Apache-2.0
// Reads what can be read of a file with unreadable blocks. Invariant: a block counts as unreadable
// only after several reads of it have failed. Owner: a journal replay or a rescue, in its frame.
#pragma once

#include <memory>
#include <string>

#include <cairn/runtime/disk.hpp>

namespace cairn::storage {

class FaultyFile {
 public:
  FaultyFile(runtime::Disk& disk, std::string path) : disk_(disk), path_(std::move(path)) {}

  /// Returns the size of the file.
  runtime::Task<Result<std::uint64_t>> open();
  /// Fills `into`, with zeros for unreadable blocks and beyond the end of the file. Returns how
  /// many bytes were unreadable. REQUIRES: open() has succeeded.
  runtime::Task<Result<std::uint64_t>> read(std::uint64_t offset, MutableBytes into,
                                            std::size_t block);

 private:
  runtime::Task<Result<bool>> retry_block(std::uint64_t offset, MutableBytes into);

  runtime::Disk& disk_;
  std::string path_;
  std::unique_ptr<runtime::File> file_;
};

}  // namespace cairn::storage
