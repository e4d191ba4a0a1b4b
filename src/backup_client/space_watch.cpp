// SPDX-License-Identifier: Apache-2.0
#include "space_watch.hpp"

#include <numeric>

#include <cairn/balance/volume_tags.hpp>
#include <cairn/base/display.hpp>
#include <cairn/base/text.hpp>

#include "gather.hpp"

namespace cairn::backup_client {

using runtime::Task;

namespace {

using Directories = protocol::DescribeLogDirsResponse;

protocol::DescribeLogDirsRequest directories_request(const backup::RestorePlan& plan) {
  protocol::DescribeLogDirsRequest request = balance::request_with_volumes();
  auto& topics = request.topics.emplace();
  for (const backup::PlannedTopic& planned : plan.topics) {
    auto& topic = topics.emplace_back();
    topic.topic = planned.target;
    topic.partitions.resize(static_cast<std::size_t>(std::max(planned.partitions, 0)));
    std::iota(topic.partitions.begin(), topic.partitions.end(), 0);
  }
  return request;
}

/// Empty if the free space of an online directory is unknown.
std::vector<backup::Volume> volumes_in(const Directories& response) {
  std::vector<backup::Volume> volumes;
  std::map<std::uint64_t, std::size_t> by_id;
  for (const balance::DescribedDirectory& directory : response.results) {
    if (directory.error_code != ErrorCode::none) continue;
    if (directory.total_bytes <= 0 || directory.usable_bytes < 0) return {};
    const std::uint64_t id = balance::volume_of(directory);
    const std::size_t index =
        id == 0 ? volumes.size() : by_id.try_emplace(id, volumes.size()).first->second;
    if (index == volumes.size()) volumes.push_back({directory.total_bytes, directory.usable_bytes});
    for (const auto& topic : directory.topics) {
      for (const auto& one : topic.partitions) {
        volumes[index].replicas[{topic.name, PartitionIndex(one.partition_index)}] =
            std::max<std::int64_t>(one.partition_size, 0);
      }
    }
  }
  return volumes;
}

std::string why_no_space_is_known(ErrorCode code) {
  if (code == ErrorCode::none) return "DescribeLogDirs does not report it";
  if (code == ErrorCode::cluster_authorization_failed)
    return "the user needs Describe on the cluster";
  return "DescribeLogDirs failed with " + to_string(code);
}

}  // namespace

Task<backup::TargetSpace> SpaceWatch::read() {
  client::Cluster& cluster = target_.cluster();
  std::vector<BrokerId> brokers;
  for (const auto& [id, node] : cluster.metadata().brokers()) brokers.push_back(id);
  const protocol::DescribeLogDirsRequest request = directories_request(plan_);
  const auto describe = [&](BrokerId broker) {
    return cluster.call(broker, client::Channel::control, request,
                        cluster.now() + std::chrono::seconds(10));
  };
  const auto responses = co_await gather_each<Result<Directories>>(
      cluster.shard().context(), std::span(std::as_const(brokers)), describe);
  backup::TargetSpace space;
  for (std::size_t i = 0; i < brokers.size(); ++i) {
    const ErrorCode code = responses[i] ? responses[i]->error_code : code_of(responses[i]);
    std::vector<backup::Volume> volumes;
    if (code == ErrorCode::none) volumes = volumes_in(*responses[i]);
    if (volumes.empty()) space.why_unknown = why_no_space_is_known(code);
    if (!volumes.empty()) space.brokers[brokers[i]] = std::move(volumes);
  }
  const bool uploads = std::ranges::any_of(plan_.topics, &backup::PlannedTopic::is_uploaded);
  if (uploads && !segment_bytes_ && !space.brokers.empty())
    co_await read_segment_bytes(space.brokers.begin()->first);
  space.default_segment_bytes = segment_bytes_.value_or(space.default_segment_bytes);
  co_return space;
}

Task<> SpaceWatch::read_segment_bytes(BrokerId broker) {
  std::vector<std::string> keys(1, "log.segment.bytes");
  std::string name = fmt::to_string(broker.value());
  const auto entries = co_await target_.admin.describe_configs(client::ResourceKind::broker,
                                                               std::move(name), std::move(keys));
  segment_bytes_ = backup::TargetSpace().default_segment_bytes;
  if (!entries || entries->empty()) co_return;
  if (const auto bytes = text::parse_integer(entries->front().value.value_or("")))
    segment_bytes_ = bytes;
}

Task<Result<std::int64_t>> SpaceWatch::await_space() {
  client::Cluster& cluster = target_.cluster();
  Instant progressed = cluster.now();
  std::int64_t fewest_uploads = INT64_MAX;
  for (client::Backoff backoff(cluster.options());;) {
    const backup::TargetSpace space = co_await read();
    const backup::ImportAllowance allowance = backup::import_allowance(request_, plan_, space);
    if (allowance.bytes > 0) co_return allowance.bytes;
    if (allowance.upload_bytes < fewest_uploads) progressed = cluster.now();
    fewest_uploads = std::min(fewest_uploads, allowance.upload_bytes);
    // The upload of one large segment can take minutes.
    const bool uploads = std::ranges::any_of(plan_.topics, &backup::PlannedTopic::is_uploaded);
    const Instant deadline = progressed + (uploads ? 10 : 1) * cluster.options().api_timeout;
    if (co_await cluster.pause(backoff, deadline)) continue;
    co_return fail(
        ErrorCode::kafka_storage_error, "a disk is nearly full",
        fmt::format("the restore stopped, because a disk of broker {} has only {} free; {}",
                    allowance.broker, human_bytes(static_cast<double>(allowance.free_bytes)),
                    allowance.upload_bytes > 0
                        ? "uploads do not free it: run `cairn doctor`, and check that every "
                          "broker has Cairn 0.5.0 or later"
                        : "free or add disk space"));
  }
}

}  // namespace cairn::backup_client
