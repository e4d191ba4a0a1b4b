// SPDX-License-Identifier: Apache-2.0
// The facts of a healthy cluster, into which a test injects one cause: brokers 1 to 3, the topic
// orders with three partitions of 1,000 records, and the group billing, which has read them all.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/base/event_codes.hpp>
#include <cairn/diagnosis/finding.hpp>

namespace cairn::diagnosis {

using std::chrono_literals::operator""s;
using std::chrono_literals::operator""min;
using std::chrono_literals::operator""h;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

inline std::vector<BrokerId> ids(std::initializer_list<int> numbers) {
  return {numbers.begin(), numbers.end()};
}

inline TopicPartition orders(int index) { return {"orders", PartitionIndex(index)}; }

class Scene : public ::testing::Test {
 protected:
  static constexpr std::int64_t now_ms = 1'800'000'000'000;  // 2027-01-15 08:00:00 UTC

  Scene() {
    facts.taken = from_timestamp(now_ms);
    facts.status.cluster.cluster_id = "own";
    client::QuorumDescription quorum;
    quorum.leader = BrokerId(1);
    client::TopicMetadata topic;
    topic.name = "orders";
    GroupFacts group;
    group.description.id = "billing";
    group.description.state = "Stable";
    group.description.protocol_type = "consumer";
    group.description.coordinator = BrokerId(1);
    for (const int n : {1, 2, 3}) {
      const BrokerId id(n);
      facts.status.cluster.brokers.push_back({id, {fmt::format("10.0.1.{}", n), 9092}, {}});
      quorum.voters.push_back({id, {}, Offset(100), now_ms, now_ms});
      facts.brokers[id] = {.cluster_id = "own",
                           .directories = {{"/data", true, 1'000'000'000, 900'000'000, 3'000}}};
      report(n).nodes = {{.now = now_ms, .started = ago(24h), .open_files = 10, .max_files = 1000}};
      topic.partitions.push_back({PartitionIndex(n - 1),
                                  id,
                                  Epoch(0),
                                  ids({n, n % 3 + 1, (n + 1) % 3 + 1}),
                                  ids({1, 2, 3}),
                                  {}});
      for (const int index : {0, 1, 2})
        report(n).replicas.push_back({orders(index), Offset(1'000), 2});
      group.description.members.push_back({fmt::format("m{}", n),
                                           {},
                                           fmt::format("worker-{}", n),
                                           fmt::format("/10.0.0.{}", n + 4),
                                           {orders(n - 1)}});
      group.offsets.push_back({orders(n - 1), Offset(1'000), 0});
    }
    facts.status.quorum = quorum;
    facts.status.topics = {topic};
    facts.status.min_isr["orders"] = 2;
    facts.logs = {std::vector<LogFacts>(3, {Offset(0), Offset(1'000), 1'000})};
    facts.groups = {group};
  }

  static std::int64_t ago(std::chrono::milliseconds time) { return now_ms - time.count(); }

  BrokerFacts& broker(int id) { return facts.brokers.at(BrokerId(id)); }
  status::Report& report(int id) { return broker(id).report; }
  client::PartitionMetadata& partition(std::size_t index) {
    return facts.status.topics[0].partitions[index];
  }
  LogFacts& log(std::size_t index) { return facts.logs[0][index]; }
  GroupFacts& billing() { return facts.groups[0]; }

  /// What the test changes from here on has changed within the last ten seconds.
  void survey_again() {
    Facts earlier = facts;
    earlier.taken -= 10s;
    facts.earlier = std::make_shared<const Facts>(std::move(earlier));
  }

  /// The last repetition was `age` ago, and the first one `span` before it.
  void happen(int broker_id, HistoryEvent event, std::chrono::seconds age = 1s,
              std::chrono::seconds span = 0s) {
    event.last = facts.taken - age;
    event.first = event.last - span;
    report(broker_id).events.push_back(std::move(event));
    facts.events = merge_events(facts.brokers);
  }

  void fence(int id) {
    auto& serving = facts.status.cluster.brokers;
    const auto found = std::ranges::find(serving, BrokerId(id), &client::BrokerNode::id);
    facts.status.cluster.fenced.push_back(*found);
    serving.erase(found);
    facts.brokers.erase(BrokerId(id));
  }

  std::vector<Finding> findings(std::string_view kind = "cluster", std::string name = "") const {
    return diagnose(facts, {Subject::parse(kind, std::move(name)).value()});
  }

  /// The first finding for the subject is complete. It is also the first for the whole cluster,
  /// unless that is `origin`, its cause on a broker.
  Finding first(std::string_view kind, std::string name, Code code, std::string_view cause,
                std::optional<Code> origin = {}) const {
    const std::vector<Finding> all = findings(), own = findings(kind, std::move(name));
    if (all.empty() || own.empty()) {
      ADD_FAILURE() << "expected " << to_string(code) << ", but there is no finding";
      return {};
    }
    EXPECT_EQ(to_string(all.front().code), to_string(origin.value_or(code)));
    EXPECT_EQ(to_string(own.front().code), to_string(code));
    EXPECT_THAT(own.front().cause, HasSubstr(std::string(cause)));
    EXPECT_FALSE(own.front().summary.empty());
    EXPECT_FALSE(own.front().next_command.empty());
    return own.front();
  }

  Facts facts;
};

}  // namespace cairn::diagnosis
