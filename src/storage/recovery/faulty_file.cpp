// SPDX-License-Identifier: Apache-2.0
#include "faulty_file.hpp"

#include <algorithm>

namespace cairn::storage {

runtime::Task<Result<std::uint64_t>> FaultyFile::open() {
  CO_TRY(file_, co_await disk_.open(path_, runtime::OpenMode::read));
  co_return co_await file_->size();
}

runtime::Task<Result<std::uint64_t>> FaultyFile::read(std::uint64_t offset, MutableBytes into,
                                                      std::size_t block) {
  if (const auto got = co_await file_->read_at(offset, into)) {
    std::ranges::fill(into.subspan(*got), std::byte{0});
    co_return std::uint64_t{0};
  }
  if (into.size() <= block) {
    CO_TRY(const bool is_read, co_await retry_block(offset, into));
    if (!is_read) std::ranges::fill(into, std::byte{0});
    co_return is_read ? 0 : into.size();
  }
  const std::size_t half = std::max<std::size_t>(1, into.size() / block / 2) * block;
  CO_TRY(const std::uint64_t before, co_await read(offset, into.first(half), block));
  CO_TRY(const std::uint64_t after, co_await read(offset + half, into.subspan(half), block));
  co_return before + after;
}

/// The page cache reads many blocks as one unit, and fails them together. The first read_once() of
/// a File bypasses it.
runtime::Task<Result<bool>> FaultyFile::retry_block(std::uint64_t offset, MutableBytes into) {
  constexpr int attempts = 2;
  for (int i = 0; i < attempts; ++i) {
    CO_TRY(const auto file, co_await disk_.open(path_, runtime::OpenMode::read));
    const auto got = co_await file->read_once(offset, into);
    if (got && *got == into.size()) co_return true;
  }
  co_return false;
}

}  // namespace cairn::storage
