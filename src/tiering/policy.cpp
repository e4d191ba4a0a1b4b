// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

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

Offset retained_start(const Catalog& catalog, const ReplicaView& replica, std::int64_t total_bytes,
                      const log::RetentionLimits& limits, std::int64_t now_ms) {
  Offset start = replica.log_start;
  for_each_part(catalog, replica, [&](const SegmentPart& part, std::int64_t bytes) {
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

Offset proven_start(const Catalog& catalog, const ReplicaView& replica) {
  const Offset readable = catalog.first_readable(replica.log_start, replica);
  const Offset first = readable == no_offset ? catalog.deleted_end() : readable;
  return std::clamp(first, replica.log_start, replica.local_start);
}

std::vector<RemoteSegment> obsolete_segments(const Catalog& catalog, const ReplicaView& replica) {
  std::vector<RemoteSegment> obsolete;
  for (const RemoteSegment& one : catalog.segments()) {
    const bool is_upload = one.state == SegmentState::copy_started;
    if (one.next <= replica.log_start || one.state == SegmentState::delete_started ||
        (is_upload && is_replaced(one, catalog, replica) && !MUTANT("U7")))
      obsolete.push_back(one);
  }
  return obsolete;
}

}  // namespace cairn::tiering
