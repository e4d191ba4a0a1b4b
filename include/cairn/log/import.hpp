// SPDX-License-Identifier: Apache-2.0
// Which batches of a restore a leader appends (ADR 0021). They have their offsets already, so a
// repeated request appends nothing twice. Pure.
#pragma once

#include <vector>

#include <cairn/base/bytes.hpp>
#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>
#include <cairn/log/rules.hpp>

namespace cairn::log {

/// The most offsets that the batches of one request may span, so that one segment holds them.
inline constexpr std::int64_t most_imported_offsets = INT32_MAX;

/// The position in `batches` of the one that begins at the log end; their size if the log has all.
/// invalid_record: a batch has a producer, does not follow the previous one, or is a control batch
/// other than a commit marker.
/// offset_out_of_range: they would leave a gap, or one contains the log end.
Result<std::size_t> first_to_import(BytesView batches, Offset log_end);

/// The sizes of the appends into which a leader divides imported batches, so that its segments roll
/// where they did on the source. A compacted log gets only the last of those rolls, because the
/// source's cleaner has merged the earlier segments. REQUIRES: first_to_import() accepts them.
std::vector<std::size_t> import_parts(BytesView batches, ActiveSegment active,
                                      const RollLimits& limits, bool is_compacted);

/// Whether an imported segment must not roll by time. The source still had its long expired
/// records, so they shared a segment with later ones, whose first batch the backup may lack.
bool joins_later_records(std::int64_t largest_timestamp, std::int64_t retention_ms,
                         std::int64_t now_ms);

}  // namespace cairn::log
