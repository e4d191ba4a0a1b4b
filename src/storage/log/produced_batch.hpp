// SPDX-License-Identifier: Apache-2.0
// The work on a client's batch that can take long: decompressing it for its validation, and
// rewriting it. Invariant: neither keeps the shard from other requests for more than a few
// milliseconds. Owner: the append, in its frame.
#pragma once

#include <cairn/record/validation.hpp>
#include <cairn/storage/environment.hpp>

namespace cairn::storage {

inline bool stamps_append_time(const record::ProduceRules& rules) {
  return rules.timestamp_type == record::TimestampType::log_append_time;
}

/// record::validate_records() for a compressed batch.
runtime::Task<Result<record::Produced>> validate_compressed(
    Environment& environment, record::BatchView batch, const record::ProduceRules& rules,
    std::vector<record::RecordError>* errors);

/// For a batch that must be recompressed or renumbered. `level` is that of the topic's codec.
runtime::Task<Result<Bytes>> rewrite_produced(Environment& environment, record::Produced produced,
                                              const record::ProduceRules& rules, int level);

}  // namespace cairn::storage
