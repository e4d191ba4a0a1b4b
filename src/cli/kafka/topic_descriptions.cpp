// SPDX-License-Identifier: Apache-2.0
#include "topic_descriptions.hpp"

#include <algorithm>

#include <cairn/base/required.hpp>
#include <cairn/protocol/messages/describe_topic_partitions.hpp>

namespace cairn::cli::kafka {

using client::Admin;
using runtime::Task;

namespace {

using Response = protocol::DescribeTopicPartitionsResponse;

std::optional<std::vector<BrokerId>> brokers_in(
    const std::optional<std::vector<std::int32_t>>& numbers) {
  return numbers ? std::optional(client::broker_ids(*numbers)) : std::nullopt;
}

DescribedPartition partition_of(
    const Response::DescribeTopicPartitionsResponsePartition& reported) {
  DescribedPartition out;
  out.index = PartitionIndex(reported.partition_index);
  out.leader = BrokerId(reported.leader_id);
  out.leader_epoch = Epoch(reported.leader_epoch);
  out.replicas = client::broker_ids(reported.replica_nodes);
  out.isr = client::broker_ids(reported.isr_nodes);
  out.offline = client::broker_ids(reported.offline_replicas);
  out.eligible = brokers_in(reported.eligible_leader_replicas);
  out.last_eligible = brokers_in(reported.last_known_elr);
  return out;
}

/// A topic may continue on the next page.
void take_in(const Response& page, std::vector<DescribedTopic>& topics) {
  for (const auto& reported : page.topics) {
    const std::string name = reported.name.value_or("");
    if (topics.empty() || topics.back().name != name) topics.emplace_back().name = name;
    DescribedTopic& topic = topics.back();
    topic.id = reported.topic_id;
    topic.error = reported.error_code;
    for (const auto& partition : reported.partitions) {
      topic.partitions.push_back(partition_of(partition));
    }
  }
}

/// The fallback for brokers before 3.7, which lack DescribeTopicPartitions.
Task<Result<std::vector<DescribedTopic>>> describe_plainly(Admin& admin,
                                                           std::vector<std::string> names) {
  CO_TRY(const auto known, co_await admin.describe_topics(std::move(names)));
  std::vector<DescribedTopic> topics;
  for (const auto& topic : known) {
    DescribedTopic& out = topics.emplace_back();
    out.name = topic.name;
    out.id = topic.id;
    out.error = topic.error;
    for (const auto& partition : topic.partitions) {
      out.partitions.push_back({partition, std::nullopt, std::nullopt});
    }
  }
  co_return topics;
}

}  // namespace

Task<Result<std::vector<DescribedTopic>>> describe_topics(Admin& admin,
                                                          std::vector<std::string> names,
                                                          std::int32_t page) {
  if (names.empty()) co_return std::vector<DescribedTopic>();  // an empty request means all topics
  std::ranges::sort(names);
  protocol::DescribeTopicPartitionsRequest request;
  request.response_partition_limit = page;
  for (const auto& name : names) request.topics.emplace_back().name = name;
  std::vector<DescribedTopic> topics;
  while (true) {
    const auto response =
        co_await admin.cluster().call_any(request, admin.cluster().api_deadline());
    if (code_of(response) == ErrorCode::unsupported_version) {
      co_return co_await describe_plainly(admin, std::move(names));
    }
    if (!response) co_return std::unexpected(response.error());
    take_in(*response, topics);
    if (!response->next_cursor) co_return topics;
    auto& cursor = request.cursor.emplace();
    cursor.topic_name = required(response->next_cursor).topic_name;
    cursor.partition_index = required(response->next_cursor).partition_index;
    std::erase_if(request.topics,
                  [&](const auto& topic) { return topic.name < cursor.topic_name; });
  }
}

}  // namespace cairn::cli::kafka
