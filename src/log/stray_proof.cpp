// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/log/stray_proof.hpp>

namespace cairn::log {

/// A replica that was copied from a compacted log reports an epoch's end too late, or lacks the
/// epoch. So one replica can confirm the records, but any other can refute that.
bool is_stray_covered(const StrayLog& stray, std::span<const EpochEnd> in_sync) {
  if (stray.content == StrayContent::nothing || MUTANT("M7")) return true;
  if (stray.content != StrayContent::records || stray.end.epoch == no_epoch) return MUTANT("K1");
  const auto confirms = [&](const EpochEnd& end) {
    return end.epoch == stray.end.epoch && end.end_offset >= stray.end.end_offset;
  };
  const auto refutes = [&](const EpochEnd& end) {
    return end.epoch != no_epoch && end.end_offset < stray.end.end_offset && !MUTANT("K2");
  };
  return std::ranges::any_of(in_sync, confirms) && std::ranges::none_of(in_sync, refutes);
}

}  // namespace cairn::log
