// SPDX-License-Identifier: Apache-2.0
// Reports the logs of partitions without a leader to the active controller, which compares them to
// elect one (metadata/log_reports.hpp). Reports are repeated, because the controller keeps them
// only in memory. There is no task or timer while every partition has a leader. Owner: Replication.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>

#include <cairn/partition/controller_channel.hpp>
#include <cairn/replication/fetcher_session.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::partition {

class Partition;

class LogReporter {
 public:
  LogReporter(runtime::Shard& shard, ControllerChannel& controller)
      : shard_(shard), controller_(controller), tasks_(shard.context()) {}

  /// Reports the log at once, and again until remove().
  void add(std::shared_ptr<Partition> partition);
  void remove(const replication::ReplicaKey& key);
  /// Returns when each added log has been sent once, or at the deadline.
  runtime::Task<> wait_until_sent(Instant deadline);
  runtime::Task<> stop();

 private:
  runtime::Task<> run();
  runtime::Task<bool> send_due();
  Duration repeat_interval() const;

  runtime::Shard& shard_;
  ControllerChannel& controller_;
  std::map<replication::ReplicaKey, std::shared_ptr<Partition>> partitions_;
  std::set<replication::ReplicaKey> due_;
  bool running_ = false;
  bool sending_ = false;
  runtime::Event changed_, sent_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::partition
