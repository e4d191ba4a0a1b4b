// SPDX-License-Identifier: Apache-2.0
// Queries shards whose threads may be blocked in a system call. A call to such a shard cannot be
// cancelled, so it continues in the background after its caller's timeout. Invariant: at most one
// query is in progress. Used on one shard. Owner: Exposure.
#pragma once

#include <functional>
#include <optional>

#include <cairn/http/metrics.hpp>
#include <cairn/runtime/event.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::server {

class ShardProbe {
 public:
  using Query = std::function<runtime::Task<http::Readiness>()>;

  ShardProbe(runtime::Shard& shard, Query query)
      : shard_(shard), query_(std::move(query)), tasks_(shard.context()) {}

  /// Empty if the query has not ended in time. Concurrent callers share one query.
  runtime::Task<std::optional<http::Readiness>> check(Duration timeout);
  runtime::Task<> stop();

 private:
  runtime::Task<> run();

  runtime::Shard& shard_;
  Query query_;
  http::Readiness latest_;
  runtime::Event finished_;
  runtime::TaskGroup tasks_;
  bool is_running_ = false;
};

}  // namespace cairn::server
