// SPDX-License-Identifier: Apache-2.0
// Replaces a log's files: a cleaned segment replaces its source segments, or a copy in another log
// directory replaces the whole log.
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/storage/partition_log.hpp>
#include <cairn/storage/removed_records.hpp>

#include "recovery/loss_marker.hpp"
#include "segment.hpp"

namespace cairn::storage {

// ---- cleaning ----

runtime::Task<Result<LogFiles::Producers>> PartitionLog::keep_producers_at(Offset at,
                                                                           Condition unchanged) {
  CO_TRY(auto producers, co_await files_.producers_at(at));
  const auto turn = co_await writer_.begin();
  CO_TRY(unchanged());
  CO_TRY(co_await files_.settle_producers(producers, at));
  co_return producers;
}

runtime::Task<Result<>> PartitionLog::replace_segments(LogFiles::Segments group,
                                                       std::shared_ptr<Segment> cleaned,
                                                       Condition unchanged, Step rename) {
  // Before the writer's turn, so that appends go on: these segments get no further records.
  if (!MUTANT("J10")) {
    CO_TRY(co_await journal_.release_rolled());
  }
  const auto turn = co_await writer_.begin();
  CO_TRY(unchanged());
  const LogFiles::Segments& segments = files_.segments();
  const auto first = std::ranges::find(segments, group.front());
  const auto left = static_cast<std::size_t>(segments.end() - first);
  if (left <= group.size() || !std::equal(group.begin(), group.end(), first)) {
    co_return fail(ErrorCode::offset_not_available, "the segments were deleted during compaction");
  }
  const Result<> renamed = co_await rename();
  if (!renamed) co_return poison(renamed.error(), "swapping in a cleaned segment");
  cleaned->created_ms = group.front()->created_ms;
  cleaned->jitter_ms = group.front()->jitter_ms;
  cleaned->entry_synced = true;
  cleaned->drop_written_indexes();
  co_await files_.replace(std::move(group), std::move(cleaned));
  co_return Result<>();
}

// ---- a move to another log directory ----

runtime::Task<Result<>> PartitionLog::while_standing_still(Step step) {
  const auto turn = co_await writer_.begin();
  if (!MUTANT("J11")) {
    CO_TRY(co_await journal_.release());
  }
  while (flushing_) {
    if (!co_await flush_ended_.wait()) break;
  }
  CO_TRY(usable());
  if (flushing_) co_return fail(ErrorCode::request_timed_out, "cancelled");
  flushing_ = true;
  const Result<> done = co_await step();
  flushing_ = false;
  flush_ended_.set();
  co_return done;
}

runtime::Task<Result<>> PartitionLog::become_copy_of(const PartitionLog& original) {
  // The original takes these files over, so no release of the copy's space may trim them later.
  if (!co_await keep_headroom(0)) co_return fail(ErrorCode::kafka_storage_error, "trimming failed");
  environment_.preallocations.remove(*this);
  set_high_watermark(original.high_watermark());
  if (log_start_ < original.log_start()) set_log_start(original.log_start());
  epochs_.replace(original.epochs());  // an epoch without batches is not in the copy
  if (damage().loss()) {               // of the copy alone, or from an earlier attempt
    CO_TRY(co_await clear_loss());
  }
  if (const auto loss = original.damage().loss()) {
    CO_TRY(co_await write_loss_marker(environment_.disk, files_.directory(), *loss));
    damage().set_loss(loss);
  }
  CO_TRY(co_await copy_removal_markers(original, *this));
  CO_TRY(co_await flush());
  co_return co_await make_names_durable();
}

void PartitionLog::adopt(PartitionLog& copy, std::string directory) {
  files_.adopt(copy.files_, std::move(directory));
  environment_.preallocations.remove(*this);
  health_ = copy.health_;
  recovery_point_.set_flushed(log_end_);
  journal_.restart();
  note_checkpointed(copy.recovery_point_.checkpointed());  // a truncation must lower it first
  durable_ = {.directory = true, .partition_metadata = true};
  epochs_.note_saved();
  settlement_ = Settlement::behind;
  spill_due_ = true;
  ++generation_;
  copy.closed_ = true;
}

runtime::Task<Result<bool>> PartitionLog::relocate(DirectoryHealth& to) {
  const auto turn = co_await writer_.begin();
  CO_TRY(usable());
  if (!on_disk_) health_ = &to;
  co_return !on_disk_;
}

}  // namespace cairn::storage
