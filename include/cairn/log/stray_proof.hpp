// SPDX-License-Identifier: Apache-2.0
// When a stray may be deleted: the partition's leader has every record that the stray knew to be
// committed. Restored or rescued metadata may name replicas that lack them, so the metadata alone
// proves nothing. Pure.
#pragma once

#include <cairn/log/epoch_cache.hpp>

namespace cairn::log {

/// In a stray's directory: its last checkpointed high watermark, as a decimal number.
inline constexpr std::string_view stray_high_watermark_file = "cairn-high-watermark";

struct StrayLog {
  EpochEntry last_epoch = {Epoch(0), Offset(0)};
  Offset last_segment{0};
  Offset high_watermark = no_offset;  // unknown if an earlier release has set it aside
  bool has_records = false;
};

/// `leader` is the leader's end of the stray's last epoch.
bool is_stray_covered(const StrayLog& stray, EpochEnd leader);

}  // namespace cairn::log
