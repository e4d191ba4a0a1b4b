// SPDX-License-Identifier: Apache-2.0
#include "recovery_checks.hpp"

#include <algorithm>
#include <array>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/storage/removed_records.hpp>

#include "log/saved_start.hpp"
#include "log/segment_walk.hpp"
#include "loss_marker.hpp"

namespace cairn::storage {

namespace {

/// For a batch that follows a gap. `next_base` is no_offset if it is the last of the log.
bool has_raised_offset(const OpenLog& request, const ScannedBatch& scanned, Offset next_base) {
  const Offset end_without_gap = scanned.expected + scanned.batch.last_offset_delta() + 1;
  if (next_base != no_offset) {
    return next_base >= end_without_gap && next_base < scanned.batch.next_offset();
  }
  if (request.only_copy) return false;
  // A compacted log has gaps, but was never flushed and committed up to an offset inside one.
  if (is_or_was_compacted(request))
    return request.recovery_point == end_without_gap && request.high_watermark == end_without_gap;
  // A follower sets a clean point before it stores a gap, so only a checkpoint can confirm this
  // one.
  return std::max(request.recovery_point, request.high_watermark) <= end_without_gap;
}

/// For a batch that begins an epoch which the checkpoint lacks.
bool has_raised_epoch(const OpenLog& request, const log::EpochCache& saved,
                      const ScannedBatch& scanned, const std::optional<record::BatchView>& next) {
  const record::BatchView& batch = scanned.batch;
  if (next) {
    // Otherwise it is the successor's epoch that is corrupt, or neither.
    const Epoch epoch = next->leader_epoch();
    return next->base_offset() >= batch.next_offset() && epoch != no_epoch &&
           epoch >= scanned.previous_epoch && epoch < batch.leader_epoch();
  }
  // A flush saves the epochs of its batches.
  const auto latest = saved.latest();
  return !request.only_copy && batch.next_offset() <= request.recovery_point && latest &&
         latest->epoch < batch.leader_epoch();
}

/// False if the log is empty, or has a message format without leader epochs.
runtime::Task<Result<bool>> has_leader_epochs(Environment& environment, const LogFiles& files) {
  const auto last = std::ranges::find_if(files.segments().rbegin(), files.segments().rend(),
                                         [](const auto& segment) { return segment->size > 0; });
  if (last == files.segments().rend()) co_return false;
  const std::shared_ptr<Segment> segment = *last;
  CO_TRY(auto file, co_await segment->file(files.directory()));
  SegmentWalk walk(environment, std::move(file), segment->base_offset, 0, segment->size);
  CO_TRY(const auto batch, co_await walk.next_whole());
  co_return (!batch || batch->leader_epoch() != no_epoch);
}

}  // namespace

bool is_or_was_compacted(const OpenLog& request) {
  return request.options->cleaning.compact || request.clean_point;
}

void read_loss_marker(const std::set<std::string, std::less<>>& names, LogDamage& damage) {
  for (const std::string& name : names) {
    if (const auto loss = parse_loss_marker(name)) damage.set_loss(std::max(loss, damage.loss()));
    if (const auto range = parse_removal_marker(name)) damage.removed().ranges.insert(*range);
  }
}

runtime::Task<Result<>> mark_loss(runtime::Disk& disk, const OpenLog& request, LogFiles& files) {
  const bool is_metadata = request.partition.topic == log::metadata_topic_name;
  if (is_metadata || MUTANT("D8")) co_return Result<>();
  if (files.damage().loss() >= request.high_watermark) co_return Result<>();
  if (request.only_copy) {  // no election depends on a marker, but the diagnosis shows the loss
    files.damage().set_loss(request.high_watermark);
    co_return Result<>();
  }
  const Result<> written =
      co_await write_loss_marker(disk, files.directory(), request.high_watermark);
  if (!written && !runtime::is_no_space(written.error())) co_return written;
  // Without the file, a restart still leaves the replica unproven.
  if (!written) logging::warn("no space for the loss marker: partition={}", request.partition);
  files.damage().set_loss(request.high_watermark);
  co_return Result<>();
}

runtime::Task<Result<Offset>> confirmed_start(Environment& environment, const OpenLog& request,
                                              const LogFiles& files,
                                              const std::optional<log::EpochCache>& saved) {
  if ((request.only_copy && MUTANT("X4")) || MUTANT("D13")) co_return request.log_start;
  const Offset first_base = files.first_base();
  Offset confirmed = request.log_start;
  if (const auto first = saved ? saved->earliest() : std::nullopt) {
    // Two files that agree overrule a checkpoint that is outdated, or corrupt.
    if (first->start_offset > std::max(request.log_start, first_base) &&
        !request.options->tiering.is_enabled) {
      CO_TRY(const Offset copy, co_await read_saved_start(environment.disk, files));
      if (copy == first->start_offset) co_return copy;
    }
    // Below the first segment of a tiered log, a start that is too high deletes remote records.
    const bool is_remote = request.options->tiering.is_enabled && request.log_start != first_base;
    confirmed = std::max(first->start_offset, is_remote ? Offset(0) : first_base);
  } else if (!saved && request.log_start > first_base && !MUTANT("SEG8")) {
    CO_TRY(const bool is_file_lost, co_await has_leader_epochs(environment, files));
    CO_TRY(const Offset copy, co_await read_saved_start(environment.disk, files));
    if (is_file_lost) confirmed = std::max(copy, first_base);
  }
  if (request.log_start <= confirmed) co_return request.log_start;
  logging::warn(
      "ignoring a log start offset that the leader epochs do not confirm: partition={} start={} "
      "confirmed={}",
      request.partition, request.log_start, confirmed);
  co_return confirmed;
}

runtime::Task<Result<CleanEnd>> read_clean_end(Environment& environment, const OpenLog& request,
                                               LogFiles& files, const log::EpochCache& epochs,
                                               Offset known_end) {
  const std::shared_ptr<Segment> last = files.segments().back();
  CleanEnd found{.end = last->base_offset, .is_consistent = true};
  if (last->size == 0) {
    found.is_consistent = !last->has_transaction_index || found.end >= known_end;
    co_return found;
  }
  std::optional<log::OffsetPosition> entry;
  if (last->size > request.options->index_interval_bytes) {  // else the index is empty
    CO_TRY(const auto indexes, co_await last->indexes(files.directory()));
    entry = indexes->offsets.last();
  }
  CO_TRY(auto file, co_await last->file(files.directory()));
  SegmentWalk walk(environment, std::move(file), last->base_offset, entry ? entry->position : 0,
                   last->size);
  log::SegmentScan scan(last->base_offset, last->base_offset, no_epoch);
  walk.check_with(scan);  // a damaged offset must not become the log's end
  bool more = true, follows_gap = false, lacks_epoch = false;
  while (more) {
    while (const auto batch = walk.next()) {
      const bool is_indexed = entry && walk.batch_position() == entry->position;
      follows_gap =
          is_indexed ? batch->last_offset() > entry->offset : batch->base_offset() > found.end;
      found.end = batch->next_offset();
      const Epoch epoch = found.epoch = batch->leader_epoch();
      lacks_epoch = epochs.epoch_of(batch->last_offset()).value_or(no_epoch) < epoch;
      found.has_wrong_epoch =
          epoch != no_epoch && epochs.epoch_of(batch->last_offset()).value_or(epoch) != epoch;
    }
    CO_TRY(more, co_await walk.fill());
  }
  if (found.has_wrong_epoch) {
    logging::warn("the leader epoch checkpoint contradicts the last batch: partition={}",
                  request.partition);
  }
  // A clean shutdown records the log's end, so batches behind it show that the marker is stale.
  const bool is_raised = found.end > known_end && (follows_gap || known_end > Offset(0));
  // A follower that reports a wrong last epoch keeps the records that its leader lacks. A scan
  // restores a missing epoch, but would truncate the batches below a raised one.
  const bool misleads_leader = lacks_epoch && !request.only_copy;
  // The indexes of a log that ends early have entries for offsets that new batches will take.
  const bool ends_early = found.end < known_end || (entry && found.end <= entry->offset);
  if (walk.position() != last->size || ends_early || is_raised || misleads_leader) {
    logging::warn("the log is inconsistent with a clean shutdown: partition={}", request.partition);
    found.is_consistent = false;
    co_return found;
  }
  last->drop_written_indexes();
  last->close_file();
  co_return found;
}

runtime::Task<Result<bool>> spans_several_flushes(Environment& environment,
                                                  std::shared_ptr<runtime::File> file,
                                                  const Segment& segment, std::uint64_t position) {
  constexpr std::int64_t longest_flush_ms = 60'000;
  const ScanFrom before{segment.base_offset, segment.base_offset};
  std::optional<std::int64_t> first;
  while (position < segment.size) {
    log::SegmentScan scan(segment.base_offset, segment.base_offset, no_epoch);
    SegmentWalk walk(environment, file, segment.base_offset, position, segment.size);
    walk.check_with(scan);
    CO_TRY(auto batch, co_await walk.next_whole());
    while (batch) {
      if (!first) first = batch->max_timestamp();
      if (batch->max_timestamp() - longest_flush_ms > *first) co_return true;
      CO_TRY(batch, co_await walk.next_whole());
    }
    CO_TRY(position,
           co_await find_sound_batch(environment, file, walk.position() + 1, segment.size, before));
  }
  co_return false;
}

bool needs_placement_check(const OpenLog& request, const ScannedBatch& scanned) {
  if (request.partition.topic == log::metadata_topic_name) return false;
  return scanned.batch.leader_epoch() > scanned.previous_epoch ||
         scanned.batch.base_offset() > scanned.expected;
}

runtime::Task<Result<bool>> is_misplaced(const OpenLog& request, const log::EpochCache& saved,
                                         runtime::File& file, ScannedBatch scanned) {
  const record::BatchView& batch = scanned.batch;
  const bool follows_gap = batch.base_offset() > scanned.expected;
  const bool has_new_epoch = batch.leader_epoch() > scanned.previous_epoch &&
                             saved.epoch_of(batch.last_offset()) != batch.leader_epoch();
  if (!follows_gap && !has_new_epoch) co_return false;
  std::array<std::byte, record::batch_header_size> header{};
  CO_TRY(const std::size_t got, co_await file.read_at(scanned.end, header));
  std::optional<record::BatchView> next;
  if (got == header.size() && record::batch_size_from_front(header)) {
    next = record::BatchView::trusted(header);
  }
  const Offset next_base = next ? next->base_offset() : scanned.next_segment;
  if (follows_gap && has_raised_offset(request, scanned, next_base)) co_return true;
  co_return (has_new_epoch && has_raised_epoch(request, saved, scanned, next));
}

}  // namespace cairn::storage
