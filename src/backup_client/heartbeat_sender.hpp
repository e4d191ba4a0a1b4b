// SPDX-License-Identifier: Apache-2.0
// Commits a writer's heartbeats (EXTENSIONS.md). A failure is reported, but never fails the backup.
// Owner: the writer.
#pragma once

#include <cairn/backup/claims.hpp>
#include <cairn/backup_client/writer.hpp>

namespace cairn::backup_client {

class HeartbeatSender {
 public:
  HeartbeatSender(Clients& clients, runtime::Clock& clock, const WriterOptions& options,
                  const runtime::Latch& stop)
      : clients_(clients), clock_(clock), options_(options), stop_(stop) {}

  /// Chooses the partitions of the commits.
  void follow(const backup::Point& last);
  /// REQUIRES: follow() was called.
  runtime::Task<> send(backup::Heartbeat beat);
  /// What an earlier writer has sent, if the cluster returns it. It also serves as follow().
  runtime::Task<std::optional<backup::Heartbeat>> read(std::string url);

 private:
  std::string group_of(const std::string& url) const;
  runtime::Task<ErrorCode> commit_with_problems(std::string group, backup::Heartbeat beat);
  runtime::Task<ErrorCode> commit(std::string group, client::CommittedOffsets offsets);

  Clients& clients_;
  runtime::Clock& clock_;
  const WriterOptions& options_;
  const runtime::Latch& stop_;
  std::vector<TopicPartition> partitions_;
  Offset end_;  // of the first partition, so that the group has no lag
  bool has_sent_problems_ = false, is_failing_ = false;
  Instant next_attempt_{};
};

}  // namespace cairn::backup_client
