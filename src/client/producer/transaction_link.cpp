// SPDX-License-Identifier: Apache-2.0
#include "transaction_link.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/required.hpp>
#include <cairn/protocol/messages/add_offsets_to_txn.hpp>
#include <cairn/protocol/messages/add_partitions_to_txn.hpp>
#include <cairn/protocol/messages/end_txn.hpp>
#include <cairn/protocol/messages/init_producer_id.hpp>

#include "consumer/group_offsets.hpp"
#include "in_versions.hpp"

namespace cairn::client {

namespace {

// A transaction that is completing blocks the next one for a few milliseconds.
constexpr Duration first_pause = milliseconds(20);
// A coordinator that fails without closing its connections is replaced within seconds.
constexpr Duration first_coordinator_timeout = seconds(3);

// V2 requests start at the first version for transaction.version 2; V1 requests end before it.
using EndTxnV2 = InVersions<protocol::EndTxnRequest, 5>;
using EndTxnV1 = InVersions<protocol::EndTxnRequest, 0, 4>;
using AddPartitionsV1 = InVersions<protocol::AddPartitionsToTxnRequest, 0, 3>;
// Version 3 adds the group member (KIP-447). Version 6 needs topic IDs, which may be unknown.
using OffsetsV2 = InVersions<protocol::TxnOffsetCommitRequest, 5, 5>;
using OffsetsV1 = InVersions<protocol::TxnOffsetCommitRequest, 3, 4>;
using InitAgain = InVersions<protocol::InitProducerIdRequest, 3>;

/// Uses the cluster's finalized level, not the range that the broker supports.
TransactionVersion offered_by(const transport::Peer& peer) {
  const auto& versions = peer.api_versions();
  const bool finalized = std::ranges::any_of(versions.finalized_features, [](const auto& feature) {
    return feature.name == "transaction.version" && feature.max_version_level >= 2;
  });
  return finalized && versions.finalized_features_epoch >= 0 ? TransactionVersion::v2
                                                             : TransactionVersion::v1;
}

/// Selects the worst error of a response: a non-retriable error outranks a retriable one.
class Worst {
 public:
  void add(ErrorCode code) {
    if (code != ErrorCode::none && (code_ == ErrorCode::none || passes(code_))) code_ = code;
  }
  ErrorCode code() const { return code_; }

 private:
  ErrorCode code_ = ErrorCode::none;
};

template <class Response>
ErrorCode failure_in(const Response& response) {
  return response.error_code;
}

ErrorCode failure_in(const protocol::AddPartitionsToTxnResponse& response) {
  Worst worst;
  for (const auto& topic : response.results_by_topic_v3_and_below) {
    for (const auto& partition : topic.results_by_partition) {
      // This partition was skipped because another one was rejected.
      if (partition.partition_error_code == ErrorCode::operation_not_attempted) continue;
      worst.add(partition.partition_error_code);
    }
  }
  return worst.code();
}

ErrorCode failure_in(const protocol::TxnOffsetCommitResponse& response) {
  Worst worst;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) worst.add(partition.error_code);
  }
  return worst.code();
}

std::int32_t timeout_ms(Duration duration) {
  const auto ms = std::chrono::duration_cast<milliseconds>(duration).count();
  return static_cast<std::int32_t>(
      std::min<std::int64_t>(ms, std::numeric_limits<std::int32_t>::max()));
}

}  // namespace

TransactionLink::TransactionLink(Cluster& cluster, const ProducerOptions& options)
    : cluster_(cluster),
      options_(options),
      coordinator_(cluster, required(options.transactional_id), CoordinatorKind::transaction) {}

/// Retries until success, a non-retriable error or the deadline.
template <class Request>
runtime::Task<Result<typename Request::Response>> TransactionLink::call_coordinator(
    CoordinatorLink& coordinator, Request request, TransactionStep step, Instant deadline) {
  const auto& options = cluster_.options();
  Backoff backoff(std::min(options.retry_backoff, first_pause), options.retry_backoff_max);
  Duration attempt_timeout = first_coordinator_timeout;
  while (true) {
    const Instant until =
        std::min({deadline, cluster_.call_deadline(), cluster_.now() + attempt_timeout});
    const auto peer = co_await coordinator.connect(until);
    Error error{ErrorCode::none};
    if (!peer) {
      error = peer.error();
    } else {
      if (&coordinator == &coordinator_) offered_ = offered_by(**peer);
      auto response = co_await (*peer)->call_by(request, std::nullopt, until);
      error = response ? error_of(failure_in(*response)) : response.error();
      if (error.code == ErrorCode::none) co_return response;
      if (!response && (step == TransactionStep::commit || step == TransactionStep::abort))
        transaction_.note_end_without_response();
    }
    coordinator.noticed(error.code);
    if (error.code == ErrorCode::request_timed_out) attempt_timeout *= 2;
    if (remedy_of(error.code, step, transaction_.version()) != Remedy::retry ||
        !co_await cluster_.pause(backoff, deadline)) {
      co_return std::unexpected(error);
    }
  }
}

std::unexpected<Error> TransactionLink::failed(const Error& why, TransactionStep step) {
  constexpr const char* names[] = {"init", "produce", "add", "offsets", "commit", "abort"};
  logging::debug("transactional.id={} {} failed: {} ({})", id(),
                 names[static_cast<std::size_t>(step)], to_string(why.code), why.message());
  transaction_.failed(why, step);
  return std::unexpected(why);
}

runtime::Task<Result<>> TransactionLink::own(Instant deadline) {
  if (transaction_.state() == Transaction::State::lost) {
    co_return std::unexpected(transaction_.trouble());
  }
  if (transaction_.state() != Transaction::State::unowned) co_return Result<>{};
  protocol::InitProducerIdRequest request;
  request.transactional_id = id();
  request.transaction_timeout_ms = timeout_ms(options_.transaction_timeout);
  // A producer that reinitializes sends its ID and epoch, and is rejected if it was fenced
  // (KIP-360).
  const Identity& had = transaction_.identity();
  InitAgain again{request};
  again.producer_id = had.id.value();
  again.producer_epoch = had.epoch.value();
  auto response =
      co_await call_coordinator(coordinator_, std::move(again), TransactionStep::init, deadline);
  if (code_of(response) == ErrorCode::unsupported_version) {
    response = co_await call_coordinator(coordinator_, std::move(request), TransactionStep::init,
                                         deadline);
  }
  if (!response) co_return failed(response.error(), TransactionStep::init);
  transaction_.own({ProducerId(response->producer_id), ProducerEpoch(response->producer_epoch)},
                   offered_);
  logging::debug("transactional.id={} producer={} epoch={} transaction.version={}", id(),
                 response->producer_id, response->producer_epoch,
                 offered_ == TransactionVersion::v2 ? 2 : 1);
  co_return Result<>{};
}

runtime::Task<Result<>> TransactionLink::add_partitions(Instant deadline) {
  const auto partitions = transaction_.to_add();
  AddPartitionsV1 request;
  request.v3_and_below_transactional_id = id();
  request.v3_and_below_producer_id = transaction_.identity().id.value();
  request.v3_and_below_producer_epoch = transaction_.identity().epoch.value();
  for (const auto& partition : partitions) {
    auto& topics = request.v3_and_below_topics;
    if (topics.empty() || topics.back().name != partition.topic) {
      topics.emplace_back().name = partition.topic;
    }
    topics.back().partitions.push_back(partition.partition.value());
  }
  transaction_.touch();
  const auto response =
      co_await call_coordinator(coordinator_, std::move(request), TransactionStep::add, deadline);
  if (!response) co_return failed(response.error(), TransactionStep::add);
  transaction_.added(partitions);
  co_return Result<>{};
}

runtime::Task<Result<>> TransactionLink::send_offsets(CommittedOffsets offsets, GroupMetadata group,
                                                      Instant deadline) {
  CO_TRY(transaction_.accepts());
  if (offsets.empty()) co_return Result<>{};
  transaction_.touch();
  const bool is_v2 = transaction_.version() == TransactionVersion::v2;
  if (!is_v2) {
    CO_TRY(co_await add_offsets(group.group_id, deadline));
  }
  if (!group_coordinator_ || group_coordinator_->key() != group.group_id) {
    group_coordinator_.emplace(cluster_, group.group_id);
  }
  auto request = offsets_request<protocol::TxnOffsetCommitRequest>(group, offsets);
  request.transactional_id = id();
  request.producer_id = transaction_.identity().id.value();
  request.producer_epoch = transaction_.identity().epoch.value();
  const auto response = is_v2 ? co_await call_coordinator(*group_coordinator_, OffsetsV2{request},
                                                          TransactionStep::offsets, deadline)
                              : co_await call_coordinator(*group_coordinator_, OffsetsV1{request},
                                                          TransactionStep::offsets, deadline);
  if (!response) co_return failed(response.error(), TransactionStep::offsets);
  co_return Result<>{};
}

runtime::Task<Result<>> TransactionLink::add_offsets(std::string group, Instant deadline) {
  protocol::AddOffsetsToTxnRequest request;
  request.transactional_id = id();
  request.producer_id = transaction_.identity().id.value();
  request.producer_epoch = transaction_.identity().epoch.value();
  request.group_id = std::move(group);
  const auto response =
      co_await call_coordinator(coordinator_, std::move(request), TransactionStep::add, deadline);
  if (!response) co_return failed(response.error(), TransactionStep::add);
  transaction_.join();
  co_return Result<>{};
}

runtime::Task<Result<>> TransactionLink::end(Instant deadline) {
  Identity next = transaction_.identity();
  if (!transaction_.needs_end_request()) {
    transaction_.ended(next, transaction_.version());
    co_return Result<>{};
  }
  const auto step = transaction_.state() == Transaction::State::committing ? TransactionStep::commit
                                                                           : TransactionStep::abort;
  protocol::EndTxnRequest request;
  request.transactional_id = id();
  request.producer_id = next.id.value();
  request.producer_epoch = next.epoch.value();
  request.committed = step == TransactionStep::commit;
  const auto response =
      transaction_.version() == TransactionVersion::v2
          ? co_await call_coordinator(coordinator_, EndTxnV2{request}, step, deadline)
          : co_await call_coordinator(coordinator_, EndTxnV1{request}, step, deadline);
  if (!response && !transaction_.had_nothing_to_abort(response.error().code)) {
    co_return failed(response.error(), step);
  }
  if (response && response->producer_id != no_producer.value()) {
    next = {ProducerId(response->producer_id), ProducerEpoch(response->producer_epoch)};
  }
  transaction_.ended(next, offered_);
  co_return Result<>{};
}

}  // namespace cairn::client
