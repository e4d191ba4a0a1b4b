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
  RequestId submit(Request request, Duration timeout = 1s) {
    const RequestId request_id{++last_id};
    execute(machine.submit(request_id, id, std::move(request), now, timeout));
    return request_id;
  }
  template <class R>
  R reply_to(RequestId request_id) const {
    const auto found = replies.find(request_id);
    EXPECT_NE(found, replies.end()) << "no answer yet";
    return found == replies.end() ? R() : std::get<R>(found->second);
  }
  bool waits(RequestId request_id) const { return !replies.contains(request_id); }

  // ---- requests and their responses
  Granted take_over(std::optional<Producer> known = {}) {
    InitProducerId request{.timeout = 60s, .known = known};
    RequestId request_id = submit(request);
    if (!waits(request_id) && std::holds_alternative<NeedsProducerId>(replies.at(request_id))) {
      request.fresh = ProducerId(next_producer++);
      request_id = submit(request);
    }
    return reply_to<Granted>(request_id);
  }
  ErrorCode add(Producer producer, std::vector<TopicPartition> partitions = {t0}) {
    return reply_to<Added>(submit(AddPartitions{producer, std::move(partitions), rule})).error;
  }
  Granted end(Producer producer, Outcome outcome) {
    End request{producer, outcome, rule, {}};
    RequestId request_id = submit(request);
    if (std::holds_alternative<NeedsProducerId>(replies.at(request_id))) {
      request.fresh = ProducerId(next_producer++);
      request_id = submit(request);
    }
    return reply_to<Granted>(request_id);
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
    replies.clear();
    uncommitted.clear();
    decided.clear();
    execute(machine.loaded(now));
  }
  void commit_all() {
    for (Decided& one : machine.committed(log_end, now)) decided.push_back(std::move(one));
    for (auto& response : std::exchange(uncommitted, {}))
      replies.emplace(response.to, response.reply);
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
  std::map<RequestId, Reply> replies;
  std::vector<machine::Answer<Reply>> uncommitted;
  std::int64_t next_producer = 100;
  std::uint64_t last_id = 0;

 private:
  void execute(TransactionMachine::Decision decision) {
    if (refuses && decision.any()) {
      machine.refused(decision, ErrorCode::not_enough_replicas, now);
      std::erase_if(decision.answers,
                    [](const auto& response) { return response.when == When::once_committed; });
    } else if (decision.any()) {
      log_end = machine::apply_written(machine, decision, log_end) + 1;
      log.push_back(decision);
    }
    for (auto& response : decision.answers) {
      if (response.when == When::once_committed) {
        uncommitted.push_back(std::move(response));
      } else {
        replies.emplace(response.to, std::move(response.reply));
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
