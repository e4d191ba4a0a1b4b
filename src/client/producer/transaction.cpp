// SPDX-License-Identifier: Apache-2.0
#include "transaction.hpp"

#include <cairn/base/assert.hpp>

#include "errors.hpp"

namespace cairn::client {

Remedy remedy_of(ErrorCode code, TransactionStep step, TransactionVersion version) {
  using enum ErrorCode;
  using enum TransactionStep;
  const bool goes_on = step == produce || step == add || step == offsets || step == commit;
  switch (code) {
    case producer_fenced:
    case invalid_producer_epoch:
    case invalid_txn_state:
      // The coordinator may have aborted the transaction after its timeout. In v2, an abort
      // distinguishes that from fencing, and returns the next epoch.
      if (step == produce) return Remedy::abort;
      return goes_on && version == TransactionVersion::v2 ? Remedy::abort : Remedy::give_up;
    case invalid_producer_id_mapping:
    case transactional_id_authorization_failed:
      return Remedy::give_up;
    case unknown_server_error:
      // The outcome may or may not have been written. Only a retry reveals it.
      return step == commit || step == abort ? Remedy::retry : Remedy::abort;
    default:
      if (passes(code)) return Remedy::retry;
      return goes_on ? Remedy::abort : Remedy::give_up;
  }
}

Remedy Transaction::remedy() const {
  if (state_ == State::lost) return Remedy::give_up;
  return state_ == State::spoiled ? Remedy::abort : Remedy::retry;
}

void Transaction::own(Identity identity, TransactionVersion version) {
  ASSERT(state_ == State::unowned, "an id is taken over between transactions");
  identity_ = identity;
  version_ = version;
  state_ = State::idle;
}

Result<> Transaction::begin() {
  ASSERT(state_ != State::unowned, "the transactional id is taken over first");
  if (state_ == State::spoiled || state_ == State::lost) return std::unexpected(trouble_);
  if (state_ != State::idle) {
    return fail(ErrorCode::invalid_txn_state,
                "a transaction is open: commit() or abort() it first");
  }
  state_ = State::open;
  return {};
}

Result<> Transaction::accepts() const {
  if (state_ == State::open) return {};
  if (state_ == State::spoiled || state_ == State::lost) return std::unexpected(trouble_);
  return fail(ErrorCode::invalid_txn_state, "no transaction is open: begin() one first");
}

bool Transaction::must_add(const TopicPartition& partition) {
  if (version_ == TransactionVersion::v2 || added_.contains(partition)) return false;
  to_add_.insert(partition);
  return true;
}

void Transaction::added(const std::set<TopicPartition>& partitions) {
  is_joined_ = true;
  for (const auto& partition : partitions) {
    to_add_.erase(partition);
    added_.insert(partition);
  }
}

void Transaction::failed(const Error& why, TransactionStep step) {
  using enum TransactionStep;
  const Remedy remedy = remedy_of(why.code, step, version_);
  if (step == init && why.code == ErrorCode::transactional_id_authorization_failed) {
    return;  // a retry may be authorized
  }
  if (remedy == Remedy::give_up) {
    state_ = State::lost;
    trouble_ = why;
    return;
  }
  const bool may_repeat = step == init || step == commit || step == abort;
  if ((remedy == Remedy::retry && may_repeat) || !sends()) return;
  state_ = State::spoiled;
  trouble_ = why;
}

Result<> Transaction::end(End how) {
  const State ending = how == End::commit ? State::committing : State::aborting;
  if (state_ == State::open || state_ == ending) {
    state_ = ending;
    return {};
  }
  if (state_ == State::spoiled && how == End::abort) {
    state_ = ending;
    return {};
  }
  if (state_ == State::spoiled || state_ == State::lost) return std::unexpected(trouble_);
  if (state_ == State::committing) {
    return fail(ErrorCode::invalid_txn_state,
                "the outcome of commit() is not known yet: call it again");
  }
  if (state_ == State::aborting) {
    return fail(ErrorCode::invalid_txn_state,
                "the transaction is being aborted: call abort() again");
  }
  return fail(ErrorCode::invalid_txn_state, "no transaction is open: begin() one first");
}

/// In v1 a transaction begins when the coordinator adds its first partition. If no response
/// confirmed that, the transaction may not exist.
bool Transaction::had_nothing_to_abort(ErrorCode error_code) const {
  return error_code == ErrorCode::invalid_txn_state && state_ == State::aborting &&
         version_ == TransactionVersion::v1 && !is_joined_;
}

void Transaction::ended(Identity next, TransactionVersion next_version) {
  // In v1 a delayed duplicate request would be attributed to the next transaction; a new epoch
  // fences it. Before the first v2 transaction, a new epoch fences the markers of the last v1
  // transaction (KAFKA-18227).
  const bool needs_epoch = version_ == TransactionVersion::v1 &&
                           (next_version == TransactionVersion::v2 || may_have_duplicate_end_ ||
                            (is_touched_ && state_ == State::aborting));
  state_ = needs_epoch ? State::unowned : State::idle;
  identity_ = next;
  version_ = next_version;
  trouble_ = Error{ErrorCode::none};
  to_add_.clear();
  added_.clear();
  is_touched_ = is_joined_ = may_have_duplicate_end_ = false;
}

}  // namespace cairn::client
