// SPDX-License-Identifier: Apache-2.0
// Reads bounded stretches of records with plain Fetch requests, without a consumer's state. It
// reads uncommitted, and leaves out transaction markers. Used for the age of unread records and by
// the console's record browser. Owner: the caller.
#pragma once

#include <functional>

#include <cairn/client/cluster.hpp>
#include <cairn/record/record.hpp>

namespace cairn::survey {

struct FetchLimits {
  std::int32_t partition_bytes = 1 << 20;  // the first batch of a response may exceed both
  std::int32_t total_bytes = 4 << 20;
  std::chrono::milliseconds wait{0};  // for records, if there are none
  client::Channel channel = client::Channel::data;
};

struct FetchedLog {
  TopicPartition partition;
  Offset from = no_offset;
  ErrorCode error = ErrorCode::none;
  Offset start = no_offset, end = no_offset;
  BytesView batches = {};
  std::shared_ptr<const void> frame = {};  // keeps `batches` alive
};

runtime::Task<Result<std::vector<FetchedLog>>> fetch_logs(client::Cluster& cluster, BrokerId leader,
                                                          std::map<TopicPartition, Offset> from,
                                                          FetchLimits limits, Instant deadline);

struct Scanned {
  Offset next = no_offset;   // the first offset that was not visited
  std::string problem = {};  // why a batch before `next` was skipped
};

/// Visits the records from `log.from` on, until `visit` returns false or `budget` bytes have been
/// decompressed. It reduces the budget.
Scanned scan(const FetchedLog& log, std::size_t& budget,
             const std::function<bool(const record::RecordView&)>& visit);

}  // namespace cairn::survey
