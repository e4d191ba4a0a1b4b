// SPDX-License-Identifier: Apache-2.0
// The steps of a survey that are about topics: metadata, settings and offsets.
#include <cairn/config/topic_config.hpp>
#include <cairn/diagnosis/remote_metadata_replicas.hpp>
#include <cairn/protocol/messages/describe_configs.hpp>
#include <cairn/protocol/messages/describe_topic_partitions.hpp>
#include <cairn/protocol/messages/list_offsets.hpp>
#include <cairn/survey/surveyor.hpp>

#include "inquiry.hpp"

namespace cairn::survey {
namespace {

using client::TopicMetadata;
using runtime::Task;

/// Each such request occupies a broker for well under a millisecond.
constexpr std::size_t partitions_per_request = 250, topics_per_request = 100;

using SettingsByTopic = std::map<std::string, diagnosis::Settings, std::less<>>;

std::vector<std::string> with_readable_settings(const Inquiry& inquiry,
                                                std::vector<std::string> topics) {
  std::erase_if(topics, [&](const std::string& name) {
    const TopicMetadata* const topic = inquiry.facts.topic(name);
    return topic == nullptr || !inquiry.may(AclOperation::describe_configs, *topic);
  });
  return topics;
}

Task<Result<protocol::DescribeConfigsResponse>> send_to(client::Cluster& cluster, BrokerId broker,
                                                        protocol::DescribeConfigsRequest request) {
  const Instant deadline = cluster.api_deadline();
  if (broker == no_broker) co_return co_await cluster.call_any(std::move(request), deadline);
  co_return co_await cluster.call(broker, client::Channel::control, std::move(request), deadline);
}

/// Omits topics that no longer exist.
Task<Result<SettingsByTopic>> read_topic_settings(client::Cluster& cluster, BrokerId broker,
                                                  std::vector<std::string> topics,
                                                  std::vector<std::string> keys) {
  SettingsByTopic settings;
  const auto pieces = in_pieces(topics, topics_per_request);
  for (const auto piece : pieces) {
    protocol::DescribeConfigsRequest request;
    for (const std::string& name : piece) {
      request.resources.push_back(
          {.resource_type = static_cast<std::int8_t>(client::ResourceKind::topic),
           .resource_name = name,
           .configuration_keys = keys});
    }
    CO_TRY(const auto response, co_await send_to(cluster, broker, std::move(request)));
    for (const auto& result : response.results) {
      if (result.error_code == ErrorCode::unknown_topic_or_partition) continue;
      if (result.error_code != ErrorCode::none) co_return rejected(result.error_code);
      for (const auto& entry : result.configs)
        settings[result.resource_name][entry.name] = entry.value.value_or("");
    }
  }
  co_return settings;
}

Task<Result<std::map<std::string, std::int32_t>>> read_min_isr(client::Cluster& cluster,
                                                               BrokerId broker,
                                                               std::vector<std::string> topics) {
  constexpr const char* key = "min.insync.replicas";
  std::vector<std::string> keys = {key};
  CO_TRY(const auto settings,
         co_await read_topic_settings(cluster, broker, std::move(topics), std::move(keys)));
  std::map<std::string, std::int32_t> min_isr;
  for (const auto& [topic, values] : settings) {
    min_isr[topic] = static_cast<std::int32_t>(diagnosis::number_in(values, key).value_or(1));
  }
  co_return min_isr;
}

struct LedPartition {
  const TopicMetadata* topic;
  PartitionIndex index;
};

/// Calls take(partition, its facts, offset) for each offset that the leader returns.
template <class Take>
Task<Result<>> list_led_offsets(Inquiry& inquiry, BrokerId leader,
                                const std::vector<LedPartition>& partitions, std::int64_t timestamp,
                                client::Isolation isolation, Take take) {
  const auto pieces = in_pieces(partitions, partitions_per_request);
  for (const auto piece : pieces) {
    protocol::ListOffsetsRequest request{.replica_id = -1,
                                         .isolation_level = static_cast<std::int8_t>(isolation)};
    for (const auto& [topic, index] : piece) {
      if (request.topics.empty() || request.topics.back().name != topic->name)
        request.topics.push_back({.name = topic->name});
      request.topics.back().partitions.push_back(
          {.partition_index = index.value(), .timestamp = timestamp});
    }
    CO_TRY(const auto response, co_await inquiry.submit(leader, std::move(request)));
    for (const auto& listed : response.topics) {
      const TopicMetadata* const topic = inquiry.facts.topic(listed.name);
      for (const auto& one : listed.partitions) {
        diagnosis::LogFacts* const log = inquiry.log(topic, one.partition_index);
        if (log == nullptr || one.error_code != ErrorCode::none) continue;
        take(LedPartition{topic, PartitionIndex(one.partition_index)}, *log, Offset(one.offset));
      }
    }
  }
  co_return Result<>{};
}

/// `listed` is a topic of either response. It continues the last topic if it has the same name.
void add_topic(Inquiry& inquiry, auto& listed) {
  if (!listed.name) return;
  if (listed.partitions.empty()) {
    if (listed.error_code == ErrorCode::none) return;
    TopicMetadata& topic = inquiry.undescribed.emplace_back();
    topic.name = *listed.name;
    topic.error = listed.error_code;
    return;
  }
  std::vector<TopicMetadata>& topics = inquiry.facts.status.topics;
  if (topics.empty() || topics.back().name != *listed.name) {
    TopicMetadata& topic = topics.emplace_back();
    topic.name = *listed.name;
    topic.id = listed.topic_id;
    topic.internal = listed.is_internal;
    topic.partitions.reserve(listed.partitions.size());
    inquiry.facts.logs.emplace_back();
    inquiry.topic_operations.push_back(listed.topic_authorized_operations);
  }
  std::ranges::sort(listed.partitions, {}, [](const auto& one) { return one.partition_index; });
  for (const auto& one : listed.partitions) {
    topics.back().partitions.push_back(
        {PartitionIndex(one.partition_index), BrokerId(one.leader_id), Epoch(one.leader_epoch),
         client::broker_ids(one.replica_nodes), client::broker_ids(one.isr_nodes),
         client::broker_ids(one.offline_replicas)});
  }
  inquiry.facts.logs.back().resize(topics.back().partitions.size());
}

/// One Metadata request for all topics would occupy a large cluster's broker for too long.
Task<Result<>> add_pages_of_topics(Inquiry& inquiry) {
  protocol::DescribeTopicPartitionsRequest request;
  request.response_partition_limit = partitions_per_request;
  while (true) {
    CO_TRY(auto page, co_await inquiry.cluster.call_any(request, inquiry.cluster.api_deadline()));
    for (auto& listed : page.topics) add_topic(inquiry, listed);
    if (!page.next_cursor) co_return Result<>{};
    auto& cursor = request.cursor.emplace();
    cursor.topic_name = page.next_cursor->topic_name;
    cursor.partition_index = page.next_cursor->partition_index;
  }
}

/// A topic that was recreated between two pages may lack its first partitions.
bool has_all_partitions(const TopicMetadata& topic) {
  return topic.partitions.back().index.value() + 1 == std::ssize(topic.partitions);
}

}  // namespace

diagnosis::LogFacts* Inquiry::log(const TopicMetadata* topic, std::int32_t partition) {
  if (topic == nullptr || partition < 0 ||
      std::cmp_greater_equal(partition, topic->partitions.size()))
    return nullptr;
  return &facts.logs[index_of(*topic)][static_cast<std::size_t>(partition)];
}

Task<Result<>> add_topics(Inquiry& inquiry, std::optional<std::set<std::string>> names) {
  std::vector<TopicMetadata>& topics = inquiry.facts.status.topics;
  if (!names) {
    const Result<> paged = co_await add_pages_of_topics(inquiry);
    if (paged && std::ranges::is_sorted(topics, {}, &TopicMetadata::name) &&
        std::ranges::all_of(topics, has_all_partitions))
      co_return paged;
    topics.clear();
    inquiry.facts.logs.clear();
    inquiry.topic_operations.clear();
    inquiry.undescribed.clear();
    // Kafka before 3.8 does not have that request.
    if (!paged && paged.error().code != ErrorCode::unsupported_version) co_return paged;
  }
  protocol::MetadataRequest request;
  request.topics = std::nullopt;
  if (names) {
    request.topics.emplace();
    for (const std::string& name : *names) request.topics->emplace_back().name = name;
  }
  request.allow_auto_topic_creation = false;
  request.include_topic_authorized_operations = true;
  CO_TRY(auto response,
         co_await inquiry.cluster.call_any(std::move(request), inquiry.cluster.api_deadline()));
  std::erase_if(response.topics, [](const auto& topic) { return !topic.name; });
  std::ranges::sort(response.topics, {},
                    [](const auto& topic) -> const std::string& { return *topic.name; });
  for (auto& listed : response.topics) add_topic(inquiry, listed);
  co_return Result<>{};
}

Task<Result<std::map<std::string, std::int32_t>>> query_min_isr(client::Cluster& cluster,
                                                                std::vector<std::string> topics) {
  return read_min_isr(cluster, no_broker, std::move(topics));
}

Task<Result<>> add_min_isr(Inquiry& inquiry, BrokerId broker) {
  std::vector<std::string> topics;
  for (const TopicMetadata& topic : inquiry.facts.status.topics) topics.push_back(topic.name);
  topics = with_readable_settings(inquiry, std::move(topics));
  CO_TRY(inquiry.facts.status.min_isr,
         co_await read_min_isr(inquiry.cluster, broker, std::move(topics)));
  co_return Result<>{};
}

Task<Result<>> add_topic_settings(Inquiry& inquiry, BrokerId broker,
                                  std::vector<std::string> topics) {
  std::vector<std::string> keys = {"cleanup.policy", "retention.ms", "retention.bytes",
                                   "remote.storage.enable", std::string(config::import_key)};
  auto replicated = diagnosis::compare_with_remote_metadata(inquiry.facts).topics_with_more;
  for (const std::string& name : topics) replicated.erase(name);
  for (const auto& [name, replicas] : replicated) topics.push_back(name);
  topics = with_readable_settings(inquiry, std::move(topics));
  CO_TRY(inquiry.facts.topic_settings,
         co_await read_topic_settings(inquiry.cluster, broker, std::move(topics), std::move(keys)));
  co_return Result<>{};
}

/// A broker that does not know the timestamp has no tiered storage, so its error is ignored.
Task<> add_local_starts(Inquiry& inquiry, BrokerId leader, std::set<TopicPartition> partitions) {
  constexpr std::int64_t earliest_local = -4;
  std::vector<LedPartition> led;
  led.reserve(partitions.size());
  for (const TopicPartition& one : partitions)
    led.push_back({inquiry.facts.topic(one.topic), one.partition});
  const auto take = [](LedPartition, diagnosis::LogFacts& log, Offset start) {
    log.local_start = start;
  };
  (void)co_await list_led_offsets(inquiry, leader, led, earliest_local,
                                  client::Isolation::read_uncommitted, take);
}

Task<> confirm_ends(Inquiry& inquiry) {
  constexpr std::int64_t latest = -1;
  std::set<TopicPartition> passed;
  for (const diagnosis::GroupFacts& group : inquiry.facts.groups) {
    for (const diagnosis::GroupOffset& offset : group.offsets) {
      const diagnosis::LogFacts* const log = inquiry.facts.log(offset.partition);
      if (log != nullptr && log->end != no_offset && offset.committed > log->end)
        passed.insert(offset.partition);
    }
  }
  std::map<BrokerId, std::vector<LedPartition>> by_leader;
  for (const TopicPartition& one : passed) {
    const TopicMetadata* const topic = inquiry.facts.topic(one.topic);
    inquiry.log(topic, one.partition.value())->end = no_offset;
    by_leader[inquiry.facts.partition(one)->leader].push_back({topic, one.partition});
  }
  const auto take = [](LedPartition, diagnosis::LogFacts& log, Offset end) { log.end = end; };
  for (const auto& [leader, led] : by_leader) {
    const Result<> listed = co_await list_led_offsets(inquiry, leader, led, latest,
                                                      client::Isolation::read_uncommitted, take);
    if (!listed)
      inquiry.note_unavailable(fmt::format("the offsets of broker {}", leader), listed.error());
  }
}

Task<Result<>> add_offsets(Inquiry& inquiry, BrokerId leader) {
  using enum client::Isolation;
  using diagnosis::LogFacts;
  constexpr std::int64_t latest = -1, earliest = -2;
  std::vector<LedPartition> led, written;
  for (const TopicMetadata& topic : inquiry.facts.status.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.leader == leader) led.push_back({&topic, partition.index});
    }
  }
  const auto take_end = [&written](LedPartition one, LogFacts& log, Offset end) {
    log.end = end;
    if (end == Offset(0)) log.start = end;
    if (end > Offset(0)) written.push_back(one);
  };
  CO_TRY(co_await list_led_offsets(inquiry, leader, led, latest, read_uncommitted, take_end));
  const auto take_start = [](LedPartition, LogFacts& log, Offset start) { log.start = start; };
  CO_TRY(
      co_await list_led_offsets(inquiry, leader, written, earliest, read_uncommitted, take_start));
  const auto take_stable = [&inquiry](LedPartition one, LogFacts& log, Offset stable) {
    if (stable >= log.end) return;
    if (inquiry.may(AclOperation::read, *one.topic)) {
      inquiry.undecided.insert({one.topic->name, one.index});
    } else {
      inquiry.unreadable_transactions.insert(one.topic->name);
    }
  };
  co_return co_await list_led_offsets(inquiry, leader, written, latest, read_committed,
                                      take_stable);
}

}  // namespace cairn::survey
