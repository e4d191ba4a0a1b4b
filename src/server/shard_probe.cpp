// SPDX-License-Identifier: Apache-2.0
#include "shard_probe.hpp"

namespace cairn::server {

runtime::Task<std::optional<http::Readiness>> ShardProbe::check(Duration timeout) {
  if (!std::exchange(is_running_, true)) tasks_.spawn(run());
  runtime::Clock& clock = shard_.clock();
  if (!co_await finished_.wait_until(clock, clock.now() + timeout)) co_return std::nullopt;
  co_return latest_;
}

runtime::Task<> ShardProbe::stop() {
  tasks_.cancel();
  co_await tasks_.join();
}

runtime::Task<> ShardProbe::run() {
  latest_ = co_await query_();
  is_running_ = false;
  finished_.set();
}

}  // namespace cairn::server
