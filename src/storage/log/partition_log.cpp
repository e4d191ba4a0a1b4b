// SPDX-License-Identifier: Apache-2.0
// Where the log stands, flushing, rolling, closing. Appending: log_append.cpp; reading:
// log_read.cpp; cutting: log_truncate.cpp; other files in the place of its own: log_exchange.cpp.
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/clamp.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/storage/log_tiers.hpp>
#include <cairn/storage/partition_log.hpp>

#include "lost_segment.hpp"
#include "pending_append.hpp"
#include "saved_start.hpp"
#include "segment.hpp"
#include "transaction_index_sums.hpp"

namespace cairn::storage {

using log::FileKind;

namespace {

/// Recovery scans smaller segments whole; in a larger one it begins where the index is durable.
Durability index_durability(const Segment& active, const EnvironmentLimits& limits) {
  return active.size >= limits.scanned_whole ? Durability::synced : Durability::written;
}

}  // namespace

PartitionLog::PartitionLog(Environment& environment, DirectoryHealth& health,
                           TopicPartition partition, LogState state)
    : environment_(environment),
      health_(&health),
      partition_(std::move(partition)),
      topic_id_(state.topic_id),
      files_(std::move(state.files)),
      epochs_(std::move(state.epochs)),
      producers_(std::move(state.producers)),
      log_start_(state.start),
      log_end_(state.end),
      recovery_point_(state.recovery_point),
      journal_(*this, {recovery_point_, epochs_, durable_, flush_turn_}, state.end),
      high_watermark_(state.start),
      settlement_(state.settlement),
      durable_(state.durable) {
  if (!MUTANT("K6")) files_.raise_removal_bound(log_end_);
}

PartitionLog::~PartitionLog() = default;

void PartitionLog::configure(SharedLogOptions options) {
  producers_.configure(options->producers);
  if (!options->tiering.is_enabled) Tiers(*this).forget_remote();
  files_.configure(std::move(options));
}

// ---- where it stands ----

Result<> PartitionLog::usable() const {
  if (!healthy() && !MUTANT("L27")) {
    return fail(ErrorCode::kafka_storage_error, "the log directory is offline");
  }
  if (closed_) return fail(ErrorCode::kafka_storage_error, "the log is closed");
  return {};
}

std::unexpected<Error> PartitionLog::poison(const Error& error, std::string_view what) {
  if (!poisoned_ && !closed_) {  // what fails after the end says nothing of the disk
    poisoned_ = true;
    logging::error("log failed: partition={} cause={}: {}", partition_, what, error.why);
    health_->fail(error, what);
  }
  return fail(ErrorCode::kafka_storage_error, error);
}

void PartitionLog::prefetch() const {
  __builtin_prefetch(&health_);
  __builtin_prefetch(&partition_.partition);
  __builtin_prefetch(&log_start_);
  __builtin_prefetch(&epochs_);  // beside the clean point
}

Offset PartitionLog::last_stable() const {
  const auto unstable = producers_.first_unstable_offset();
  return unstable ? clamp_value(*unstable, earliest(), high_watermark_) : high_watermark_;
}

Offset PartitionLog::bound_of(ReadBound bound) const {
  switch (bound) {
    case ReadBound::log_end:
      return log_end_;
    case ReadBound::high_watermark:
      return high_watermark_;
    case ReadBound::last_stable:
      return last_stable();
  }
  return log_start_;
}

void PartitionLog::set_high_watermark(Offset offset) {
  const Offset clamped = clamp_value(offset, log_start_, log_end_);
  if (clamped == high_watermark_) return;
  high_watermark_ = clamped;
  ++environment_.high_watermark_moves;
  producers_.on_high_watermark(clamped);
  if (clamped == log_end_) {
    files_.positions().high_watermark = {log_end_, active().base_offset, active().size};
  } else if (clamped == files_.positions().flushed.offset) {
    files_.positions().high_watermark = files_.positions().flushed;
  }
}

void PartitionLog::set_log_start(Offset offset) {
  log_start_ = files_.remote().move_start(offset, log_start_);
  if (high_watermark_ < offset) high_watermark_ = offset;
  epochs_.cut_below(offset);
  damage().forget(no_offset, offset);
  producers_.on_log_start(offset);
  settlement_ = Settlement::behind;
}

/// Unsaved leader epochs still begin in deleted segments, which recovery would report as lost.
/// Retention drops segments before their files, and that of a tiered log keeps its start.
bool PartitionLog::start_is_named() const {
  if (log_start_ == Offset(0)) return true;
  if (epochs_.is_due() || durable_turn_.is_taken()) return false;
  return !options().tiering.is_enabled && !writer_.is_taken() && log_start_ <= files_.first_base();
}

bool PartitionLog::flush_of_old_segments_due() const { return flushed() < active().base_offset; }

std::size_t PartitionLog::expire_producers() {
  return producers_.expire(environment_.retention_time_ms());
}

// ---- flush ----

namespace {

/// A flush beside a truncation does not count: the flushed bytes may be removed, and the kernel may
/// report a write error only to the truncation's own sync.
bool is_being_truncated(const LogFiles::Segments& segments) {
  return std::ranges::any_of(segments,
                             [](const auto& one) { return one->zero_copy.is_being_truncated; });
}

}  // namespace

runtime::Task<Result<>> PartitionLog::flush(FlushExtent extent) {
  const Offset target = extent == FlushExtent::all ? log_end_ : active().base_offset;
  const std::uint64_t generation = generation_;
  while (flushed() < target && generation == generation_) {
    CO_TRY(usable());
    if (flushing_) {
      if (!co_await flush_ended_.wait()) {
        co_return fail(ErrorCode::request_timed_out, "cancelled while waiting for a flush");
      }
      continue;
    }
    flushing_ = true;
    const Result<> flushed = co_await flush_once(extent);
    flushing_ = false;
    flush_ended_.set();
    if (!flushed) co_return flushed;
  }
  co_return Result<>();
}

runtime::Task<Result<>> PartitionLog::flush_once(FlushExtent extent) {
  const auto turn = co_await flush_turn_.begin();
  CO_TRY(usable());                    // the sync before this one may have failed
  DirectoryHealth& health = *health_;  // the log may move meanwhile
  const bool admitted = co_await health.begin_flush();
  if (!admitted)
    co_return fail(ErrorCode::request_timed_out, "cancelled while waiting for a flush");
  const Instant began = environment_.clock.now();
  // What counts is where the log ends now: one flush covers all that was appended while this one
  // waited.
  const std::uint64_t generation = generation_;
  const bool all = extent == FlushExtent::all;
  const Offset base = active().base_offset;
  const Position end = all ? Position{log_end_, base, active().size} : Position{base, base, 0};
  const std::vector<std::shared_ptr<Segment>> dirty(
      files_.segments().begin() + static_cast<std::ptrdiff_t>(files_.index_of(flushed())),
      all ? files_.segments().end() : files_.segments().end() - 1);
  bool directory_changed = false;
  Result<> result;
  for (const auto& segment : dirty) {
    const std::uint32_t cuts = segment->cuts.made;
    auto file = co_await segment->file(files_.directory());
    if (!file) {
      result = std::unexpected(file.error());
    } else {
      result = co_await (*file)->sync();
    }
    if (!result && segment->deleted) result = Result<>();  // retention was quicker
    if (!result) break;
    segment->cuts.synced = cuts;
    directory_changed = directory_changed || !segment->entry_synced;
  }
  environment_.note_flush(began);
  health.end_flush();
  if (!result && runtime::is_no_descriptor(result.error())) co_return result;  // nothing was tried
  // A failure counts whatever was cut meanwhile: what stayed may be lost with it.
  if (!result && !MUTANT("L31")) co_return poison(result.error(), "flush");
  if (generation != generation_ || !healthy() || is_being_truncated(dirty)) co_return Result<>();
  CO_TRY(co_await make_durable(directory_changed));
  // Indexes of what was rolled go with it, also of what was rolled while this waited: from here to
  // the new flushed() nothing waits any more. roll_active() sees to those that it rolls later.
  for (auto next = dirty.begin(); next != dirty.end();) {
    const std::shared_ptr<Segment> segment = *next;
    if (!segment->rolled || segment->indexes_synced || segment->deleted) {
      ++next;
      continue;
    }
    result = co_await segment->sync_indexes(files_.directory());
    if (!result && !segment->deleted) co_return poison(result.error(), "flush");
    next = dirty.begin();
  }
  for (const auto& segment : dirty) segment->entry_synced = true;
  if (generation != generation_) co_return Result<>();
  recovery_point_.set_flushed(std::max(flushed(), end.offset));
  journal_.note_flush(end);
  co_return Result<>();
}

/// A segment on its own, with its name. Never beside a flush: of two syncs only one is told that
/// the disk failed, and the other would count for what is lost (L31). It waits in a cancelled task,
/// too: the writer takes an error for one of the disk.
runtime::Task<Result<>> PartitionLog::sync_apart(std::shared_ptr<Segment> segment) {
  const auto turn = co_await flush_turn_.begin();
  const std::uint32_t cuts = segment->cuts.made;
  Result<> synced = co_await segment->trim(files_.directory());
  auto file = co_await segment->file(files_.directory());
  if (synced && !file) synced = std::unexpected(file.error());
  if (synced) synced = co_await (*file)->sync();
  if (synced && !segment->entry_synced) {
    synced = co_await environment_.disk.sync_directory(files_.directory());
  }
  if (synced) segment->cuts.synced = cuts;
  if (!synced) co_return poison(synced.error(), "sync");
  co_return Result<>();
}

/// What must survive a crash beside the batches: directory entries, partition.metadata, epochs. One
/// at a time: a flush runs beside the writer, and the temporary file has one name.
runtime::Task<Result<>> PartitionLog::make_durable(bool directory_changed) {
  const auto turn = co_await durable_turn_.begin();
  const bool new_metadata = !durable_.partition_metadata && topic_id_;
  if (new_metadata) {
    std::string name = files_.path(log::file_names::partition_metadata);
    auto file = co_await environment_.disk.open(std::move(name), runtime::OpenMode::write);
    Result<> synced = file ? Result<>() : std::unexpected(file.error());
    if (synced) synced = co_await (*file)->sync();
    if (!synced) co_return poison(synced.error(), "flush of partition.metadata");
    directory_changed = true;
  }
  const Result<> started = co_await save_start(*this);
  if (!started) co_return poison(started.error(), "writing the log start offset");
  if (epochs_.is_due()) {
    epochs_.begin_save();
    std::string name = files_.path(log::file_names::leader_epochs);
    Bytes content = log::encode_epoch_checkpoint(epochs().entries());
    const Result<> saved =
        co_await runtime::replace_file(environment_.disk, std::move(name), std::move(content));
    if (!saved) {
      epochs_.save_failed();
      if (runtime::is_no_space(saved.error())) co_return std::unexpected(saved.error());
      co_return poison(saved.error(), "writing the leader epoch checkpoint");
    }
    directory_changed = false;  // the replacement has synced the directory
  }
  if (directory_changed && !MUTANT("L28")) {
    const Result<> synced = co_await environment_.disk.sync_directory(files_.directory());
    if (!synced) co_return poison(synced.error(), "directory sync");
  }
  if (new_metadata) durable_.partition_metadata = true;  // not before its name is
  if (!durable_.directory) {
    std::string parent = runtime::parent_directory(files_.directory());
    const Result<> synced = co_await environment_.disk.sync_directory(std::move(parent));
    if (!synced) co_return poison(synced.error(), "directory sync");
    durable_.directory = true;
  }
  co_return Result<>();
}

runtime::Task<Result<>> PartitionLog::assign_epoch(Epoch epoch) {
  const auto turn = co_await writer_.begin();
  CO_TRY(usable());
  epochs_.begin(epoch, log_end_);
  co_return Result<>();
}

// ---- roll ----

runtime::Task<Result<>> PartitionLog::roll() {
  const auto turn = co_await writer_.begin();
  CO_TRY(usable());
  co_return co_await roll_active(log_end_);
}

runtime::Task<Result<>> PartitionLog::roll_active(Offset base) {
  const std::shared_ptr<Segment> old = files_.segments().back();
  if (old->base_offset == base) co_return Result<>();  // nothing in it yet
  settlement_ =
      Settlement::behind;  // the new file's name must be flushed, also if nothing is written to it
  CO_TRY(co_await old->indexes(files_.directory()));
  old->finish_time_index();
  // A hole before a segment is taken for the cleaner's: a crash must not leave one. Nor may it
  // bring back what was cut off here, beside what follows, where no start scans it.
  const bool taken = options().cleaning.compact || base > log_end_;
  const bool hole = taken && flushed() < base && !MUTANT("L33-roll");
  const bool longer = (flushed() >= base || flushing_) && old->cuts.made != old->cuts.synced;
  if (hole || longer) {
    CO_TRY(co_await sync_apart(old));
  }
  if (!files_.segments().front()->entry_synced && !MUTANT("L28")) {
    // Nothing but the first segment's name says where the log begins: were it lost and a later one
    // kept, the log would begin there, and have nothing to catch up on.
    const Result<> kept = co_await environment_.disk.sync_directory(files_.directory());
    if (!kept) co_return poison(kept.error(), "roll");
    for (const auto& segment : files_.segments()) segment->entry_synced = true;
  }
  const std::shared_ptr<Segment> fresh = files_.fresh_segment(base);
  // The indexes are flushed with the batches, or, if those are flushed already, now: below the
  // recovery point nobody builds them anew, and a time index cut short makes a segment look older.
  // Without timestamps they may have no entry, and then only a synced spill creates their files.
  const bool last_chance = flushed() >= base || old->max_timestamp.timestamp == no_timestamp;
  Result<> made = co_await old->spill(files_.directory(),
                                      last_chance ? Durability::synced : Durability::written);
  if (made) made = co_await update_transaction_index_sums(environment_.disk, files_);
  if (made) made = co_await old->trim(files_.directory());
  if (made) made = co_await files_.write_snapshot(producers_);
  if (made && files_.is_compacted()) made = co_await list_before_roll(environment_.disk, files_);
  // The file comes last: one that is left empty when the disk is full would pass for a segment at
  // the next start, and hide what the old one goes on to take.
  if (made) {
    auto file = co_await fresh->file(files_.directory(), runtime::OpenMode::create);
    made = file ? Result<>() : std::unexpected(file.error());
    if (made) made = co_await (*file)->truncate(0);
  }
  if (!made) {
    if (runtime::is_no_space(made.error())) co_return made;
    co_return poison(made.error(), "roll");
  }
  old->rolled = true;
  if (const auto file = old->open_file()) old->zero_copy.version = file->modified();
  journal_.note_roll();
  if (!last_chance && flushed() >= base) {  // a flush beside this took it for the active one
    if (const auto kept = co_await old->sync_indexes(files_.directory()); !kept) {
      co_return poison(kept.error(), "roll");
    }
  }
  old->drop_written_indexes();
  files_.add(fresh);
  co_return Result<>();
}

// ---- housekeeping and the end ----

bool PartitionLog::spill_due() const {
  return spill_due_ || (headroom() > 0 && !options().preallocate) ||
         std::ranges::any_of(files_.segments(),
                             [](const auto& s) { return s->has_spare_indexes(); });
}

runtime::Task<Result<>> PartitionLog::spill_indexes() {
  const auto turn = co_await writer_.begin();
  Result<> done = usable();
  Segment& last = active();
  const bool idle = !std::exchange(spill_due_, false);
  if (done && idle && !options().preallocate) {
    environment_.preallocations.remove(*this);
    done = co_await last.trim(files_.directory());
    if (!done) done = poison(done.error(), "trim");
  }
  if (done && settlement_ == Settlement::behind) {
    const bool settles = idle && !options().preallocate && flushed() == log_end_;
    const Durability durability = index_durability(last, environment_.limits);
    if (settles) done = co_await settle(Durability::written);
    if (!settles) done = co_await last.spill(files_.directory(), durability);
    if (!done && !runtime::is_no_space(done.error())) done = poison(done.error(), "index");
  }
  for (const auto& segment : files_.segments()) {
    if (done && segment->rolled && segment->has_indexes()) {  // made anew: a file was damaged
      done = co_await segment->spill(files_.directory(), Durability::synced);
    }
    if (idle || segment.get() != &last || !last.open_file()) segment->drop_written_indexes();
  }
  if (done) done = co_await update_transaction_index_sums(environment_.disk, files_);
  co_return done;
}

runtime::Task<Result<>> PartitionLog::shorten_recovery() {
  const auto turn = co_await writer_.begin();
  CO_TRY(usable());
  const Result<> done = co_await files_.write_scan_start(producers_);
  co_return done || runtime::is_no_space(done.error()) ? done : poison(done.error(), "index");
}

/// Writes what a start after a clean stop looks for. REQUIRES: the writer's turn, and all flushed,
/// or about to be: a crash in between leaves what any recovery knows.
runtime::Task<Result<>> PartitionLog::settle(Durability durability) {
  const bool synced = durability == Durability::synced;
  const std::shared_ptr<Segment> last = files_.segments().back();
  CO_TRY(co_await last->indexes(files_.directory()));
  last->finish_time_index();
  if (last->size == 0) last->stale_index_files = true;  // there may be none, and Kafka misses them
  CO_TRY(co_await last->spill(
      files_.directory(),
      synced ? Durability::synced : index_durability(*last, environment_.limits)));
  CO_TRY(co_await update_transaction_index_sums(environment_.disk, files_));
  CO_TRY(co_await last->trim(files_.directory()));
  if (synced && last->cuts.made != last->cuts.synced) {
    CO_TRY(co_await sync_apart(last));
  }
  CO_TRY(co_await files_.write_snapshot(producers_));
  co_await files_.drop_stray_snapshots();
  if (synced) {
    CO_TRY(co_await make_durable(true));
  }
  settlement_ = synced ? Settlement::durable : Settlement::written;
  co_return Result<>();
}

bool PartitionLog::unsettled() const {
  return settlement_ != Settlement::durable || epochs_.is_due() || flushed() < log_end_;
}

runtime::Task<> PartitionLog::prepare_close() {
  const auto turn = co_await writer_.begin();
  if (!usable() || !on_disk_) co_return;
  Result<> done;
  if (settlement_ == Settlement::behind) done = co_await settle(Durability::written);
  if (done && epochs_.is_due()) {
    done = co_await runtime::replace_file(
        environment_.disk, files_.path(log::file_names::leader_epochs),
        log::encode_epoch_checkpoint(epochs().entries()), Durability::written);
  }
  if (!done) settlement_ = Settlement::behind;
  if (!done && !runtime::is_no_space(done.error())) poison(done.error(), "close");
}

/// What has changed since prepare_close() was perhaps not there yet when the disk was flushed.
void PartitionLog::note_flushed() {
  if (!usable() || settlement_ == Settlement::behind || writer_.is_taken() || flushing_) return;
  recovery_point_.set_flushed(log_end_);
  settlement_ = Settlement::durable;
  epochs_.note_saved();
}

runtime::Task<Result<>> PartitionLog::close() {
  if (closed_) co_return Result<>();
  Result<> done = usable();
  if (done) done = co_await flush();
  const auto turn = co_await writer_.begin();
  if (done && on_disk_ && unsettled()) {
    done = co_await settle(Durability::synced);
    if (!done && !runtime::is_no_space(done.error())) done = poison(done.error(), "close");
  }
  closed_ = true;
  files_.close();
  co_return done;
}

runtime::Task<> PartitionLog::abandon() {
  closed_ = true;  // what is queued is refused from here on
  const auto turn = co_await writer_.begin();
  environment_.preallocations.remove(*this);
  // A namesake with the same topic ID may follow, and must not get these batches.
  if (!MUTANT("J8")) journal_.release_unflushed();
  const auto no_flush = co_await flush_turn_.begin();
  files_.close();
}

}  // namespace cairn::storage
