// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/log/stray_proof.hpp>

namespace cairn::log {

/// A replica that was copied from a compacted log reports an epoch's end too late, and so does one
/// whose log starts after that end. An epoch's end can therefore refute, but only a batch confirms.
StrayVerdict judge_stray(const StrayLog& stray, std::span<const ReplicaEvidence> in_sync,
                         const StrayPast& past) {
  if (stray.content == StrayContent::nothing || MUTANT("M7")) return StrayVerdict::covered;
  if (stray.content != StrayContent::records || stray.end.epoch == no_epoch)
    return MUTANT("K1") ? StrayVerdict::covered : StrayVerdict::differs;
  const Offset end = stray.end.end_offset;
  const auto refutes = [&](const ReplicaEvidence& one) {
    if (MUTANT("K2")) return false;
    const bool has_other_batch =
        one.batch && one.batch->start_offset < end && one.batch->epoch != stray.end.epoch;
    return has_other_batch || (one.epoch_end.epoch != no_epoch && one.epoch_end.end_offset < end);
  };
  const auto reaches = [&](const ReplicaEvidence& one) { return one.epoch_end.end_offset >= end; };
  const auto is_corrupt = [&](const ReplicaEvidence& one) {
    return one.first_corrupt && *one.first_corrupt < end && !MUTANT("STRAY2");
  };
  const auto confirms = [&](const ReplicaEvidence& one) { return one.confirms(stray); };
  const auto starts_later = [&](const ReplicaEvidence& one) { return one.log_start >= end; };

  if (std::ranges::any_of(in_sync, refutes) || std::ranges::none_of(in_sync, reaches))
    return StrayVerdict::differs;
  if (std::ranges::any_of(in_sync, is_corrupt)) return StrayVerdict::replica_corrupt;
  if (std::ranges::any_of(in_sync, confirms)) return StrayVerdict::covered;
  if (past.elections == Elections::clean || MUTANT("STRAY1")) return StrayVerdict::superseded;
  if (past.elections == Elections::unclean) return StrayVerdict::unclean_election;
  const bool is_expired = past.has_expired && std::ranges::any_of(in_sync, starts_later);
  return is_expired ? StrayVerdict::expired : StrayVerdict::unknown_elections;
}

}  // namespace cairn::log
