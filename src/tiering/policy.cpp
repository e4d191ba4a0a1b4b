// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <utility>

#include <cairn/base/assert.hpp>
#include <cairn/base/clamp.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/tiering/policy.hpp>

namespace cairn::tiering {
namespace {

/// Visits the parts from the log start on, each with its share of the segment's bytes, while
/// `visit` returns true.
template <class Visit>
void for_each_part(const Catalog& catalog, const ReplicaView& replica, Visit visit) {
  for (Offset at = replica.log_start; at != no_offset;) {
    const std::optional<SegmentPart> part = catalog.part_at(at, replica);
    if (!part) {
      at = catalog.first_readable(at, replica);
      continue;
    }
    const RemoteSegment& segment = part->segment;
    const __int128 bytes =
        __int128{segment.size} * (part->next - at) / (segment.next - segment.start);
    if (!visit(*part, static_cast<std::int64_t>(bytes))) return;
    at = part->next;
  }
}

/// The previous leader may still finish its upload, and a follower may then delete its local copy.
/// So the upload is kept until other segments hold its records.
bool is_replaced(const RemoteSegment& upload, const Catalog& catalog, const ReplicaView& replica) {
  if (MUTANT("U6")) return true;
  return catalog.covered_end(std::max(upload.start, replica.log_start), replica) >= upload.next;
}

}  // namespace

bool is_upload_due(const config::TopicTiering& topic, std::int64_t max_timestamp,
                   std::int64_t bytes_after, std::int64_t now_ms) {
  if (topic.copy_lag_ms == 0 || topic.copy_lag_bytes == 0) return true;
  if (topic.copy_lag_ms < 0 && topic.copy_lag_bytes < 0) return true;
  const bool is_old = max_timestamp > now_ms || max_timestamp <= now_ms - topic.copy_lag_ms;
  return (topic.copy_lag_ms > 0 && is_old) ||
         (topic.copy_lag_bytes > 0 && bytes_after >= topic.copy_lag_bytes);
}

RemoteUsage remote_usage(const Catalog& catalog, const ReplicaView& replica) {
  RemoteUsage usage;
  for_each_part(catalog, replica, [&usage](const SegmentPart&, std::int64_t bytes) {
    ++usage.segments;
    usage.bytes += bytes;
    return true;
  });
  return usage;
}

std::int64_t total_size(const Catalog& catalog, const ReplicaView& replica,
                        std::span<const log::SegmentAge> local_segments) {
  const Offset uploaded_end = catalog.covered_end(replica.local_start, replica);
  std::int64_t total = 0;
  for_each_part(catalog, replica, [&](const SegmentPart& part, std::int64_t bytes) {
    if (part.segment.start >= uploaded_end) return false;
    total += bytes;
    return part.next < uploaded_end;
  });
  for (const log::SegmentAge& local : local_segments) {
    if (local.base_offset >= uploaded_end) total += local.size;
  }
  return total;
}

Offset retained_start(const Catalog& catalog, const ReplicaView& replica, std::int64_t total_bytes,
                      const log::RetentionLimits& limits, std::int64_t now_ms) {
  Offset start = replica.log_start;
  for_each_part(catalog, replica, [&](const SegmentPart& part, std::int64_t bytes) {
    if (part.segment.start > start && !MUTANT("U19")) return false;
    const bool is_old =
        limits.retention_ms >= 0 && part.segment.max_timestamp < now_ms - limits.retention_ms;
    const bool is_excess =
        limits.retention_bytes >= 0 && total_bytes - bytes >= limits.retention_bytes;
    if (!is_old && !is_excess) return false;
    total_bytes -= bytes;
    start = part.next;
    return true;
  });
  return start;
}

/// Local retention keeps the leader epochs, and every move of the log start truncates them.
Offset proven_start(const Catalog& catalog, const ReplicaView& replica) {
  const std::optional<log::EpochEntry> first_epoch = replica.epochs.earliest();
  Offset proven =
      std::max(catalog.deleted_end(), first_epoch ? first_epoch->start_offset : Offset(0));
  if (MUTANT("U20")) proven = replica.local_start;
  const Offset unexpired = std::max(replica.log_start, catalog.expired_end(replica));
  const Offset readable = catalog.first_readable(unexpired, replica);
  if (readable != no_offset) proven = std::min(proven, readable);
  return clamp_value(proven, replica.log_start, replica.local_start);
}

LogStart next_log_start(const Catalog& catalog, ReplicaView replica,
                        std::span<const log::SegmentAge> local_segments,
                        const log::RetentionLimits& limits, std::int64_t now_ms) {
  using enum LogStart::Reason;
  const Offset known = std::exchange(replica.log_start, proven_start(catalog, replica));
  const std::int64_t bytes =
      limits.retention_bytes < 0 ? 0 : total_size(catalog, replica, local_segments);
  const Offset retained = retained_start(catalog, replica, bytes, limits, now_ms);
  ASSERT(retained >= replica.log_start && replica.log_start >= known, "the log start never falls");
  LogStart next{retained, replica.log_start > known ? earlier_deletion : unchanged};
  if (retained > replica.log_start) next.reason = retention;
  for_each_part(catalog, replica, [&](const SegmentPart& part, std::int64_t) {
    if (part.next > retained) next.timestamp = part.segment.max_timestamp;
    return part.next <= retained;
  });
  return next;
}

std::string_view to_string(LogStart::Reason reason) {
  constexpr std::array names{"none", "an earlier deletion", "retention"};
  return names[std::to_underlying(reason)];
}

OffsetRange unlisted_records(const Catalog& catalog, const ReplicaView& replica) {
  const Offset from = catalog.first_unlisted(proven_start(catalog, replica), replica.local_start);
  if (from == replica.local_start) return {};
  const Offset to = catalog.first_readable(from, replica);
  return {from, to == no_offset ? replica.local_start : std::min(to, replica.local_start)};
}

std::string_view to_string(DeletionReason reason) {
  constexpr std::array names{"below the log start", "replaced by a verified upload",
                             "tiered storage was disabled", "the topic was deleted",
                             "the deletion had begun"};
  return names[std::to_underlying(reason)];
}

std::optional<DeletionReason> deletion_reason(const RemoteSegment& segment, const Catalog& catalog,
                                              const ReplicaView& replica, Tiering tiering) {
  using enum DeletionReason;
  if (segment.state == SegmentState::delete_started) return begun;
  if (tiering == Tiering::disabled) return tiering_disabled;
  if (segment.next <= replica.log_start) return below_log_start;
  const bool is_upload = segment.state == SegmentState::copy_started;
  if (is_upload && is_replaced(segment, catalog, replica) && !MUTANT("U7")) return replaced;
  return std::nullopt;
}

std::vector<RemoteSegment> obsolete_segments(const Catalog& catalog, const ReplicaView& replica) {
  std::vector<RemoteSegment> obsolete;
  for (const RemoteSegment& one : catalog.segments()) {
    if (deletion_reason(one, catalog, replica, Tiering::enabled)) obsolete.push_back(one);
  }
  return obsolete;
}

/// `cairn log rescue` skips a billion offsets, and may have lost topics.
bool proves_deletion(Offset present_at, Offset absent_at) {
  constexpr std::int64_t longest_history = 500'000'000;
  return present_at <= absent_at && (absent_at - present_at < longest_history || MUTANT("U21"));
}

}  // namespace cairn::tiering
