// SPDX-License-Identifier: Apache-2.0
// Why a group of any type rebalances, for the log and for the shard's history. Values.
// Owner: the protocol that decides.
#pragma once

#include <string>
#include <string_view>

#include <cairn/base/event_codes.hpp>
#include <cairn/base/history.hpp>

namespace cairn::group {

struct RebalanceReason {
  const char* code = event_code::metadata_changed;
  std::string text = {};  // about the member, as in "it left"
};

/// The member that causes a rebalance. All fields are empty if none does.
struct RebalanceTrigger {
  std::string member = {}, client_id = {}, host = {};

  /// `profile` may be null.
  static RebalanceTrigger of(std::string_view member, const auto* profile) {
    if (profile == nullptr) return {};
    return {std::string(member), profile->client_id, profile->client_host};
  }
};

/// `history` may be null. `members` is the size of the group afterwards.
void record_rebalance(History* history, const std::string& group, std::size_t members,
                      RebalanceTrigger trigger, RebalanceReason reason, WallTime now);

}  // namespace cairn::group
