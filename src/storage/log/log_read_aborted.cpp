// SPDX-License-Identifier: Apache-2.0
// Finds the aborted transactions of a range of offsets. A transaction index has no checksum, so an
// entry from its file is compared with the batches that it names before its first use.
#include <algorithm>

#include <cairn/record/control.hpp>

#include "log_reader.hpp"

namespace cairn::storage {

namespace {

enum class NamedBatch : std::uint8_t { first, marker };

/// Whether the log shows that the entry is wrong. A batch that is lost or cannot be read proves
/// nothing.
runtime::Task<bool> contradicts_entry(PartitionLog& log, log::AbortedTransaction entry,
                                      NamedBatch which) {
  const Offset offset = which == NamedBatch::first ? entry.first_offset : entry.last_offset;
  if (offset >= log.log_end()) co_return true;
  const LogRead request{.offset = offset, .max_bytes = 1, .bound = ReadBound::log_end};
  const auto slice = co_await log.read(request);
  if (!slice) co_return false;
  const auto batch = record::BatchIterator(slice->records.view()).next();
  if (!batch || batch->base_offset() > offset) {
    co_return !log.files().may_have_gaps() && !log.damage().range_at(offset);
  }
  const bool is_own = batch->is_transactional() && batch->producer_id() == entry.producer_id;
  if (!is_own || batch->base_offset() != offset) co_return true;
  if (which == NamedBatch::first) co_return false;
  const auto marker = record::parse_marker_batch(*batch);
  co_return (!marker || marker->type != record::ControlType::abort);
}

/// Checks the entries that a read of [from, upper_bound) gets. False if one is corrupt.
runtime::Task<bool> check_aborted(PartitionLog& log, std::shared_ptr<SegmentIndexes> indexes,
                                  Offset from, Offset upper_bound) {
  std::vector<bool>& unchecked = indexes->aborted_unchecked;
  const std::vector<log::AbortedTransaction>& entries = indexes->aborted;
  const auto first =
      std::ranges::lower_bound(entries, from, {}, &log::AbortedTransaction::last_offset);
  for (auto i = static_cast<std::size_t>(first - entries.begin());
       i < std::min(entries.size(), unchecked.size()); ++i) {
    const log::AbortedTransaction entry = entries[i];
    if (unchecked[i] && entry.first_offset < upper_bound) {
      for (const NamedBatch which : {NamedBatch::first, NamedBatch::marker}) {
        if (co_await contradicts_entry(log, entry, which)) co_return false;
      }
      if (i < unchecked.size()) unchecked[i] = false;
    }
    if (entry.last_stable_offset >= upper_bound) break;
  }
  co_return true;
}

/// For a segment that has lost both its batches and its aborts. The outcome of a transaction that
/// was open at its start is unknown, so a read below `upper_bound` must not include one.
runtime::Task<Result<>> require_no_open_transaction(LogFiles& files, Offset base,
                                                    Offset upper_bound) {
  CO_TRY(const auto producers, co_await files.producers_at(base));
  for (const log::ProducerEntry& producer : producers) {
    if (producer.transaction_first_offset.value_or(upper_bound) >= upper_bound) continue;
    co_return fail(ErrorCode::corrupt_message, "the outcome of a transaction is in a lost segment");
  }
  co_return Result<>();
}

}  // namespace

runtime::Task<Result<std::vector<log::AbortedTransaction>>> LogReader::aborted(Offset from,
                                                                               Offset upper_bound) {
  std::vector<log::AbortedTransaction> all;
  const std::vector<std::shared_ptr<Segment>> segments = files_.segments();
  for (std::size_t i = files_.index_of(from); i < segments.size(); ++i) {
    const Segment& segment = *segments[i];
    const SegmentIndexes* in_memory = segment.indexes_in_memory();
    const bool has_entries =
        segment.has_transaction_index || (in_memory && !in_memory->aborted.empty());
    if (!has_entries && !segment.transactions_lost) continue;
    CO_TRY(auto indexes, co_await segments[i]->indexes(files_.directory()));
    const bool is_valid = co_await check_aborted(log_, indexes, from, upper_bound);
    if (!is_valid) segments[i]->transactions_lost = true;
    if (segment.transactions_lost && segment.size == 0 && segment.rolled) {
      if (segment.base_offset > from) {
        CO_TRY(co_await require_no_open_transaction(files_, segment.base_offset, upper_bound));
      }
      continue;
    }
    if (segment.transactions_lost) {
      CO_TRY(co_await files_.rebuild_aborted(segments[i]));
      CO_TRY(indexes, co_await segments[i]->indexes(files_.directory()));
    }
    const auto found = log::collect_aborted(indexes->aborted, from, upper_bound);
    all.insert(all.end(), found.transactions.begin(), found.transactions.end());
    if (found.complete) break;
  }
  std::ranges::sort(all, {}, [](const log::AbortedTransaction& transaction) {
    return std::pair(transaction.first_offset, transaction.last_offset);
  });
  co_return all;
}

}  // namespace cairn::storage
