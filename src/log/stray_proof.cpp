// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/log/stray_proof.hpp>

namespace cairn::log {

/// A checkpoint lags, so the last epoch and the last segment raise the bound. What lies beyond it
/// and is not in the leader's log, a follower would truncate as well.
bool is_stray_covered(const StrayLog& stray, EpochEnd leader) {
  if (!stray.has_records || MUTANT("M7")) return true;
  const bool has_diverged =
      leader.epoch < stray.last_epoch.epoch && stray.high_watermark > stray.last_epoch.start_offset;
  if (has_diverged) return false;
  const Offset needed = std::max(
      {stray.high_watermark, stray.last_epoch.start_offset, stray.last_segment, Offset(1)});
  return leader.epoch != no_epoch && leader.end_offset >= needed;
}

}  // namespace cairn::log
