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
constexpr std::uint64_t share_of_free_space = 8;  // all journals together stay below 1/8 of it
constexpr Duration pause_without_space = std::chrono::seconds(10);

/// On a small disk with many shards, each journal's share must still hold several extents.
std::uint32_t extent_size_for(std::uint64_t share, std::uint32_t largest,
                              std::size_t largest_append) {
  constexpr std::uint64_t least_extents = 8;
  constexpr std::size_t least_appends = 4;  // in an extent
  std::uint32_t size = largest;
  while (size * least_extents > share && size / 2 >= least_appends * largest_append) size /= 2;
  return size;
}

}  // namespace

Journal::Journal(Environment& environment, runtime::Context& context, DirectoryHealth& health,
                 std::string path, JournalOptions options, Device device)
    : environment_(environment),
      health_(health),
      path_(std::move(path)),
      options_(options),
      largest_extent_(options.extent_bytes),
      device_(std::move(device)),
      tasks_(context) {}

void Journal::Progress::check() const {
  ASSERT(released <= durable && durable <= last, "a record is added, then durable, then released");
  ASSERT(released <= checkpointed && checkpointed <= last, "only a checkpoint releases records");
}

// ---- records ----

std::uint64_t Journal::add(PartitionLog& log, std::uint64_t previous_record,
                           const log::JournalEntry& entry, std::span<const BytesView> batches) {
  const std::size_t size = entry.header_size() + entry.size;
  if (!is_worth_copying(entry.size)) return 0;
  const bool fits = place_.is_taken && pending_.back().buffer.size() + size <= place_.room;
  if (state_ != State::active || (!fits && !begin_record(size))) {
    refused_ = std::min(refused_ + 1, options_.appends_before_creation);
    plan_maintenance();
    return 0;
  }
  const MutableBytes into = pending_.back().buffer.extend(size);
  log::encode_journal_entry(entry, into);
  std::byte* at = into.data() + entry.header_size();
  for (const BytesView part : batches) at = std::ranges::copy(part, at).out;
  if (previous_record <= progress_.checkpointed) dirty_.push_back(log.shared_from_this());
  if (!std::exchange(activity_.writing, true)) tasks_.spawn(write_records());
  return progress_.last;
}

bool Journal::is_worth_copying(std::size_t bytes) {
  const bool fits = bytes <= options_.largest_append;
  const bool is_large = fits && bytes >= options_.large_append;
  routing_.meter.note_append(bytes, is_large);
  if (!routing_.is_reporting) {
    const std::optional<log::JournalLoad> load = routing_.meter.take(environment_.clock.now());
    routing_.is_reporting = load.has_value();
    if (load) tasks_.spawn(report(*load));
  }
  return fits && !(is_large && routing_.is_direct);
}

runtime::Task<> Journal::report(log::JournalLoad load) {
  routing_.is_direct = co_await device_.report(load);
  routing_.is_reporting = false;
}

bool Journal::begin_record(std::size_t first_entry) {
  const std::size_t needed = log::journal_record_header + first_entry;
  if (pending_.size() >= most_pending_records || needed > options_.extent_bytes) return false;
  end_record();
  if (place_.room < needed) {
    if (free_.empty()) return false;
    place_ = {.offset = free_.front(), .room = options_.extent_bytes};
    used_.push_back({free_.front(), progress_.last + 1});
    free_.pop_front();
    plan_maintenance();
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

/// The record that gathers takes no more appends.
void Journal::end_record() {
  if (!std::exchange(place_.is_taken, false)) return;
  ASSERT(!pending_.empty() && pending_.back().sequence == progress_.last,
         "the record that gathers is the last one");
  Record& record = pending_.back();
  log::seal_journal_record(record.buffer.bytes(), file_->salt(), record.sequence);
  const std::size_t block = options_.block_bytes;
  record.buffer.extend_with_zeros((block - record.buffer.size() % block) % block);
  ASSERT(record.buffer.size() <= place_.room, "a record ends within its extent");
  place_.offset += record.buffer.size();
  place_.room -= record.buffer.size();
}

/// The next record gathers while one is written.
runtime::Task<> Journal::write_records() {
  while (!pending_.empty()) {
    if (pending_.size() == 1) end_record();
    Record record = std::move(pending_.front());
    pending_.pop_front();
    const Instant began = environment_.clock.now();
    const std::shared_ptr<JournalFile> file = file_;
    const Result<> written = co_await file->write(record.offset, record.buffer.bytes());
    environment_.note_flush(began);
    routing_.meter.note_write(environment_.clock.now() - began);
    if (written || MUTANT("J2")) {
      progress_.durable = std::max(progress_.durable, record.sequence);
      progress_.check();
    } else if (file == file_) {
      note_write_failure(written.error());
    }
    written_.set();
    record.buffer.clear();
    if (spare_.size() < most_pending_records) spare_.push_back(std::move(record.buffer));
  }
  activity_.writing = false;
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

runtime::Task<bool> Journal::wait_durable(std::uint64_t record) {
  while (progress_.durable < record) {
    if (state_ != State::active || !co_await written_.wait()) co_return false;
  }
  co_return true;
}

// ---- growth ----

void Journal::plan_maintenance() {
  if (!health_.online()) return;
  if (wants_extent() && !std::exchange(activity_.growing, true)) tasks_.spawn(grow());
  const bool is_due = state_ == State::retiring || is_exhausted() ||
                      used_.size() * options_.extent_bytes > checkpoint_threshold(dirty_.size());
  if (is_due && !std::exchange(activity_.checkpointing, true))
    tasks_.spawn(checkpoint_in_background());
}

std::uint64_t Journal::checkpoint_threshold(std::size_t logs) const {
  const std::uint64_t worthwhile =
      std::max(options_.checkpoint_bytes, logs * options_.checkpoint_bytes_per_log);
  return std::min(worthwhile, options_.max_bytes / 2);
}

bool Journal::wants_extent() const {
  const bool is_wanted = state_ == State::absent ? refused_ >= options_.appends_before_creation
                                                 : state_ == State::active;
  return is_wanted && free_.size() < spare_extents &&
         (free_.size() + used_.size() + 1) * options_.extent_bytes <= options_.max_bytes &&
         environment_.clock.now() >= may_grow_at_;
}

runtime::Task<> Journal::grow() {
  while (health_.online() && wants_extent()) {
    const Result<> grown = co_await add_extent();
    if (grown) continue;
    may_grow_at_ = environment_.clock.now() + pause_without_space;
    if (!runtime::is_no_space(grown.error())) health_.fail(grown.error(), "journal");
  }
  activity_.growing = false;
}

runtime::Task<Result<>> Journal::add_extent() {
  const std::uint64_t room = co_await health_.room(environment_.disk);
  const std::uint64_t share = room / share_of_free_space / options_.sharers;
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
  auto created = co_await JournalFile::create(environment_, path_, header);
  if (!created) {
    (void)co_await remove_file();  // what is left of it holds no record
    co_return std::unexpected(created.error());
  }
  file_ = *std::move(created);
  state_ = State::active;
  co_return Result<>();
}

// ---- checkpoints ----

runtime::Task<Result<>> Journal::release(std::uint64_t record) {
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
  refused_ = 0;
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

/// REQUIRES: checkpoint_turn_.
runtime::Task<Result<>> Journal::checkpoint() {
  if (state_ == State::absent) co_return Result<>();
  if (!health_.online()) co_return fail(ErrorCode::kafka_storage_error, "the directory is offline");
  const bool removes = state_ == State::retiring;  // then no later record can follow
  if (!removes && progress_.released == progress_.last) co_return Result<>();
  end_record();
  place_ = {};  // an extent is released whole, so later records begin another
  const std::uint64_t last = progress_.checkpointed = progress_.last;
  const Logs logs = std::exchange(dirty_, {});
  Result<> done = MUTANT("J3") ? Result<>() : co_await flush_logs(logs);
  if (done) {
    progress_.durable = std::max(progress_.durable, last);
    written_.set();
    while (!pending_.empty() && pending_.front().sequence <= last) pending_.pop_front();
    if (removes) {
      done = co_await remove_file();
    } else {
      done = co_await file_->set_first_live(last + 1);
    }
    if (!done && !removes) {
      note_write_failure(done.error());
      if (health_.online()) co_return co_await checkpoint();
    }
  }
  if (!done) {
    dirty_.insert(dirty_.end(), logs.begin(), logs.end());
    if (!runtime::is_no_space(done.error())) health_.fail(done.error(), "journal");
    co_return done;
  }
  ASSERT(last >= progress_.released, "checkpoints run one at a time");
  progress_.released = last;
  progress_.check();
  for (; !used_.empty() && used_.front().first_record <= last; used_.pop_front()) {
    free_.push_back(used_.front().offset);
  }
  if (removes) {
    ASSERT(last == progress_.last && used_.empty(), "a removed journal has no live record");
    state_ = State::absent;
    file_.reset();
    free_.clear();
    refused_ = 0;
  }
  co_return done;
}

runtime::Task<Result<>> Journal::flush_logs(const Logs& logs) {
  const auto urgency = [this, covered = used_.size(), count = logs.size()](double done) {
    using enum CheckpointFlush::Urgency;
    const bool is_closing = options_.max_bytes == 0;
    if (activity_.releases > 0 || is_closing) return awaited;
    const log::CheckpointProgress progress{
        .done = done,
        .added = (used_.size() - covered) * options_.extent_bytes,
        .allowance = checkpoint_threshold(count)};
    return is_exhausted() || log::is_behind(progress) ? behind : none;
  };
  CheckpointFlush flush({environment_, tasks_.context(), options_, device_.sync_all, urgency},
                        logs);
  co_return co_await flush.run();
}

runtime::Task<Result<>> Journal::remove_file() {
  for (const std::string& name : {path_, path_ + ".tmp"}) {
    const Result<> removed = co_await environment_.disk.remove(name);
    if (!removed && !runtime::is_not_found(removed.error())) co_return removed;
  }
  co_return co_await environment_.disk.sync_directory(health_.path());
}

}  // namespace cairn::storage
