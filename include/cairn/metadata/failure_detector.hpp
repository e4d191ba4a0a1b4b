// SPDX-License-Identifier: Apache-2.0
// Detects a failed node sooner than its session timeout, from overdue messages. The caller reports
// observations (messages, closed connections, probe results), and the detector returns which nodes
// to probe and which are lost. A node that is only slow is kept: its process responds to a probe on
// a separate connection, or the other nodes are slow too, or this node is. Invariant: silence alone
// never makes a node lost while the median node has been silent for a third as long. Owner: the
// actor that sends the probes, on one shard.
//
//   message due --300 ms--> probed --responds--> message due
//   probed --silent for 1 s, and three times as long as the median--> lost
//   connection closed | no contact with a new controller --probe times out--> lost
//   any --connection refused | another process registers--> ended --no other missing--> lost
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/base/time.hpp>

namespace cairn::metadata {

/// How long a Cairn broker may be silent: a second with the default session timeout, and longer
/// with a longer one.
Duration silence_limit(Duration session_timeout);

class FailureDetector {
 public:
  /// `limit` is how long a node's next message may be overdue.
  explicit FailureDetector(BrokerId self, Duration limit = std::chrono::seconds(1))
      : self_(self), limit_(limit) {}

  /// Nodes whose silence proves nothing, such as a JVM that collects garbage. They are probed only
  /// after miss(), and lost only if their process has ended.
  void allow_pauses(std::set<BrokerId> nodes) { pausing_ = std::move(nodes); }

  // Observations.

  /// A message has arrived from the node, whose next one may follow at any time.
  void heard(BrokerId id, Instant now);
  /// The node is waiting for a response from here, so its silence proves nothing.
  void waits(BrokerId id);
  /// A message from the node is due from `from` on: it has its response, or was sent a request.
  void expect(BrokerId id, Instant from);
  /// The node's connection closed, or it has not contacted a new active controller. It must send a
  /// message or respond to a probe within `timeout`.
  void miss(BrokerId id, Instant now, Duration timeout);
  /// Another process has replaced the node's process. Only lives() reverses this.
  void ended(BrokerId id, Instant now);
  /// A message has arrived from the original process, not from a replacement.
  void lives(BrokerId id, Instant now);
  /// Another detector found the node's response overdue since `since`, and its probe timed out.
  void suspect(BrokerId id, Instant since);
  /// Probe results: the connection was refused; the kernel accepted it; the process responded.
  void refused(BrokerId id, Instant now);
  void accepted(BrokerId id);
  void responded(BrokerId id, Instant now);

  // Decisions.

  struct Lost {
    BrokerId id;
    std::string_view why;
    bool restarted = false;  // a new process of the broker is registering
  };
  struct Orders {
    std::vector<BrokerId> to_probe;
    std::vector<Lost> lost;
    Instant next;  // when to check again
  };
  /// `nodes` are all that should be alive, including this node if it is one of them. A late call
  /// means that the caller itself stalled, and that time does not count as silence.
  Orders look(const std::vector<BrokerId>& nodes, Instant now);
  /// Starts or restarts monitoring. Silence before `from` does not count.
  void begin(Instant from);

  /// Since when the node's message has been overdue, if a probe timed out too.
  std::optional<Instant> suspected_since(BrokerId id) const;

 private:
  struct Contact {
    std::optional<Instant> silent_since{};  // empty: it is waiting for this node
    std::optional<Instant> missed_until{};
    std::optional<Instant> lost_at{};
    std::optional<Instant> probed_at{};  // the first probe since it fell silent
    Instant next_probe{};
    Duration others{};  // the median node's longest silence meanwhile
    bool ended = false;
    bool restarted = false;
    bool accepted = false;  // a probe has connected since it fell silent
    bool reached = false;   // a probe has reached its address at least once
  };

  void discount_own_pause(Instant now);
  Duration silence(const Contact& contact, Instant now) const;
  Duration median_silence(const std::vector<BrokerId>& nodes, Instant now) const;
  bool in_doubt(const Contact& contact, Instant now) const;
  std::string_view why_lost(const Contact& contact, bool others_missing, Instant now) const;

  BrokerId self_;
  Duration limit_;
  std::map<BrokerId, Contact> contacts_;
  std::set<BrokerId> pausing_;
  std::optional<Instant> next_look_;
  Instant judges_from_{};
};

}  // namespace cairn::metadata
