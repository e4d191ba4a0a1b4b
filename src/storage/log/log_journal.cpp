// SPDX-License-Identifier: Apache-2.0
// A log's use of the write-ahead journal. The journal covers only batches of the active segment;
// names, epochs and earlier segments are made durable by an ordinary flush.
#include <cairn/base/mutant.hpp>

#include "journal/journal.hpp"
#include "pending_append.hpp"
#include "segment.hpp"

namespace cairn::storage {
namespace {

log::JournalEntry entry_of(const PartitionLog& log, const JournalUse& use, std::uint64_t size) {
  const Segment& segment = log.files().active();
  return {.topic_id = log.topic_id().value_or(TopicId()),
          .topic = log.partition().topic,
          .partition = log.partition().partition,
          .segment = segment.base_offset,
          .position = segment.size,
          .previous = use.last_batch,
          .size = static_cast<std::uint32_t>(size)};
}

runtime::Task<Result<>> sync_segments(const LogFiles& files, Offset from) {
  const auto first = static_cast<std::ptrdiff_t>(files.index_of(from));
  const LogFiles::Segments dirty(files.segments().begin() + first, files.segments().end());
  for (const auto& segment : dirty) {
    const auto file = co_await segment->file(files.directory());
    const Result<> synced = file ? co_await (*file)->sync() : std::unexpected(file.error());
    if (!synced && !segment->deleted) co_return synced;
  }
  co_return Result<>();
}

}  // namespace

/// The run has been written behind the active segment's size, and is not counted yet.
void PartitionLog::journal_run(const Run& run) {
  JournalUse& use = journal();
  const bool is_anchored = active().size == 0 || use.last_batch.size > 0;
  std::uint64_t record = 0;
  if (health_->journal != nullptr && use.allowed && is_anchored && options().flush_before_ack()) {
    record = health_->journal->add(*this, use.last_record, entry_of(*this, use, run.bytes),
                                   {run.parts.data(), run.parts.size()});
  }
  if (record != 0) use.last_record = record;
  if (record == 0 && !MUTANT("J6")) use.unjournaled_end = run.next_offset;
}

/// Whether everything but the active segment's latest batches survives a crash already.
bool PartitionLog::needs_only_batches() const {
  const Segment& segment = active();
  if (MUTANT("J7")) return true;
  return flushed() >= segment.base_offset && segment.entry_synced &&
         segment.cuts == segment.cuts_synced && durable_.directory && durable_.partition_metadata &&
         !epochs_.is_due();
}

runtime::Task<Result<>> PartitionLog::commit() {
  if (durable() >= log_end_) co_return Result<>();
  if (journal().last_record == 0 || flushed() < journal().unjournaled_end ||
      !needs_only_batches()) {
    co_return co_await flush();
  }
  CO_TRY(usable());
  const Position end{log_end_, active().base_offset, active().size};
  const std::uint64_t generation = generation_;
  if (!co_await health_->journal->wait_durable(journal().last_record)) co_return co_await flush();
  if (generation != generation_ || end.offset <= durable()) co_return Result<>();
  journal().committed = end.offset;
  files_.positions().flushed = end;
  co_return Result<>();
}

runtime::Task<Result<>> PartitionLog::release_journal(std::uint64_t record) {
  if (record == 0) co_return Result<>();
  co_return co_await health_->journal->release(record);
}

FlushMark PartitionLog::flush_mark() const {
  return {{log_end_, active().base_offset, active().size}, needs_only_batches()};
}

/// The log cannot have been truncated meanwhile: that waits for the journal's checkpoint.
void PartitionLog::note_flushed_to(const FlushMark& mark) {
  if (!mark.needs_only_batches || !healthy() || active().base_offset != mark.end.segment) return;
  recovery_point_.set_flushed(std::max(flushed(), mark.end.offset));
}

/// Unlike flush() it needs no free space, so a full disk does not keep a topic from being deleted,
/// and it works on a closed log and in a cancelled task.
runtime::Task<Result<>> PartitionLog::flush_batches_to(Offset end) {
  if (flushed() >= end) co_return Result<>();
  const Result<> flushed_all = co_await flush();
  if (flushed_all || !healthy()) co_return flushed_all;
  const auto turn = co_await flush_turn_.begin();
  if (!healthy()) co_return usable();
  const Result<> synced = co_await sync_segments(files_, flushed());
  if (!synced && !runtime::is_no_descriptor(synced.error())) health_->fail(synced.error(), "flush");
  co_return synced;
}

}  // namespace cairn::storage
