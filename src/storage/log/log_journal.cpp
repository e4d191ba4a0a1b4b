// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/storage/partition_log.hpp>

#include "journal/shard_journal.hpp"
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
  ShardJournal* const journal = log_.health().journal;
  const bool is_anchored = log_.files().active().size == 0 || use_.last_batch.size > 0;
  std::uint64_t submission = 0;
  if (journal != nullptr && allowed_ && is_anchored && log_.options().flush_before_ack()) {
    const log::JournalEntry entry = entry_of(log_, use_.last_batch, bytes);
    submission = journal->add(log_, use_.last_submission, entry, parts);
  }
  if (submission > use_.last_submission) {
    std::erase_if(use_.earlier,
                  [&](const Mark& one) { return journal->is_answered(one.submission); });
    if (!journal->is_answered(use_.last_submission)) use_.earlier.push_back(last_mark());
    use_.last_submission = submission;
  }
  if (submission == 0 && !MUTANT("J6")) use_.unjournaled_end = next_offset;
}

void LogJournal::note_rejected() {
  if (MUTANT("J14")) return;
  use_.unjournaled_end = log_.log_end();
  ++rejections_;
}

/// Whether everything but the active segment's latest batches survives a crash already.
bool LogJournal::needs_only_batches() const {
  const Segment& segment = log_.files().active();
  if (MUTANT("J7")) return true;
  return log_.flushed() >= segment.base_offset && segment.entry_synced &&
         segment.cuts.made == segment.cuts.synced && flushes_.names.directory &&
         flushes_.names.partition_metadata && !flushes_.epochs.is_due();
}

bool LogJournal::overlaps_writes() const {
  const ShardJournal* const journal = log_.health().journal;
  return journal != nullptr && journal->overlaps_writes();
}

LogJournal::Mark LogJournal::last_mark() const {
  const Segment& segment = log_.files().active();
  return {use_.last_submission, {log_.log_end(), segment.base_offset, segment.size}};
}

LogJournal::Mark LogJournal::next_mark() const {
  const auto is_ahead = [this](const Mark& one) { return one.end.offset > log_.durable(); };
  const auto next = std::ranges::find_if(use_.earlier, is_ahead);
  return next == use_.earlier.end() ? last_mark() : *next;
}

runtime::Task<Result<>> LogJournal::commit_to(Extent extent) {
  if (log_.durable() >= log_.log_end()) co_return Result<>();
  ShardJournal* const journal = log_.health().journal;
  if (use_.last_submission == 0 || log_.flushed() < use_.unjournaled_end || !needs_only_batches()) {
    if (journal != nullptr) co_await journal->prepare_flush(*this);
    co_return co_await log_.flush();
  }
  CO_TRY(log_.usable());
  const auto [submission, end] = extent == Extent::all ? last_mark() : next_mark();
  const std::uint64_t generation = log_.generation();
  const std::uint32_t rejections = rejections_;
  const bool is_answered = co_await journal->wait_for(submission);
  if (!is_answered || rejections != rejections_) co_return co_await log_.flush();
  if (generation != log_.generation() || end.offset <= log_.durable()) co_return Result<>();
  ASSERT(end.offset <= log_.log_end(), "a commit covers only records that the log has");
  use_.committed = end.offset;
  log_.files().positions().flushed = end;
  co_return Result<>();
}

runtime::Task<Result<>> LogJournal::release() {
  ShardJournal* const journal = log_.health().journal;
  if (journal == nullptr) co_return Result<>();
  if (!journal->is_released(use_.last_submission) && !MUTANT("J13")) {
    CO_TRY(co_await flush_batches_to(log_.log_end()));
  }
  release_unflushed();
  co_return co_await journal->settle_releases();
}

void LogJournal::release_unflushed() {
  if (use_.last_submission == 0) return;
  // Also after a checkpoint, because a replay may find the entries without the journal's header.
  if (!MUTANT("J26") || !log_.health().journal->is_released(use_.last_submission)) {
    add_release(log::all_segments);
  }
  use_.last_submission = use_.last_submission_of_rolled = 0;
  use_.earlier.clear();
  ++releases_;
}

runtime::Task<Result<>> LogJournal::release_rolled() {
  ShardJournal* const journal = log_.health().journal;
  if (journal == nullptr) co_return Result<>();
  if (!journal->is_released(use_.last_submission_of_rolled)) {
    const LogFiles& files = log_.files();
    const Offset first_unflushed = files.segments()[files.index_of(log_.flushed())]->base_offset;
    add_release(first_unflushed);
    if (first_unflushed == files.active().base_offset) use_.last_submission_of_rolled = 0;
  }
  co_return co_await journal->settle_releases();
}

void LogJournal::add_release(Offset before_segment) {
  log_.health().journal->add_release({.topic_id = log_.topic_id().value_or(TopicId()),
                                      .topic = log_.partition().topic,
                                      .partition = log_.partition().partition,
                                      .segment = before_segment});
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

/// REQUIRES: releases() has not changed since the mark was taken.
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
  const std::uint32_t releases = releases_;
  const Result<> flushed_all = co_await log_.flush();
  if (flushed_all || !log_.healthy()) co_return flushed_all;
  const auto turn = co_await flushes_.turn.begin();
  if (releases != releases_) co_return Result<>();  // its files may be removed by now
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
  const std::uint32_t releases = releases_;
  const auto turn = co_await flushes_.turn.begin();
  const std::uint64_t size = std::min(bytes, dirty_bytes());
  if (size == 0 || !log_.usable() || releases != releases_) co_return;
  const std::shared_ptr<Segment> segment = log_.files().segments().back();
  const std::uint64_t from = std::exchange(use_.written_back, use_.written_back + size);
  const auto file = co_await segment->file(log_.files().directory());
  if (!file) co_return;  // the flush reports it
  const Result<> written = co_await (*file)->write_back(from, size);
  if (!written && !segment->deleted && !MUTANT("J12")) log_.health().fail(written.error(), "flush");
}

}  // namespace cairn::storage
