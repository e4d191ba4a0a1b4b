// SPDX-License-Identifier: Apache-2.0
#include "transaction_client.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/protocol/messages/add_offsets_to_txn.hpp>
#include <cairn/protocol/messages/add_partitions_to_txn.hpp>
#include <cairn/protocol/messages/end_txn.hpp>
#include <cairn/protocol/messages/find_coordinator.hpp>
#include <cairn/protocol/messages/init_producer_id.hpp>
#include <cairn/protocol/messages/produce.hpp>
#include <cairn/protocol/messages/txn_offset_commit.hpp>
#include <cairn/record/builder.hpp>

namespace cairn::simulation {

using runtime::Task;

namespace {

/// The verdict for a coordinator's final response.
Verdict verdict_of(ErrorCode error) {
  using enum ErrorCode;
  switch (error) {
    case none:
      return Verdict::done;
    case producer_fenced:
    case invalid_producer_epoch:
    case invalid_producer_id_mapping:
    case transactional_id_authorization_failed:
      return Verdict::fenced;
    default:
      return is_retriable(error) ? Verdict::unknown : Verdict::rejected;
  }
}

/// The coordinator has rejected the request without any effect.
bool is_postponed(ErrorCode error) {
  return error == ErrorCode::concurrent_transactions ||
         error == ErrorCode::coordinator_load_in_progress;
}

/// The first error of all partitions.
template <class Topics, class Partitions, class Error>
ErrorCode first_error(const Topics& topics, Partitions partitions, Error error) {
  for (const auto& topic : topics) {
    for (const auto& partition : topic.*partitions) {
      if (partition.*error != ErrorCode::none) return partition.*error;
    }
  }
  return ErrorCode::none;
}

}  // namespace

TransactionalClient::TransactionalClient(runtime::Shard& shard, runtime::Network& network,
                                         client::ClientOptions client_options,
                                         TransactionalOptions options)
    : options_(std::move(options)),
      cluster_(shard, network, std::move(client_options)),
      coordinator_{of_transaction, options_.id} {}

// ---- coordinators ----

Task<Result<std::shared_ptr<transport::Peer>>> TransactionalClient::find(Coordinator& coordinator) {
  if (coordinator.broker == no_broker) {
    constexpr std::int16_t version = 4;  // the first version with several keys
    const Instant deadline = cluster_.call_deadline();
    CO_TRY(auto bootstrap_peer, co_await cluster_.any_peer(deadline));
    protocol::FindCoordinatorRequest request;
    request.key_type = coordinator.key_type;
    request.coordinator_keys.push_back(coordinator.key);
    CO_TRY(auto response, co_await bootstrap_peer->call_by(std::move(request), version, deadline));
    if (response.coordinators.empty()) co_return fail(ErrorCode::coordinator_not_available);
    const auto& found = response.coordinators.front();
    if (found.error_code != ErrorCode::none) co_return fail(found.error_code);
    coordinator.broker = BrokerId(found.node_id);
  }
  auto peer = co_await cluster_.reach(coordinator.broker, client::Channel::control,
                                      cluster_.call_deadline());
  if (!peer) {
    coordinator.broker = no_broker;
    const auto refreshed = co_await cluster_.refresh(cluster_.call_deadline());
    static_cast<void>(refreshed);
  }
  co_return peer;
}

template <class Request, class ErrorOf>
Task<TransactionalClient::Reply> TransactionalClient::call_with_retries(Coordinator& coordinator,
                                                                        Request request,
                                                                        std::int16_t version,
                                                                        ErrorOf error_of) {
  const Instant deadline = retry_deadline();
  client::Backoff backoff(cluster_.options());
  Reply reply;
  do {
    const auto peer = co_await find(coordinator);
    if (!peer) continue;
    const auto response = co_await (*peer)->call_by(request, version, cluster_.call_deadline());
    reply.error = response ? error_of(*response) : response.error().code;
    logging::log(logging::Level::trace, "{} got a response (key {}) from broker {}: {}",
                 options_.id, static_cast<int>(Request::api_key), coordinator.broker,
                 to_string(reply.error));
    if (response && !is_retriable(reply.error)) co_return reply;
    if (response && is_postponed(reply.error)) continue;
    reply.is_ambiguous = true;
    coordinator.broker = no_broker;
  } while (co_await cluster_.pause(backoff, deadline));
  co_return reply;
}

// ---- the id ----

Task<Verdict> TransactionalClient::take_over() { co_return co_await initialise({}); }

Task<Verdict> TransactionalClient::begin() {
  // Only the epoch distinguishes a delayed request from one of this transaction.
  if (unsettled_ && adds_partitions()) co_return co_await initialise(producer_);
  co_return Verdict::done;
}

Task<Verdict> TransactionalClient::initialise(machine::Producer known) {
  constexpr std::int16_t version = 5;
  protocol::InitProducerIdRequest request;
  request.transactional_id = options_.id;
  request.transaction_timeout_ms = static_cast<std::int32_t>(options_.timeout.count());
  request.producer_id = known.id.value();
  request.producer_epoch = known.epoch.value();
  machine::Producer given;
  const auto error_of = [&given](const protocol::InitProducerIdResponse& response) {
    given = {ProducerId(response.producer_id), ProducerEpoch(response.producer_epoch)};
    return response.error_code;
  };
  const Reply reply =
      co_await call_with_retries(coordinator_, std::move(request), version, error_of);
  if (reply.error != ErrorCode::none) co_return verdict_of(reply.error);
  producer_ = given;
  sequences_.clear();
  added_.clear();
  tried_ = unsettled_ = false;
  co_return Verdict::done;
}

// ---- what a transaction holds ----

Task<Verdict> TransactionalClient::add_partitions(const std::vector<TransactionalBatch>& batches) {
  constexpr std::int16_t version = 3;
  protocol::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = options_.id;
  request.v3_and_below_producer_id = producer_.id.value();
  request.v3_and_below_producer_epoch = producer_.epoch.value();
  std::set<TopicPartition> fresh;
  for (const TransactionalBatch& batch : batches) {
    if (added_.contains(batch.to) || !fresh.insert(batch.to).second) continue;
    auto& topic = request.v3_and_below_topics.emplace_back();
    topic.name = batch.to.topic;
    topic.partitions.push_back(batch.to.partition.value());
  }
  if (fresh.empty()) co_return Verdict::done;
  tried_ = true;
  const auto error_of = [](const protocol::AddPartitionsToTxnResponse& response) {
    using Response = protocol::AddPartitionsToTxnResponse;
    return first_error(response.results_by_topic_v3_and_below,
                       &Response::AddPartitionsToTxnTopicResult::results_by_partition,
                       &Response::AddPartitionsToTxnPartitionResult::partition_error_code);
  };
  const Reply reply =
      co_await call_with_retries(coordinator_, std::move(request), version, error_of);
  unsettled_ |= reply.is_ambiguous;
  if (reply.error == ErrorCode::none) added_.merge(fresh);
  co_return verdict_of(reply.error);
}

Task<Verdict> TransactionalClient::write(std::vector<TransactionalBatch>& batches) {
  for (const TransactionalBatch& batch : batches) cluster_.follow(batch.to.topic);
  if (adds_partitions()) {
    const Verdict added = co_await add_partitions(batches);
    if (added != Verdict::done) co_return added;
  }
  tried_ = true;
  std::vector<Task<>> works;
  for (TransactionalBatch& batch : batches) works.push_back(write_one(batch));
  co_await runtime::do_all(cluster_.shard().context(), std::move(works));
  Verdict worst = Verdict::done;
  for (const TransactionalBatch& batch : batches) worst = std::max(worst, batch.verdict);
  co_return worst;
}

Task<> TransactionalClient::write_one(TransactionalBatch& batch) {
  const Instant deadline = retry_deadline();
  client::Backoff backoff(cluster_.options());
  do {
    const auto offset = co_await produce_once(batch);
    if (offset) {
      batch.verdict = Verdict::done;
      batch.base_offset = *offset;
      sequences_[batch.to] += static_cast<std::int32_t>(batch.values.size());
      co_return;
    }
    if (!is_retriable(offset.error().code)) {
      batch.verdict = Verdict::rejected;
      break;
    }
    cluster_.mark_stale();
  } while (co_await cluster_.pause(backoff, deadline));
  unsettled_ = true;
}

Task<Result<Offset>> TransactionalClient::produce_once(const TransactionalBatch& batch) {
  const std::int16_t version = adds_partitions() ? 11 : 12;
  const BrokerId leader = cluster_.metadata().leader(batch.to);
  if (leader == no_broker) {
    CO_TRY(co_await cluster_.refresh(cluster_.call_deadline()));
    co_return fail(ErrorCode::leader_not_available, "the partition has no leader");
  }
  record::BatchBuilder builder({.producer_id = producer_.id,
                                .producer_epoch = producer_.epoch,
                                .base_sequence = sequences_[batch.to],
                                .transactional = true});
  const std::int64_t time = to_timestamp(cluster_.shard().clock().wall());
  for (const std::string& value : batch.values) {
    builder.append(time, std::nullopt, as_bytes(value));
  }
  protocol::ProduceRequest request;
  request.transactional_id = options_.id;
  request.acks = -1;
  request.timeout_ms = 4'000;
  auto& topic = request.topic_data.emplace_back();
  topic.name = batch.to.topic;
  auto& partition = topic.partition_data.emplace_back();
  partition.index = batch.to.partition.value();
  partition.records = protocol::Records::owning(builder.build());
  const Instant deadline = cluster_.call_deadline();
  CO_TRY(auto peer, co_await cluster_.reach(leader, client::Channel::data, deadline));
  CO_TRY(const auto response, co_await peer->call_by(std::move(request), version, deadline));
  if (response.responses.empty() || response.responses.front().partition_responses.empty()) {
    co_return fail(ErrorCode::unknown_server_error, "the response has no partition");
  }
  const auto& reply = response.responses.front().partition_responses.front();
  if (reply.error_code == ErrorCode::duplicate_sequence_number) co_return no_offset;
  if (reply.error_code != ErrorCode::none) co_return fail(reply.error_code);
  co_return Offset(reply.base_offset);
}

Task<Verdict> TransactionalClient::commit_offsets(std::string group,
                                                  std::map<TopicPartition, Offset> offsets) {
  tried_ = true;
  if (adds_partitions()) {
    constexpr std::int16_t version = 3;
    protocol::AddOffsetsToTxnRequest request;
    request.transactional_id = options_.id;
    request.producer_id = producer_.id.value();
    request.producer_epoch = producer_.epoch.value();
    request.group_id = group;
    const Reply reply = co_await call_with_retries(
        coordinator_, std::move(request), version,
        [](const protocol::AddOffsetsToTxnResponse& a) { return a.error_code; });
    unsettled_ |= reply.is_ambiguous;
    if (reply.error != ErrorCode::none) co_return verdict_of(reply.error);
  }
  protocol::TxnOffsetCommitRequest request;
  request.transactional_id = options_.id;
  request.group_id = group;
  request.producer_id = producer_.id.value();
  request.producer_epoch = producer_.epoch.value();
  for (const auto& [partition, offset] : offsets) {
    auto& topic = request.topics.emplace_back();
    topic.name = partition.topic;
    auto& one = topic.partitions.emplace_back();
    one.partition_index = partition.partition.value();
    one.committed_offset = offset.value();
  }
  const auto error_of = [](const protocol::TxnOffsetCommitResponse& response) {
    using Response = protocol::TxnOffsetCommitResponse;
    return first_error(response.topics, &Response::TxnOffsetCommitResponseTopic::partitions,
                       &Response::TxnOffsetCommitResponsePartition::error_code);
  };
  Coordinator coordinator{of_group, std::move(group)};
  const std::int16_t version = adds_partitions() ? 3 : 5;
  const Reply reply =
      co_await call_with_retries(coordinator, std::move(request), version, error_of);
  unsettled_ |= reply.is_ambiguous;
  co_return verdict_of(reply.error);
}

// ---- its end ----

Task<Ending> TransactionalClient::end(machine::Outcome outcome) {
  if (!tried_) co_return Ending{Verdict::done};
  const std::int16_t version = adds_partitions() ? 4 : 5;
  protocol::EndTxnRequest request;
  request.transactional_id = options_.id;
  request.producer_id = producer_.id.value();
  request.producer_epoch = producer_.epoch.value();
  request.committed = outcome == machine::Outcome::commit;
  machine::Producer next = producer_;
  const auto error_of = [&](const protocol::EndTxnResponse& response) {
    if (response.error_code == ErrorCode::none && !adds_partitions()) {
      next = {ProducerId(response.producer_id), ProducerEpoch(response.producer_epoch)};
    }
    return response.error_code;
  };
  const Reply reply =
      co_await call_with_retries(coordinator_, std::move(request), version, error_of);
  unsettled_ |= reply.is_ambiguous;
  if (reply.error != ErrorCode::none) co_return Ending{verdict_of(reply.error), reply.is_ambiguous};
  tried_ = false;
  added_.clear();
  if (adds_partitions()) co_return Ending{Verdict::done};
  producer_ = next;
  sequences_.clear();
  unsettled_ = false;
  co_return Ending{Verdict::done};
}

}  // namespace cairn::simulation
