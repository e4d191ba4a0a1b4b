// SPDX-License-Identifier: Apache-2.0
// The outcome of each request in each state. Epochs provide fencing: a new owner of an ID bumps its
// epoch, and from transaction.version 2 on each transaction has its own epoch, so that a late
// request of an earlier transaction is recognised (KIP-890).
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/transaction/transaction_machine.hpp>

namespace cairn::transaction {
namespace {

constexpr ProducerEpoch first_epoch{0};
constexpr std::int16_t level_with_epochs = 2;

/// Whether `requester` is the stored producer as it was one epoch ago.
bool was_before(const Producer& requester, const Transaction& stored) {
  const Producer& now = stored.producer;
  if (requester.id == now.id) return requester.epoch + 1 == now.epoch;
  return requester.id == stored.previous_producer && requester.epoch == last_epoch_given &&
         now.epoch == first_epoch;
}

/// Whether `known` is the owner before its last epoch bump, which it may not have heard of: the
/// response was lost, or its transaction timed out.
bool is_owner_before_bump(const Producer& known, const Transaction& stored) {
  return known.epoch == stored.epoch_before &&
         (known.id == stored.producer.id || known.id == stored.previous_producer);
}

/// Returns none if the producer may add to the transaction or begin one.
ErrorCode check_owner(const Producer& requester, const Transaction* known) {
  if (!known || requester.id != known->successor().id)
    return ErrorCode::invalid_producer_id_mapping;
  const bool is_current = requester == known->successor() || MUTANT("T4");
  return is_current ? ErrorCode::none : ErrorCode::producer_fenced;
}

/// Whether a decided transaction keeps its outcome, and only an open one is decided.
bool may_follow(const Transaction* before, const Transaction& next) {
  if (next.is_decided()) return before != nullptr && before->state == State::ongoing;
  if (before == nullptr || before->is_over()) return true;
  if (before->state == State::ongoing) return next.state == State::ongoing;
  return next.is_over() && next.outcome() == before->outcome();
}

}  // namespace

bool TransactionMachine::try_respond(Decision& out, const Context& context,
                                     Request& request) const {
  return std::visit([&](auto& one) { return decide(out, context, one); }, request);
}

void TransactionMachine::write(Decision& out, const Context& context, Transaction next) const {
  ASSERT(may_follow(context.known, next) || MUTANT("T3"), "a transaction ends as it was decided");
  const std::int64_t before = context.known ? context.known->updated : never;
  next.updated = std::max(to_timestamp(context.now.wall), before);  // clocks step back
  out.records.push_back(to_record(context.transactional_id, next, rules_.level));
}

/// Responds with the producer ID and epoch for the next transaction, once that is committed.
void TransactionMachine::grant(Decision& out, const Context& context, Transaction next) const {
  out.answer(context.id, Granted{.producer = next.producer}, When::once_committed);
  write(out, context, std::move(next));
}

/// Switches to a new producer ID, because the epochs of the current one are exhausted.
void TransactionMachine::change_producer(Decision& out, const Context& context, Transaction next,
                                         const std::optional<ProducerId>& fresh) const {
  if (!fresh) return out.answer(context.id, NeedsProducerId{});
  next.previous_producer = next.producer.id;
  next.producer = {*fresh, first_epoch};
  grant(out, context, std::move(next));
}

// ---- InitProducerId ----

bool TransactionMachine::decide(Decision& out, const Context& context,
                                InitProducerId& request) const {
  const Transaction* known = context.known;
  if (!known) {
    if (!request.fresh) return out.answer(context.id, NeedsProducerId{request.known}), true;
    grant(out, context, {.producer = {*request.fresh, first_epoch}, .timeout = request.timeout});
    return true;
  }
  if (known->is_decided()) return false;
  if (known->state != State::ongoing) return renew(out, context, request), true;
  if (request.known && *request.known != known->producer) {
    return out.answer(context.id, Granted{ErrorCode::producer_fenced}, When::once_committed), true;
  }
  abort_for(out, context, request.known ? known->producer.epoch : no_producer_epoch);
  // The owner may continue in the abort marker's epoch only if each transaction has its own.
  if (rules_.level < level_with_epochs) request.known.reset();
  return false;
}

void TransactionMachine::renew(Decision& out, const Context& context,
                               const InitProducerId& request) const {
  const Transaction& known = *context.known;
  Transaction next{.producer = known.producer,
                   .previous_producer = known.previous_producer,
                   .timeout = request.timeout};
  const bool is_bumped = request.known && is_owner_before_bump(*request.known, known);
  if (request.known && !is_bumped && *request.known != known.producer) {
    return out.answer(context.id, Granted{ErrorCode::producer_fenced});
  }
  if (request.known) next.epoch_before = request.known->epoch;
  if (known.producer.epoch.value() + (is_bumped ? 0 : 1) > last_epoch_given.value()) {
    if (!request.fresh) return out.answer(context.id, NeedsProducerId{request.known});
    return change_producer(out, context, std::move(next), request.fresh);
  }
  if (!is_bumped) ++next.producer.epoch;
  grant(out, context, std::move(next));
}

/// The marker has the next epoch. The producer may continue from `epoch_before`, if there is one.
void TransactionMachine::abort_for(Decision& out, const Context& context,
                                   ProducerEpoch epoch_before) const {
  Transaction next = *context.known;
  next.epoch_before = epoch_before;
  next.state = State::prepare_abort;
  if (next.producer.epoch <= last_epoch_given) ++next.producer.epoch;
  const bool raises = rules_.level >= level_with_epochs;
  next.rule = raises ? record::EpochRule::raised : record::EpochRule::kept;
  write(out, context, std::move(next));
}

// ---- AddPartitionsToTxn, AddOffsetsToTxn ----

bool TransactionMachine::decide(Decision& out, const Context& context,
                                const AddPartitions& request) const {
  const Transaction* known = context.known;
  if (const ErrorCode why = check_owner(request.producer, known); why != ErrorCode::none) {
    return out.answer(context.id, Added{why}), true;
  }
  if (known->is_decided() && !MUTANT("T3")) return false;
  Transaction next = *known;
  if (known->state != State::ongoing) {
    next.state = State::ongoing;
    next.partitions.clear();
    next.started = to_timestamp(context.now.wall);
    next.rule = request.rule;
  }
  next.partitions.insert(request.partitions.begin(), request.partitions.end());
  const bool changes =
      known->state != State::ongoing || next.partitions.size() != known->partitions.size();
  if (changes) write(out, context, std::move(next));
  out.answer(context.id, Added{}, When::once_committed);
  return true;
}

bool TransactionMachine::decide(Decision& out, const Context& context,
                                const Verify& request) const {
  const Transaction* known = context.known;
  Added added{check_owner(request.producer, known)};
  if (added.error != ErrorCode::none) return out.answer(context.id, std::move(added)), true;
  if (known->is_decided()) {
    added.error = ErrorCode::concurrent_transactions;
  } else {
    for (const TopicPartition& partition : request.partitions) {
      const bool is_part = known->state == State::ongoing && known->partitions.contains(partition);
      if (!is_part) added.missing.push_back(partition);
    }
  }
  out.answer(context.id, std::move(added), When::once_committed);
  return true;
}

// ---- EndTxn ----

bool TransactionMachine::decide(Decision& out, const Context& context, const End& request) const {
  const Transaction* known = context.known;
  const auto refuse = [&](ErrorCode why) { return out.answer(context.id, Granted{why}), true; };
  if (!known) return refuse(ErrorCode::invalid_producer_id_mapping);
  const bool raises = request.rule == record::EpochRule::raised;
  if (raises && was_before(request.producer, *known)) return repeat_end(out, context, request);
  const ErrorCode why = check_owner(request.producer, known);
  if (why != ErrorCode::none) return refuse(why);
  if (known->state == State::ongoing) return end(out, context, request), true;
  if (!raises) {
    // The transaction has already ended, so this request is a retry or a contradiction.
    const bool repeats = known->state != State::empty && request.outcome == known->outcome();
    if (!repeats) return refuse(ErrorCode::invalid_txn_state);
    out.answer(context.id, Granted{.producer = known->producer}, When::once_committed);
    return true;
  }
  // The producer has begun its next transaction, of which the coordinator has not heard.
  if (known->is_decided()) return false;
  if (request.outcome == Outcome::commit) return refuse(ErrorCode::invalid_txn_state);
  Transaction next = *known;
  next.state = State::complete_abort;
  next.rule = request.rule;
  next.epoch_before = next.producer.epoch;
  if (next.producer.epoch >= last_epoch_given) {
    return change_producer(out, context, std::move(next), request.fresh), true;
  }
  ++next.producer.epoch;
  grant(out, context, std::move(next));
  return true;
}

void TransactionMachine::end(Decision& out, const Context& context, const End& request) const {
  Transaction next = *context.known;
  next.state = request.outcome == Outcome::commit ? State::prepare_commit : State::prepare_abort;
  next.rule = request.rule;
  next.epoch_before = no_producer_epoch;
  if (request.rule == record::EpochRule::raised) {
    if (next.producer.epoch >= last_epoch_given) {
      if (!request.fresh) return out.answer(context.id, NeedsProducerId{});
      next.next_producer = *request.fresh;
    }
    next.epoch_before = next.producer.epoch;
    ++next.producer.epoch;
  }
  out.answer(context.id, Granted{.producer = next.successor()},
             MUTANT("T2") ? When::at_once : When::once_committed);
  write(out, context, std::move(next));
}

/// Handles EndTxn from a producer that missed the response, or whose transaction timed out.
bool TransactionMachine::repeat_end(Decision& out, const Context& context,
                                    const End& request) const {
  const Transaction& known = *context.known;
  const bool has_end = known.state != State::ongoing && known.state != State::empty;
  if (!has_end || request.outcome != known.outcome()) {
    const bool is_committed = has_end && known.outcome() == Outcome::commit;
    const ErrorCode why = is_committed ? ErrorCode::invalid_txn_state : ErrorCode::producer_fenced;
    return out.answer(context.id, Granted{why}), true;
  }
  if (known.successor().epoch > last_epoch_given) {
    if (known.is_decided()) return false;
    return change_producer(out, context, known, request.fresh), true;
  }
  out.answer(context.id, Granted{.producer = known.successor()}, When::once_committed);
  return true;
}

// ---- the markers are written ----

void TransactionMachine::complete(Decision& out, const Context& context) const {
  Transaction next = *context.known;
  const bool commits = next.outcome() == Outcome::commit;
  next.state = commits ? State::complete_commit : State::complete_abort;
  if (next.next_producer != no_producer) next.previous_producer = next.producer.id;
  next.producer = next.successor();
  next.next_producer = no_producer;
  next.partitions.clear();
  write(out, context, std::move(next));
}

}  // namespace cairn::transaction
