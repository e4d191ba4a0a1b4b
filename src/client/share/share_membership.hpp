// SPDX-License-Identifier: Apache-2.0
// A consumer's membership of a share group. One task sends heartbeats and keeps the assignment. A
// member that was removed joins again by itself; its locks belong to its share sessions and are not
// affected. Owner: ShareConsumer.
#pragma once

#include <cairn/client/share_consumer.hpp>
#include <cairn/group/consumer/partition_set.hpp>

#include "coordinator_link.hpp"

namespace cairn::client {

class ShareMembership {
 public:
  /// `changed` is set when the assignment changes or a heartbeat fails.
  ShareMembership(Cluster& cluster, const ShareOptions& options, runtime::Event& changed);

  const std::string& member_id() const { return member_id_; }
  const group::PartitionSet& assignment() const { return assignment_; }
  void subscribe(std::vector<std::string> topics);
  std::optional<Error> take_failure() { return std::exchange(failure_, std::nullopt); }
  runtime::Task<> close();

 private:
  runtime::Task<> run();
  /// Returns the time until the next heartbeat.
  runtime::Task<Result<Duration>> heartbeat();

  Cluster& cluster_;
  const ShareOptions& options_;
  CoordinatorLink link_;
  const std::string member_id_;
  std::int32_t epoch_ = 0;
  std::vector<std::string> topics_;
  bool sends_all_ = true;
  group::PartitionSet assignment_;
  std::optional<Error> failure_;
  runtime::Event& changed_;
  runtime::Event wake_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::client
