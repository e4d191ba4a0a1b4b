// SPDX-License-Identifier: Apache-2.0
// What a transaction's coordinator said, as an error that the version of a client's request knows.
// No error that a client would repeat becomes one that ends it. Used by the handlers of Produce and
// TxnOffsetCommit.
#pragma once

#include <cstdint>

#include <cairn/base/error_code.hpp>

namespace cairn::broker {

constexpr std::int16_t first_produce_that_adds = 12;

/// In the answer to a Produce. An old client repeats a batch without asking who leads after one
/// error alone: NOT_ENOUGH_REPLICAS.
ErrorCode told_to_producer(ErrorCode error, std::int16_t version);
/// In the answer to a TxnOffsetCommit.
ErrorCode told_to_committer(ErrorCode error, std::int16_t version);

}  // namespace cairn::broker
