// SPDX-License-Identifier: Apache-2.0
// What the quorum of the tests is made of: members with a log in memory and what they made durable,
// and the packets between them. Invariant: durable_end never passes the log's end. Owner: Quorum.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <cairn/raft/node.hpp>

namespace cairn::raft::testing {

/// A batch as far as the quorum cares.
struct Entry {
  Offset base;
  Offset next;
  Epoch epoch;
  std::uint64_t content = 0;
  std::optional<VoterSet> voters{};
  bool operator==(const Entry&) const = default;
};

inline std::optional<VoterSet> voters_in(const std::vector<ControlRecord>& records) {
  std::optional<VoterSet> found;
  for (const ControlRecord& record : records) {
    if (const auto* voters = std::get_if<VoterSet>(&record)) found = *voters;
  }
  return found;
}

struct Member {
  ReplicaKey key;
  std::unique_ptr<Node> node;  // null while it is down
  std::vector<Entry> log;
  ElectionState durable;
  Offset durable_end{0};
  Offset committed{0};
  bool recovering = false;
  std::map<std::uint64_t, std::uint64_t> waiting;  // a request's number here -> the sender's packet
};

inline Settings settings_of(const ReplicaKey& key) {
  Settings settings;
  settings.self = key;
  settings.endpoints = {{"CONTROLLER", "host", static_cast<std::uint16_t>(key.id.value())}};
  settings.cluster_id = "cluster";
  settings.election_timeout = std::chrono::seconds(1);
  settings.fetch_timeout = std::chrono::seconds(2);
  settings.request_timeout = std::chrono::seconds(2);
  settings.retry_backoff = std::chrono::milliseconds(20);
  settings.fetch_max_wait = std::chrono::milliseconds(500);
  return settings;
}

inline Settings settings_of(const Member& member) {
  Settings settings = settings_of(member.key);
  settings.recovering = member.recovering;
  return settings;
}

/// What the member's node reads from its disk.
inline Startup startup_of(const Member& member, const VoterSet& initial_voters) {
  Startup startup;
  startup.election = member.durable;
  startup.log_end = member.log.empty() ? Offset(0) : member.log.back().next;
  startup.voters = {{no_offset, initial_voters}};
  for (const Entry& entry : member.log) {
    startup.epochs.assign(entry.epoch, entry.base);
    if (entry.voters) startup.voters.emplace_back(entry.base, *entry.voters);
  }
  return startup;
}

struct Packet {
  std::uint64_t id = 0;
  BrokerId from, to;
  std::uint64_t number = 0;  // the sender's Send
  std::optional<Request> request;
  std::optional<Response> response;
  std::vector<Entry> entries;  // of a fetch response
};

}  // namespace cairn::raft::testing
