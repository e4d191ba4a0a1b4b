// SPDX-License-Identifier: Apache-2.0
// The empty file <offset>.loss in a partition's directory: records may be missing at the log's end,
// and <offset> is the high watermark that was known. Kafka and earlier releases ignore the file.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <cairn/base/ids.hpp>
#include <cairn/runtime/disk.hpp>

namespace cairn::storage {

/// Follows a segment's name in the files that are kept until the loss is cleared.
inline constexpr const char* discarded_suffix = ".discarded";

std::string loss_marker_name(Offset high_watermark);
/// Nothing if the name is not a marker's.
std::optional<Offset> parse_loss_marker(std::string_view name);
bool is_discarded_file(std::string_view name);

/// The marker survives a crash on return.
runtime::Task<Result<>> write_loss_marker(runtime::Disk& disk, std::string directory,
                                          Offset high_watermark);
/// Removes the discarded files, and then all markers.
runtime::Task<Result<>> remove_loss_files(runtime::Disk& disk, std::string directory);

}  // namespace cairn::storage
