// SPDX-License-Identifier: Apache-2.0
// The way in: validate, wait for the writer's turn, admit (offsets, epochs, producers), write all
// that waits in one go, then tell each. The append that gets the turn writes for those behind it.
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/import.hpp>
#include <cairn/record/legacy.hpp>

#include "backlog_marker.hpp"
#include "log_allocation.hpp"
#include "pending_append.hpp"
#include "produced_batch.hpp"
#include "segment.hpp"

namespace cairn::storage {
namespace {

/// While the time is in doubt, a timestamp is valid if any of the possible times allows it.
void set_time_of_append(record::ProduceRules& rules, Environment& environment) {
  const log::RetentionClock::Reading time = environment.read_retention_clock();
  const bool is_unconfirmed =
      time.doubt && time.doubt->kind == log::RetentionClock::Doubt::Kind::unconfirmed;
  const std::int64_t latest = to_timestamp(time.stamp);
  const std::int64_t earliest = is_unconfirmed ? environment.now_ms() : to_timestamp(time.expiry);
  const std::int64_t doubt = std::max<std::int64_t>(latest - earliest, 0);
  rules.now_ms = latest;
  rules.timestamp_before_max_ms =
      std::min(rules.timestamp_before_max_ms, INT64_MAX - doubt) + doubt;
}

/// Up to here the system call costs more than the bytes of a batch.
constexpr std::size_t largest_to_gather = std::size_t{4} << 10;

/// A gap in replicated batches shows that the leader's log was compacted under an earlier cleanup
/// policy. Without a saved clean point, crash recovery would take the gap for a corrupt offset.
runtime::Task<Result<>> remember_gaps(LogFiles& files, DirectoryHealth& health) {
  files.set_clean_point(files.first_base());
  if (!health.save_clean_points) co_return Result<>();
  const Result<> saved = co_await health.save_clean_points();
  if (!saved && !runtime::is_no_space(saved.error())) co_return saved;
  co_return Result<>();
}

/// A replica that missed an import, or is added right after it, copies records that its leader has
/// not compacted yet.
void note_replicated(const PartitionLog& log, log::Backlog& backlog, Offset committed) {
  const LogOptions& options = log.options();
  if (!options.rules.compacted) return;
  const bool is_first_copy = options.deletes_by_policy && committed > log.log_end() &&
                             log.log_start() == log.log_end() && !MUTANT("RST11");
  if (options.is_importing || is_first_copy) backlog.open();
  if (!options.is_importing) backlog.close(std::max(committed, log.log_end()));
}

log::ActiveSegment roll_state_of(const Segment& segment) {
  return {.base_offset = segment.base_offset,
          .size = static_cast<std::int64_t>(segment.size),
          .created_ms = segment.created_ms,
          .first_timestamp = segment.first_timestamp,
          .jitter_ms = segment.jitter_ms};
}

}  // namespace

// ---- validation, before the turn ----

runtime::Task<Result<Appended>> PartitionLog::append_as_leader(LeaderAppend append) {
  CO_TRY(usable());
  if (append.is_import) co_return co_await PendingAppend::import_into(*this, append);
  if (!options().is_importing) files_.backlog().close(log_end_);
  PendingAppend pending(append);
  if (append.admission.origin == record::Origin::client) {
    record::ProduceRules rules = options().rules;
    rules.produce_version = append.produce_version;
    set_time_of_append(rules, environment_);
    CO_TRY(const record::BatchView batch, record::validate_header(append.batches, rules));
    record::Produced produced{.batch = batch};
    if (batch.is_compressed()) {
      CO_TRY(produced, co_await validate_compressed(environment_, batch, rules, append.errors));
    } else {
      CO_TRY(produced, record::validate_records(batch, rules, append.errors));
    }
    pending.bytes = append.batches.first(batch.size());
    const int level = options().compression_level;
    if (produced.recompress || produced.renumber) {
      CO_TRY(pending.recompressed, co_await rewrite_produced(environment_, produced, rules, level));
      pending.bytes = pending.recompressed;
    }
    if (produced.restamp || produced.renumber)
      record::stamp_max_timestamp(pending.bytes, rules.timestamp_type, produced.max_timestamp);
    pending.offsets = std::int64_t{produced.batch.last_offset_delta()} + 1;
    pending.max_timestamp = produced.max_timestamp;
    if (stamps_append_time(rules)) pending.append_time = produced.max_timestamp;
  } else {
    CO_TRY(pending.measure());
  }
  co_return co_await enqueue(pending);
}

runtime::Task<Result<Appended>> PartitionLog::PendingAppend::import_into(PartitionLog& log,
                                                                         LeaderAppend append) {
  CO_TRY(const std::size_t stored, log::first_to_import(append.batches, log.log_end_));
  Appended appended{.first_offset = log.log_end_,
                    .last_offset = log.log_end_ - 1,
                    .log_start = log.earliest(),
                    .duplicate = true};
  MutableBytes rest = append.batches.subspan(stored);
  const std::vector<std::size_t> parts = log::import_parts(
      rest, roll_state_of(log.active()), log.options().roll, log.options().rules.compacted);
  for (const std::size_t size : parts) {
    if (size == 0) break;
    PendingAppend part(append);
    part.bytes = rest.first(size);
    part.first = appended.last_offset + 1;
    CO_TRY(part.measure());
    CO_TRY(appended, co_await log.enqueue(part));
    rest = rest.subspan(size);
  }
  if (log.options().rules.compacted) log.files_.backlog().open();
  CO_TRY(co_await save_new_backlog(log));
  co_return appended;
}

runtime::Task<Result<>> PartitionLog::PendingAppend::save_new_backlog(PartitionLog& log) {
  if (!log.files_.backlog().exists() || log.files_.backlog().is_saved) co_return Result<>();
  const auto turn = co_await log.writer_.begin();
  CO_TRY(log.usable());
  if (!log.on_disk_) co_return Result<>();
  const Result<> saved = co_await save_backlog(log.environment_.disk, log.files_);
  if (!saved) co_return log.poison(saved.error(), "saving the backlog marker");
  co_return Result<>();
}

runtime::Task<std::vector<Result<Appended>>> PartitionLog::append_together(
    std::span<const LeaderAppend> appends) {
  std::vector<PendingAppend> pending(appends.begin(), appends.end());
  PendingAppend* last = nullptr;
  for (PendingAppend& one : pending) {
    ASSERT(one.admission.origin != record::Origin::client, "batches of clients are validated");
    if (const Result<> sound = one.measure(); !sound) {
      one.result = std::unexpected(sound.error());
      continue;
    }
    if (last != nullptr) queue_.push_back(last);
    last = &one;
  }
  if (last != nullptr) last->result = co_await enqueue(*last);  // and with it all before
  std::vector<Result<Appended>> results;
  results.reserve(pending.size());
  for (const PendingAppend& one : pending) results.push_back(one.result);
  co_return results;
}

runtime::Task<Result<Appended>> PartitionLog::append_as_follower(BytesView batches,
                                                                 Offset committed) {
  PendingAppend pending;
  pending.kind = PendingAppend::Kind::follower;
  pending.admission.origin = record::Origin::coordinator;
  pending.follower_bytes = batches;
  CO_TRY(usable());
  record::BatchIterator all(batches, record::BatchIterator::Check::crc);
  Offset next = no_offset;
  std::size_t end = 0;
  bool has_gap = false;
  while (const auto batch = all.next()) {
    if (batch->base_offset() < next || batch->last_offset_delta() < 0) {
      co_return fail(ErrorCode::corrupt_message, "replicated batch offsets are out of order");
    }
    // What the segment cannot hold goes down apart, behind what it can.
    if (end > 0 && !log::reaches(active().base_offset, batch->last_offset())) break;
    if (end == 0) pending.first = batch->base_offset();
    has_gap |= batch->base_offset() > std::max(next, log_end_);
    next = batch->next_offset();
    end = all.position();
    pending.max_timestamp = std::max(pending.max_timestamp, batch->max_timestamp());
    pending.replicates_records |= !batch->is_control();
  }
  CO_TRY(all.status());
  if (end == 0) co_return Appended{.log_start = earliest()};
  pending.follower_bytes = batches.first(end);
  pending.offsets = next - pending.first;
  if (has_gap && !options().cleaning.compact && !clean_point()) {
    CO_TRY(co_await remember_gaps(files_, *health_));
  }
  note_replicated(*this, files_.backlog(), committed);
  Result<Appended> appended = co_await enqueue(pending);
  if (appended && files_.backlog().exists()) {
    CO_TRY(co_await PendingAppend::save_new_backlog(*this));
  }
  if (!appended || end == batches.size()) co_return appended;
  co_return co_await append_as_follower(batches.subspan(end));
}

runtime::Task<Bytes> PartitionLog::converted(BytesView run) {
  Bytes batches;
  co_await environment_.disk.compute_for(runtime::Work::records, [&] {
    batches = record::up_convert_all(run, record::ConvertedTo::store);
  });
  co_return batches;
}

// ---- the turn ----

runtime::Task<Result<Appended>> PartitionLog::enqueue(PendingAppend& append) {
  runtime::Waiter waiter;
  append.waiter = &waiter;
  queue_.push_back(&append);
  if (writer_.is_taken()) {
    co_await writer_.wait_as_append(waiter);
    if (append.done) co_return std::move(append.result);
  }
  const auto turn = writer_.take();
  const bool small_of_client = append.admission.origin == record::Origin::client &&
                               append.view().size() <= largest_to_gather;
  if (small_of_client && queue_.size() == 1 && writer_.gathers()) {
    co_await runtime::let_others();
    writer_.note_gathered(queue_.size());
  }
  const PendingAppend::Row pending(queue_.begin(), queue_.end());
  queue_.clear();
  co_await write_pending({pending.data(), pending.size()});
  for (PendingAppend* written : pending) {
    written->done = true;
    if (written != &append && written->waiter != nullptr)
      written->waiter->wake(runtime::Wake::woken);
  }
  co_return std::move(append.result);
}

runtime::Task<> PartitionLog::write_pending(std::span<PendingAppend* const> pending) {
  Run run;
  run.next_offset = log_end_;
  for (PendingAppend* append : pending) {
    if (const auto good = usable(); !good) {
      append->result = std::unexpected(good.error());
      continue;
    }
    if (!fits(*append, run)) {
      Result<> made = co_await make_fit(*append, run);
      if (!made && has_cause(made.error(), Cause::no_space)) {
        Allocation allocation(*this);
        if (co_await allocation.reclaim()) made = co_await make_fit(*append, run);
      }
      if (!made) {
        if (has_cause(made.error(), Cause::no_space))
          health_->refuse_clients(environment_.clock.now());
        append->result = runtime::is_no_space(made.error()) ? std::unexpected(made.error())
                                                            : poison(made.error(), "append");
        continue;
      }
    }
    Result<> admitted = check_admission(*append, run);
    if (append->done && append->result->last_offset >= log_end_) {
      // It repeats what this run has yet to write, and shares its fate.
      append->done = false;
      co_await write_run(run);
      admitted = check_admission(*append, run);
      if (admitted && !append->done) {
        admitted = fail(ErrorCode::kafka_storage_error, Cause::no_space);
      }
    }
    if (!admitted) {
      append->result = std::unexpected(admitted.error());
    } else if (!append->done) {
      admit(*append, run);
    }
  }
  co_await write_run(run);
}

// ---- room: the right segment, and space in it ----

log::RollReason PartitionLog::roll_due(const PendingAppend& append, const Run& run) const {
  const Segment& segment = active();
  log::ActiveSegment state = roll_state_of(segment);
  state.size += static_cast<std::int64_t>(run.bytes);
  if (const SegmentIndexes* indexes = segment.indexes_in_memory()) {
    state.offset_index_entries = indexes->offsets.entries();
    state.time_index_entries = indexes->times.entries();
  }
  const log::Incoming incoming{
      .bytes = static_cast<std::int64_t>(append.view().size()),
      .max_timestamp = append.max_timestamp,
      .max_offset = std::max(run.next_offset, append.first) + (append.offsets - 1)};
  const std::int64_t now_ms = environment_.now_ms();
  const log::RollReason reason = log::should_roll(state, incoming, options().roll, now_ms);
  const bool joins = reason == log::RollReason::time && options().is_importing &&
                     log::joins_later_records(segment.max_timestamp.timestamp,
                                              options().retention.retention_ms, now_ms);
  return joins ? log::RollReason::none : reason;
}

bool PartitionLog::fits(const PendingAppend& append, const Run& run) const {
  const Segment& segment = active();
  return segment.has_indexes() && (segment.size == 0 || segment.first_timestamp) &&
         roll_due(append, run) == log::RollReason::none &&
         segment.size + run.bytes + append.view().size() <= segment.allocated;
}

runtime::Task<Result<>> PartitionLog::make_fit(const PendingAppend& append, Run& run) {
  Allocation allocation(*this);
  if (!on_disk_) {
    CO_TRY(co_await allocation.claim(append.view().size(), append));
    CO_TRY(co_await make_files());
  }
  CO_TRY(co_await active().indexes(files_.directory()));
  CO_TRY(co_await active().first_batch_timestamp(files_.directory()));
  if (const log::RollReason due = roll_due(append, run); due != log::RollReason::none) {
    co_await write_run(run);
    CO_TRY(usable());
    // Behind a gap that no segment spans (compaction leaves some) the next one begins at the batch.
    const bool gap = !log::reaches(log_end_, append.first + (append.offsets - 1));
    const Result<> rolled = co_await roll_active(gap ? append.first : log_end_);
    if (rolled && gap) {
      log_end_ = run.next_offset = append.first;
      producers_.set_end_offset(log_end_);
      // Were this name lost and a later one kept, what is in it would pass for a part of the gap.
      CO_TRY(co_await environment_.disk.sync_directory(files_.directory()));
    }
    // A segment may grow older than it should; what it has room for does not wait for that.
    const bool may_stay =
        due == log::RollReason::time && append.admission.origin != record::Origin::client;
    if (!rolled && !(may_stay && runtime::is_no_space(rolled.error()))) co_return rolled;
  }
  co_return co_await allocation.extend_to(active().size + run.bytes + append.view().size(), append);
}

/// Up to `end` of the active segment.
runtime::Task<Result<>> PartitionLog::allocate(std::uint64_t end) {
  Segment& segment = active();
  CO_TRY(auto file, co_await segment.file(files_.directory()));
  const Result<> done = co_await file->allocate(segment.allocated, end - segment.allocated);
  if (!done && runtime::is_no_space(done.error())) co_return done;
  if (!done) co_return poison(done.error(), "allocate");
  segment.allocated = end;
  co_return Result<>();
}

std::uint64_t PartitionLog::headroom() const { return active().allocated - active().size; }

runtime::Task<bool> PartitionLog::keep_headroom(std::uint64_t bytes) {
  const auto turn = co_await writer_.begin();
  Result<> kept = usable();
  if (kept && bytes == 0) kept = co_await active().trim(files_.directory());
  if (kept && headroom() < bytes) kept = co_await allocate(active().size + bytes);
  co_return kept.has_value();
}

// ---- admission: what the batch becomes; nothing is on disk yet ----

Result<std::optional<log::TransactionGuard>> PartitionLog::begin_transaction(
    const log::FirstOfTransaction& batch) {
  return producers_.begin_transaction(batch, environment_.now_ms());
}

Result<> PartitionLog::check_admission(PendingAppend& append, const Run& run) const {
  if (append.kind == PendingAppend::Kind::follower) {
    const auto first = record::BatchView::parse(append.view());
    if (!first || first->base_offset() < run.next_offset) {
      return fail(ErrorCode::corrupt_message, "a replicated batch is below the log end offset");
    }
    return {};
  }
  // It waited for its turn while this leader got a newer epoch.
  if (const auto latest = epochs().latest(); latest && append.leader_epoch < latest->epoch) {
    return fail(ErrorCode::not_leader_or_follower, "the leader epoch has changed");
  }
  if (append.first != no_offset && append.first != run.next_offset)
    return fail(ErrorCode::offset_not_available, "another import was appended meanwhile");
  const auto batch = record::BatchView::trusted(append.bytes);
  TRY(const auto duplicate, producers_.check(batch, append.admission));
  if (duplicate) {
    append.done = true;
    append.result = Appended{
        .first_offset = duplicate->first_offset,
        .last_offset = duplicate->last_offset,
        .log_append_time = append.append_time == no_timestamp ? no_timestamp : duplicate->timestamp,
        .max_timestamp = duplicate->timestamp,
        .log_start = earliest(),
        .duplicate = true};
  }
  return {};
}

void PartitionLog::admit(PendingAppend& append, Run& run) {
  Appended appended{.log_append_time = append.append_time,
                    .max_timestamp = append.max_timestamp,
                    .log_start = earliest()};
  const bool leading = append.kind == PendingAppend::Kind::leader;
  record::BatchIterator batches(append.view());
  std::size_t at = 0;
  while (auto batch = batches.next()) {
    if (leading) {
      const MutableBytes header = append.bytes.subspan(at, record::batch_header_size);
      record::stamp_base_offset(header, run.next_offset);
      record::stamp_leader_epoch(header, append.leader_epoch);
    }
    at = batches.position();
    if (appended.first_offset == no_offset) appended.first_offset = batch->base_offset();
    epochs_.note_batch(batch->leader_epoch(), batch->base_offset());
    if (const auto aborted = producers_.apply(*batch)) run.aborted.push_back(*aborted);
    run.next_offset = batch->next_offset();
  }
  appended.last_offset = run.next_offset - 1;
  append.result = appended;
  run.parts.push_back(append.view());
  run.appends.push_back(&append);
  run.bytes += append.view().size();
}

// ---- the write ----

namespace {

/// A log that does not flush has no recovery point to advance.
void report_growth(PartitionLog& log, std::uint64_t from, std::uint64_t to) {
  const std::uint64_t step = 2 * log.environment().limits.scanned_whole;
  if (from / step == to / step || !log.options().flush_before_ack()) return;
  if (log.health().note_growth) log.health().note_growth(log);
}

}  // namespace

runtime::Task<> PartitionLog::write_run(Run& run) {
  if (run.parts.empty()) co_return;
  Segment& segment = active();
  std::shared_ptr<runtime::File> file = segment.open_file();
  Result<> written;
  if (!file) {
    auto opened = co_await segment.file(files_.directory());
    if (opened) {
      file = std::move(*opened);
    } else {
      written = std::unexpected(opened.error());
    }
  }
  if (written)
    written = co_await file->write_at(segment.size, {run.parts.data(), run.parts.size()});
  if (!written) {
    co_await undo_run(run, written.error());
    co_return;
  }
  settlement_ = Settlement::behind;
  spill_due_ = true;
  journal_.add({run.parts.data(), run.parts.size()}, run.bytes, run.next_offset);
  const std::uint64_t size_before = segment.size;
  const auto last =
      segment.note_appended({run.parts.data(), run.parts.size()}, options().index_interval_bytes);
  journal_.note_last_batch(last);
  for (const auto& transaction : run.aborted) segment.note_aborted(transaction);
  log_end_ = run.next_offset;
  report_growth(*this, size_before, segment.size);
  run.restart(log_end_);
}

runtime::Task<> PartitionLog::undo_run(Run& run, Error error) {
  for (PendingAppend* append : run.appends) append->result = std::unexpected(error);
  run.restart(log_end_);
  if (!runtime::is_no_space(error) || runtime::is_no_descriptor(error)) {
    poison(error, "append");
    co_return;
  }
  // The file system could not allocate beforehand, and a part may have been written: cut it off and
  // take back what was admitted.
  health_->refuse_clients(environment_.clock.now());
  auto file = co_await active().file(files_.directory());
  if (!file) {
    poison(file.error(), "open");
    co_return;
  }
  Result<> cut;
  if (!MUTANT("L27-end")) cut = co_await (*file)->truncate(active().size);
  ++active().cuts.made;
  active().allocated = active().size;
  if (cut) cut = co_await rebuild_producers(log_end_);
  if (!cut) poison(cut.error(), "rolling back an append");
  epochs_.cut_from(log_end_ + 1);
}

}  // namespace cairn::storage
