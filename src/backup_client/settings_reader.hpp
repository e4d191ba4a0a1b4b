// SPDX-License-Identifier: Apache-2.0
// Reads what a backup has apart from records: the settings of topics, groups and the cluster, ACLs,
// quotas, SCRAM users and share groups. What cannot be read keeps its last value, and is named in
// omissions(). Owner: the writer.
#pragma once

#include <cairn/backup/cut.hpp>
#include <cairn/backup_client/clients.hpp>

namespace cairn::backup_client {

class SettingsReader {
 public:
  explicit SettingsReader(Clients& clients) : clients_(clients) {}

  /// Reads those of all topics at first. Then only those of new topics, and of some others in turn,
  /// because a description is large. Returns the topics that are being restored, which cannot be
  /// copied yet.
  runtime::Task<std::set<std::string>> read_topics(const backup::ClusterView& view,
                                                   backup::State& state);
  runtime::Task<> read_cluster(const backup::ClusterView& view, backup::State& state);
  /// Without access to __consumer_offsets.
  runtime::Task<> fetch_group_offsets(backup::State& state);
  void forget_group_offsets(backup::State& state);
  std::vector<std::string> omissions() const;

 private:
  using Read = runtime::Task<Result<>> (SettingsReader::*)(backup::State&);
  struct Omission {
    std::string why;
    Instant retry_at;
  };

  runtime::Task<> attempt(std::string what, Read read, backup::State& state);
  runtime::Task<Result<>> read_acls(backup::State& state);
  runtime::Task<Result<>> read_quotas(backup::State& state);
  runtime::Task<Result<>> read_users(backup::State& state);
  runtime::Task<Result<>> read_defaults(backup::State& state);
  runtime::Task<Result<>> read_group_settings(backup::State& state);
  runtime::Task<Result<>> read_share_groups(backup::State& state);
  runtime::Task<Result<>> read_group_offsets(backup::State& state);

  Clients& clients_;
  std::map<std::string, Omission> omitted_;
  std::set<std::string> unreadable_topics_;
  std::vector<std::string> hidden_defaults_, users_without_keys_;
  std::string next_topic_;
  bool has_read_all_ = false;
};

}  // namespace cairn::backup_client
