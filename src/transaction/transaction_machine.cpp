// SPDX-License-Identifier: Apache-2.0
// The machine's durable state, pending requests and deadlines. The decisions are in decisions.cpp.
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/clamp.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/protocol/commit_epoch_tag.hpp>
#include <cairn/transaction/transaction_machine.hpp>

namespace cairn::transaction {
namespace {

constexpr std::size_t most_tombstones = 1'000;  // bounds one batch; the rest follows at once
constexpr Duration rejection_backoff = std::chrono::milliseconds(500);
constexpr Duration pause_of_sweep = std::chrono::seconds(10);
constexpr Milliseconds without_end(std::numeric_limits<std::int32_t>::max());

/// The age of a loaded transaction. Another broker's clock may have given its start time.
Milliseconds age_at_load(const Transaction& transaction, Now now) {
  constexpr Milliseconds century = std::chrono::years(100);  // a Duration holds 290 years
  const std::int64_t time = to_timestamp(MUTANT("CLK9") ? now.wall : now.expiry());
  return Milliseconds(time - clamp_value(transaction.started, time - century.count(), time));
}

}  // namespace

const Transaction* TransactionMachine::find(std::string_view id) const {
  const auto found = durable_.find(id);
  return found == durable_.end() ? nullptr : &found->second;
}

// ---- durable state ----

Result<> TransactionMachine::apply(BytesView key, std::optional<BytesView> value,
                                   machine::Place at) {
  TRY(auto stored, parse_record(key, value));
  if (!stored) {
    logging::warn("transaction coordinator skipped a record of unknown type offset={}", at.offset);
    return {};
  }
  if (!stored->transaction) {
    if (const auto gone = durable_.find(stored->id); gone != durable_.end()) durable_.erase(gone);
  } else {
    Transaction& now = durable_[stored->id] = *std::move(stored->transaction);
    now.logged_at = at.offset;
    if (loaded_ && now.is_decided()) decisions_.emplace_back(at.offset, stored->id);
  }
  if (!loaded_) return {};
  if (const Transaction* known = find(stored->id); known && !known->is_over()) {
    opened_.try_emplace(stored->id, now_.instant);
  } else {
    opened_.erase(stored->id);
  }
  if (const auto live = live_.find(stored->id); live != live_.end()) {
    live->second.unmarked.reset();
    live->second.not_before = Instant();
  }
  reschedule(stored->id);
  return {};
}

std::vector<Decided> TransactionMachine::committed(Offset end, Now now) {
  now_ = now;
  std::vector<Decided> decided;
  while (!decisions_.empty() && (decisions_.front().first < end || MUTANT("T1"))) {
    const auto [logged_at, id] = std::move(decisions_.front());
    decisions_.pop_front();
    const Transaction* transaction = find(id);
    if (!transaction || transaction->logged_at != logged_at) continue;
    ASSERT(transaction->is_decided(), "only a decided transaction gets markers");
    live_[id].unmarked = transaction->partitions;
    reschedule(id);
    decided.push_back({.id = id,
                       .marker = {.producer = transaction->producer,
                                  .outcome = transaction->outcome(),
                                  .rule = transaction->rule},
                       .partitions = transaction->partitions,
                       .decided_at = logged_at});
  }
  return decided;
}

TransactionMachine::Decision TransactionMachine::loaded(Now now) {
  now_ = now;
  loaded_ = true;
  for (const auto& [id, transaction] : durable_) {
    if (transaction.is_decided()) decisions_.emplace_back(transaction.logged_at, id);
    if (!transaction.is_over()) opened_[id] = now.instant - age_at_load(transaction, now);
    if (transaction.state == State::ongoing) reschedule(id);
  }
  std::ranges::sort(decisions_);
  deadlines_.arm("", now.instant + rules_.expiry_interval);
  return {};
}

// ---- pending requests ----

TransactionMachine::Decision TransactionMachine::submit(RequestId id,
                                                        const std::string& transactional_id,
                                                        Request request, Now now,
                                                        Duration timeout) {
  now_ = now;
  Decision out;
  const Transaction* known = find(transactional_id);
  const auto live = live_.find(transactional_id);
  // Waiting requests go first. Otherwise an old owner could keep starting new transactions.
  const bool comes_later = known && !known->is_decided() && live != live_.end() &&
                           !live->second.waiting.empty() &&
                           !std::holds_alternative<Verify>(request);
  if (!comes_later && try_respond(out, {id, transactional_id, known, now}, request)) return out;
  live_[transactional_id].waiting.push_back({id, std::move(request), now.instant + timeout});
  reschedule(transactional_id);
  return out;
}

TransactionMachine::Decision TransactionMachine::marked(
    const std::string& transactional_id, Offset decided_at,
    const std::vector<TopicPartition>& partitions, Now now) {
  now_ = now;
  Decision out;
  const Transaction* known = find(transactional_id);
  const auto live = live_.find(transactional_id);
  if (!known || known->logged_at != decided_at || live == live_.end()) return out;
  auto& unmarked = live->second.unmarked;
  if (!unmarked) return out;
  const Partitions done(partitions.begin(), partitions.end());
  Partitions::sequence_type left;
  std::ranges::set_difference(*unmarked, done, std::back_inserter(left));
  unmarked->adopt_sequence(std::move(left));
  if (unmarked->empty() && live->second.not_before <= now.instant) {
    complete(out, {{}, transactional_id, known, now});
  }
  return out;
}

Instant TransactionMachine::time_limit(const std::string& id, const Transaction& ongoing) const {
  if (ongoing.timeout >= without_end) return Instant::max();
  if (MUTANT("CLK10")) return now_.instant - age_at_load(ongoing, now_) + ongoing.timeout;
  return opened_.at(id) + ongoing.timeout;
}

/// Schedules the ID's next deadline: when its transaction times out, has all its markers, or has
/// ended while a request waits for that.
void TransactionMachine::reschedule(const std::string& id) {
  const Transaction* known = find(id);
  Instant at = known && known->state == State::ongoing ? time_limit(id, *known) : Instant::max();
  if (const auto live = live_.find(id); live != live_.end()) {
    const auto& [waiting, unmarked, not_before] = live->second;
    const bool is_decided = known && known->is_decided();
    const bool goes_on = is_decided ? unmarked && unmarked->empty() : !waiting.empty();
    if (goes_on) at = now_.instant;
    if (at != Instant::max()) at = std::max(at, not_before);
    for (const Waiting& one : waiting) at = std::min(at, one.deadline);
    if (waiting.empty() && !unmarked && not_before <= now_.instant) live_.erase(live);
  }
  at == Instant::max() ? deadlines_.cancel(id) : deadlines_.arm(id, at);
}

void TransactionMachine::give_up(Decision& out, Live& live, Now now) const {
  std::erase_if(live.waiting, [&](const Waiting& one) {
    if (one.deadline > now.instant) return false;
    constexpr ErrorCode why = ErrorCode::concurrent_transactions;
    const bool adds = std::holds_alternative<AddPartitions>(one.request);
    out.answer(one.id, adds ? Reply(Added{why}) : Reply(Granted{why}));
    return true;
  });
}

TransactionMachine::Decision TransactionMachine::expire(Now now) {
  now_ = now;
  Decision out;
  const auto id = deadlines_.take_due(now.instant);
  if (!id) return out;
  if (id->empty()) return sweep(out, now), out;
  const Transaction* known = find(*id);
  const Context context{{}, *id, known, now};
  const auto found = live_.find(*id);
  Live* const live = found == live_.end() ? nullptr : &found->second;
  if (live) give_up(out, *live, now);
  const bool may_write = !live || live->not_before <= now.instant;
  if (may_write && known && known->is_decided()) {
    if (live && live->unmarked && live->unmarked->empty()) complete(out, context);
  } else if (may_write && known && known->state == State::ongoing &&
             time_limit(*id, *known) <= now.instant) {
    logging::info("aborting a transaction after its timeout transactional_id={} producer={}", *id,
                  known->producer.id);
    abort_for(out, context, known->producer.epoch);
  } else if (may_write && live && !live->waiting.empty()) {
    Waiting& next = live->waiting.front();
    if (try_respond(out, {next.id, *id, known, now}, next.request)) {
      live->waiting.erase(live->waiting.begin());
    }
  }
  reschedule(*id);
  return out;
}

/// Writes that had no request are retried here. Clients retry their own requests.
TransactionMachine::Decision TransactionMachine::refused(const Decision& decision, ErrorCode,
                                                         Now now) {
  now_ = now;
  for (const Record& record : decision.records) {
    const auto stored = parse_record(record.key, std::nullopt);
    if (!stored || !*stored) continue;
    const std::string& id = required(*stored).id;
    if (!record.value) {
      deadlines_.arm("", now.instant + pause_of_sweep);
    } else if (live_.contains(id) || find(id)) {
      live_[id].not_before = now.instant + rejection_backoff;
      reschedule(id);
    }
  }
  return {};
}

/// One step of the sweep that expires idle transactional IDs.
void TransactionMachine::sweep(Decision& out, Now now) {
  const WallTime time = MUTANT("CLK7") ? now.wall : now.expiry();
  auto next = sweep_cursor_ ? durable_.lower_bound(*sweep_cursor_) : durable_.begin();
  sweep_cursor_.reset();
  for (; next != durable_.end(); ++next) {
    const auto& [id, transaction] = *next;
    const std::int64_t idle = to_timestamp(time) - transaction.updated;
    if (!transaction.is_over() || idle < rules_.id_expiration.count()) continue;
    if (live_.contains(id)) continue;
    if (out.records.size() == most_tombstones) {
      sweep_cursor_ = id;
      break;
    }
    out.records.push_back(tombstone(id));
  }
  deadlines_.arm("", now.instant + (sweep_cursor_ ? Duration(0) : rules_.expiry_interval));
}

// ---- queries ----

protocol::DescribeTransactionsResponse::TransactionState TransactionMachine::describe(
    const std::string& id) const {
  protocol::DescribeTransactionsResponse::TransactionState described;
  described.transactional_id = id;
  const Transaction* known = find(id);
  if (!known) {
    described.error_code = ErrorCode::transactional_id_not_found;
    return described;
  }
  described.transaction_state = to_string(known->state);
  described.transaction_timeout_ms = static_cast<std::int32_t>(known->timeout.count());
  described.transaction_start_time_ms = known->started;
  described.producer_id = known->producer.id.value();
  described.producer_epoch = known->producer.epoch.value();
  if (known->state == State::complete_commit && known->rule == record::EpochRule::raised) {
    described.unknown_tags.push_back({protocol::commit_epoch_tag, {}});
  }
  for (const TopicPartition& partition : known->partitions) {
    if (described.topics.empty() || described.topics.back().topic != partition.topic) {
      described.topics.emplace_back().topic = partition.topic;
    }
    described.topics.back().partitions.push_back(partition.partition.value());
  }
  return described;
}

std::vector<protocol::ListTransactionsResponse::TransactionState> TransactionMachine::list(
    const protocol::ListTransactionsRequest& request, Now now) const {
  std::vector<protocol::ListTransactionsResponse::TransactionState> listed;
  const auto passes = [](const auto& filter, const auto& value) {
    return filter.empty() || std::ranges::find(filter, value) != filter.end();
  };
  if (durable_.empty()) return listed;
  std::vector<std::int64_t> producers = request.producer_id_filters;
  std::ranges::sort(producers);
  for (const auto& [id, transaction] : durable_) {
    if (!passes(request.state_filters, to_string(transaction.state))) continue;
    if (!producers.empty() &&
        !std::ranges::binary_search(producers, transaction.producer.id.value()))
      continue;
    if (request.duration_filter >= 0) {
      const auto opened = opened_.find(id);
      const std::int64_t age = opened == opened_.end()
                                   ? to_timestamp(now.wall) - transaction.started
                                   : (now.instant - opened->second) / Milliseconds(1);
      if (age <= request.duration_filter) continue;
    }
    auto& one = listed.emplace_back();
    one.transactional_id = id;
    one.producer_id = transaction.producer.id.value();
    one.transaction_state = to_string(transaction.state);
  }
  return listed;
}

}  // namespace cairn::transaction
