// SPDX-License-Identifier: Apache-2.0
// The requests with which a writer reads the logs of the cluster that it backs up. Each goes to the
// leader and epoch of a ClusterView, once; the caller decides what a failure means.
// Owner: the writer, or a restore that waits for its topics.
#pragma once

#include <cairn/backup/recorder.hpp>
#include <cairn/client/cluster.hpp>
#include <cairn/protocol/backup_tags.hpp>

namespace cairn::backup_client {

/// The partitions that could not be read, by the reason.
class Failures {
 public:
  void add(const TopicPartition& partition, const Error& error);
  void add(const TopicPartition& partition, std::string reason);
  bool has(const TopicPartition& partition) const { return all_.contains(partition); }
  bool is_empty() const { return all_.empty(); }
  bool denies(std::string_view topic) const { return denied_.contains(topic); }
  /// One for each reason.
  std::vector<std::string> sentences() const;

 private:
  std::map<TopicPartition, std::string> all_;
  std::set<std::string, std::less<>> denied_;
};

enum class LogEnd : std::int8_t { latest = -1, earliest = -2 };

struct FetchWish {
  TopicPartition partition;
  Offset offset;
  Epoch last_epoch;
};

struct FetchResult {
  std::map<TopicPartition, backup::Fetched> partitions = {};
  std::shared_ptr<const void> frame = {};  // has the records
};

class Source {
 public:
  explicit Source(client::Cluster& cluster) : cluster_(cluster) {}

  /// Requests the metadata of every broker.
  runtime::Task<Result<backup::ClusterView>> survey(const backup::Selection& selection);
  /// Those of `topics` that the user may not describe, whether or not they exist.
  runtime::Task<Result<std::set<std::string>>> hidden(std::vector<std::string> topics);
  runtime::Task<backup::Offsets> list_offsets(const backup::ClusterView& view,
                                              const std::vector<TopicPartition>& partitions,
                                              LogEnd which, Failures& failures);
  /// Lacks the partitions whose leader does not respond, or denies the request.
  runtime::Task<backup::LogSizes> log_sizes(const backup::ClusterView& view,
                                            std::vector<TopicPartition> partitions);
  /// Apache Kafka ignores the request. False if the user lacks the permission.
  runtime::Task<bool> hold_commits(const backup::ClusterView& view, protocol::CommitHold hold);
  /// False if the next fetch needs a new connection, so the broker may have restarted.
  bool is_connected(BrokerId broker);
  /// REQUIRES: one broker leads all, and they are grouped by topic.
  runtime::Task<Result<FetchResult>> fetch(const backup::ClusterView& view,
                                           std::vector<FetchWish> wishes, std::int32_t max_bytes);

 private:
  /// A broker that is silent for so long must not delay the point of all others.
  Instant soon() { return cluster_.now() + std::chrono::seconds(5); }

  client::Cluster& cluster_;
  Instant measure_again_at_{};  // each denial is an entry in the audit log
};

}  // namespace cairn::backup_client
