// SPDX-License-Identifier: Apache-2.0
// A consumer group (KIP-848) on three nodes that crash or are cut off, while members start, close
// and are killed. With odd seeds, some members use the classic protocol, so the group is converted
// in both directions.
#include <cairn/client/admin.hpp>
#include <cairn/client/consumer.hpp>

#include "group_scene.hpp"

namespace cairn::simulation {
namespace consumer_group_test {

using namespace std::chrono_literals;
using runtime::Task;
constexpr int partition_count = 6, member_count = 4;

struct Observed {
  std::map<TopicPartition, int> owners;
  Numbers numbers{.partitions = partition_count, .pause = 500ms};
  std::set<std::string> consumed;
  std::array<bool, member_count> runs{}, closes{};
  bool has_topic = false;
};

class Ownership : public client::RebalanceListener {
 public:
  Ownership(Observed& observed, int member) : observed_(observed), member_(member) {}

  Task<> assigned(std::vector<TopicPartition> partitions) override {
    for (const TopicPartition& partition : partitions) {
      const auto [owner, is_free] = observed_.owners.emplace(partition, member_);
      EXPECT_TRUE(is_free) << fmt::format("{} is {}'s and {}'s", partition, owner->second, member_);
    }
    co_return;
  }
  Task<> revoked(std::vector<TopicPartition> partitions) override {
    for (const TopicPartition& partition : partitions) observed_.owners.erase(partition);
    co_return;
  }
  Task<> lost(std::vector<TopicPartition> partitions) override {
    return revoked(std::move(partitions));
  }

 private:
  Observed& observed_;
  int member_;
};

Task<> produce(world::Process& process, client::ClientOptions options, Observed& observed) {
  client::Admin admin(process.shard(), process.network(), options);
  std::vector<client::NewTopic> topics{{"work", partition_count, 3, {}, {}}};
  const auto created = co_await admin.create_topics(std::move(topics));
  observed.has_topic = created && created->at(0).error == ErrorCode::none;
  co_await admin.stop();
  co_await produce_numbers(process, std::move(options), observed.numbers);
}

Task<> consume(world::Process& process, client::ClientOptions options, Observed& observed,
               int member, client::GroupProtocol protocol) {
  client::ConsumerOptions settings;
  settings.group_id = "workers";
  settings.group_protocol = protocol;
  settings.offset_reset = client::OffsetReset::earliest;
  settings.assignors = {client::AssignorKind::cooperative_sticky};
  Ownership ownership(observed, member);
  client::Consumer consumer(process.shard(), process.network(), std::move(options), settings);
  EXPECT_TRUE(consumer.subscribe({"work"}, &ownership));
  while (!observed.closes[member]) {
    const auto polled = co_await consumer.poll(1s);
    if (co_await runtime::cancelled()) co_return;
    if (!polled) {
      ADD_FAILURE() << "member " << member << ": " << to_string(polled.error().code);
      break;
    }
    for (const auto& part : *polled) {
      for (const auto& record : part.records) observed.consumed.emplace(as_text(*record.value));
    }
  }
  const auto closed = co_await consumer.close();
  static_cast<void>(closed);
  observed.runs[member] = false;
}

class GroupRun {
 public:
  explicit GroupRun(std::uint64_t seed)
      : random_(seed),
        has_classic_members_(seed % 2 == 1),
        scene_(seed, three,
               {{"offsets.topic.num.partitions", "2"},
                {"offsets.topic.replication.factor", "3"},
                {"min.insync.replicas", "2"}}) {}

  void run() {
    QuorumCluster& cluster = scene_.cluster;
    cluster.start_all();
    ASSERT_TRUE(scene_.all_ready());
    options_.bootstrap = cluster.brokers();
    world::Process& producer = scene_.world.start("producer");
    producer.shard().tasks().spawn(produce(producer, options_, observed_));
    ASSERT_TRUE(cluster.run_until([this] { return observed_.has_topic; }, 1min));
    for (int round = 0; round < 12; ++round) {
      change_member(static_cast<int>(random_.below(member_count)));
      cluster.run_for(std::chrono::milliseconds(random_.below(1'500)));
      if (round < 2 || random_.chance(0.5)) continue;
      // A classic member cannot send heartbeats while its JoinGroup waits at a machine that has
      // lost power. It is then removed without knowing, as in Kafka.
      const NodeFault stop = has_classic_members_ ? NodeFault::kill : NodeFault::crash;
      fail_a_node(scene_, random_, random_.chance(0.5) ? stop : NodeFault::isolation);
    }
    observed_.numbers.is_produced = false;
    if (!observed_.runs[0] || observed_.closes[0]) restart(0);
    const auto is_complete = [this] {
      return observed_.owners.size() == partition_count &&
             std::ranges::includes(observed_.consumed, observed_.numbers.acknowledged);
    };
    EXPECT_TRUE(cluster.run_until(is_complete, 3min))
        << observed_.owners.size() << " have an owner";
    EXPECT_GT(observed_.numbers.acknowledged.size(), 5u);
  }

 private:
  static std::string host_of(int member) { return "member-" + std::to_string(member); }

  void change_member(int member) {
    if (observed_.runs[member] && random_.chance(0.8)) {
      observed_.closes[member] = true;
    } else {
      restart(member);
    }
  }

  void restart(int member) {
    if (std::exchange(started_[member], true)) scene_.world.kill(host_of(member));
    std::erase_if(observed_.owners, [member](const auto& one) { return one.second == member; });
    observed_.runs[member] = true;
    observed_.closes[member] = false;
    const bool is_classic = has_classic_members_ && random_.chance(0.5);
    const auto protocol =
        is_classic ? client::GroupProtocol::classic : client::GroupProtocol::consumer;
    world::Process& process = scene_.world.start(host_of(member));
    process.shard().tasks().spawn(consume(process, options_, observed_, member, protocol));
  }

  Random random_;
  bool has_classic_members_;
  std::array<bool, member_count> started_{};
  Observed observed_;
  client::ClientOptions options_;
  Scene scene_;
};

TEST(ConsumerGroup, gives_each_partition_one_owner_and_delivers_every_record_under_faults) {
  for_each_group_seed([](std::uint64_t seed) { GroupRun(seed).run(); });
}

}  // namespace consumer_group_test
}  // namespace cairn::simulation
