// SPDX-License-Identifier: Apache-2.0
// AddPartitionsToTxn (key 24), versions 0-5. 0-3: from a client, one transaction, all partitions or
// none; 2: PRODUCER_FENCED. 4-5: from partitions' leaders, several transactions, to add or to
// verify; 5: TRANSACTION_ABORTABLE.
#include <algorithm>
#include <functional>

#include <cairn/metadata/topics.hpp>

#include "transactions.hpp"

namespace cairn::broker {
namespace {

using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using RequestedTransaction = AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction;
using RequestedTopics = std::vector<AddPartitionsToTxnRequest::AddPartitionsToTxnTopic>;
using AddedTopicResults = std::vector<AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult>;
using AddedTransactionResult = AddPartitionsToTxnResponse::AddPartitionsToTxnResult;

constexpr std::int16_t first_from_brokers = 4;
constexpr std::int16_t first_with_abortable = 5;
/// Responses on a connection are ordered, so one transaction must not delay the others for long.
constexpr Duration inter_broker_wait = std::chrono::milliseconds(50);

std::vector<TopicPartition> flat(const RequestedTopics& topics) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : topics) {
    for (const std::int32_t index : topic.partitions) {
      partitions.push_back({topic.name, PartitionIndex(index)});
    }
  }
  return partitions;
}

template <class Judge>
AddedTopicResults results_for_topics(const RequestedTopics& topics, Judge judge) {
  AddedTopicResults results;
  for (const auto& topic : topics) {
    auto& to = results.emplace_back();
    to.name = topic.name;
    for (const std::int32_t index : topic.partitions) {
      auto& one = to.results_by_partition.emplace_back();
      one.partition_index = index;
      one.partition_error_code = judge(TopicPartition{topic.name, PartitionIndex(index)});
    }
  }
  return results;
}

ErrorCode check_exists(const metadata::Image& image, const TopicPartition& partition) {
  const auto* topic = image.topic(partition.topic);
  const bool exists = topic && topic->partition(partition.partition);
  return exists ? ErrorCode::none : ErrorCode::unknown_topic_or_partition;
}

ErrorCode why_not(const metadata::Image& image, const TopicPartition& partition) {
  if (metadata::is_internal_topic(partition.topic)) return ErrorCode::topic_authorization_failed;
  return check_exists(image, partition);
}

/// Nothing if all partitions pass `check`.
template <class Check>
std::optional<AddedTopicResults> refusal_of(const RequestedTopics& topics, Check check) {
  const auto passes = [&](const TopicPartition& one) { return check(one) == ErrorCode::none; };
  if (std::ranges::all_of(flat(topics), passes)) return std::nullopt;
  return results_for_topics(topics, [&](const TopicPartition& partition) {
    return passes(partition) ? ErrorCode::operation_not_attempted : check(partition);
  });
}

runtime::Task<> serve_broker(Broker& broker, std::int16_t version, RequestedTransaction requested,
                             AddedTransactionResult& result) {
  result.transactional_id = requested.transactional_id;
  const auto exists = [image = broker.image()](const TopicPartition& partition) {
    return check_exists(*image, partition);
  };
  if (auto refusal = refusal_of(requested.topics, exists)) {
    result.topic_results = *std::move(refusal);
    co_return;
  }
  const machine::Producer producer{ProducerId(requested.producer_id),
                                   ProducerEpoch(requested.producer_epoch)};
  transaction::Added added;
  if (requested.verify_only) {
    transaction::Verify request{producer, flat(requested.topics)};
    added = co_await broker.transactions.verify(requested.transactional_id, std::move(request));
  } else {
    transaction::AddPartitions request{producer, flat(requested.topics), record::EpochRule::raised};
    added = co_await broker.transactions.add(requested.transactional_id, std::move(request),
                                             inter_broker_wait);
  }
  const ErrorCode missing = version >= first_with_abortable ? ErrorCode::transaction_abortable
                                                            : ErrorCode::invalid_txn_state;
  result.topic_results = results_for_topics(requested.topics, [&](const TopicPartition& partition) {
    const bool is_missing = std::ranges::find(added.missing, partition) != added.missing.end();
    return is_missing ? missing : added.error;
  });
}

}  // namespace

runtime::Task<AddPartitionsToTxnResponse> handle(Broker& broker, const RequestContext& context,
                                                 AddPartitionsToTxnRequest request) {
  AddPartitionsToTxnResponse response;
  if (context.version >= first_from_brokers) {
    context.let_next_start();
    response.results_by_transaction.resize(request.transactions.size());
    std::vector<runtime::Task<>> works;
    for (std::size_t i = 0; i < request.transactions.size(); ++i) {
      works.push_back(serve_broker(broker, context.version, std::move(request.transactions[i]),
                                   response.results_by_transaction[i]));
    }
    co_await runtime::do_all(broker.shard.context(), std::move(works));
    co_return response;
  }
  const RequestedTopics& topics = request.v3_and_below_topics;
  const auto image = broker.image();
  auto& results = response.results_by_topic_v3_and_below;
  if (auto refusal = refusal_of(topics, std::bind_front(why_not, std::cref(*image)))) {
    results = *std::move(refusal);
    co_return response;
  }
  const std::vector<TopicPartition> partitions = flat(topics);
  const machine::Producer producer{ProducerId(request.v3_and_below_producer_id),
                                   ProducerEpoch(request.v3_and_below_producer_epoch)};
  transaction::Added added{ErrorCode::invalid_request};
  if (!request.v3_and_below_transactional_id.empty()) {
    added = co_await broker.transactions.add(request.v3_and_below_transactional_id,
                                             {producer, partitions, record::EpochRule::kept});
  }
  const ErrorCode error = in_version(added.error, context.version, 2);
  results = results_for_topics(topics, [error](const TopicPartition&) { return error; });
  co_return response;
}

}  // namespace cairn::broker
