// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>
#include <tuple>

#include <cairn/base/event_codes.hpp>
#include <cairn/base/history.hpp>
#include <cairn/base/mutant.hpp>

namespace cairn {
namespace {

constexpr std::chrono::minutes longest_gap_of_repetition(1);
constexpr std::chrono::hours longest_relevance(24);

constexpr std::array<std::string_view, event_kinds> event_kind_names = {
    "isr_change",        "leader_change",  "rebalance",      "group",
    "rejected_request",  "denial",         "failed_login",   "throttling",
    "closed_connection", "disconnection",  "producer_start", "replication",
    "reading",           "error_response", "topic",          "node"};

auto subject_of(const HistoryEvent& event) {
  return std::tie(event.kind, event.partition, event.broker, event.topic, event.group,
                  event.client_id, event.host, event.code, event.principal, event.transactional_id);
}

bool is_repetition(const HistoryEvent& earlier, const HistoryEvent& event) {
  return event.first - earlier.last <= longest_gap_of_repetition &&
         subject_of(earlier) == subject_of(event);
}

void take_latest(HistoryEvent& earlier, HistoryEvent repetition) {
  earlier.last = repetition.last;
  earlier.detail = std::move(repetition.detail);
  earlier.offset = repetition.offset;
}

void limit_texts(HistoryEvent& event) {
  for (std::string* text : {&event.code, &event.topic, &event.group, &event.transactional_id,
                            &event.client_id, &event.principal, &event.host, &event.detail}) {
    if (text->size() <= History::longest_text) continue;
    text->resize(History::longest_text);
    text->shrink_to_fit();
  }
}

/// The oldest event of the most frequent code, unless another one is too old to explain anything.
HistoryEvent& event_to_displace(std::vector<HistoryEvent>& ring, WallTime now) {
  HistoryEvent& oldest = *std::ranges::min_element(ring, {}, &HistoryEvent::last);
  if (now - oldest.last > longest_relevance || MUTANT("REP7")) return oldest;
  std::map<std::string_view, int> counts;
  for (const HistoryEvent& event : ring) ++counts[event.code];
  return *std::ranges::min_element(ring, {}, [&counts](const HistoryEvent& event) {
    return std::pair(-counts[event.code], event.last);
  });
}

}  // namespace

std::string_view to_string(EventKind kind) {
  return event_kind_names[static_cast<std::size_t>(kind)];
}

std::optional<EventKind> event_kind_named(std::string_view name) {
  const auto* const found = std::ranges::find(event_kind_names, name);
  if (found == event_kind_names.end()) return std::nullopt;
  return static_cast<EventKind>(found - event_kind_names.begin());
}

void History::record(HistoryEvent event, WallTime now) {
  limit_texts(event);
  event.first = event.last = now;
  std::vector<HistoryEvent>& ring = rings_[static_cast<std::size_t>(event.kind)];
  for (HistoryEvent& earlier : ring) {
    if (!is_repetition(earlier, event)) continue;
    earlier.count += event.count;
    take_latest(earlier, std::move(event));
    return;
  }
  if (ring.size() < events_per_kind) {
    ring.push_back(std::move(event));
  } else {
    event_to_displace(ring, now) = std::move(event);
  }
}

std::vector<HistoryEvent> History::events() const {
  std::vector<HistoryEvent> all;
  for (const auto& ring : rings_) all.insert(all.end(), ring.begin(), ring.end());
  return all;
}

std::vector<HistoryEvent> combine_shard_events(std::vector<HistoryEvent> events) {
  std::ranges::sort(events, {}, [](const HistoryEvent& event) {
    return std::pair(subject_of(event), event.first);
  });
  std::vector<HistoryEvent> combined;
  for (HistoryEvent& event : events) {
    if (combined.empty() || !is_repetition(combined.back(), event)) {
      combined.push_back(std::move(event));
      continue;
    }
    HistoryEvent& earlier = combined.back();
    const bool is_stall = event.code == event_code::stalled || event.code == event_code::paused;
    earlier.count = is_stall ? std::max(earlier.count, event.count) : earlier.count + event.count;
    if (event.last >= earlier.last) take_latest(earlier, std::move(event));
  }
  return combined;
}

}  // namespace cairn
