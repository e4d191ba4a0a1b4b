// SPDX-License-Identifier: Apache-2.0
#include "source.hpp"

#include <cairn/protocol/messages/describe_log_dirs.hpp>
#include <cairn/protocol/messages/fetch.hpp>
#include <cairn/protocol/messages/list_offsets.hpp>
#include <cairn/protocol/messages/list_transactions.hpp>

#include "gather.hpp"

namespace cairn::backup_client {

using backup::ClusterView;
using client::Channel;
using runtime::Task;

namespace {

constexpr std::int16_t last_fetch_by_name = 12, first_with_last_epoch = 12;

protocol::FetchRequest fetch_request(const ClusterView& view, const std::vector<FetchWish>& wishes,
                                     std::int32_t max_bytes, std::int16_t version) {
  protocol::FetchRequest request;
  request.max_bytes = max_bytes;
  for (const FetchWish& wish : wishes) {
    if (request.topics.empty() || request.topics.back().topic != wish.partition.topic) {
      request.topics.push_back(
          {.topic = wish.partition.topic, .topic_id = view.topics.at(wish.partition.topic).id});
    }
    request.topics.back().partitions.push_back(
        {.partition = wish.partition.partition.value(),
         .current_leader_epoch = view.leader_of(wish.partition).epoch.value(),
         .fetch_offset = wish.offset.value(),
         .last_fetched_epoch = version >= first_with_last_epoch ? wish.last_epoch.value() : -1,
         .partition_max_bytes = max_bytes});
  }
  return request;
}

void collect_offsets(const protocol::ListOffsetsResponse& response, backup::Offsets& found,
                     Failures& failures) {
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions) {
      const TopicPartition partition{topic.name, PartitionIndex(one.partition_index)};
      if (one.error_code != ErrorCode::none) {
        failures.add(partition, Error{one.error_code});
      } else if (one.offset >= 0) {
        found[partition] = Offset(one.offset);
      }
    }
  }
}

void collect_sizes(const protocol::DescribeLogDirsResponse& response, backup::LogSizes& sizes) {
  for (const auto& directory : response.results) {
    for (const auto& topic : directory.topics) {
      for (const auto& one : topic.partitions) {
        if (one.is_future_key || one.partition_size < 0) continue;
        sizes[{topic.name, PartitionIndex(one.partition_index)}] =
            static_cast<std::uint64_t>(one.partition_size);
      }
    }
  }
}

}  // namespace

void Failures::add(const TopicPartition& partition, const Error& error) {
  if (error.code == ErrorCode::topic_authorization_failed) {
    denied_.insert(partition.topic);
    add(partition, "the user lacks the Read permission on the topic");
  } else if (error.code == ErrorCode::corrupt_message) {
    add(partition, fmt::format("a batch is corrupt on the broker ({})", error.message()));
  } else {
    add(partition, fmt::format("the leader failed with {}", to_string(error.code)));
  }
}

void Failures::add(const TopicPartition& partition, std::string reason) {
  all_.try_emplace(partition, std::move(reason));
}

std::vector<std::string> Failures::sentences() const {
  std::map<std::string_view, std::vector<std::string>> by_reason;
  for (const auto& [partition, reason] : all_)
    by_reason[reason].push_back(fmt::format("{}", partition));
  std::vector<std::string> all;
  all.reserve(by_reason.size());
  for (const auto& [reason, names] : by_reason)
    all.push_back(fmt::format("{}: {}", backup::some_of(names), reason));
  return all;
}

Task<Result<ClusterView>> Source::survey(const backup::Selection& selection) {
  CO_TRY(co_await cluster_.refresh(cluster_.api_deadline()));
  ClusterView view{.cluster_id = cluster_.metadata().cluster_id()};
  for (const auto& [id, node] : cluster_.metadata().brokers()) view.brokers.insert(id);
  const std::vector<BrokerId> brokers(view.brokers.begin(), view.brokers.end());
  const auto ask = [this](BrokerId broker) {
    protocol::MetadataRequest request;
    request.topics = std::nullopt;
    return cluster_.call(broker, Channel::control, std::move(request), soon());
  };
  const auto responses = co_await gather_each<Result<protocol::MetadataResponse>>(
      cluster_.shard().context(), std::span(brokers), ask);
  for (std::size_t i = 0; i < brokers.size(); ++i) {
    if (responses[i]) view.add(brokers[i], *responses[i], selection);
  }
  if (!view.responded.empty()) co_return view;
  co_return fail(ErrorCode::broker_not_available,
                 "no broker responds at its advertised address; run `cairn doctor`");
}

Task<Result<std::set<std::string>>> Source::hidden(std::vector<std::string> topics) {
  std::set<std::string> denied;
  if (topics.empty()) co_return denied;
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  auto& named = request.topics.emplace();
  for (std::string& name : topics) named.emplace_back().name = std::move(name);
  CO_TRY(const auto response, co_await cluster_.call_any(std::move(request), soon()));
  for (const auto& topic : response.topics) {
    if (topic.error_code == ErrorCode::topic_authorization_failed)
      denied.insert(topic.name.value_or(""));
  }
  co_return denied;
}

Task<backup::Offsets> Source::list_offsets(const ClusterView& view,
                                           const std::vector<TopicPartition>& partitions,
                                           LogEnd which, Failures& failures) {
  std::map<BrokerId, protocol::ListOffsetsRequest> requests;
  for (const TopicPartition& partition : partitions) {
    const backup::Leader leader = view.leader_of(partition);
    if (leader.broker == no_broker) {
      failures.add(partition, "there is no leader that responds; run `cairn doctor`");
      continue;
    }
    auto& topics = requests[leader.broker].topics;
    if (topics.empty() || topics.back().name != partition.topic)
      topics.push_back({.name = partition.topic});
    topics.back().partitions.push_back({.partition_index = partition.partition.value(),
                                        .current_leader_epoch = leader.epoch.value(),
                                        .timestamp = std::to_underlying(which)});
  }
  std::vector<Task<Result<protocol::ListOffsetsResponse>>> calls;
  for (auto& [broker, request] : requests) {
    request.replica_id = -1;
    calls.push_back(cluster_.call(broker, Channel::control, std::move(request), soon()));
  }
  const auto responses = co_await gather(cluster_.shard().context(), std::move(calls));
  backup::Offsets listed, found;
  for (const auto& response : responses) {
    if (response) collect_offsets(*response, listed, failures);
  }
  for (const TopicPartition& partition : partitions) {
    if (const auto offset = listed.find(partition); offset != listed.end()) {
      found.insert(*offset);
    } else {
      failures.add(partition, "the leader does not respond; run `cairn doctor`");
    }
  }
  co_return found;
}

Task<backup::LogSizes> Source::log_sizes(const ClusterView& view,
                                         std::vector<TopicPartition> partitions) {
  backup::LogSizes sizes;
  if (cluster_.now() < measure_again_at_) co_return sizes;
  std::map<BrokerId, std::vector<protocol::DescribeLogDirsRequest::DescribableLogDirTopic>> led;
  for (const TopicPartition& partition : partitions) {
    const BrokerId leader = view.leader_of(partition).broker;
    if (leader == no_broker) continue;
    auto& topics = led[leader];
    if (topics.empty() || topics.back().topic != partition.topic)
      topics.push_back({.topic = partition.topic});
    topics.back().partitions.push_back(partition.partition.value());
  }
  std::vector<Task<Result<protocol::DescribeLogDirsResponse>>> calls;
  for (auto& [broker, topics] : led) {
    protocol::DescribeLogDirsRequest request;
    request.topics = std::move(topics);
    calls.push_back(cluster_.call(broker, Channel::control, std::move(request), soon()));
  }
  const auto responses = co_await gather(cluster_.shard().context(), std::move(calls));
  for (const auto& response : responses) {
    if (!response) continue;
    // Before version 3, a denial has no error code.
    if (response->results.empty()) measure_again_at_ = cluster_.now() + std::chrono::minutes(1);
    collect_sizes(*response, sizes);
  }
  co_return sizes;
}

Task<bool> Source::hold_commits(const ClusterView& view, protocol::CommitHold hold) {
  std::vector<Task<Result<protocol::ListTransactionsResponse>>> calls;
  for (const BrokerId broker : view.responded) {
    protocol::ListTransactionsRequest request{.state_filters = {"PrepareCommit"}};
    protocol::set_commit_hold(request.unknown_tags, hold);
    calls.push_back(cluster_.call(broker, Channel::control, std::move(request), soon()));
  }
  const auto responses = co_await gather(cluster_.shard().context(), std::move(calls));
  co_return std::ranges::none_of(responses, [](const auto& response) {
    return response && response->error_code == ErrorCode::cluster_authorization_failed;
  });
}

bool Source::is_connected(BrokerId broker) {
  const auto peer = cluster_.peer(broker, Channel::data);
  return peer && (*peer)->connected();
}

Task<Result<FetchResult>> Source::fetch(const ClusterView& view, std::vector<FetchWish> wishes,
                                        std::int32_t max_bytes) {
  const BrokerId leader = view.leader_of(wishes.front().partition).broker;
  CO_TRY(const auto peer, co_await cluster_.reach(leader, Channel::data, soon()));
  CO_TRY(std::int16_t version,
         peer->common_version(protocol::FetchRequest::api_key, protocol::FetchRequest::versions));
  std::map<TopicId, std::string> names;
  for (const FetchWish& wish : wishes)
    names[view.topics.at(wish.partition.topic).id] = wish.partition.topic;
  if (names.contains(TopicId())) version = std::min(version, last_fetch_by_name);
  protocol::FetchRequest request = fetch_request(view, wishes, max_bytes, version);
  request.min_bytes = 1;
  request.max_wait_ms = 20;  // a read from remote storage needs a request that may wait
  CO_TRY(auto answer, co_await peer->ask(std::move(request), version, cluster_.call_deadline()));
  if (answer.response.error_code != ErrorCode::none) co_return fail(answer.response.error_code);
  FetchResult result{.frame = std::move(answer.frame)};
  for (const auto& topic : answer.response.responses) {
    const std::string& name = version > last_fetch_by_name ? names[topic.topic_id] : topic.topic;
    for (const auto& one : topic.partitions) {
      result.partitions[{name, PartitionIndex(one.partition_index)}] = {
          .error = one.error_code,
          .diverges = one.diverging_epoch.epoch >= 0,
          .high_watermark = Offset(one.high_watermark),
          .records = one.records ? one.records->view() : BytesView()};
    }
  }
  co_return result;
}

}  // namespace cairn::backup_client
