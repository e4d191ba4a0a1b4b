// SPDX-License-Identifier: Apache-2.0
// Recent events of one shard, from which the diagnosis finds causes that lie in the past. Each kind
// has a ring of its own, so a flood of one kind displaces no other. Invariant: a history holds at
// most events_per_kind events of a kind, and each text is at most longest_text bytes. Owner: the
// shard.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/base/time.hpp>

namespace cairn {

enum class EventKind : std::uint8_t {
  isr_change,
  leader_change,
  rebalance,
  group,  // a member was rejected, or offsets were reset or expired
  rejected_request,
  denial,
  failed_login,
  throttling,
  closed_connection,  // by the broker
  disconnection,      // by the client
  producer_start,
  replication,
  reading,  // a consumer read the same records again, or fetched outside the log
  error_response,
  topic,  // it was changed, deleted or created automatically, or got records that expire at once
  node,
};
inline constexpr std::size_t event_kinds = static_cast<std::size_t>(EventKind::node) + 1;

std::string_view to_string(EventKind kind);
std::optional<EventKind> event_kind_named(std::string_view name);

/// Fields that do not apply are empty or -1. base/event_codes.hpp lists the codes.
struct HistoryEvent {
  EventKind kind = EventKind::node;
  std::string code = {};
  std::string topic = {};
  std::int32_t partition = -1;
  BrokerId broker = no_broker;  // the one that the event is about
  std::string group = {};
  std::string transactional_id = {};
  std::string client_id = {};
  std::string principal = {};
  std::string host = {};
  std::string detail = {};  // of the latest repetition
  WallTime first = {};
  WallTime last = {};
  std::int64_t count = 1;
  Offset offset = no_offset;  // of the latest repetition
};

class History {
 public:
  static constexpr std::size_t events_per_kind = 128;
  static constexpr std::size_t longest_text = 400;

  /// A repetition within a minute of an event with the same subject and code only raises its count.
  void record(HistoryEvent event, WallTime now);
  std::vector<HistoryEvent> events() const;

 private:
  std::array<std::vector<HistoryEvent>, event_kinds> rings_;
};

/// Combines the events of a node's shards as if one history had recorded them, in no particular
/// order. Every shard records a stall of the process, so stalls keep the highest count of a shard.
std::vector<HistoryEvent> combine_shard_events(std::vector<HistoryEvent> events);

}  // namespace cairn
