// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/replication/read_budget.hpp>

namespace cairn::replication {
namespace {

std::size_t bytes_wanted(const ReadOffer& offer) {
  return std::min<std::uint64_t>(offer.available, offer.limit);
}

}  // namespace

void limit_records(std::vector<ReadOffer>& offers, std::int64_t max_records) {
  std::ranges::sort(offers, {}, &ReadOffer::rank);
  for (ReadOffer& offer : offers) {
    offer.records = std::min(offer.records, max_records);
    max_records -= offer.records;
  }
  std::erase_if(offers, [](const ReadOffer& offer) { return offer.records <= 0; });
}

ReadBudget::ReadBudget(std::vector<ReadOffer> offers, std::size_t sources)
    : offers_(std::move(offers)), sources_(sources) {
  std::ranges::sort(offers_, {}, &ReadOffer::rank);
}

ReadRound ReadBudget::next_round(std::size_t max_bytes) {
  ReadRound round;
  std::size_t left = max_bytes - std::min(spent_, max_bytes);
  if (spent_ > 0 && (left == 0 || misses_ >= most_misses)) return {.reads = {}, .is_last = true};

  // A read goes alone if its size decides what the others may take: a first batch that may be
  // oversized, or a partition that has more than is left.
  const bool may_be_oversized = spent_ == 0 && (next_ > 0 || !all_fit(left));
  if (next_ < offers_.size() && (may_be_oversized || bytes_wanted(offers_[next_]) > left)) {
    plan(round, std::min(left, offers_[next_].limit));
    round.is_last = next_ == offers_.size();
    return round;
  }
  while (next_ < offers_.size() && bytes_wanted(offers_[next_]) <= left) {
    left -= bytes_wanted(offers_[next_]);
    plan(round, bytes_wanted(offers_[next_]));
  }
  round.is_last = next_ == offers_.size();
  if (round.is_last) share_out(round, left);
  return round;
}

void ReadBudget::spend(const PlannedRead& read) {
  if (read.bytes == 0 && spent_ > 0 && read.max_bytes < bytes_wanted(offers_[read.position])) {
    ++misses_;
  }
  spent_ += read.bytes;
}

bool ReadBudget::all_fit(std::size_t max_bytes) const {
  std::uint64_t sum = 0;
  for (const ReadOffer& offer : offers_) {
    if (offer.available > offer.limit) return false;
    sum += offer.available;
  }
  return sum <= max_bytes;
}

void ReadBudget::plan(ReadRound& round, std::size_t max_bytes) {
  const ReadOffer& offer = offers_[next_];
  round.expected_bytes += std::min(max_bytes, bytes_wanted(offer));
  round.reads.push_back({.source = offer.source,
                         .index = offer.index,
                         .position = next_++,
                         .max_bytes = max_bytes,
                         .is_first = spent_ == 0 && round.reads.empty(),
                         .max_records = offer.records});
}

/// Logs grow while the reads are on their way, so the unused budget is shared among them.
void ReadBudget::share_out(ReadRound& round, std::size_t left) const {
  round.spare = left / (round.reads.size() + sources_);
  for (PlannedRead& read : round.reads) {
    read.max_bytes = std::min(read.max_bytes + round.spare, offers_[read.position].limit);
  }
}

}  // namespace cairn::replication
