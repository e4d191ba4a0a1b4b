// SPDX-License-Identifier: Apache-2.0
// A transaction machine with a log in memory, time that tests move, and partitions that take
// markers when the test says so. Decisions are carried out at once, as the actor does. crash()
// leaves the log. Owned by one test.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include <cairn/transaction/transaction_machine.hpp>

namespace cairn::transaction::testing {

using namespace std::chrono_literals;
using record::EpochRule;

inline const std::string id = "abc";
inline const TopicPartition t0{"t", PartitionIndex(0)}, t1{"t", PartitionIndex(1)};

class World {
 public:
  explicit World(Rules rules = {}) : rules(rules), machine(rules) { execute(machine.loaded(now)); }

  /// Returns the ID under which the response is stored.
  RequestId ask(Request request, Duration patience = 1s) {
    const RequestId asked{++last_id};
    execute(machine.ask(asked, id, std::move(request), now, patience));
    return asked;
  }
  template <class R>
  R told(RequestId asked) const {
    const auto found = answers.find(asked);
    EXPECT_NE(found, answers.end()) << "no answer yet";
    return found == answers.end() ? R() : std::get<R>(found->second);
  }
  bool waits(RequestId asked) const { return !answers.contains(asked); }

  // ---- requests and their answers
  Granted take_over(std::optional<Producer> known = {}) {
    InitProducerId request{.timeout = 60s, .known = known};
    RequestId asked = ask(request);
    if (!waits(asked) && std::holds_alternative<NeedsProducerId>(answers.at(asked))) {
      request.fresh = ProducerId(next_producer++);
      asked = ask(request);
    }
    return told<Granted>(asked);
  }
  ErrorCode add(Producer producer, std::vector<TopicPartition> partitions = {t0}) {
    return told<Added>(ask(AddPartitions{producer, std::move(partitions), rule})).error;
  }
  Granted end(Producer producer, Outcome outcome) {
    End request{producer, outcome, rule, {}};
    RequestId asked = ask(request);
    if (std::holds_alternative<NeedsProducerId>(answers.at(asked))) {
      request.fresh = ProducerId(next_producer++);
      asked = ask(request);
    }
    return told<Granted>(asked);
  }
  /// Every partition of every decided transaction takes its marker.
  void mark_all() {
    for (const Decided& one : std::exchange(decided, {})) {
      execute(machine.marked(one.id, one.decided_at, {one.partitions.begin(), one.partitions.end()},
                             now));
    }
    advance(0s);
  }
  /// An owner with an open transaction of two partitions.
  Producer open() {
    const Producer producer = take_over().producer;
    EXPECT_EQ(add(producer, {t0, t1}), ErrorCode::none);
    return producer;
  }

  State state() const { return machine.transactions().at(id).state; }
  Producer stored() const { return machine.transactions().at(id).producer; }

  void advance(Duration by) {
    const Instant until = now.instant + by;
    for (int steps = 0; machine.next_deadline() && *machine.next_deadline() <= until; ++steps) {
      ASSERT_LT(steps, 10'000) << "a deadline that is due again and again";
      pass_to(std::max(*machine.next_deadline(), now.instant));
      execute(machine.expire(now));
    }
    pass_to(until);
  }
  void crash() {
    machine = TransactionMachine(rules);
    Offset at{0};
    for (const machine::Writes& batch : log) at = machine::apply_written(machine, batch, at) + 1;
    answers.clear();
    uncommitted.clear();
    decided.clear();
    execute(machine.loaded(now));
  }
  void commit_all() {
    for (Decided& one : machine.committed(log_end, now)) decided.push_back(std::move(one));
    for (auto& answer : std::exchange(uncommitted, {})) answers.emplace(answer.to, answer.reply);
  }

  Rules rules;
  TransactionMachine machine;
  EpochRule rule = EpochRule::raised;  // of the client
  std::vector<machine::Writes> log;
  Offset log_end{0};
  Now now{Instant(1s), from_timestamp(1'700'000'000'000)};
  bool refuses = false;
  bool holds_commits = false;
  std::vector<Decided> decided;
  std::map<RequestId, Reply> answers;
  std::vector<machine::Answer<Reply>> uncommitted;
  std::int64_t next_producer = 100;
  std::uint64_t last_id = 0;

 private:
  void execute(TransactionMachine::Decision decision) {
    if (refuses && decision.any()) {
      machine.refused(decision, ErrorCode::not_enough_replicas, now);
      std::erase_if(decision.answers,
                    [](const auto& answer) { return answer.when == When::once_committed; });
    } else if (decision.any()) {
      log_end = machine::apply_written(machine, decision, log_end) + 1;
      log.push_back(decision);
    }
    for (auto& answer : decision.answers) {
      if (answer.when == When::once_committed) {
        uncommitted.push_back(std::move(answer));
      } else {
        answers.emplace(answer.to, std::move(answer.reply));
      }
    }
    if (!holds_commits) commit_all();
  }
  void pass_to(Instant time) {
    now.wall += std::chrono::duration_cast<Milliseconds>(time - now.instant);
    now.instant = time;
  }
};

}  // namespace cairn::transaction::testing
