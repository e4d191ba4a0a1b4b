// SPDX-License-Identifier: Apache-2.0
// The file has the layout of a SegmentList, with the count and the CRC in the place of a size.
#include "transaction_index_sums.hpp"

#include <algorithm>

#include <cairn/base/crc32c.hpp>
#include <cairn/log/missing_segments.hpp>

#include "segment.hpp"

namespace cairn::storage {

TransactionIndexSum TransactionIndexSum::of(std::span<const log::AbortedTransaction> aborted) {
  return {static_cast<std::uint32_t>(aborted.size()),
          crc32c(log::encode_transaction_index(aborted))};
}

bool TransactionIndexSum::is_prefix_of(std::span<const log::AbortedTransaction> aborted) const {
  return entries <= aborted.size() && of(aborted.first(entries)) == *this;
}

runtime::Task<Result<TransactionIndexSums>> read_transaction_index_sums(runtime::Disk& disk,
                                                                        const LogFiles& files) {
  std::string name = files.path(transaction_index_sums_name);
  CO_TRY(const Bytes content, co_await runtime::read_file(disk, std::move(name)));
  const log::SegmentList list = log::decode_segment_list(content).value_or(log::SegmentList());
  TransactionIndexSums sums;
  for (const auto& [base, both] : list.sizes) {
    sums[base] = {static_cast<std::uint32_t>(both >> 32), static_cast<std::uint32_t>(both)};
  }
  co_return sums;
}

void assign_transaction_index_sums(const LogFiles& files, const TransactionIndexSums& sums) {
  for (const auto& segment : files.segments()) {
    const auto row = sums.find(segment->base_offset);
    if (row == sums.end()) continue;
    segment->aborted_sum.listed = row->second;
    // The cleaner may have emptied a segment since the list was written.
    if (segment->size == 0 && !segment->damage.is_placeholder) continue;
    segment->aborted_sum.expected = row->second;
    if (!segment->has_transaction_index) segment->transactions_lost = true;
  }
}

runtime::Task<Result<>> write_transaction_index_sums(runtime::Disk& disk, const LogFiles& files) {
  std::vector<std::pair<std::shared_ptr<Segment>, TransactionIndexSum>> sums;
  log::SegmentList list;
  for (const auto& segment : files.segments()) {
    const TransactionIndexSum sum = segment->aborted_sum.expected;
    sums.emplace_back(segment, sum);
    if (sum.entries > 0)
      list.sizes[segment->base_offset] = std::uint64_t{sum.entries} << 32 | sum.crc;
  }
  std::string name = files.path(transaction_index_sums_name);
  Bytes content = log::encode_segment_list(list);
  const Result<> written =
      co_await runtime::write_file(disk, std::move(name), std::move(content), Durability::written);
  if (!written) co_return runtime::is_no_space(written.error()) ? Result<>() : written;
  for (const auto& [segment, sum] : sums) segment->aborted_sum.listed = sum;
  co_return Result<>();
}

runtime::Task<Result<>> update_transaction_index_sums(runtime::Disk& disk, const LogFiles& files) {
  const auto is_listed = [](const auto& segment) {
    return segment->aborted_sum.expected == segment->aborted_sum.listed;
  };
  if (std::ranges::all_of(files.segments(), is_listed)) co_return Result<>();
  co_return co_await write_transaction_index_sums(disk, files);
}

}  // namespace cairn::storage
