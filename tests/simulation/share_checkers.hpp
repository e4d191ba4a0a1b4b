// SPDX-License-Identifier: Apache-2.0
// What the members of a share group received and acknowledged, what the dead-letter topic holds in
// the end, and the checks of I36 to I39 on that history. Pure. Owner: the run.
#pragma once

#include <cairn/base/time.hpp>

#include "checkers.hpp"

namespace cairn::simulation {

inline constexpr std::string_view rejected_message = "Offset rejected by client.",
                                  over_limit_message =
                                      "Offset delivery count exceeded the threshold.";

/// A partition of the group's topic, and an offset in it.
using RecordPlace = std::pair<std::int32_t, Offset>;

struct ShareDelivery {
  std::string broker;  // its host
  Instant requested;
  int count = 1;
};

struct SharedRecord {
  std::vector<ShareDelivery> deliveries{};  // in ShareFetch responses
  bool was_polled = false;
  bool was_accepted = false, was_rejected = false;  // by a member, with or without confirmation
  std::optional<Instant> finished{};                // the first confirmation of either
  std::set<std::string> stale_leaders{};            // replaced leaders that still led at that time
};

struct DeadLetter {
  std::int32_t partition = 0;  // of the dead-letter topic
  std::optional<std::string> value{};
  std::map<std::string, std::string> headers{};  // without the prefix "__dlq.errors."
};

struct ShareHistory {
  std::string group, topic;
  int delivery_limit = 5;
  std::int32_t dead_letter_partitions = 0;  // 0: the group has no dead-letter topic
  bool copies_records = false;

  std::map<RecordPlace, SharedRecord> records{};
  std::map<RecordPlace, std::string> log{};  // the values of the topic in the end
  std::vector<DeadLetter> dead_letters{};
  std::size_t failed_dead_letters = 0;  // cairn_share_dead_letters_failed_total of all brokers
};

/// REQUIRES: the group's lag is 0.
std::vector<Violation> judge_shares(const ShareHistory& history);

}  // namespace cairn::simulation
