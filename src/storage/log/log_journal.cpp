// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/storage/partition_log.hpp>

#include "journal/journal.hpp"
#include "segment.hpp"

namespace cairn::storage {
namespace {

log::JournalEntry entry_of(const PartitionLog& log, log::BatchAnchor previous, std::uint64_t size) {
  const Segment& segment = log.files().active();
  return {.topic_id = log.topic_id().value_or(TopicId()),
          .topic = log.partition().topic,
          .partition = log.partition().partition,
          .segment = segment.base_offset,
          .position = segment.size,
          .previous = previous,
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

void LogJournal::add(std::span<const BytesView> parts, std::uint64_t bytes, Offset next_offset) {
  Journal* const journal = log_.health().journal;
  const bool is_anchored = log_.files().active().size == 0 || use_.last_batch.size > 0;
  std::uint64_t record = 0;
  if (journal != nullptr && allowed_ && is_anchored && log_.options().flush_before_ack()) {
    record = journal->add(log_, use_.last_record, entry_of(log_, use_.last_batch, bytes), parts);
  }
  if (record != 0) use_.last_record = record;
  if (record == 0 && !MUTANT("J6")) use_.unjournaled_end = next_offset;
}

/// Whether everything but the active segment's latest batches survives a crash already.
bool LogJournal::needs_only_batches() const {
  const Segment& segment = log_.files().active();
  if (MUTANT("J7")) return true;
  return log_.flushed() >= segment.base_offset && segment.entry_synced &&
         segment.cuts == segment.cuts_synced && flushes_.names.directory &&
         flushes_.names.partition_metadata && !flushes_.epochs.is_due();
}

runtime::Task<Result<>> LogJournal::commit() {
  if (log_.durable() >= log_.log_end()) co_return Result<>();
  if (use_.last_record == 0 || log_.flushed() < use_.unjournaled_end || !needs_only_batches()) {
    co_return co_await log_.flush();
  }
  CO_TRY(log_.usable());
  const Position end{log_.log_end(), log_.files().active().base_offset, log_.files().active().size};
  const std::uint64_t generation = log_.generation();
  if (!co_await log_.health().journal->wait_durable(use_.last_record)) {
    co_return co_await log_.flush();
  }
  if (generation != log_.generation() || end.offset <= log_.durable()) co_return Result<>();
  use_.committed = end.offset;
  log_.files().positions().flushed = end;
  co_return Result<>();
}

runtime::Task<Result<>> LogJournal::release_to(std::uint64_t record) {
  if (record == 0) co_return Result<>();
  co_return co_await log_.health().journal->release(record);
}

void LogJournal::cut_to(Offset end) {
  use_ = {.committed = std::min(use_.committed, end),
          .unjournaled_end = std::min(use_.unjournaled_end, end)};
}

void LogJournal::note_flush(const Position& end) {
  if (end.offset >= use_.committed) log_.files().positions().flushed = end;
  if (end.segment != log_.files().active().base_offset) return;
  use_.written_back = std::max(use_.written_back, end.at);
}

FlushMark LogJournal::flush_mark() const {
  return {{log_.log_end(), log_.files().active().base_offset, log_.files().active().size},
          needs_only_batches()};
}

/// The log cannot have been truncated meanwhile: that waits for the journal's checkpoint.
void LogJournal::note_flushed_to(const FlushMark& mark) {
  if (!mark.needs_only_batches || !log_.healthy()) return;
  if (log_.files().active().base_offset != mark.end.segment) return;
  flushes_.recovery_point.set_flushed(std::max(log_.flushed(), mark.end.offset));
  note_flush(mark.end);
}

/// Unlike flush() it needs no free space, so a full disk does not keep a topic from being deleted,
/// and it works on a closed log and in a cancelled task.
runtime::Task<Result<>> LogJournal::flush_batches_to(Offset end) {
  if (log_.flushed() >= end) co_return Result<>();
  const Result<> flushed_all = co_await log_.flush();
  if (flushed_all || !log_.healthy()) co_return flushed_all;
  const auto turn = co_await flushes_.turn.begin();
  if (!log_.healthy()) co_return log_.usable();
  const Result<> synced = co_await sync_segments(log_.files(), log_.flushed());
  if (!synced && !runtime::is_no_descriptor(synced.error())) {
    log_.health().fail(synced.error(), "flush");
  }
  co_return synced;
}

std::uint64_t LogJournal::dirty_bytes() const {
  const std::uint64_t size = log_.files().active().size;
  return size - std::min(size, use_.written_back);
}

/// It takes the flushes' turn, because the kernel reports a write error to only one caller.
runtime::Task<> LogJournal::write_back(std::uint64_t bytes) {
  const auto turn = co_await flushes_.turn.begin();
  const std::uint64_t size = std::min(bytes, dirty_bytes());
  if (size == 0 || !log_.usable()) co_return;
  const std::shared_ptr<Segment> segment = log_.files().segments().back();
  const std::uint64_t from = std::exchange(use_.written_back, use_.written_back + size);
  const auto file = co_await segment->file(log_.files().directory());
  if (!file) co_return;  // the flush reports it
  const Result<> written = co_await (*file)->write_back(from, size);
  if (!written && !segment->deleted && !MUTANT("J12")) log_.health().fail(written.error(), "flush");
}

}  // namespace cairn::storage
