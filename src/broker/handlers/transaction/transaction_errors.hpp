// SPDX-License-Identifier: Apache-2.0
// Maps a transaction coordinator's error to one that the client's request version knows. A
// retriable error never becomes a fatal one. Used by the handlers of Produce and TxnOffsetCommit.
#pragma once

#include <cstdint>

#include <cairn/base/error_code.hpp>

namespace cairn::broker {

constexpr std::int16_t first_produce_that_adds = 12;

/// For a Produce response. NOT_ENOUGH_REPLICAS is the only error after which an old client retries
/// a batch without refreshing its metadata.
ErrorCode produce_error_for(ErrorCode error, std::int16_t version);
/// For a TxnOffsetCommit response.
ErrorCode offset_commit_error_for(ErrorCode error, std::int16_t version);

}  // namespace cairn::broker
