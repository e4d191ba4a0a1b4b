// SPDX-License-Identifier: Apache-2.0
// Which batches of a restore a leader appends (ADR 0021). They have their offsets already, so a
// repeated request appends nothing twice. Pure.
#pragma once

#include <cairn/base/bytes.hpp>
#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>

namespace cairn::log {

/// The most offsets that the batches of one request may span, so that one segment holds them.
inline constexpr std::int64_t most_imported_offsets = INT32_MAX;

/// The position in `batches` of the one that begins at the log end; their size if the log has all.
/// invalid_record: a batch has a producer, is a control batch, or does not follow the previous one.
/// offset_out_of_range: they would leave a gap, or one contains the log end.
Result<std::size_t> first_to_import(BytesView batches, Offset log_end);

}  // namespace cairn::log
