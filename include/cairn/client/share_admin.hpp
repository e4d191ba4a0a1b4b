// SPDX-License-Identifier: Apache-2.0
// The start offsets of share groups (KIP-932). Admin lists, describes and deletes groups of all
// types. Like it, this retries until api_timeout. One shard. Owner: the application; stop() it
// before it is destroyed.
#pragma once

#include <cairn/client/admin.hpp>

namespace cairn::client {

class AdminState;

struct ShareOffset {
  std::optional<Offset> start;      // nothing before the first fetch
  std::optional<std::int64_t> lag;  // records that are neither acknowledged nor archived
};

class ShareAdmin {
 public:
  ShareAdmin(runtime::Shard& shard, runtime::Network& network, ClientOptions options);
  ~ShareAdmin();
  runtime::Task<> stop();

  /// Empty if there is no such share group.
  runtime::Task<Result<std::map<TopicPartition, ShareOffset>>> offsets(std::string group);
  /// Discards the delivery state of these partitions. Creates the group if it does not exist.
  /// NON_EMPTY_GROUP if it has members.
  runtime::Task<Result<>> alter_offsets(std::string group, std::map<TopicPartition, Offset> starts);

 private:
  std::unique_ptr<AdminState> state_;
};

}  // namespace cairn::client
