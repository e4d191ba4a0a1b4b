// SPDX-License-Identifier: Apache-2.0
#include "cuts.hpp"

#include <algorithm>
#include <limits>
#include <set>

#include <cairn/base/mutant.hpp>
#include <cairn/log/names.hpp>
#include <cairn/log/producer_snapshot.hpp>

#include "log/segment_walk.hpp"

namespace cairn::storage {

using log::FileKind;

namespace {

/// Zeros must not pass for the header of a batch of data.
bool may_be_marker(const record::BatchView& header, std::uint64_t size) {
  if (size > largest_marker_batch_size) return false;
  const bool has_sequence = !header.has_producer() || header.base_sequence() >= 0;
  return header.is_control() || header.record_count() <= 0 || !has_sequence;
}

bool is_at_log_end(const PartitionFindings& found, const Loss& loss) {
  return loss.segment == found.bases.back() && loss.first == loss.next;
}

/// Reads a partition from the last producer snapshot before its first loss.
class OutcomeSearch {
 public:
  OutcomeSearch(Environment& environment, const PartitionFindings& found,
                std::span<const Loss> removed, Offset recovery_point)
      : environment_(environment),
        found_(found),
        removed_(removed),
        recovery_point_(recovery_point) {}

  runtime::Task<Result<std::vector<Ending>>> run();

 private:
  std::string path(Offset base, FileKind kind) const {
    return found_.directory + "/" + log::file_name(base, kind);
  }
  runtime::Task<Result<>> read_side_files();
  runtime::Task<bool> load_snapshot(Offset at);
  runtime::Task<> pass_snapshots(Offset upto);
  runtime::Task<Result<>> walk_segment(Offset base);
  runtime::Task<Result<>> walk_valid(std::shared_ptr<runtime::File> file, Offset base,
                                     std::uint64_t from, std::uint64_t to);
  runtime::Task<Result<Hole>> read_hole(runtime::File& file, Loss loss, std::uint64_t size);
  bool is_removed(Offset base, std::uint64_t position) const;

  Environment& environment_;
  const PartitionFindings& found_;
  std::span<const Loss> removed_;
  Offset recovery_point_;
  std::set<Offset> snapshots_;  // those that are not passed yet
  std::set<Offset> invalid_indexes_;
  TransactionOutcomes outcomes_{std::span<const log::AbortedTransaction>()};
};

runtime::Task<Result<std::vector<Ending>>> OutcomeSearch::run() {
  CO_TRY(co_await read_side_files());
  auto base = std::ranges::find(found_.bases, removed_.front().segment);
  for (;; --base) {
    const bool is_loaded = co_await load_snapshot(*base);
    if (is_loaded || base == found_.bases.begin()) break;
  }
  snapshots_.erase(snapshots_.begin(), snapshots_.upper_bound(*base));
  for (; base != found_.bases.end(); ++base) {
    co_await pass_snapshots(*base);
    if (*base > removed_.back().segment && !outcomes_.has_doubts()) break;
    CO_TRY(co_await walk_segment(*base));
  }
  co_await pass_snapshots(Offset(INT64_MAX));
  co_return outcomes_.finish();
}

/// The index of a missing segment counts too.
runtime::Task<Result<>> OutcomeSearch::read_side_files() {
  CO_TRY(const auto entries, co_await environment_.disk.list(found_.directory));
  std::vector<log::AbortedTransaction> aborted;
  for (const runtime::DirectoryEntry& entry : entries) {
    const auto file = log::parse_file_name(entry.name);
    if (!file || file->state != log::FileState::live) continue;
    if (file->kind == FileKind::producer_snapshot) snapshots_.insert(file->offset);
    if (file->kind != FileKind::transaction_index) continue;
    std::string name = path(file->offset, file->kind);
    const auto content = co_await runtime::read_file(environment_.disk, std::move(name));
    const auto index = log::decode_transaction_index(content.value_or(Bytes()), file->offset);
    if (!content || !index) invalid_indexes_.insert(file->offset);
    if (index) std::ranges::copy(*index, std::back_inserter(aborted));
  }
  outcomes_ = TransactionOutcomes(aborted);
  co_return Result<>();
}

runtime::Task<bool> OutcomeSearch::load_snapshot(Offset at) {
  std::string name = path(at, FileKind::producer_snapshot);
  const auto content = co_await runtime::read_file(environment_.disk, std::move(name));
  if (!content) co_return false;
  const auto producers = log::decode_producer_snapshot(*content);
  if (producers) outcomes_.on_snapshot(*producers);
  co_return producers.has_value();
}

runtime::Task<> OutcomeSearch::pass_snapshots(Offset upto) {
  while (!snapshots_.empty() && *snapshots_.begin() <= upto) {
    const Offset at = snapshots_.extract(snapshots_.begin()).value();
    co_await load_snapshot(at);
  }
}

runtime::Task<Result<>> OutcomeSearch::walk_segment(Offset base) {
  std::string name = path(base, FileKind::segment);
  CO_TRY(const std::shared_ptr<runtime::File> file,
         co_await environment_.disk.open(std::move(name), runtime::OpenMode::read));
  CO_TRY(const std::uint64_t size, co_await file->size());
  std::uint64_t position = 0;
  for (const Loss& loss : found_.losses) {
    if (loss.segment != base) continue;
    CO_TRY(co_await walk_valid(file, base, position, loss.from));
    co_await pass_snapshots(loss.first);
    CO_TRY(Hole hole, co_await read_hole(*file, loss, size));
    // A snapshot from inside the hole does not show how the hole ended.
    const Offset inside = hole.is_tail && !snapshots_.empty() ? *snapshots_.rbegin() : hole.next;
    snapshots_.erase(snapshots_.begin(), snapshots_.lower_bound(inside));
    outcomes_.on_hole(std::move(hole));
    position = loss.to;
  }
  co_return co_await walk_valid(file, base, position, size);
}

runtime::Task<Result<>> OutcomeSearch::walk_valid(std::shared_ptr<runtime::File> file, Offset base,
                                                  std::uint64_t from, std::uint64_t to) {
  if (from >= to) co_return Result<>();
  SegmentWalk walk(environment_, std::move(file), base, from, to);
  bool more = true;
  while (more) {
    while (const auto batch = walk.next()) {
      if (!snapshots_.empty() && *snapshots_.begin() <= batch->base_offset()) {
        co_await pass_snapshots(batch->base_offset());
      }
      outcomes_.on_batch(*batch, is_removed(base, walk.batch_position()));
    }
    CO_TRY(more, co_await walk.fill());
  }
  co_return Result<>();
}

/// Follows the lengths of the corrupt batches, as far as they fit the hole.
runtime::Task<Result<Hole>> OutcomeSearch::read_hole(runtime::File& file, Loss loss,
                                                     std::uint64_t size) {
  Hole hole{.first = loss.first, .next = loss.next, .is_tail = is_at_log_end(found_, loss)};
  if (hole.is_tail) hole.next = loss.segment + std::numeric_limits<std::int32_t>::max();
  const bool has_one_batch = hole.next == hole.first + 1;
  std::uint64_t position = loss.from;
  Offset offset = loss.first;
  while (position + record::batch_header_size <= loss.to && offset < hole.next) {
    Bytes head(std::min<std::uint64_t>(loss.to - position, marker_batch_size));
    CO_TRY(co_await file.read_at(position, head));
    const auto header = record::BatchView::trusted(head);
    const auto stated = record::batch_size_from_front(head);
    const std::uint64_t rest = loss.to - position;
    // No later batch confirms the lengths at the log's end.
    const bool is_plausible = header.base_offset() == offset && header.record_count() > 0;
    if (hole.is_tail && !is_plausible && rest != marker_batch_size) break;
    const std::uint64_t length =
        stated && !has_one_batch ? std::min<std::uint64_t>(*stated, rest) : rest;
    const bool is_suspect = may_be_marker(header, length);
    const bool is_single = is_suspect || has_one_batch;
    const Offset next = offset + 1 + (is_single ? 0 : std::max(header.last_offset_delta(), 0));
    if (is_suspect) hole.suspects.emplace(offset, std::move(head));
    position += length;
    offset = next;
  }
  hole.is_framed =
      position == loss.to && loss.from < loss.to && (hole.is_tail || offset == hole.next);
  // A hole at a segment's end may include missing segments, and their indexes.
  const auto later = std::ranges::upper_bound(found_.bases, loss.segment);
  const Offset end =
      later == found_.bases.end() ? std::max(found_.log_end, loss.first + 1) : *later;
  hole.has_complete_index = end <= recovery_point_ && !invalid_indexes_.contains(loss.segment) &&
                            (loss.to < size || hole.is_framed);
  co_return hole;
}

bool OutcomeSearch::is_removed(Offset base, std::uint64_t position) const {
  return std::ranges::any_of(removed_, [&](const Loss& loss) {
    return loss.segment == base && position >= loss.from && position < loss.to;
  });
}

}  // namespace

runtime::Task<Result<CutPlan>> plan_cuts(Environment& environment, const PartitionFindings& found,
                                         std::vector<Loss> removed, Offset recovery_point) {
  CutPlan plan;
  for (const Loss& loss : removed) plan.cuts.push_back({loss});
  if (removed.empty() || MUTANT("FIX5")) co_return plan;
  OutcomeSearch search(environment, found, removed, recovery_point);
  CO_TRY(std::vector<Ending> endings, co_await search.run());
  for (Ending& ending : endings) {
    const auto behind = std::ranges::upper_bound(removed, ending.offset, {}, &Loss::first);
    if (behind == removed.begin()) {
      plan.unended.push_back(std::move(ending));
      continue;
    }
    SegmentCut& cut = plan.cuts[static_cast<std::size_t>(behind - removed.begin()) - 1];
    if (ending.first >= cut.loss.first) continue;  // the whole transaction is removed
    cut.loss.next = std::max(cut.loss.next, ending.offset + 1);
    cut.endings.push_back(std::move(ending));
  }
  co_return plan;
}

Bytes replacement_for(const SegmentCut& cut) {
  Bytes batches;
  Offset next = cut.loss.first;
  for (const Ending& ending : cut.endings) {
    if (next < ending.offset) {
      append(batches, record::empty_batch(next, ending.offset, cut.loss.epoch));
    }
    Bytes marker = ending.batch;
    record::stamp_base_offset(marker, ending.offset);
    record::stamp_leader_epoch(marker, cut.loss.epoch);
    append(batches, marker);
    next = ending.offset + 1;
  }
  // A segment cannot span more offsets. The gap then looks like one that compaction has left.
  const bool fits = cut.loss.next - cut.loss.segment <= std::numeric_limits<std::int32_t>::max();
  if (next < cut.loss.next && fits) {
    append(batches, record::empty_batch(next, cut.loss.next, cut.loss.epoch));
  }
  return batches;
}

}  // namespace cairn::storage
