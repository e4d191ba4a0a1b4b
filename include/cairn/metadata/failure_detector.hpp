// SPDX-License-Identifier: Apache-2.0
// What tells sooner than a session timeout that a node is lost: what it should have said and did
// not. It is told what is seen (a sign of life, a closed connection, what became of a question at
// the node's address) and says which nodes to ask and which are lost. A node that is only slow
// keeps its place: its process answers a question over a connection of its own, or the others are
// slow too, or we are. Invariant: no node is lost on silence alone while the node in the middle is
// silent for a third as long. Owner: the actor that carries it out, on one shard.
//
//   its turn --300 ms--> asked --answered--> its turn
//   asked --as long as 1 s, and three times as long as others--> lost
//   its connection closed | it did not come --address silent--> lost
//   any --its address refuses, another process registers--> ended --no other missing--> lost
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
  /// `limit`: how long a node may be silent when it is its turn.
  explicit FailureDetector(BrokerId self, Duration limit = std::chrono::seconds(1))
      : self_(self), limit_(limit) {}

  /// Nodes whose silence proves nothing, such as a JVM that collects garbage. They are probed only
  /// after miss(), and lost only if their process has ended.
  void allow_pauses(std::set<BrokerId> nodes) { pausing_ = std::move(nodes); }

  // What is seen.

  /// Its process has said something, and says the next thing when it likes.
  void heard(BrokerId id, Instant now);
  /// It waits for an answer from here: until then its silence says nothing.
  void waits(BrokerId id);
  /// From then on it has what it waited for, or was asked: it should say something.
  void expect(BrokerId id, Instant from);
  /// Its connection closed, or it has not come to a new active controller: it must be heard, or its
  /// address answer, within `patience`.
  void miss(BrokerId id, Instant now, Duration patience);
  /// Another process has taken its place. Only lives() speaks against it.
  void ended(BrokerId id, Instant now);
  /// It was heard, and it was that very process, not one that has taken its place.
  void lives(BrokerId id, Instant now);
  /// It owes a word since then, as was known elsewhere, and its process was asked in vain.
  void suspect(BrokerId id, Instant since);
  /// What a question at its address came to: nothing listens there; the system has taken the
  /// connection; the process has answered.
  void refused(BrokerId id, Instant now);
  void accepted(BrokerId id);
  void answered(BrokerId id, Instant now);

  // What to do.

  struct Lost {
    BrokerId id;
    std::string_view why;
    bool restarted = false;  // a new process of the broker is registering
  };
  struct Orders {
    std::vector<BrokerId> ask;
    std::vector<Lost> lost;
    Instant next;  // when to look again
  };
  /// `nodes`: all that are expected to live, with this one if it is of them. An actor that looks
  /// late has stood still itself, and no silence counts for that time.
  Orders look(const std::vector<BrokerId>& nodes, Instant now);
  /// They are looked after (again): no silence counts before that.
  void begin(Instant from);

  /// Since when it has owed a word, if it was asked in vain.
  std::optional<Instant> suspected_since(BrokerId id) const;

 private:
  struct Contact {
    std::optional<Instant> silent_since{};  // none: it waits for us
    std::optional<Instant> missed_until{};
    std::optional<Instant> lost_at{};
    std::optional<Instant> asked_at{};  // for the first time since it fell silent
    Instant next_question{};
    Duration others{};  // the longest that the node in the middle was silent meanwhile
    bool ended = false;
    bool restarted = false;
    bool accepted = false;  // its address has, since it fell silent
    bool reached = false;   // its address has ever answered to us
  };

  void forgive_own_pause(Instant now);
  Duration silence(const Contact& contact, Instant now) const;
  Duration silence_in_the_middle(const std::vector<BrokerId>& nodes, Instant now) const;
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
