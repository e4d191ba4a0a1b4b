// SPDX-License-Identifier: Apache-2.0
// The empty file <offset>.loss in a partition's directory: records may be missing at the log's end,
// and <offset> is the high watermark that was known. Kafka and earlier releases ignore the file.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/runtime/disk.hpp>

namespace cairn::storage {

/// Follows a segment's name in the files that are kept until the loss is cleared.
inline constexpr const char* discarded_suffix = ".discarded";
/// The same in the files that are kept for the operator.
inline constexpr const char* saved_suffix = ".damaged";

std::string loss_marker_name(Offset high_watermark);
/// The offset in a name of the form <20 digits><suffix>.
std::optional<Offset> parse_marker(std::string_view name, std::string_view suffix);
/// Nothing if the name is not a marker's.
std::optional<Offset> parse_loss_marker(std::string_view name);
bool is_discarded_file(std::string_view name);

/// The marker survives a crash on return.
runtime::Task<Result<>> write_loss_marker(runtime::Disk& disk, std::string directory,
                                          Offset high_watermark);
/// Writes a marker into every partition of a log directory, as far as the disk has space.
runtime::Task<Result<>> mark_loss_in_all_logs(runtime::Disk& disk, std::string log_directory);
/// Renames the discarded files to *.damaged, which are never deleted. Returns the new paths.
runtime::Task<Result<std::vector<std::string>>> save_discarded_files(runtime::Disk& disk,
                                                                     std::string directory);
/// Removes the discarded files, and then all markers.
runtime::Task<Result<>> remove_loss_files(runtime::Disk& disk, std::string directory);

}  // namespace cairn::storage
