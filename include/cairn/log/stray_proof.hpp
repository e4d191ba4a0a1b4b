// SPDX-License-Identifier: Apache-2.0
// When a stray may be deleted: the partition's in-sync replicas have its whole log. A stray's high
// watermark proves nothing, because a checkpoint is seconds old and a follower learns it late.
// Restored or rescued metadata may name replicas that lack the records. Pure.
#pragma once

#include <optional>
#include <span>

#include <cairn/log/elections.hpp>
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

/// What one in-sync replica has shown.
struct ReplicaEvidence {
  EpochEnd epoch_end = {};  // of the stray's last epoch; no_epoch if the replica has none
  Offset log_start = no_offset;
  /// Its batch with the stray's last offset, or else the next one: the epoch and the base offset.
  std::optional<EpochEntry> batch = {};
  std::optional<Offset> first_corrupt = {};

  /// One leader wrote both that batch and the stray's last, so the logs agree up to there.
  bool confirms(const StrayLog& stray) const { return batch && batch->epoch == stray.end.epoch; }
};

/// It matters only once compaction or deletion has removed the stray's last offset elsewhere.
struct StrayPast {
  Elections elections = Elections::unknown;  // after the stray's last epoch
  bool has_expired = false;                  // all its records are older than retention.ms
};

enum class StrayVerdict : std::uint8_t {
  // The stray may be deleted.
  covered,
  superseded,  // the replicas had its committed records, and have removed the last ones
  expired,
  // It stays.
  differs,
  replica_corrupt,
  unclean_election,
  unknown_elections,
};

StrayVerdict judge_stray(const StrayLog& stray, std::span<const ReplicaEvidence> in_sync,
                         const StrayPast& past);

}  // namespace cairn::log
