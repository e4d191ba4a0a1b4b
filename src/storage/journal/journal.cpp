// SPDX-License-Identifier: Apache-2.0
#include "journal.hpp"

#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>

namespace cairn::storage {
namespace {

constexpr std::size_t most_pending_records = 3;  // bounds the memory while the disk stalls
constexpr std::size_t spare_extents = 2;
constexpr std::uint64_t share_of_free_space = 8;  // the journal stays below 1/8 of it
constexpr Duration pause_without_space = std::chrono::seconds(10);
constexpr Duration idle_before_confirmation = std::chrono::milliseconds(50);

/// On a small disk, the journal's share must still hold several extents.
std::uint32_t extent_size_for(std::uint64_t share, std::uint32_t largest,
                              std::size_t largest_append) {
  constexpr std::uint64_t least_extents = 8;
  constexpr std::size_t least_appends = 4;  // in an extent
  std::uint32_t size = largest;
  while (size * least_extents > share && size / 2 >= least_appends * largest_append) size /= 2;
  return size;
}

runtime::Task<> continue_checkpoint(runtime::Shard& here, ShardJournal& of,
                                    CheckpointFlush::Urgency urgency,
                                    CheckpointFlush::Progress& progress) {
  auto step = [&of, urgency] { return of.continue_checkpoint(urgency); };
  progress = co_await runtime::call_on(here, of.shard(), step);
}

runtime::Task<> add_descriptor(std::shared_ptr<JournalFile> file, runtime::Disk& disk,
                               std::string path) {
  co_await file->add_descriptor(disk, std::move(path));
}

}  // namespace

Journal::Journal(Environment& environment, runtime::Shard& shard, DirectoryHealth& health,
                 JournalOptions options)
    : environment_(environment),
      shard_(shard),
      health_(health),
      options_(options),
      largest_extent_(options.extent_bytes),
      budget_(shard),
      depth_(options.overlap),
      tasks_(shard.context()) {}

std::string Journal::path() const {
  return fmt::format("{}/{}0", health_.path(), log::journal_prefix);
}

void Journal::Progress::check() const {
  ASSERT(released <= durable() && durable() <= last,
         "a record is added, then durable, then released");
  ASSERT(released <= checkpointed && checkpointed <= last, "only a checkpoint releases records");
}

void Journal::check_extents() const {
  ASSERT((state_ == State::absent) == (file_ == nullptr), "only an absent journal has no file");
  ASSERT((free_.size() + used_.size()) * options_.extent_bytes <= size(),
         "every extent is a part of the file");
  ASSERT(used_.empty() == (progress_.released == progress_.last),
         "extents are in use exactly while records are live");
  ASSERT(used_.empty() || used_.front().first_record == progress_.released + 1,
         "the oldest extent begins with the oldest live record");
}

// ---- records ----

runtime::Task<std::uint64_t> Journal::append(BytesView entries, std::size_t new_dirty_logs) {
  ASSERT(!entries.empty(), "a submission has entries");
  ASSERT(!place_.is_taken || !pending_.empty(), "the record that gathers is pending");
  dirty_logs_ += new_dirty_logs;
  const bool fits =
      place_.is_taken && pending_.back().buffer.size() + entries.size() <= place_.room;
  if (!is_open() || (!fits && !begin_record(entries.size()))) {
    plan_maintenance();
    co_return 0;
  }
  std::ranges::copy(entries, pending_.back().buffer.extend(entries.size()).begin());
  start_writer();
  const std::uint64_t record = progress_.last;
  ASSERT(progress_.durable() < record, "entries join a record whose write has not begun");
  while (progress_.durable() < record) {
    if (state_ != State::active || !co_await written_.wait()) co_return 0;
  }
  co_return record;
}

JournalAdvice Journal::advise(const log::AppendVolume& volume) {
  const Instant now = environment_.clock.now();
  budget_.note_client_writes();
  meter_.note_appends(volume);
  if (const auto load = meter_.take(now)) write_path_.observe(now, *load);
  return {.path = write_path_.path(), .overlaps_writes = depth() > 1};
}

std::size_t Journal::depth() const {
  return file_ ? std::min(static_cast<std::size_t>(depth_.value()), file_->descriptors()) : 0;
}

bool Journal::begin_record(std::size_t first_entries) {
  const std::size_t needed = log::journal_record_header + first_entries;
  if (pending_.size() >= most_pending_records || needed > options_.extent_bytes) return false;
  end_record();
  if (place_.room < needed) {
    if (free_.empty()) return false;
    take_extent();
  }
  Record& record = pending_.emplace_back();
  record.sequence = ++progress_.last;
  record.offset = place_.offset;
  if (!spare_.empty()) {
    record.buffer = std::move(spare_.back());
    spare_.pop_back();
  }
  record.buffer.extend(log::journal_record_header);
  place_.is_taken = true;
  return true;
}

void Journal::take_extent() {
  const std::uint64_t offset = free_.front();
  free_.pop_front();
  ASSERT(std::ranges::find(used_, offset, &UsedExtent::offset) == used_.end(),
         "an extent is reused only after its release");
  place_ = {.offset = offset, .room = options_.extent_bytes};
  used_.push_back({offset, progress_.last + 1});
  plan_maintenance();
}

/// The record that gathers takes no more appends.
void Journal::end_record() {
  if (!std::exchange(place_.is_taken, false)) return;
  ASSERT(!pending_.empty() && pending_.back().sequence == progress_.last,
         "the record that gathers is the last one");
  Record& record = pending_.back();
  record.length = record.buffer.size();
  const std::size_t block = options_.block_bytes;
  record.buffer.extend_with_zeros((block - record.buffer.size() % block) % block);
  ASSERT(record.buffer.size() <= place_.room, "a record ends within its extent");
  place_.offset += record.buffer.size();
  place_.room -= record.buffer.size();
}

bool Journal::may_write() const {
  return !pending_.empty() && progress_.written.overlap_of(pending_.front().sequence) < depth();
}

/// The writer begins in a later turn, so that the record takes the other appends of this one.
void Journal::start_writer() {
  if (may_write() && !std::exchange(activity_.starting_writer, true)) tasks_.spawn(write_records());
}

/// One of these runs for each write in flight. The next record gathers while no write may begin.
runtime::Task<> Journal::write_records() {
  activity_.starting_writer = false;
  while (may_write()) co_await write_first_pending();
}

runtime::Task<> Journal::write_first_pending() {
  if (pending_.size() == 1) end_record();
  Record record = std::move(pending_.front());
  pending_.pop_front();
  start_writer();
  ASSERT(record.length > log::journal_record_header, "a record has ended before its write");
  ASSERT(record.sequence > progress_.durable(), "a record is written once");
  ASSERT(!used_.empty() && used_.front().first_record <= record.sequence,
         "a record is written to an extent that is in use");
  ASSERT(
      record.offset >= log::journal_extents_start && record.offset + record.buffer.size() <= size(),
      "a record overwrites neither the header nor the end of the file");
  const std::shared_ptr<JournalFile> file = file_;
  const auto overlap = static_cast<std::uint8_t>(progress_.written.overlap_of(record.sequence));
  log::seal_journal_record(record.buffer.bytes().first(record.length), file->salt(),
                           record.sequence, overlap);
  if (!std::exchange(activity_.confirming, true)) tasks_.spawn(confirm_when_idle());
  const Instant began = environment_.clock.now();
  const Result<> written = co_await file->write(record.offset, record.buffer.bytes());
  environment_.note_flush(began);
  const Duration time = environment_.clock.now() - began;
  meter_.note_write(time);
  depth_.note_write(time);
  // One descriptor more than the depth keeps growth and headers from delaying records.
  const int wanted = depth_.value() == 1 ? 1 : depth_.value() + 1;
  if (is_open() && std::cmp_less(file_->descriptors(), wanted))
    tasks_.spawn(add_descriptor(file_, environment_.disk, path()));
  if (written || MUTANT("J2")) {
    progress_.written.note_written(record.sequence);
    progress_.check();
  } else if (file == file_) {
    note_write_failure(written.error());
  }
  written_.set();
  record.buffer.clear();
  if (spare_.size() + 1 < most_pending_records + depth())
    spare_.push_back(std::move(record.buffer));
}

/// A replay cannot tell corrupt last records from writes that a power loss has interrupted, unless
/// the header shows that they were durable.
runtime::Task<> Journal::confirm_when_idle() {
  for (std::uint64_t seen = 0; is_open();) {
    if (std::exchange(seen, progress_.last) == progress_.last && progress_.durable() == seen) {
      if (progress_.released == seen) break;
      const std::shared_ptr<JournalFile> file = file_;
      const Result<> confirmed = co_await file->confirm(seen);
      if (!confirmed && file == file_) note_write_failure(confirmed.error());
      if (progress_.last == seen) break;
    }
    if (!co_await environment_.clock.sleep_for(idle_before_confirmation)) break;
  }
  activity_.confirming = false;
}

/// A copy-on-write file system needs space even to overwrite. Then logs flush themselves.
void Journal::note_write_failure(const Error& error) {
  state_ = State::retiring;
  pending_.clear();
  place_ = {};
  may_grow_at_ = environment_.clock.now() + pause_without_space;
  if (!runtime::is_no_space(error)) health_.fail(error, "journal");
  written_.set();
  plan_maintenance();
}

// ---- growth ----

runtime::Task<bool> Journal::make_room() {
  activity_.is_wanted = true;
  plan_maintenance();
  while (activity_.growing && free_.empty()) {
    if (!co_await grown_.wait()) break;
  }
  co_return is_open() && !free_.empty() && pending_.size() < most_pending_records;
}

void Journal::plan_maintenance() {
  if (!health_.online()) return;
  if (wants_extent() && !std::exchange(activity_.growing, true)) tasks_.spawn(grow());
  const bool is_due = state_ == State::retiring || is_exhausted() ||
                      used_.size() * options_.extent_bytes > checkpoint_threshold();
  if (is_due && !std::exchange(activity_.checkpointing, true))
    tasks_.spawn(checkpoint_in_background());
}

std::uint64_t Journal::checkpoint_threshold() const {
  const std::uint64_t worthwhile =
      std::max(options_.checkpoint_bytes, dirty_logs_ * options_.checkpoint_bytes_per_log);
  return std::min(worthwhile, options_.max_bytes / 2);
}

bool Journal::wants_extent() const {
  const bool is_wanted = state_ == State::absent ? activity_.is_wanted : state_ == State::active;
  return is_wanted && free_.size() < spare_extents &&
         (free_.size() + used_.size() + 1) * options_.extent_bytes <= options_.max_bytes &&
         environment_.clock.now() >= may_grow_at_;
}

runtime::Task<> Journal::grow() {
  while (health_.online() && wants_extent()) {
    const Result<> grown = co_await add_extent();
    grown_.set();
    if (grown) continue;
    may_grow_at_ = environment_.clock.now() + pause_without_space;
    if (!runtime::is_no_space(grown.error())) health_.fail(grown.error(), "journal");
  }
  activity_.growing = false;
  grown_.set();
}

runtime::Task<Result<>> Journal::add_extent() {
  const std::uint64_t room = co_await health_.room(environment_.disk);
  const std::uint64_t share = room / share_of_free_space;
  if (state_ == State::absent) {
    options_.extent_bytes = extent_size_for(share, largest_extent_, options_.largest_append);
  }
  if (size() + options_.extent_bytes > share) {
    co_return fail(ErrorCode::kafka_storage_error, Cause::no_space);
  }
  if (state_ == State::absent) {
    CO_TRY(co_await create_file());
  }
  const std::shared_ptr<JournalFile> file = file_;
  CO_TRY(const std::uint64_t extent, co_await file->add_extent());
  if (file == file_) free_.push_back(extent);
  co_return Result<>();
}

runtime::Task<Result<>> Journal::create_file() {
  check_extents();
  ASSERT(state_ == State::absent && pending_.empty(), "a new file replaces no live record");
  // Creating the marker would also create a log directory that was removed or unmounted.
  if (health_.check_in_place) {
    if (!co_await health_.check_in_place()) {
      co_return fail(ErrorCode::kafka_storage_error, "the directory is offline");
    }
  }
  // JournalFile::create() flushes the directory, and so the marker, before any record is written.
  std::string marker = health_.path() + "/" + std::string(log::journal_marker);
  CO_TRY(co_await environment_.disk.create_directory(std::move(marker)));
  const log::JournalHeader header{.block_bytes = options_.block_bytes,
                                  .extent_bytes = options_.extent_bytes,
                                  .salt = environment_.random() | 1,  // unlike zeros
                                  .first_live = progress_.last + 1};
  auto created = co_await JournalFile::create(environment_, path(), header);
  if (!created) {
    (void)co_await remove_file();  // what is left of it holds no record
    co_return std::unexpected(created.error());
  }
  file_ = *std::move(created);
  state_ = State::active;
  co_return Result<>();
}

// ---- checkpoints ----

runtime::Task<Result<>> Journal::release_all() {
  const std::uint64_t record = progress_.last;
  if (record <= progress_.released) co_return Result<>();
  ++activity_.releases;
  const auto turn = co_await checkpoint_turn_.begin();
  Result<> done;
  while (done && record > progress_.released) done = co_await checkpoint();
  --activity_.releases;
  co_return done;
}

/// After a failure the next append, or tidy(), tries again.
runtime::Task<> Journal::checkpoint_in_background() {
  const auto turn = co_await checkpoint_turn_.begin();
  const Result<> done = co_await checkpoint();
  activity_.checkpointing = false;
  if (done) plan_maintenance();
}

runtime::Task<> Journal::tidy() {
  activity_.is_wanted = false;
  spare_.clear();
  const bool was_idle = std::exchange(progress_.at_last_tidy, progress_.last) == progress_.last;
  if (was_idle && state_ == State::active) state_ = State::retiring;
  const auto turn = co_await checkpoint_turn_.begin();
  (void)co_await checkpoint();
}

runtime::Task<Result<>> Journal::close() {
  options_.max_bytes = 0;
  co_await tasks_.join();
  if (state_ == State::active) state_ = State::retiring;
  Result<> done;
  {
    const auto turn = co_await checkpoint_turn_.begin();
    done = co_await checkpoint();
  }
  co_await tasks_.join();
  co_return done;
}

runtime::Task<Result<>> Journal::checkpoint() {
  ASSERT(checkpoint_turn_.is_taken(), "a checkpoint holds its turn");
  check_extents();
  if (state_ == State::absent) co_return Result<>();
  if (!health_.online()) co_return fail(ErrorCode::kafka_storage_error, "the directory is offline");
  const bool removes = state_ == State::retiring;  // then no later record can follow
  if (!removes && progress_.released == progress_.last) co_return Result<>();
  end_record();
  place_ = {};  // an extent is released whole, so later records begin another
  const std::uint64_t last = progress_.checkpointed = progress_.last;
  Result<> done = co_await flush_logs(last);
  if (done) done = co_await release_flushed(last, removes);
  auto end = [&done](ShardJournal& each) { each.end_checkpoint(done); };
  co_await runtime::call_on_each(shard_, shards_, end);
  if (done) co_return done;
  if (!runtime::is_no_space(done.error())) health_.fail(done.error(), "journal");
  // A file whose header cannot be written is removed instead.
  if (!removes && state_ == State::retiring && health_.online()) co_return co_await checkpoint();
  co_return done;
}

runtime::Task<Result<>> Journal::flush_logs(std::uint64_t last) {
  using Urgency = CheckpointFlush::Urgency;
  const Pace pace{.covered_extents = used_.size(), .allowance = checkpoint_threshold()};
  dirty_logs_ = 0;
  auto begin = [last](ShardJournal& each) { return each.begin_checkpoint(last); };
  auto progress = co_await runtime::call_on_each(shard_, shards_, begin);
  if (MUTANT("J3")) co_return Result<>();
  const auto work_left = [&progress] {
    double sum = 0;
    for (const auto& each : progress) sum += static_cast<double>(each.work_left);
    return sum;
  };
  const double work = work_left();
  for (std::size_t i = 0; i < shards_.size(); ++i) {
    while (progress[i].logs_left > 0) {
      const bool is_cancelled = co_await runtime::cancelled();  // only by a shutdown
      const Urgency now = is_cancelled ? Urgency::closing : urgency(pace, 1 - work_left() / work);
      const DeviceBudget::Step step = [&, i, now] {
        return continue_checkpoint(shard_, *shards_[i], now, progress[i]);
      };
      if (now == Urgency::none) {
        co_await budget_.spend(shard_, step);
      } else {
        co_await step();
      }
    }
    CO_TRY(progress[i].result);
  }
  co_return Result<>();
}

CheckpointFlush::Urgency Journal::urgency(const Pace& pace, double done) const {
  using enum CheckpointFlush::Urgency;
  if (is_closing()) return closing;
  if (activity_.releases > 0) return awaited;
  const log::CheckpointProgress progress{
      .done = done,
      .added = (used_.size() - pace.covered_extents) * options_.extent_bytes,
      .allowance = pace.allowance};
  return is_exhausted() || log::is_behind(progress) ? behind : none;
}

/// A record that is not written yet counts as durable only afterwards: it may hold a release.
runtime::Task<Result<>> Journal::release_flushed(std::uint64_t last, bool removes) {
  if (removes) {
    CO_TRY(co_await remove_file());
  } else if (const Result<> written = co_await file_->set_first_live(last + 1); !written) {
    note_write_failure(written.error());
    co_return written;
  }
  ASSERT(last == progress_.checkpointed, "checkpoints run one at a time");
  while (!pending_.empty() && pending_.front().sequence <= last) pending_.pop_front();
  progress_.written.skip_to(last);
  progress_.released = last;
  progress_.check();
  written_.set();
  start_writer();
  // The write of a released record could otherwise land on a later record of the same extent.
  if (!removes && !MUTANT("J16")) co_await file_->drain();
  for (; !used_.empty() && used_.front().first_record <= last; used_.pop_front()) {
    free_.push_back(used_.front().offset);
  }
  if (removes) {
    ASSERT(last == progress_.last && used_.empty(), "a removed journal has no live record");
    state_ = State::absent;
    file_.reset();
    free_.clear();
    activity_.is_wanted = false;
  }
  check_extents();
  co_return Result<>();
}

runtime::Task<Result<>> Journal::remove_file() {
  for (const std::string& name : {path(), path() + ".tmp"}) {
    const Result<> removed = co_await environment_.disk.remove(name);
    if (!removed && !runtime::is_not_found(removed.error())) co_return removed;
  }
  co_return co_await environment_.disk.sync_directory(health_.path());
}

}  // namespace cairn::storage
