// SPDX-License-Identifier: Apache-2.0
#include "directory_moves.hpp"

#include <fmt/format.h>

#include <cairn/protocol/messages/alter_replica_log_dirs.hpp>
#include <cairn/protocol/messages/describe_log_dirs.hpp>

namespace cairn::cli {

using runtime::Task;

namespace {

std::map<BrokerId, protocol::AlterReplicaLogDirsRequest> directory_requests(
    const PlannedDirectories& wanted) {
  std::map<BrokerId, std::map<std::string, std::map<std::string, std::vector<std::int32_t>>>> tree;
  for (const auto& [replica, path] : wanted) {
    tree[replica.broker][path][replica.of.topic].push_back(replica.of.partition.value());
  }
  std::map<BrokerId, protocol::AlterReplicaLogDirsRequest> requests;
  for (const auto& [broker, directories] : tree) {
    for (const auto& [path, topics] : directories) {
      auto& directory = requests[broker].dirs.emplace_back();
      directory.path = path;
      for (const auto& [name, partitions] : topics) {
        directory.topics.push_back({.name = name, .partitions = partitions});
      }
    }
  }
  return requests;
}

/// Removes the moves that the broker has started from `pending`.
Result<> note_started_moves(BrokerId broker, const protocol::AlterReplicaLogDirsResponse& response,
                            PlannedDirectories& pending) {
  for (const auto& topic : response.results) {
    for (const auto& partition : topic.partitions) {
      const PlannedReplica replica{{topic.topic_name, PartitionIndex(partition.partition_index)},
                                   broker};
      if (partition.error_code == ErrorCode::replica_not_available) continue;
      if (partition.error_code != ErrorCode::none) {
        return fail(
            partition.error_code, "a log directory move was rejected",
            fmt::format("broker {} cannot move {} to {}", broker, replica.of, pending[replica]));
      }
      pending.erase(replica);
    }
  }
  return {};
}

}  // namespace

Task<Result<std::map<PlannedReplica, ReplicaDirectory>>> find_directories(
    client::Admin& admin, PlannedDirectories wanted) {
  std::map<PlannedReplica, ReplicaDirectory> found;
  std::set<BrokerId> brokers;
  for (const auto& [replica, path] : wanted) {
    found[replica] = {};
    brokers.insert(replica.broker);
  }
  client::Cluster& cluster = admin.cluster();
  if (brokers.empty()) co_return found;
  CO_TRY(co_await cluster.refresh(cluster.api_deadline()));
  for (const BrokerId broker : brokers) {
    protocol::DescribeLogDirsRequest request;
    request.topics = std::nullopt;
    CO_TRY(const auto response, co_await cluster.call(broker, client::Channel::control,
                                                      std::move(request), cluster.api_deadline()));
    if (response.error_code != ErrorCode::none) {
      co_return fail(response.error_code, "DescribeLogDirs failed");
    }
    for (const auto& directory : response.results) {
      for (const auto& topic : directory.topics) {
        for (const auto& one : topic.partitions) {
          const auto at = found.find({{topic.name, PartitionIndex(one.partition_index)}, broker});
          if (at == found.end()) continue;
          (one.is_future_key ? at->second.future : at->second.current) = directory.log_dir;
          if (one.is_future_key) at->second.future_bytes = one.partition_size;
        }
      }
    }
  }
  co_return found;
}

Task<Result<>> start_directory_moves(client::Admin& admin, PlannedDirectories wanted) {
  client::Cluster& cluster = admin.cluster();
  const Instant deadline = cluster.api_deadline();
  client::Backoff backoff(cluster.options());
  while (!wanted.empty()) {
    CO_TRY(co_await cluster.refresh(deadline));
    auto requests = directory_requests(wanted);
    for (auto& [broker, request] : requests) {
      CO_TRY(const auto response,
             co_await cluster.call(broker, client::Channel::control, std::move(request), deadline));
      CO_TRY(note_started_moves(broker, response, wanted));
    }
    if (wanted.empty() || co_await cluster.pause(backoff, deadline)) continue;
    const PlannedReplica& first = wanted.begin()->first;
    co_return fail(ErrorCode::replica_not_available, "a log directory move did not start",
                   fmt::format("broker {} has no replica of {} yet", first.broker, first.of));
  }
  co_return Result<>{};
}

}  // namespace cairn::cli
