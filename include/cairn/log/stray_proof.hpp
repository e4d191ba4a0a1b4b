// SPDX-License-Identifier: Apache-2.0
// When a stray may be deleted: the partition's in-sync replicas have its whole log. A stray's high
// watermark proves nothing, because a checkpoint is seconds old and a follower learns it late.
// Restored or rescued metadata may name replicas that lack the records. Pure.
#pragma once

#include <span>

#include <cairn/log/epoch_cache.hpp>

namespace cairn::log {

/// In a stray's directory: its last checkpointed high watermark, as a decimal number. Release 0.4.0
/// needs it after a rollback.
inline constexpr std::string_view stray_high_watermark_file = "cairn-high-watermark";

enum class StrayContent : std::uint8_t {
  unknown,      // its files cannot be read
  saved_files,  // bytes that a truncation saved, which no other replica may have
  records,
  nothing,
};

struct StrayLog {
  StrayContent content = StrayContent::unknown;
  EpochEnd end = {};  // of `records`: the last batch's epoch, and the log end offset
};

/// `in_sync` has each in-sync replica's end of the stray's last epoch; no_epoch if it has none.
bool is_stray_covered(const StrayLog& stray, std::span<const EpochEnd> in_sync);

}  // namespace cairn::log
