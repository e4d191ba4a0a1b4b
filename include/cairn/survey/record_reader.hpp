// SPDX-License-Identifier: Apache-2.0
// Reads bounded stretches of records with plain Fetch requests, without a consumer's state. It
// returns the records of all transactions, and leaves out their markers. Used for the age of unread
// records and by the console's record browser. Owner: the caller.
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
  bool is_probe = false;  // the broker does not count it as a consumer's traffic; needs no `wait`
  bool wants_outcomes = false;  // for TransactionOutcomes
};

struct FetchedLog {
  TopicPartition partition;
  Offset from = no_offset;
  ErrorCode error = ErrorCode::none;
  Offset start = no_offset, end = no_offset;
  BytesView batches = {};
  std::shared_ptr<const void> frame = {};  // keeps `batches` alive
  Offset stable = no_offset;
  std::multimap<ProducerId, Offset> aborted = {};  // first offsets; only with wants_outcomes
};

runtime::Task<Result<std::vector<FetchedLog>>> fetch_logs(client::Cluster& cluster, BrokerId leader,
                                                          std::map<TopicPartition, Offset> from,
                                                          FetchLimits limits, Instant deadline);

/// `unknown`: the transaction lies behind an open one, and its marker was not fetched.
enum class Outcome : std::uint8_t { none, committed, aborted, open, unknown };
std::string_view to_string(Outcome outcome);

/// Whether the records of a fetch belong to transactions, and how those have ended.
class TransactionOutcomes {
 public:
  /// REQUIRES: the log was fetched with wants_outcomes.
  explicit TransactionOutcomes(const FetchedLog& log);
  Outcome of(Offset offset) const;

 private:
  std::map<Offset, Outcome> by_batch_;  // by its last offset
};

struct Scanned {
  Offset next = no_offset;   // the first offset that was not visited
  std::string problem = {};  // why a batch before `next` was skipped
};

/// Visits the records from `log.from` on, until `visit` returns false or `budget` bytes have been
/// decompressed. It reduces the budget.
Scanned scan(const FetchedLog& log, std::size_t& budget,
             const std::function<bool(const record::RecordView&)>& visit);

}  // namespace cairn::survey
