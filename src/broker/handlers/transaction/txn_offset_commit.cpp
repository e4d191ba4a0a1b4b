// SPDX-License-Identifier: Apache-2.0
// TxnOffsetCommit (key 28), versions 0-6. 2: leader epoch; 3: generation and member (KIP-447); 4:
// TRANSACTION_ABORTABLE; 5: the partition of the offsets is added to the transaction implicitly; 6:
// topics by id. Partitions that do not exist are rejected here.
#include <cairn/coordinator/group_coordinator.hpp>

#include "transaction_errors.hpp"
#include "transactions.hpp"

namespace cairn::broker {
namespace {

using protocol::TxnOffsetCommitRequest;
using protocol::TxnOffsetCommitResponse;

constexpr std::int16_t first_txn_commit_by_id = 6;
constexpr std::int16_t first_that_adds = 5;

/// Removes unknown topics and partitions from the request, and returns their error results.
TxnOffsetCommitResponse refuse_missing(const metadata::Image& image, std::int16_t version,
                                       TxnOffsetCommitRequest& request) {
  TxnOffsetCommitResponse refused;
  const bool by_id = version >= first_txn_commit_by_id;
  for (auto& topic : request.topics) {
    const auto* known = by_id ? image.topic(topic.topic_id) : image.topic(topic.name);
    auto& to = refused.topics.emplace_back();
    to.name = topic.name;
    to.topic_id = topic.topic_id;
    if (known) {
      topic.name = known->name;
      topic.topic_id = known->id;
    }
    std::erase_if(topic.partitions, [&](const auto& partition) {
      if (known && known->partition(PartitionIndex(partition.partition_index))) return false;
      auto& one = to.partitions.emplace_back();
      one.partition_index = partition.partition_index;
      one.error_code =
          !known && by_id ? ErrorCode::unknown_topic_id : ErrorCode::unknown_topic_or_partition;
      return true;
    });
  }
  return refused;
}

}  // namespace

runtime::Task<TxnOffsetCommitResponse> handle(Broker& broker, const RequestContext& context,
                                              TxnOffsetCommitRequest request) {
  const auto image = broker.image();
  TxnOffsetCommitResponse response = refuse_missing(*image, context.version, request);
  const coordinator::PartitionVerification enquiry{
      .transactional_id = request.transactional_id,
      .producer = {ProducerId(request.producer_id), ProducerEpoch(request.producer_epoch)},
      .rule =
          context.version >= first_that_adds ? record::EpochRule::raised : record::EpochRule::kept,
      .partitions = {}};
  const bool needs_verification = enquiry.rule == record::EpochRule::raised ||
                                  broker.effective_config()->transaction.verifies_partitions;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): awaited below
  auto confirm = [&broker, &enquiry, &image,
                  needs_verification](TopicPartition partition) -> runtime::Task<ErrorCode> {
    if (!needs_verification) co_return ErrorCode::none;
    coordinator::PartitionVerification requested = enquiry;
    requested.partitions.push_back(std::move(partition));
    const std::vector<ErrorCode> errors =
        co_await broker.enquiries.verify_partitions(image, std::move(requested));
    co_return errors.front();
  };
  const Instant began = broker.now();
  const TxnOffsetCommitResponse committed = co_await broker.groups.commit_in_transaction(
      context.version, std::move(request), std::move(confirm));
  context.note_wait(broker.now() - began);
  for (std::size_t i = 0; i < committed.topics.size(); ++i) {
    for (const auto& partition : committed.topics[i].partitions) {
      auto& one = response.topics[i].partitions.emplace_back();
      one.partition_index = partition.partition_index;
      one.error_code = offset_commit_error_for(partition.error_code, context.version);
    }
  }
  co_return response;
}

}  // namespace cairn::broker
