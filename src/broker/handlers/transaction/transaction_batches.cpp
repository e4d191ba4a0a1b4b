// SPDX-License-Identifier: Apache-2.0
#include "transaction_batches.hpp"

#include <cairn/base/required.hpp>
#include <cairn/record/batch.hpp>

#include "transaction_errors.hpp"

namespace cairn::broker {
namespace {

const char* why_refused(ErrorCode error) {
  switch (error) {
    case ErrorCode::not_enough_replicas:
      return "the transaction coordinator is unavailable";
    case ErrorCode::concurrent_transactions:
      return "the producer's previous transaction is still completing";
    case ErrorCode::invalid_producer_epoch:
      return "the producer has a newer epoch";
    default:
      return "the partition is not part of an open transaction of this producer";
  }
}

std::optional<record::BatchView> transactional_batch(BytesView records) {
  const auto batch = record::BatchView::parse(records);
  if (!batch || !batch->is_transactional()) return std::nullopt;
  return *batch;
}

}  // namespace

void TransactionBatches::note(std::size_t place, partition::Partition& partition,
                              BytesView records) {
  const auto batch = transactional_batch(records);
  if (!batch || !partition.check_leader()) return;
  if (!request_.transactional_id) return;
  known_.resize(place + 1);
  const bool adds = context_.version >= first_produce_that_adds;
  if (!adds && !broker_.effective_config()->transaction.verifies_partitions) {
    known_[place] = log::Admission{};
    return;
  }
  const machine::Producer producer{batch->producer_id(), batch->producer_epoch()};
  if (enquiry_.producer != machine::Producer() && enquiry_.producer != producer) {
    known_[place] = fail(ErrorCode::invalid_producer_id_mapping,
                         "all transactional batches in a request must have the same producer");
    return;
  }
  enquiry_.producer = producer;
  enquiry_.rule = adds ? record::EpochRule::raised : record::EpochRule::kept;
  const auto guard = partition.begin_transaction({.producer = producer.id,
                                                  .epoch = producer.epoch,
                                                  .sequence = batch->base_sequence(),
                                                  .rule = enquiry_.rule});
  if (!guard) {
    known_[place] = std::unexpected(guard.error());
    return;
  }
  if (*guard) {
    enquiry_.partitions.push_back(partition.id());
    enquired_.push_back(place);
  }
  known_[place] = log::Admission{.guarded = true, .guard = *guard};
}

runtime::Task<> TransactionBatches::confirm() {
  if (enquiry_.partitions.empty()) co_return;
  enquiry_.transactional_id = required(request_.transactional_id);
  const Instant began = broker_.now();
  const std::vector<ErrorCode> errors =
      co_await broker_.enquiries.verify_partitions(broker_.image(), std::move(enquiry_));
  context_.note_wait(broker_.now() - began);
  for (std::size_t i = 0; i < errors.size(); ++i) {
    if (errors[i] == ErrorCode::none) continue;
    const ErrorCode produce_error = produce_error_for(errors[i], context_.version);
    known_[enquired_[i]] = fail(produce_error, why_refused(produce_error));
  }
}

Result<log::Admission> TransactionBatches::admission(std::size_t place, BytesView records) const {
  if (place < known_.size() && known_[place]) return required(known_[place]);
  if (!transactional_batch(records)) return log::Admission{};
  if (!request_.transactional_id) {
    return fail(ErrorCode::transactional_id_authorization_failed,
                "a transactional batch needs a transactional id");
  }
  return log::Admission{.guarded = true};  // not the leader: the append reports that
}

}  // namespace cairn::broker
