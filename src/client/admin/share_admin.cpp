// SPDX-License-Identifier: Apache-2.0
#include <cairn/client/share_admin.hpp>
#include <cairn/protocol/messages/alter_share_group_offsets.hpp>
#include <cairn/protocol/messages/describe_share_group_offsets.hpp>

#include "admin_state.hpp"

namespace cairn::client {
namespace {

/// The top-level error, or else the first partition error.
Result<> first_share_error(const auto& whole, const auto& topics) {
  const auto error_in = [](const auto& part) {
    return fail(part.error_code, meaning_of(part.error_code), part.error_message.value_or(""));
  };
  if (whole.error_code != ErrorCode::none) return error_in(whole);
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::none) return error_in(partition);
    }
  }
  return {};
}

Result<> first_share_error(const protocol::DescribeShareGroupOffsetsResponse& response) {
  if (response.groups.empty())
    return fail(ErrorCode::unknown_server_error, "the response is empty");
  return first_share_error(response.groups.front(), response.groups.front().topics);
}

}  // namespace

ShareAdmin::ShareAdmin(runtime::Shard& shard, runtime::Network& network, ClientOptions options)
    : state_(std::make_unique<AdminState>(shard, network, std::move(options))) {}

ShareAdmin::~ShareAdmin() = default;

runtime::Task<> ShareAdmin::stop() { return state_->cluster.stop(); }

runtime::Task<Result<std::map<TopicPartition, ShareOffset>>> ShareAdmin::offsets(
    std::string group) {
  protocol::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({.group_id = group, .topics = std::nullopt});
  const auto error_in = [](const auto& response) { return code_of(first_share_error(response)); };
  CO_TRY(const auto response,
         co_await state_->ask_coordinator(group, std::move(request), error_in));
  CO_TRY(first_share_error(response));
  std::map<TopicPartition, ShareOffset> offsets;
  for (const auto& topic : response.groups.front().topics) {
    for (const auto& partition : topic.partitions) {
      ShareOffset& offset = offsets[{topic.topic_name, PartitionIndex(partition.partition_index)}];
      if (partition.start_offset >= 0) offset.start = Offset(partition.start_offset);
      if (partition.lag >= 0) offset.lag = partition.lag;
    }
  }
  co_return offsets;
}

runtime::Task<Result<>> ShareAdmin::alter_offsets(std::string group,
                                                  std::map<TopicPartition, Offset> starts) {
  protocol::AlterShareGroupOffsetsRequest request{.group_id = group};
  for (const auto& [partition, start] : starts) {
    if (request.topics.empty() || request.topics.back().topic_name != partition.topic) {
      request.topics.push_back({.topic_name = partition.topic});
    }
    request.topics.back().partitions.push_back(
        {.partition_index = partition.partition.value(), .start_offset = start.value()});
  }
  // Brokers learn of a new topic one after the other, so an unknown one is retried for a moment.
  const Instant believed_from = state_->cluster.now() + news_of_topics;
  const auto error_in = [&](const protocol::AlterShareGroupOffsetsResponse& response) {
    const ErrorCode code = code_of(first_share_error(response, response.responses));
    const bool is_final =
        code == ErrorCode::unknown_topic_or_partition && state_->cluster.now() >= believed_from;
    return is_final ? ErrorCode::none : code;
  };
  CO_TRY(const auto response,
         co_await state_->ask_coordinator(group, std::move(request), error_in));
  co_return first_share_error(response, response.responses);
}

}  // namespace cairn::client
