// SPDX-License-Identifier: Apache-2.0
// A search by time skips records without a timestamp, so a trim by time would delete new ones. Such
// a record counts as old only if an old record follows it. Owner: `cairn topic trim`.
#pragma once

#include <cairn/client/consumer.hpp>

namespace cairn::cli {

struct OffsetRange {
  Offset from, to;
};

/// For each range that ends with records without a timestamp, the offset of the first of those. It
/// reads backwards from the end, up to a record that has one.
runtime::Task<Result<std::map<TopicPartition, Offset>>> find_undated_ends(
    client::Consumer& consumer, std::map<TopicPartition, OffsetRange> ranges);

}  // namespace cairn::cli
