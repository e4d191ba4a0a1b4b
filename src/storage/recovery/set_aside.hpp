// SPDX-License-Identifier: Apache-2.0
// What a log cannot keep is not deleted: it stays in the partition's directory under a name that no
// broker takes for its own, <segment>.log.damaged-at-<byte> or <file>.damaged, with .2 and so on
// behind it where there is one already. Owner: recovery and repair, in their frames.
#pragma once

#include <string>
#include <string_view>

#include <cairn/runtime/disk.hpp>

namespace cairn::storage {

/// Behind the name of a file that is being written, until it is whole: one that is found was left
/// by a run that was cut off.
inline constexpr std::string_view unfinished_suffix = ".tmp";

/// `wanted`, with a number behind it if that exists.
runtime::Task<Result<std::string>> free_name(runtime::Disk& disk, std::string wanted);
/// Where the bytes of `file` from `from` on are to lie; free now.
runtime::Task<Result<std::string>> name_for_tail(runtime::Disk& disk, std::string file,
                                                 std::uint64_t from);
/// The same for a whole file, that is to be renamed.
runtime::Task<Result<std::string>> name_for_whole(runtime::Disk& disk, std::string file);

/// Copies the bytes [from, to) of `source`, or what it has of them, to `at` of `target`.
runtime::Task<Result<>> copy_bytes(runtime::File& source, std::uint64_t from, std::uint64_t to,
                                   runtime::File& target, std::uint64_t at);
/// Copies the bytes of `file` from `from` on to `to`. They survive a crash on return. No copy is
/// left if it fails.
runtime::Task<Result<>> keep_tail(runtime::Disk& disk, std::string file, std::uint64_t from,
                                  std::string to);

}  // namespace cairn::storage
