// SPDX-License-Identifier: Apache-2.0
// The steps of a survey that are about one broker: its identity, status report and directories.
#include <cairn/balance/volume_tags.hpp>
#include <cairn/base/clamp.hpp>
#include <cairn/config/status_keys.hpp>
#include <cairn/protocol/messages/describe_configs.hpp>
#include <cairn/protocol/messages/describe_log_dirs.hpp>
#include <cairn/survey/surveyor.hpp>

#include "inquiry.hpp"

namespace cairn::survey {
namespace {

using runtime::Task;
using ConfigEntries = std::vector<protocol::DescribeConfigsResponse::DescribeConfigsResourceResult>;

Task<Result<ConfigEntries>> describe_broker(client::Cluster& cluster, BrokerId broker,
                                            std::vector<std::string> keys) {
  protocol::DescribeConfigsRequest request;
  request.resources.push_back(
      {.resource_type = static_cast<std::int8_t>(client::ResourceKind::broker),
       .resource_name = fmt::format("{}", broker),
       .configuration_keys = std::move(keys)});
  CO_TRY(auto response, co_await cluster.call(broker, client::Channel::control, std::move(request),
                                              cluster.api_deadline()));
  if (response.results.empty())
    co_return fail(ErrorCode::unknown_server_error, "the response is empty");
  auto& result = response.results.front();
  if (result.error_code != ErrorCode::none) co_return rejected(result.error_code);
  co_return std::move(result.configs);
}

void add_report_items(const ConfigEntries& entries, status::Report& report) {
  for (const auto& entry : entries) {
    if (entry.value && entry.name.starts_with(config::status_report_entry))
      status::decode(*entry.value, report);
  }
}

}  // namespace

Task<Result<status::Report>> query_report(client::Cluster& cluster, BrokerId broker,
                                          std::vector<std::string> keys) {
  CO_TRY(const ConfigEntries entries, co_await describe_broker(cluster, broker, std::move(keys)));
  status::Report report;
  add_report_items(entries, report);
  co_return report;
}

Task<std::map<PartitionIndex, status::TieredPartition>> query_tiers(
    client::Cluster& cluster, const client::TopicMetadata& topic) {
  std::set<BrokerId> leaders;
  for (const client::PartitionMetadata& one : topic.partitions) leaders.insert(one.leader);
  leaders.erase(no_broker);
  std::map<PartitionIndex, status::TieredPartition> tiers;
  if (!co_await cluster.refresh(cluster.api_deadline())) co_return tiers;  // for the addresses
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): awaited below
  const auto ask = [&](BrokerId leader) -> Task<> {
    std::vector<std::string> keys = {std::string(config::status_topic_prefix) + topic.name};
    const Result<status::Report> report = co_await query_report(cluster, leader, std::move(keys));
    if (!report) co_return;
    for (const status::TieredPartition& one : report->tiered_partitions)
      tiers[one.partition.partition] = one;
  };
  std::vector<Task<>> queries;
  queries.reserve(leaders.size());
  for (const BrokerId leader : leaders) queries.push_back(ask(leader));
  co_await runtime::do_all(cluster.shard().context(), std::move(queries));
  co_return tiers;
}

Task<> add_broker(Inquiry& inquiry, BrokerId broker) {
  protocol::MetadataRequest request;
  request.topics.emplace();
  const runtime::Clock& clock = inquiry.cluster.shard().clock();
  // A connection that is accepted and never served fails like a refused one, but not at once.
  const Instant late = clock.now() + std::min<Duration>(inquiry.cluster.options().api_timeout / 2,
                                                        std::chrono::seconds(5));
  const auto response = co_await inquiry.submit(broker, std::move(request));
  if (!response) {
    inquiry.facts.status.silent[broker] = response.error().message();
    if (response.error().code == ErrorCode::request_timed_out || clock.now() >= late)
      inquiry.facts.timed_out.insert(broker);
  } else {
    inquiry.facts.brokers[broker].cluster_id = response->cluster_id.value_or("");
  }
}

Task<Result<>> add_node_report(Inquiry& inquiry, BrokerId broker) {
  std::vector<std::string> keys = {
      "offsets.topic.replication.factor",  "transaction.state.log.replication.factor",
      "auto.leader.rebalance.enable",      "log.cleaner.enable",
      "leader.replication.throttled.rate", "follower.replication.throttled.rate"};
  for (const std::string_view key :
       {config::status_node_key, config::status_events_key, config::status_problems_key})
    keys.emplace_back(key);
  const runtime::Clock& clock = inquiry.cluster.shard().clock();
  const std::int64_t sent = to_timestamp(clock.wall());
  CO_TRY(const ConfigEntries entries,
         co_await describe_broker(inquiry.cluster, broker, std::move(keys)));
  const std::int64_t received = to_timestamp(clock.wall());
  diagnosis::BrokerFacts& facts = inquiry.facts.brokers.at(broker);
  add_report_items(entries, facts.report);
  for (const auto& entry : entries) {
    if (!entry.value || entry.name.starts_with(config::status_report_entry)) continue;
    if (entry.name.starts_with(config::status_problems_key)) {
      inquiry.facts.status.security_problems.emplace(broker, *entry.value);
    } else {
      facts.settings[entry.name] = *entry.value;
    }
  }
  const status::Node* const node = facts.report.node();
  if (node == nullptr) {
    co_return fail(ErrorCode::unsupported_version,
                   "it is Apache Kafka or an earlier Cairn, and keeps no history");
  }
  facts.clock_ahead_ms = node->now - clamp_value(node->now, sent, std::max(sent, received));
  co_return Result<>{};
}

Task<Result<>> add_details(Inquiry& inquiry, BrokerId broker, std::vector<std::string> keys) {
  constexpr std::size_t keys_per_request = 5;
  const auto pieces = in_pieces(keys, keys_per_request);
  for (const auto piece : pieces) {
    std::vector<std::string> some(piece.begin(), piece.end());
    CO_TRY(const ConfigEntries entries,
           co_await describe_broker(inquiry.cluster, broker, std::move(some)));
    add_report_items(entries, inquiry.facts.brokers.at(broker).report);
  }
  co_return Result<>{};
}

Task<Result<>> add_directories(Inquiry& inquiry, BrokerId broker) {
  protocol::DescribeLogDirsRequest request = balance::request_with_volumes();
  CO_TRY(auto response, co_await inquiry.submit(broker, std::move(request)));
  if (response.error_code != ErrorCode::none) co_return rejected(response.error_code);
  diagnosis::BrokerFacts& facts = inquiry.facts.brokers.at(broker);
  for (const auto& result : response.results) {
    diagnosis::DirectoryFacts directory{.path = result.log_dir,
                                        .is_online = result.error_code == ErrorCode::none,
                                        .total_bytes = result.total_bytes,
                                        .usable_bytes = result.usable_bytes};
    const status::Directory* const health = facts.health_of(directory.path);
    const bool needs_sizes =
        directory.is_low() || facts.is_full(directory.path) ||
        (health != nullptr && (health->is_filling() || health->state != log::DiskState::healthy));
    for (const auto& listed : result.topics) {
      const client::TopicMetadata* const topic = inquiry.facts.topic(listed.name);
      for (const auto& one : listed.partitions) {
        directory.log_bytes += one.partition_size;
        ++directory.logs;
        // The response also names topics that the user may not describe.
        diagnosis::LogFacts* const log = inquiry.log(topic, one.partition_index);
        if (log == nullptr) continue;
        log->size = std::max(log->size, one.partition_size);
        if (needs_sizes)
          directory.sizes[{listed.name, PartitionIndex(one.partition_index)}] = one.partition_size;
      }
    }
    facts.directories.push_back(std::move(directory));
  }
  inquiry.log_dirs[broker] = std::move(response);
  co_return Result<>{};
}

Task<Result<>> add_balancer_status(Inquiry& inquiry, BrokerId broker) {
  std::vector<std::string> keys = {std::string(config::status_balancer_key)};
  CO_TRY(const ConfigEntries entries,
         co_await describe_broker(inquiry.cluster, broker, std::move(keys)));
  if (!inquiry.balancer.empty()) co_return Result<>{};
  for (const auto& entry : entries) inquiry.balancer[entry.name] = entry.value.value_or("");
  co_return Result<>{};
}

}  // namespace cairn::survey
