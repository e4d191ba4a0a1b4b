// SPDX-License-Identifier: Apache-2.0
// When a local segment is uploaded, where retention moves the log start of a tiered partition, and
// which remote segments are deleted. Invariant: a segment that is or may become readable is deleted
// only below the log start, or where others hold its records. Pure.
#pragma once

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

/// The log start after retention.ms and retention.bytes. `total_bytes` covers both tiers.
Offset retained_start(const Catalog& catalog, const ReplicaView& replica, std::int64_t total_bytes,
                      const log::RetentionLimits& limits, std::int64_t now_ms);

/// Where the records begin, if deletions prove that the replica's log start is too low: it may have
/// crashed before its checkpoint, or not have heard from the previous leader. This also holds for a
/// catalog that lacks the latest events.
Offset proven_start(const Catalog& catalog, const ReplicaView& replica);

/// Oldest first: segments below the log start, unfinished deletions, and unfinished uploads that
/// others have replaced.
std::vector<RemoteSegment> obsolete_segments(const Catalog& catalog, const ReplicaView& replica);

}  // namespace cairn::tiering
