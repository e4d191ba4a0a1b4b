// SPDX-License-Identifier: Apache-2.0
// Tells a missing segment from one that retention or compaction removed. Pure: storage reads the
// files that are the evidence.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string_view>

#include <cairn/base/bytes.hpp>
#include <cairn/base/ids.hpp>

namespace cairn::log {

inline constexpr std::string_view segment_list_name = "cairn-segments";

/// The closed segments of a compacted log. Its file has a CRC-32C, the clean point, and the base
/// offset and size of each segment, all big-endian.
struct SegmentList {
  Offset clean_point = no_offset;
  std::map<Offset, std::uint64_t> sizes;  // by base offset

  bool operator==(const SegmentList&) const = default;
};

Bytes encode_segment_list(const SegmentList& list);
/// Nothing if the file is corrupt or incomplete.
std::optional<SegmentList> decode_segment_list(BytesView file);
/// Whether no cleaner has run since `recorded` was written. Kafka and earlier releases compact a
/// log without updating its list.
bool is_current(const SegmentList& recorded, const SegmentList& found);
/// Whether `recorded` has segments from `base` up to `next` that are now missing or have changed.
bool lists_more(const SegmentList& recorded, const SegmentList& found, Offset base, Offset next);

/// What a start finds below the first segment of a log.
struct StartEvidence {
  Offset first_base;
  Offset checkpointed{0};                  // 0 if the checkpoint has no entry
  std::optional<Offset> first_epoch = {};  // where the leader epoch checkpoint begins
  std::optional<Offset> orphan = {};       // the lowest index file without a segment
  std::set<Offset> deleted = {};           // segments that were renamed to .deleted
  bool clean_shutdown = false;
  Offset inner_start = no_offset;  // the last log start offset that lay inside a segment
};

/// The offset from which the first segments are missing. Nothing if their deletion was recorded.
std::optional<Offset> missing_start(const StartEvidence& found);

}  // namespace cairn::log
