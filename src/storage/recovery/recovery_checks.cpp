// SPDX-License-Identifier: Apache-2.0
#include "recovery_checks.hpp"

#include <algorithm>
#include <array>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>

#include "loss_marker.hpp"

namespace cairn::storage {

bool is_or_was_compacted(const OpenLog& request) {
  return request.options->cleaning.compact || request.clean_point;
}

void read_loss_marker(const std::set<std::string, std::less<>>& names, LogDamage& damage) {
  for (const std::string& name : names) {
    if (const auto loss = parse_loss_marker(name)) damage.set_loss(std::max(loss, damage.loss()));
  }
}

runtime::Task<Result<>> mark_loss(runtime::Disk& disk, const OpenLog& request, LogFiles& files) {
  const bool is_metadata = request.partition.topic == log::metadata_topic_name;
  if (is_metadata || request.only_copy || MUTANT("D8")) co_return Result<>();
  if (files.damage().loss() >= request.high_watermark) co_return Result<>();
  const Result<> written =
      co_await write_loss_marker(disk, files.directory(), request.high_watermark);
  if (!written && !runtime::is_no_space(written.error())) co_return written;
  // Without the file, a restart still leaves the replica unproven.
  if (!written) logging::warn("no space for the loss marker: partition={}", request.partition);
  files.damage().set_loss(request.high_watermark);
  co_return Result<>();
}

bool needs_placement_check(const OpenLog& request, const ScannedBatch& scanned) {
  if (request.partition.topic == log::metadata_topic_name) return false;
  return scanned.batch.leader_epoch() > scanned.previous_epoch ||
         (scanned.batch.base_offset() > scanned.expected && !is_or_was_compacted(request));
}

runtime::Task<Result<bool>> is_misplaced(const OpenLog& request, const log::EpochCache& saved,
                                         runtime::File& file, ScannedBatch scanned) {
  const record::BatchView& batch = scanned.batch;
  const std::int64_t count = std::int64_t{batch.last_offset_delta()} + 1;
  const bool follows_gap = batch.base_offset() > scanned.expected && !is_or_was_compacted(request);
  if (!follows_gap && saved.epoch_of(batch.last_offset()) == batch.leader_epoch()) co_return false;
  std::array<std::byte, record::batch_header_size> header{};
  CO_TRY(const std::size_t got, co_await file.read_at(scanned.end, header));
  if (got == header.size() && record::batch_size_from_front(header)) {
    const auto next = record::BatchView::trusted(header);
    if (follows_gap) co_return next.base_offset() == scanned.expected + count;
    // Otherwise it is the successor's epoch that is corrupt, or neither.
    const Epoch epoch = next.leader_epoch();
    const bool is_between =
        epoch != no_epoch && epoch >= scanned.previous_epoch && epoch < batch.leader_epoch();
    co_return (is_between && next.base_offset() == batch.next_offset());
  }
  if (request.only_copy) co_return false;
  if (follows_gap && scanned.next_segment != no_offset) {
    co_return scanned.next_segment == scanned.expected + count;
  }
  const Offset flushed = request.recovery_point;
  // A follower sets a clean point before it stores a gap, so only a checkpoint can confirm this
  // one.
  if (follows_gap) co_return std::max(flushed, request.high_watermark) <= scanned.expected + count;
  // A flush saves the epochs of its batches.
  const auto latest = saved.latest();
  const bool is_unsaved = latest && latest->epoch < batch.leader_epoch();
  co_return (is_unsaved && batch.next_offset() <= flushed);
}

}  // namespace cairn::storage
