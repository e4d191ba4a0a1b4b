// SPDX-License-Identifier: Apache-2.0
// The transactional parts of Sender. The producer ID and epoch change only between transactions,
// and only the coordinator assigns them. A sequence gap or a failed record therefore makes the
// transaction abort-only (spoiled), and no more of its batches are sent.
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/required.hpp>

#include "errors.hpp"
#include "sender.hpp"

namespace cairn::client {

namespace {

Result<> no_transactions() {
  return fail(ErrorCode::invalid_request, "transactions require a transactional_id");
}

}  // namespace

runtime::Task<Result<>> Producer::Sender::init_transactions() {
  if (!transactions_) co_return no_transactions();
  if (closing_) co_return fail(ErrorCode::invalid_request, "the producer is closed");
  co_return co_await transactions_->own(cluster_.now() + options_.max_block);
}

runtime::Task<Result<>> Producer::Sender::begin() {
  CO_TRY(co_await init_transactions());
  CO_TRY(required(transactions_).transaction().begin());
  adopt_identity();
  co_return Result<>{};
}

/// No batches remain between transactions. Queues with a sequence gap are reset here; the others
/// detect the new identity themselves.
void Producer::Sender::adopt_identity() {
  const Identity& identity = required(transactions_).transaction().identity();
  if (std::exchange(identity_, identity) == identity) return;
  forget_idle_topics();
  if (!std::exchange(gave_up_, false)) return;
  for (auto& [name, topic] : topics_) {
    for (auto& queue : topic.queues) queue->renew(identity_);
  }
}

runtime::Task<Result<>> Producer::Sender::send_offsets(CommittedOffsets offsets,
                                                       GroupMetadata group) {
  if (!transactions_) co_return no_transactions();
  offsets_under_way_++;
  auto sent = co_await transactions_->send_offsets(std::move(offsets), std::move(group),
                                                   cluster_.api_deadline());
  offsets_under_way_--;
  room_.set();
  if (!sent && !may_send()) drop_waiting(sent.error());
  co_return sent;
}

runtime::Task<Result<>> Producer::Sender::end(Transaction::End how, Instant deadline) {
  if (!transactions_) co_return no_transactions();
  Transaction& transaction = transactions_->transaction();
  CO_TRY(transaction.end(how));
  if (how == Transaction::End::abort) {
    drop_waiting({ErrorCode::transaction_abortable, "the transaction was aborted"});
  }
  if (!co_await settle(deadline)) {
    co_return fail(ErrorCode::request_timed_out, "timed out with records still in flight");
  }
  if (transaction.state() == Transaction::State::spoiled) {
    co_return std::unexpected(transaction.trouble());
  }
  co_return co_await transactions_->end(std::min(deadline, cluster_.api_deadline()));
}

/// Waits until nothing is in flight. If EndTxn overtook a batch, that batch would become part of
/// the next transaction.
runtime::Task<bool> Producer::Sender::settle(Instant deadline) {
  const auto busy = [this] {
    return adding_partitions_ || offsets_under_way_ > 0 ||
           std::ranges::any_of(active_,
                               [](const PartitionQueue* queue) { return !queue->empty(); });
  };
  flushing_++;
  wake_.set();
  bool in_time = true;
  while (in_time && busy()) {
    if (deadline == Instant::max()) {
      in_time = co_await room_.wait();
    } else {
      in_time = co_await room_.wait_until(cluster_.shard().clock(), deadline);
    }
  }
  flushing_--;
  co_return in_time;
}

/// Called by close(): an open transaction would block read_committed consumers until it times out.
runtime::Task<Result<>> Producer::Sender::leave_transaction(Instant deadline) {
  using enum Transaction::State;
  const auto state = required(transactions_).transaction().state();
  if (state == open || state == spoiled || state == aborting) {
    co_return co_await end(Transaction::End::abort, deadline);
  }
  if (state == committing) co_return co_await end(Transaction::End::commit, deadline);
  co_return Result<>{};
}

runtime::Task<> Producer::Sender::add_partitions() {
  const auto added = co_await required(transactions_).add_partitions(cluster_.api_deadline());
  adding_partitions_ = false;
  if (!added && !may_send()) drop_waiting(added.error());
  wake_.set();
  room_.set();
}

void Producer::Sender::note_refusal(const Error& why) {
  if (transactions_ && transactions_->transaction().accepts()) spoil(why);
}

/// One failed record prevents the whole transaction from committing.
void Producer::Sender::spoil(const Error& why) {
  if (!transactions_ || !transactions_->transaction().sends()) return;
  transactions_->transaction().failed(why, TransactionStep::produce);
  drop_waiting(why);
}

void Producer::Sender::drop_waiting(const Error& why) {
  gave_up_ = true;
  for (auto* queue : active_) release(queue->fail_waiting(why, cluster_.now()));
}

void Producer::Sender::on_error_in_transaction(const SentBatch& sent, Error error) {
  using enum ErrorCode;
  if (wants_metadata(error.code)) cluster_.mark_stale();
  const bool lost_track =
      error.code == out_of_order_sequence_number || error.code == unknown_producer_id;
  const bool is_later = lost_track && !sent.queue->sequence_broken(*sent.batch);
  const auto version = required(transactions_).transaction().version();
  if (is_later || remedy_of(error.code, TransactionStep::produce, version) == Remedy::retry) {
    retry(sent, error, Outcome::unknown);
  } else {
    give_up(sent, error, Outcome::unknown);
  }
}

}  // namespace cairn::client
