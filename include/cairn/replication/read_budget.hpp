// SPDX-License-Identifier: Apache-2.0
// Divides the max_bytes of one request among its partitions, whichever shards own them. The result
// is that of reading them one by one in order of rank: only the first batch of the response may
// exceed a limit, and one partition may take the whole budget. Reads that are sure to fit together
// form one round, so that shards read in parallel. Pure. Owner: the request.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace cairn::replication {

/// A partition's place in the order of a session. Lower ranks are read first.
struct ReadRank {
  std::uint64_t request = 0;  // that added the partition or last returned records from it
  std::uint64_t position = 0;

  auto operator<=>(const ReadRank&) const = default;
};

/// A partition that has bytes to read.
struct ReadOffer {
  ReadRank rank;
  std::size_t source = 0;       // the ReadSource that offers it
  std::size_t index = 0;        // how the source finds it
  std::uint64_t available = 0;  // an estimate that is never too low
  std::size_t limit = 0;        // the request's limit for the partition
  std::int64_t records = 0;     // that a ShareFetch could acquire
};

struct PlannedRead {
  std::size_t source = 0;
  std::size_t index = 0;
  std::size_t position = 0;  // among the reads of the request
  std::size_t max_bytes = 0;
  bool is_first = false;         // returns one batch even if it exceeds max_bytes
  std::size_t bytes = 0;         // set by the source
  std::int64_t max_records = 0;  // of a ShareFetch
};

struct ReadRound {
  std::vector<PlannedRead> reads;
  std::size_t expected_bytes = 0;
  bool is_last = false;
  /// In the last round: what each source may read of data that has arrived since its offers.
  std::size_t spare = 0;
};

/// Divides `max_records` among the offers in order of rank, and removes those that get none.
void limit_records(std::vector<ReadOffer>& offers, std::int64_t max_records);

class ReadBudget {
 public:
  /// After this many reads that found no batch small enough, the response counts as full.
  static constexpr int most_misses = 8;

  ReadBudget(std::vector<ReadOffer> offers, std::size_t sources);

  /// `max_bytes` is the limit of the whole response; it may change between rounds. REQUIRES:
  /// spend() was called for every read of the previous round, which was not the last.
  ReadRound next_round(std::size_t max_bytes);
  void spend(const PlannedRead& read);
  std::size_t spent() const { return spent_; }

 private:
  bool all_fit(std::size_t max_bytes) const;
  void plan(ReadRound& round, std::size_t max_bytes);
  void share_out(ReadRound& round, std::size_t left) const;

  std::vector<ReadOffer> offers_;
  std::size_t sources_;
  std::size_t next_ = 0;  // offers before it are planned
  std::size_t spent_ = 0;
  int misses_ = 0;
};

}  // namespace cairn::replication
