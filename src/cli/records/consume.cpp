// SPDX-License-Identifier: Apache-2.0
// cairn consume TOPIC...
#include "consume.hpp"

#include <algorithm>

#include <fmt/format.h>

#include <cairn/client/consumer.hpp>

#include "cluster/chosen_partitions.hpp"
#include "completeness.hpp"
#include "core/diagnosis.hpp"
#include "core/name_hints.hpp"
#include "core/output.hpp"
#include "core/program.hpp"
#include "end_of_reading.hpp"
#include "stall_watch.hpp"

namespace cairn::cli {

namespace {

using runtime::Task;

using Places = std::map<TopicPartition, Offset>;

/// Where reading goes on in each partition behind the first `count` of these records.
Places places_behind(const std::vector<client::PolledRecords>& polled, std::size_t count) {
  Places places;
  for (const auto& part : polled) {
    const std::size_t done = std::min(count, part.records.size());
    count -= done;
    if (part.records.empty()) continue;
    places[part.partition] =
        done < part.records.size() ? part.records[done].offset : part.records.back().offset + 1;
  }
  return places;
}

/// A commit that came while the group went on: the next poll() sets the membership right.
bool is_between_generations(const Result<>& committed) {
  using enum ErrorCode;
  const auto code = code_of(committed);
  return code == rebalance_in_progress || code == illegal_generation || code == unknown_member_id ||
         code == stale_member_epoch;
}

class Consuming {
 public:
  Consuming(Session& session, Globals globals, ConsumeArguments arguments, ConsumePlan plan,
            client::ClientOptions client_options)
      : session_(session),
        globals_(std::move(globals)),
        arguments_(std::move(arguments)),
        plan_(std::move(plan)),
        completeness_(arguments_.exit_at_end ? Completeness::Goal::reach_end
                                             : Completeness::Goal::follow),
        consumer_(session.shard, session.network, std::move(client_options),
                  completeness_.observing(plan_.options)),
        chosen_(consumer_, arguments_, plan_),
        end_(consumer_, plan_.until),
        stall_(consumer_, arguments_.group),
        joins_by_(session.shard.clock().now() + joins_within),
        quiet_since_(session.shard.clock().now()),
        tasks_(session.shard.context()) {}

  Task<int> run();

 private:
  static constexpr auto joins_within = std::chrono::seconds(10);
  static constexpr auto most_between_polls = std::chrono::seconds(5);

  /// Polled records on their way to a reader who may take his time.
  struct Printing {
    std::vector<client::PolledRecords> polled;
    Instant until;            // the group can wait
    std::size_t out = 0;      // so many have been written
    std::size_t ahead = 0;    // and will have been with text_
    bool broken_off = false;  // the others are read again
  };

  bool grouped() const { return !arguments_.group.empty(); }
  bool wants_more() const { return !arguments_.count || printed_ < *arguments_.count; }
  bool asked_to_end() const { return session_.stop.is_set() || unread_; }
  bool is_idle() const {
    return plan_.idle_limit && session_.shard.clock().now() - quiet_since_ >= *plan_.idle_limit;
  }
  bool must_reach_end() const { return plan_.checks_completeness && arguments_.has_end(); }
  bool has_reached_end() const {
    return !has_lost_text_ &&
           (has_been_idle_ || !wants_more() || (arguments_.exit_at_end && end_.reached()));
  }
  Task<> wake_on_stop();
  Task<> wake_when_unread();

  Task<Result<>> begin();
  Task<Result<>> look_for_topics();
  void say_waiting(std::string_view what, std::string_view hint = "") const;
  void say_joining();

  Task<Result<>> loop();
  Task<Result<bool>> confirm_idle();
  Task<> conclude_at_end();
  client::CommittedOffsets take_wanted(std::vector<client::PolledRecords>& polled);
  Task<Result<>> prepare(const std::vector<client::PolledRecords>& polled);
  Task<Result<>> keep_matching(std::vector<client::PolledRecords>& polled);
  Task<Result<>> print(std::vector<client::PolledRecords> polled);
  void go_to(const Places& places);
  Task<Result<>> write_out(Printing& printing);
  Task<> write(Result<bool>& written, runtime::Latch& ended);
  void break_off(Printing& printing);
  Task<Result<>> stay_in_group(Printing& printing);
  void take_up(const Printing& printing);
  Task<Result<>> commit_printed(client::CommittedOffsets offsets);
  bool may_come_later(const Result<>& committed);

  Session& session_;
  Globals globals_;
  ConsumeArguments arguments_;
  ConsumePlan plan_;
  Completeness completeness_;
  client::Consumer consumer_;
  ChosenPartitions chosen_;
  EndOfReading end_;
  StallWatch stall_;
  bool has_lost_text_ = false, has_been_idle_ = false;
  std::string text_;            // to be written
  const char* lost_ = nullptr;  // why it could not be
  bool unread_ = false;         // nobody reads the output any more
  bool owes_commit_ = false;    // of what has been printed
  Places uncommitted_;          // behind that
  Instant commits_fail_since_ = Instant::max();
  Instant joins_by_;     // else it is said
  Instant quiet_since_;  // no record has come since
  std::string doing_ = "consume";
  std::uint64_t printed_ = 0;
  runtime::TaskGroup tasks_;
};

Task<int> Consuming::run() {
  tasks_.spawn(wake_on_stop());
  // The remaining partitions may be empty, so only a failed write cuts such a read short.
  if (!must_reach_end() || !arguments_.exit_at_end) tasks_.spawn(wake_when_unread());
  tasks_.spawn(warn_of_unreachable_brokers(session_, globals_, consumer_.cluster()));
  auto result = co_await begin();
  if (result) result = co_await loop();
  if (result && owes_commit_ && !unread_) result = co_await commit_printed({});
  // Whoever has counted does not read again what it lost with its membership.
  if (result && !wants_more() && !uncommitted_.empty() && !unread_) {
    owes_commit_ = true;
    result = fail(ErrorCode::rebalance_in_progress,
                  "the offsets of the printed records could not be committed, so they will be "
                  "consumed again");
  }
  const bool is_cut_short = result && must_reach_end() && !has_reached_end();
  if (result) co_await conclude_at_end();
  if (result && must_reach_end() && !is_cut_short && wants_more())
    result = co_await check_unread_partitions(consumer_, chosen_);
  const bool has_written_all = !has_lost_text_ && !unread_ && !owes_commit_;
  if (result && has_written_all && plan_.commit != CommitWhen::never &&
      plan_.options.offset_reset == client::OffsetReset::latest)
    result = co_await commit_first_positions(consumer_);
  const auto closed = co_await consumer_.close();
  tasks_.cancel();
  co_await tasks_.join();
  if (lost_) co_return report_lost_output(lost_);
  if (is_cut_short) co_return report_unfinished_read(session_, globals_);
  if (!result && session_.stop.is_set())
    co_return report_stopped(owes_commit_ ? "its offsets were committed" : "it was complete");
  if (!result && !chosen_.why().empty()) {
    co_return report(doing_, result.error().code, chosen_.why());
  }
  if (const auto& read = consumer_.failed_read(); !result && read && read->offset != no_offset) {
    doing_ = fmt::format("consume {} from offset {}", read->partition, read->offset);
  }
  if (!result) co_return report(globals_, doing_, result.error());
  if (!closed && plan_.commit != CommitWhen::never) {
    co_return report(globals_, "leave the group", closed.error());
  }
  if (globals_.errors_go_to_terminal && globals_.verbose) {
    fmt::print(stderr, "consumed {} records\n", printed_);
  }
  // A group that has fallen behind its topic's retention continues, as any application would.
  co_return completeness_.has_gaps() && !grouped() ? 1 : 0;
}

Task<> Consuming::wake_on_stop() {
  if (co_await session_.stop.wait()) consumer_.wakeup();
}

Task<> Consuming::wake_when_unread() {
  if (!co_await session_.output.abandoned()) co_return;
  unread_ = true;
  consumer_.wakeup();
}

Task<Result<>> Consuming::begin() {
  if (!arguments_.regex) {
    CO_TRY(co_await look_for_topics());
  }
  if (grouped()) {
    co_return arguments_.regex ? consumer_.subscribe_pattern(plan_.pattern)
                               : consumer_.subscribe(arguments_.topics);
  }
  CO_TRY(auto partitions, co_await chosen_.choose());
  if (partitions.empty() && arguments_.regex) say_waiting("a matching topic");
  CO_TRY(consumer_.assign(partitions));
  if (arguments_.exit_at_end) {
    CO_TRY(co_await end_.note(partitions));
  }
  co_return co_await chosen_.begin(std::move(partitions));
}

/// Whoever follows may name a topic that is still to come; else there is no end to come to.
Task<Result<>> Consuming::look_for_topics() {
  for (const auto& topic : arguments_.topics) {
    const auto found = co_await find_topic(consumer_.cluster(), topic);
    const bool may_come = code_of(found) == ErrorCode::unknown_topic_or_partition &&
                          !arguments_.exit_at_end && !session_.stop.is_set();
    std::string hint;
    if (code_of(found) == ErrorCode::unknown_topic_or_partition && !session_.stop.is_set())
      hint = co_await hint_at_topic(consumer_.cluster(), topic);
    if (may_come) say_waiting(fmt::format("topic '{}'", topic), hint);
    if (found || may_come) continue;
    doing_ = "consume " + topic;
    co_return fail(found.error().code, found.error().why, found.error().message() + hint);
  }
  co_return Result<>{};
}

void Consuming::say_waiting(std::string_view what, std::string_view hint) const {
  fmt::print(stderr, "cairn: waiting for {} to be created{}\n", what, hint);
}

/// Other members may take their time, or the group has no coordinator and never will.
void Consuming::say_joining() {
  const Instant now = session_.shard.clock().now();
  if (!grouped() || consumer_.settled()) {
    joins_by_ = now + joins_within;
  } else if (now >= joins_by_) {
    fmt::print(stderr, "cairn: waiting to join group '{0}': see `cairn group describe {0}`\n",
               arguments_.group);
    joins_by_ = Instant::max();
  }
}

Task<Result<>> Consuming::loop() {
  while (!asked_to_end() && (wants_more() || owes_commit_)) {
    if (arguments_.exit_at_end && end_.reached() && !owes_commit_) break;
    if (!grouped() && !arguments_.exit_at_end) chosen_.take_in_new();
    say_joining();
    CO_TRY(auto polled, co_await consumer_.poll(std::chrono::milliseconds(200)));
    if (plan_.checks_completeness) {
      CO_TRY(completeness_.look(consumer_, polled));
    }
    if (arguments_.exit_at_end && grouped()) {
      CO_TRY(co_await end_.look(polled.empty()));
    }
    if (polled.empty() && !owes_commit_ && is_idle()) {
      CO_TRY(has_been_idle_, co_await confirm_idle());
      if (has_been_idle_) break;
    }
    if (polled.empty() && must_reach_end() && !has_reached_end()) {
      CO_TRY(co_await stall_.check(arguments_.exit_at_end));
    }
    if (polled.empty() && !owes_commit_) continue;
    const bool has_records = !polled.empty();
    CO_TRY(co_await print(std::move(polled)));
    if (!has_records) continue;
    quiet_since_ = session_.shard.clock().now();
    stall_.note_progress();
  }
  co_return Result<>{};
}

/// No record arrives from a broker that hangs either.
Task<Result<bool>> Consuming::confirm_idle() {
  if (!plan_.checks_completeness) co_return true;
  if (!consumer_.settled()) {  // a rebalance may wait for the session of a killed member
    quiet_since_ = session_.shard.clock().now();
    co_return false;
  }
  CO_TRY(const bool is_done, co_await has_read_everything(consumer_));
  const Duration overdue =
      session_.shard.clock().now() - quiet_since_ - plan_.idle_limit.value_or(Duration());
  if (is_done || overdue < consumer_.cluster().options().api_timeout) co_return is_done;
  co_return fail(ErrorCode::request_timed_out,
                 "no record has arrived, although not all partitions were read to their ends");
}

Task<> Consuming::conclude_at_end() {
  if (!plan_.checks_completeness || end_.ends().empty() || asked_to_end() || !wants_more() ||
      !end_.reached())
    co_return;
  if (plan_.commit != CommitWhen::never) co_await commit_past_markers(consumer_, end_.ends());
  if (plan_.options.isolation != client::Isolation::read_committed) co_return;
  client::Admin admin(session_.shard, session_.network, consumer_.cluster().options());
  co_await warn_of_open_transactions(admin, end_.ends());
  co_await admin.stop();
}

/// Leaves of it what is to be printed, and returns where that ends.
client::CommittedOffsets Consuming::take_wanted(std::vector<client::PolledRecords>& polled) {
  client::CommittedOffsets offsets;
  std::size_t wanted = arguments_.count.value_or(SIZE_MAX) - printed_;
  for (auto& part : polled) {
    if (arguments_.exit_at_end) end_.trim(part);
    if (part.records.size() > wanted) {
      consumer_.seek(part.partition, part.records[wanted].offset);
      consumer_.pause(part.partition);
      part.records.resize(wanted);
    }
    wanted -= part.records.size();
    if (part.records.empty()) continue;
    offsets[part.partition] = {part.records.back().offset + 1, part.leader_epoch, ""};
  }
  return offsets;
}

Task<Result<>> Consuming::prepare(const std::vector<client::PolledRecords>& polled) {
  for (std::size_t i = 0; plan_.prepare && i < polled.size(); ++i) {
    const Result<> prepared = co_await plan_.prepare(polled[i]);
    if (!prepared) doing_ = "decode the records";
    CO_TRY(prepared);
  }
  co_return Result<>{};
}

Task<Result<>> Consuming::keep_matching(std::vector<client::PolledRecords>& polled) {
  for (auto& part : polled) end_.trim(part);
  CO_TRY(co_await prepare(polled));
  for (auto& part : polled)
    std::erase_if(part.records, [&](const auto& record) { return !plan_.matches(part, record); });
  co_return Result<>{};
}

Task<Result<>> Consuming::print(std::vector<client::PolledRecords> polled) {
  constexpr std::size_t large = 64 * 1024;
  if (plan_.matches) {
    CO_TRY(co_await keep_matching(polled));
  }
  const auto offsets = take_wanted(polled);
  CO_TRY(co_await prepare(polled));
  if (plan_.commit == CommitWhen::before_output && !offsets.empty()) {
    const auto committed = co_await consumer_.commit(offsets);
    if (may_come_later(committed)) {
      // Not printed either, but read again by whoever has the partition then.
      go_to(places_behind(polled, 0));
      co_await session_.shard.clock().sleep_for(consumer_.cluster().options().retry_backoff);
      co_return Result<>{};
    }
    if (!committed) co_return committed;
  }
  Printing printing{.polled = std::move(polled),
                    .until = session_.shard.clock().now() + most_between_polls};
  for (const auto& part : printing.polled) {
    for (const auto& record : part.records) {
      plan_.print(text_, part, record);
      printing.ahead++;
      printed_++;
      if (text_.size() < large) continue;
      CO_TRY(co_await write_out(printing));
      if (printing.broken_off) co_return Result<>{};
    }
  }
  CO_TRY(co_await write_out(printing));
  // What did not get out is not committed: the group reads it again.
  if (plan_.commit == CommitWhen::after_output && !unread_ && !printing.broken_off) {
    co_return co_await commit_printed(offsets);
  }
  co_return Result<>{};
}

void Consuming::go_to(const Places& places) {
  for (const auto& [partition, place] : places) consumer_.seek(partition, place);
  for (const auto& partition : consumer_.paused()) consumer_.resume(partition);
}

/// Notes in unread_ that the output is closed, which ends the command.
Task<Result<>> Consuming::write_out(Printing& printing) {
  if (text_.empty()) co_return Result<>{};
  auto& clock = session_.shard.clock();
  Result<bool> written = false;
  runtime::Latch ended;
  runtime::TaskGroup writing(session_.shard.context());
  writing.spawn(write(written, ended));
  Result<> stayed;
  bool ending = false;
  while (stayed) {
    if (co_await ended.wait_until(clock, clock.now() + std::chrono::milliseconds(100))) break;
    if (std::exchange(ending, asked_to_end())) break;
    stayed = co_await stay_in_group(printing);
  }
  const bool whole = ended.is_set();
  writing.cancel();
  co_await writing.join();
  text_.clear();
  has_lost_text_ |= !whole || !written.value_or(false);
  if (!whole) break_off(printing);
  if (!whole) co_return stayed;
  if (!written) lost_ = written.error().why;
  if (!written) co_return std::unexpected(written.error());
  unread_ = unread_ || !*written;
  if (unread_) co_return stayed;
  if (printing.broken_off) take_up(printing);
  printing.out = printing.ahead;
  // A reader who takes each piece soon may still take long for all of them.
  if (session_.stop.is_set()) {
    if (plan_.commit != CommitWhen::before_output) break_off(printing);
  } else if (stayed) {
    stayed = co_await stay_in_group(printing);
  }
  co_return stayed;
}

Task<> Consuming::write(Result<bool>& written, runtime::Latch& ended) {
  if (!unread_) written = co_await session_.output.write(text_);
  ended.set();
}

/// What is not out is read again, by whoever has the partition then; but by nobody if it was
/// committed before.
void Consuming::break_off(Printing& printing) {
  if (std::exchange(printing.broken_off, true)) return;
  const auto places = places_behind(printing.polled, printing.out);
  go_to(places);
  owes_commit_ = plan_.commit == CommitWhen::after_output;
  if (!owes_commit_) return;
  for (const auto& [partition, place] : places) uncommitted_[partition] = place;
}

/// Only a member that is polled stays in its group, and lets others in. That may cost it
/// partitions: where reading goes on must be right before.
Task<Result<>> Consuming::stay_in_group(Printing& printing) {
  if (!grouped() || session_.shard.clock().now() < printing.until) co_return Result<>{};
  if (plan_.commit != CommitWhen::before_output) break_off(printing);
  if (owes_commit_) {
    CO_TRY(co_await commit_printed({}));
  }
  for (const auto& partition : consumer_.assignment()) consumer_.pause(partition);
  const auto polled = co_await consumer_.poll(Duration::zero());  // nothing, of what is paused
  go_to({});
  co_return polled ? Result<>{} : std::unexpected(polled.error());
}

/// The reader has taken what was being written when the rest was broken off. It comes again from
/// partitions that were given up meanwhile, if only to join the group anew.
void Consuming::take_up(const Printing& printing) {
  const auto before = places_behind(printing.polled, printing.out);
  auto places = places_behind(printing.polled, printing.ahead);
  std::erase_if(places, [&](const auto& place) {
    return consumer_.position(place.first) != before.at(place.first);
  });
  go_to(places);
  owes_commit_ = plan_.commit == CommitWhen::after_output;
}

/// Whoever follows goes on without a coordinator until there is one again.
bool Consuming::may_come_later(const Result<>& committed) {
  const Instant now = session_.shard.clock().now();
  commits_fail_since_ = committed ? Instant::max() : std::min(commits_fail_since_, now);
  const Duration limit = consumer_.cluster().options().api_timeout + usual_session_timeout;
  if (!committed && must_reach_end() && now - commits_fail_since_ >= limit) return false;
  const auto code = code_of(committed);
  const bool passes = is_retriable(code) || code == ErrorCode::broker_not_available;
  const bool follows = !arguments_.exit_at_end && !asked_to_end() && wants_more();
  return is_between_generations(committed) || (passes && follows);
}

Task<Result<>> Consuming::commit_printed(client::CommittedOffsets offsets) {
  // Partitions that went to another member meanwhile are its business.
  const auto mine = consumer_.assignment();
  std::erase_if(offsets, [&](const auto& entry) { return !mine.contains(entry.first); });
  for (const auto& [partition, printed] : offsets) uncommitted_[partition] = printed.offset;
  Result<> committed;
  if (owes_commit_) {
    committed = co_await consumer_.commit();  // reading goes on behind all that was printed
  } else {
    committed = co_await consumer_.commit(std::move(offsets));
  }
  owes_commit_ = !committed && (!arguments_.exit_at_end || is_between_generations(committed));
  if (committed) {
    std::erase_if(uncommitted_, [&](const auto& place) {
      return wants_more() || consumer_.position(place.first) >= place.second;
    });
  }
  co_return may_come_later(committed) ? Result<>{} : committed;
}

}  // namespace

Task<int> consume(Session& session, Globals globals, ConsumeArguments arguments, ConsumePlan plan,
                  client::ClientOptions client_options) {
  Consuming consuming(session, std::move(globals), std::move(arguments), std::move(plan),
                      std::move(client_options));
  co_return co_await consuming.run();
}

}  // namespace cairn::cli
