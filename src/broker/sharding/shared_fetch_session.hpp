// SPDX-License-Identifier: Apache-2.0
// A client's fetch session on a node with several data shards. Each shard that owns some of its
// partitions has a session of its own for them (replication/fetch_session.hpp); the client knows
// one id and one epoch, which hold for its connection. Pure. Owner: the session of the connection.
#pragma once

#include <vector>

#include <cairn/base/result.hpp>

#include "split.hpp"

namespace cairn::broker {

class SharedFetchSession {
 public:
  /// What each shard is asked; those that share in the session and have nothing new asked of them,
  /// too. fetch_session_id_not_found, invalid_fetch_session_epoch.
  Result<Parts<protocol::FetchRequest>> begin(protocol::FetchRequest request,
                                              const ShardOwners& owners);
  /// After begin(), once for each of its parts.
  void hear(int shard, const protocol::FetchResponse& answer);
  /// After that: what the client is told of its session.
  void end(protocol::FetchResponse& answer);

 private:
  struct Share {
    std::int32_t id = 0;     // 0: the shard has none
    std::int32_t epoch = 0;  // that its next request must carry
  };

  Share& share_of(int shard) { return shares_[static_cast<std::size_t>(shard)]; }

  std::int32_t id_ = 0;     // 0: none
  std::int32_t epoch_ = 0;  // that the client's next request must carry
  std::vector<Share> shares_;
  ErrorCode error_ = ErrorCode::none;  // of a part
  bool is_kept_ = false;               // by all that have been heard
};

}  // namespace cairn::broker
