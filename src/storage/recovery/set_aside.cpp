// SPDX-License-Identifier: Apache-2.0
#include "set_aside.hpp"

#include <algorithm>
#include <limits>

#include <fmt/format.h>

namespace cairn::storage {

namespace {

constexpr std::size_t set_aside_at_once = std::size_t{1} << 20;

runtime::Task<Result<>> copy_tail(runtime::Disk& disk, std::string file, std::uint64_t from,
                                  std::string to) {
  CO_TRY(const auto source, co_await disk.open(std::move(file), runtime::OpenMode::read));
  CO_TRY(const auto target, co_await disk.open(std::move(to), runtime::OpenMode::create));
  CO_TRY(co_await target->truncate(0));
  CO_TRY(co_await copy_bytes(*source, from, std::numeric_limits<std::uint64_t>::max(), *target, 0));
  co_return co_await target->sync();
}

}  // namespace

runtime::Task<Result<std::string>> free_name(runtime::Disk& disk, std::string wanted) {
  std::string name = wanted;
  for (int number = 2;; ++number) {
    CO_TRY(const runtime::FileStatus status, co_await disk.stat(name));
    if (!status.exists) co_return name;
    name = fmt::format("{}.{}", wanted, number);
  }
}

runtime::Task<Result<std::string>> name_for_tail(runtime::Disk& disk, std::string file,
                                                 std::uint64_t from) {
  co_return co_await free_name(disk, fmt::format("{}.damaged-at-{}", file, from));
}

runtime::Task<Result<std::string>> name_for_whole(runtime::Disk& disk, std::string file) {
  co_return co_await free_name(disk, file + ".damaged");
}

runtime::Task<Result<>> copy_bytes(runtime::File& source, std::uint64_t from, std::uint64_t to,
                                   runtime::File& target, std::uint64_t at) {
  Bytes buffer(set_aside_at_once);
  while (from < to) {
    const MutableBytes into =
        MutableBytes(buffer).first(std::min<std::uint64_t>(buffer.size(), to - from));
    CO_TRY(const std::size_t got, co_await source.read_at(from, into));
    if (got == 0) break;
    const BytesView parts[] = {BytesView(into).first(got)};
    CO_TRY(co_await target.write_at(at, parts));
    from += got;
    at += got;
  }
  co_return Result<>();
}

runtime::Task<Result<>> keep_tail(runtime::Disk& disk, std::string file, std::uint64_t from,
                                  std::string to) {
  const std::string unfinished = to + std::string(unfinished_suffix);
  Result<> kept = co_await copy_tail(disk, std::move(file), from, unfinished);
  if (kept) kept = co_await disk.rename(unfinished, to);
  if (kept) kept = co_await disk.sync_directory(runtime::parent_directory(to));
  if (!kept) co_await disk.remove(unfinished);
  co_return kept;
}

}  // namespace cairn::storage
