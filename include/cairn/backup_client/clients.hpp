// SPDX-License-Identifier: Apache-2.0
// The clients of one cluster that a backup or a restore uses. One shard. Owner: the command; stop()
// it before it is destroyed.
#pragma once

#include <cairn/backup/state.hpp>
#include <cairn/client/access_admin.hpp>
#include <cairn/client/share_admin.hpp>

namespace cairn::backup_client {

struct Clients {
  Clients(runtime::Shard& shard, runtime::Network& network, const client::ClientOptions& options)
      : network(network),
        admin(shard, network, options),
        access(shard, network, options),
        shares(shard, network, options) {}
  runtime::Task<> stop();

  client::Cluster& cluster() { return admin.cluster(); }
  runtime::Task<Result<backup::Rows<backup::Acl, bool>>> acls();
  /// With their stored keys, if the cluster returns them.
  runtime::Task<Result<backup::Rows<backup::UserKey, backup::Credential>>> users();
  runtime::Task<Result<backup::Rows<backup::QuotaEntity, std::map<std::string, double>>>> quotas();
  /// The keys that are set for the resource itself. A sensitive one has no value.
  runtime::Task<Result<client::Configs>> own_settings(backup::ConfigResource resource);
  /// On a connection of its own, because a broker mutes one that exceeds controller_mutation_rate.
  runtime::Task<Result<std::vector<client::Answered>>> create_topics(
      std::vector<client::NewTopic> topics, client::Admin::Effect effect);

  runtime::Network& network;
  client::Admin admin;
  client::AccessAdmin access;
  client::ShareAdmin shares;
};

}  // namespace cairn::backup_client
