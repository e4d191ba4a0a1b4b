// SPDX-License-Identifier: Apache-2.0
#include "shard_journal.hpp"

#include <algorithm>
#include <functional>
#include <iterator>

#include <cairn/base/assert.hpp>
#include <cairn/base/required.hpp>

#include "journal.hpp"

namespace cairn::storage {
namespace {

constexpr std::size_t appends_in_a_submission = 2;  // of the largest; any extent holds twice that
constexpr std::size_t most_unanswered_extents = 4;  // bounds the memory while the journal stalls
constexpr std::size_t most_spare_submissions = 8;

}  // namespace

ShardJournal::ShardJournal(Environment& environment, runtime::Shard& shard,
                           const JournalOptions& options, CheckpointFlush::SyncAll sync_all,
                           Journal& journal)
    : environment_(environment),
      shard_(shard),
      options_(options),
      sync_all_(std::move(sync_all)),
      journal_(&journal),
      flush_group_(environment.clock),
      write_behind_(options_),
      tasks_(shard.context()) {}

void ShardJournal::Numbers::check() const {
  ASSERT(releasing <= answered && answered <= last,
         "a submission is made, then answered, then released");
  ASSERT(releasing <= checkpointed && checkpointed <= last,
         "a checkpoint releases only submissions whose logs it flushes");
  ASSERT(gathering == 0 || (gathering == last && last > checkpointed),
         "only the last submission takes entries, and none that a checkpoint covers");
  ASSERT(settled_release <= last_release && rejected_release <= last_release,
         "a release is added before its outcome is known");
}

void ShardJournal::share(Journal& journal, std::size_t shards) {
  ASSERT(numbers_.last == 0, "all submissions of a shard go to one journal");
  journal_ = &journal;
  write_behind_.share_among(shards);
}

runtime::Task<> ShardJournal::in_background(DeviceBudget::Step step) {
  return journal_->budget().spend(shard_, std::move(step));
}

// ---- appends ----

std::uint64_t ShardJournal::add(PartitionLog& log, std::uint64_t previous,
                                const log::JournalEntry& entry,
                                std::span<const BytesView> batches) {
  ASSERT(!entry.is_release(), "a replay takes an entry without batches for a release");
  ASSERT(previous <= numbers_.last, "a log has no submission of another journal");
  if (admission_.is_closed || !is_worth_copying(entry.size)) return 0;
  if (admission_.unanswered_bytes > most_unanswered_extents * options_.extent_bytes) return 0;
  if (!admission_.is_open) {
    note_refusal();
    return 0;
  }
  Submission& submission = add_entry(entry);
  const std::size_t end = submission.entries.size() + entry.size;
  for (const BytesView part : batches) {
    submission.entries.insert(submission.entries.end(), part.begin(), part.end());
  }
  ASSERT(submission.entries.size() == end, "an entry states the size of its batches");
  if (previous != submission.number) submission.logs.push_back(log.shared_from_this());
  if (previous <= numbers_.checkpointed) {
    dirty_.push_back({log.shared_from_this(), log.journal().releases()});
    ++submission.new_dirty_logs;
  }
  if (write_behind_.note(log, entry)) tasks_.spawn(write_behind_.run(shard_, journal_->budget()));
  return submission.number;
}

bool ShardJournal::is_worth_copying(std::size_t bytes) {
  const bool fits = bytes <= options_.largest_append;
  const bool is_large = fits && bytes >= options_.large_append;
  routing_.volume.bytes += bytes;
  if (is_large) routing_.volume.large_bytes += bytes;
  if (environment_.clock.now() >= routing_.next_report) {
    routing_.next_report = Instant::max();
    tasks_.spawn(report(std::exchange(routing_.volume, {})));
  }
  return fits && (!is_large || routing_.advice.path == log::AppendPath::journal);
}

runtime::Task<> ShardJournal::report(log::AppendVolume volume) {
  auto advise = [journal = journal_, volume] { return journal->advise(volume); };
  routing_.advice = co_await runtime::call_on(shard_, journal_->shard(), advise);
  routing_.next_report = environment_.clock.now() + log::JournalMeter::interval;
}

void ShardJournal::note_refusal() {
  if (admission_.is_asking || ++admission_.refused < options_.appends_before_creation) return;
  admission_.is_asking = true;
  tasks_.spawn(ask_for_room());
}

runtime::Task<> ShardJournal::ask_for_room() {
  auto make_room = [journal = journal_] { return journal->make_room(); };
  admission_.is_open = co_await runtime::call_on(shard_, journal_->shard(), make_room);
  admission_.refused = 0;
  admission_.is_asking = false;
}

/// The caller appends the entry's batches.
ShardJournal::Submission& ShardJournal::add_entry(const log::JournalEntry& entry) {
  const std::size_t size = entry.header_size() + entry.size;
  if (numbers_.gathering == 0 || submissions_.back().entries.size() + size >
                                     appends_in_a_submission * options_.largest_append) {
    Submission& next = submissions_.emplace_back();
    if (!spare_.empty()) {
      next.entries = std::move(spare_.back().entries);
      next.logs = std::move(spare_.back().logs);
      spare_.pop_back();
    }
    next.number = numbers_.gathering = ++numbers_.last;
    tasks_.spawn(submit(next));
  }
  ASSERT(submissions_.back().number == numbers_.gathering, "a sent submission does not change");
  Bytes& entries = submissions_.back().entries;
  entries.resize(entries.size() + entry.header_size());
  log::encode_journal_entry(entry, MutableBytes(entries).last(entry.header_size()));
  admission_.unanswered_bytes += size;
  return submissions_.back();
}

/// Tasks start, and their calls begin, in the order of the submissions.
runtime::Task<> ShardJournal::submit(Submission& submission) {
  if (numbers_.gathering == submission.number) numbers_.gathering = 0;
  auto append = [journal = journal_, &submission] {
    return journal->append(submission.entries, submission.new_dirty_logs);
  };
  submission.record = co_await runtime::call_on(shard_, journal_->shard(), append);
  finish_answered();
}

void ShardJournal::finish_answered() {
  for (; !submissions_.empty() && submissions_.front().record; submissions_.pop_front()) {
    Submission& submission = submissions_.front();
    const std::uint64_t record = submission.record.value_or(0);
    ASSERT(submission.number == numbers_.answered + 1, "submissions are answered in order");
    ASSERT(record == 0 || record >= numbers_.highest_record,
           "a replay finds the submissions of a shard in their order");
    if (record == 0) {
      admission_.is_open = false;
      for (const auto& log : submission.logs) log->journal().note_rejected();
      if (!submission.logs.empty() && !admission_.is_closed) note_refusal();
      if (submission.has_release) numbers_.rejected_release = submission.number;
    }
    numbers_.answered = submission.number;
    numbers_.highest_record = std::max(numbers_.highest_record, record);
    admission_.unanswered_bytes -= submission.entries.size();
    submission.entries.clear();
    submission.logs.clear();
    if (spare_.size() < most_spare_submissions) spare_.push_back(std::move(submission));
  }
  ASSERT(submissions_.empty() == (admission_.unanswered_bytes == 0),
         "the unanswered bytes are those of the submissions");
  numbers_.check();
  answered_.set();
  write_behind_.note_commit();
}

runtime::Task<bool> ShardJournal::wait_for(std::uint64_t submission) {
  ASSERT(submission <= numbers_.last, "only an existing submission is ever answered");
  while (!is_answered(submission)) {
    if (!co_await answered_.wait()) co_return false;
  }
  co_return true;
}

runtime::Task<> ShardJournal::prepare_flush(LogJournal& log) {
  if (routing_.advice.path == log::AppendPath::grouped_flush) co_await flush_group_.join(log);
}

// ---- releases ----

void ShardJournal::add_release(const log::JournalEntry& entry) {
  ASSERT(entry.is_release(), "a release has no batches");
  Submission& submission = add_entry(entry);
  submission.has_release = true;
  numbers_.last_release = submission.number;
}

runtime::Task<Result<>> ShardJournal::settle_releases() {
  Result<> outcome;
  if (numbers_.settled_release == numbers_.last_release) co_return outcome;
  runtime::TaskGroup uncancelled(shard_.context());
  uncancelled.spawn(await_releases(outcome));
  co_await uncancelled.join();
  co_return outcome;
}

/// If the journal has rejected a release, only a checkpoint can release that log's entries.
runtime::Task<> ShardJournal::await_releases(Result<>& outcome) {
  const std::uint64_t last = numbers_.last_release;
  co_await wait_for(last);
  if (numbers_.rejected_release > numbers_.settled_release) {
    auto release_all = [journal = journal_] { return journal->release_all(); };
    outcome = co_await runtime::call_on(shard_, journal_->shard(), release_all);
  }
  if (outcome) numbers_.settled_release = std::max(numbers_.settled_release, last);
}

// ---- checkpoints ----

CheckpointFlush::Progress ShardJournal::begin_checkpoint(std::uint64_t last_record) {
  ASSERT(!checkpoint_, "a shard takes part in one checkpoint at a time");
  numbers_.gathering = 0;
  numbers_.checkpointed = numbers_.last;
  if (numbers_.highest_record <= last_record) numbers_.releasing = numbers_.answered;
  numbers_.check();
  checkpoint_.emplace(CheckpointFlush::Owner{environment_, shard_.context(), options_, sync_all_},
                      std::exchange(dirty_, {}));
  return checkpoint_->progress();
}

runtime::Task<CheckpointFlush::Progress> ShardJournal::continue_checkpoint(
    CheckpointFlush::Urgency urgency) {
  co_await required(checkpoint_).step(urgency);
  co_return required(checkpoint_).progress();
}

void ShardJournal::end_checkpoint(const Result<>& outcome) {
  if (outcome) {
    numbers_.released = numbers_.releasing;
  } else {
    std::ranges::copy(required(checkpoint_).logs(), std::back_inserter(dirty_));
  }
  checkpoint_.reset();
}

void ShardJournal::tidy() {
  admission_.refused = 0;
  spare_.clear();
  std::erase_if(dirty_, std::mem_fn(&JournaledLog::is_released));
}

runtime::Task<Result<>> ShardJournal::close() {
  admission_.is_closed = true;
  write_behind_.clear();
  co_await tasks_.join();
  auto close = [journal = journal_] { return journal->close(); };
  const Result<> closed = co_await runtime::call_on(shard_, journal_->shard(), close);
  if (closed) numbers_.released = numbers_.last;
  co_return closed;
}

}  // namespace cairn::storage
