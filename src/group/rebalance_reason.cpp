// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cairn/group/rebalance_reason.hpp>

namespace cairn::group {

void record_rebalance(History* history, const std::string& group, std::size_t members,
                      RebalanceTrigger trigger, RebalanceReason reason, WallTime now) {
  if (history == nullptr) return;
  if (trigger.host.starts_with('/')) trigger.host.erase(0, 1);
  // A batch job that ends is no disturbance for other members.
  const bool is_last = members == 0 && std::string_view(reason.code) == event_code::member_left;
  constexpr std::string_view no_reason = "; client reason: not provided";
  if (reason.text.ends_with(no_reason)) reason.text.resize(reason.text.size() - no_reason.size());
  if (!trigger.member.empty()) {
    reason.text = fmt::format("member {:.100}: {}", trigger.member, reason.text);
  }
  history->record({.kind = EventKind::rebalance,
                   .code = is_last ? event_code::last_member_left : reason.code,
                   .group = group,
                   .client_id = std::move(trigger.client_id),
                   .host = std::move(trigger.host),
                   .detail = std::move(reason.text)},
                  now);
}

}  // namespace cairn::group
