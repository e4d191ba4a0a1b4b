// SPDX-License-Identifier: Apache-2.0
#include "metadata_confirmation.hpp"

#include <cairn/base/log.hpp>

namespace cairn::server {

runtime::Task<bool> MetadataConfirmation::confirm() {
  constexpr Duration timeout = std::chrono::seconds(2), reused_for = std::chrono::seconds(5);
  const Instant began = shard_.clock().now();
  if (began < valid_until_) co_return is_current_;
  auto query = [this, timeout] { return controller_.learn_latest(timeout); };
  const bool has_latest = co_await runtime::call_on(shard_, controller_.shard(), query);
  valid_until_ = began + reused_for;
  // The process may have been paused after the controller's response.
  const bool is_current = has_latest && shard_.clock().now() < valid_until_;
  if (std::exchange(is_current_, is_current) && !is_current) {
    logging::warn(
        "retention and compaction wait until the active controller confirms the topics' settings, "
        "or a log directory has used half of its free space; see `cairn cluster quorum`");
  }
  co_return is_current;
}

}  // namespace cairn::server
