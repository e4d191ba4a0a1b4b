// SPDX-License-Identifier: Apache-2.0
// When a local segment is uploaded, where the log start of a tiered partition moves, and which
// remote segments are deleted. Invariants: a segment that is or may become readable is deleted only
// below the log start, where others hold its records, or because tiered storage was disabled; the
// log start never passes records because the catalog lacks them. Pure.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include <cairn/config/remote_storage.hpp>
#include <cairn/log/rules.hpp>
#include <cairn/tiering/catalog.hpp>

namespace cairn::tiering {

/// KIP-1241. `bytes_after` counts the newer local segments.
bool is_upload_due(const config::TopicTiering& topic, std::int64_t max_timestamp,
                   std::int64_t bytes_after, std::int64_t now_ms);

/// The remote segments from the log start on. Where they overlap, the records count once.
struct RemoteUsage {
  std::int64_t segments = 0, bytes = 0;
};
RemoteUsage remote_usage(const Catalog& catalog, const ReplicaView& replica);

/// The size of both tiers, in which each record counts once.
std::int64_t total_size(const Catalog& catalog, const ReplicaView& replica,
                        std::span<const log::SegmentAge> local_segments);

/// The log start after retention.ms and retention.bytes. `total_bytes` covers both tiers. Retention
/// stops at unlisted records, whose age is unknown.
Offset retained_start(const Catalog& catalog, const ReplicaView& replica, std::int64_t total_bytes,
                      const log::RetentionLimits& limits, std::int64_t now_ms);

/// Where the records begin, if events or leader epochs prove that the replica's log start is too
/// low: it may have crashed before its checkpoint, or not have heard from the previous leader.
Offset proven_start(const Catalog& catalog, const ReplicaView& replica);

struct LogStart {
  enum class Reason : std::uint8_t { unchanged, earlier_deletion, retention };
  Offset offset{0};
  Reason reason = Reason::unchanged;
  std::int64_t timestamp = no_timestamp;  // the largest of the remote segment at the offset
};
/// Combines proven_start() and retained_start().
LogStart next_log_start(const Catalog& catalog, ReplicaView replica,
                        std::span<const log::SegmentAge> local_segments,
                        const log::RetentionLimits& limits, std::int64_t now_ms);
std::string_view to_string(LogStart::Reason reason);

struct OffsetRange {
  Offset from = no_offset, to = no_offset;
  bool empty() const { return from >= to; }
  bool operator==(const OffsetRange&) const = default;
};
/// The first records that are neither deleted, nor local, nor in a readable segment.
OffsetRange unlisted_records(const Catalog& catalog, const ReplicaView& replica);

enum class DeletionReason : std::uint8_t {
  below_log_start,
  replaced,  // an unfinished upload; the caller verifies the segments that hold its records
  tiering_disabled,
  topic_deleted,
  begun,  // it is unreadable already
};
std::string_view to_string(DeletionReason reason);

enum class Tiering : std::uint8_t { enabled, disabled };
/// Nothing if the segment must stay.
std::optional<DeletionReason> deletion_reason(const RemoteSegment& segment, const Catalog& catalog,
                                              const ReplicaView& replica, Tiering tiering);
/// Those that have a reason while tiered storage is enabled, oldest first.
std::vector<RemoteSegment> obsolete_segments(const Catalog& catalog, const ReplicaView& replica);

/// Whether a topic's absence from the cluster metadata at the offset `absent_at` proves its
/// deletion, if the metadata had it at `present_at`.
bool proves_deletion(Offset present_at, Offset absent_at);

}  // namespace cairn::tiering
