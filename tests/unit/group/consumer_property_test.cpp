// SPDX-License-Identifier: Apache-2.0
// Random histories of a consumer group: lost responses, slow revocations, rejected writes,
// failovers, compaction, and changing topics and subscriptions.
#include <array>

#include "consumer_world.hpp"

namespace cairn::group::testing {
namespace consumer_property_test {

using enum ErrorCode;

/// A client that releases revoked partitions only some time after it was told to.
struct SlowClient : Client {
  PartitionSet assigned{};
  bool runs = false, sends_all = true, missed_response = false;
};

class History {
 public:
  explicit History(std::uint64_t seed)
      : random_(seed), world_(6, {.fast_rebalance = seed % 2 == 0}) {
    world_.topics.set("u", 3);
  }

  void step() {
    SlowClient& client = clients_[random_.below(clients_.size())];
    const std::uint64_t choice = random_.below(100);
    world_.refuse_appends = random_.chance(0.05);
    if (!client.runs) {
      if (choice < 30) start(client);
    } else if (choice < 60) {
      beat(client, random_.chance(0.1));
    } else if (choice < 80) {
      release(client);
    } else if (choice < 84) {
      subscribe(client);
    } else if (choice < 88) {
      // A process that is killed sends no leave request.
      if (choice < 87)
        world_.leave_as(client, client.instance_id ? static_leaving_epoch : leaving_epoch);
      client.runs = false;
    } else {
      disturb(choice);
    }
    check_single_owners();
  }

  void expect_convergence() {
    world_.refuse_appends = false;
    for (int second = 0; second < 60; ++second) {
      for (SlowClient& client : clients_) {
        if (client.runs) beat(client, false);
        release(client);
      }
      world_.advance(1s);
      check_single_owners();
    }
    PartitionSet expected, owned;
    for (const SlowClient& client : clients_) {
      if (!client.runs) continue;
      owned.insert(owned.end(), client.owned.begin(), client.owned.end());
      for (const std::string name : {"t", "u"}) {
        const TopicSize topic = *world_.topics.topic(name);
        const bool by_name = std::ranges::find(client.topics, name) != client.topics.end();
        if (!by_name && !client.regex.starts_with(name)) continue;
        for (int i = 0; i < topic.partitions; ++i) expected.push_back({topic.id, i});
      }
    }
    sort_unique(expected);
    std::ranges::sort(owned);
    EXPECT_EQ(world_.names(owned), world_.names(expected));
  }

 private:
  void start(SlowClient& client) {
    const auto slot = &client - clients_.data();
    client = SlowClient{{fmt::format("m{}", ++started_)}};
    if (slot < 2) client.instance_id = fmt::format("i{}", slot);
    if (random_.chance(0.3)) client.assignor = "range";
    client.runs = true;
    subscribe(client);
  }

  void subscribe(SlowClient& client) {
    client.topics = {"t", "u"};
    std::erase_if(client.topics, [this](const std::string&) { return random_.chance(0.3); });
    client.regex = random_.chance(0.2) ? "u.*" : "";
    client.sends_all = true;
  }

  void beat(SlowClient& client, bool loses_response) {
    const auto reply =
        world_.send(client.sends_all ? client.full_request() : client.short_request());
    client.sends_all = loses_response || reply.error_code != none;
    if (client.sends_all) {
      ASSERT_TRUE(reply.error_code != fenced_member_epoch || client.missed_response);
      client.missed_response = client.missed_response || loses_response;
      const bool is_out = reply.error_code == unknown_member_id ||
                          reply.error_code == fenced_instance_id ||
                          reply.error_code == fenced_member_epoch;
      if (is_out) drop_all(client);
      return;
    }
    client.missed_response = false;
    client.epoch = reply.member_epoch;
    if (reply.assignment) client.assigned = from_rows(reply.assignment->topic_partitions);
    client.owned.insert(client.owned.end(), client.assigned.begin(), client.assigned.end());
    sort_unique(client.owned);
  }

  static void release(SlowClient& client) {
    if (std::exchange(client.owned, client.assigned) != client.assigned) client.sends_all = true;
  }
  static void drop_all(SlowClient& client) {
    client.epoch = 0;
    client.owned = client.assigned = {};
  }

  void disturb(std::uint64_t choice) {
    if (choice == 88) return world_.crash();
    if (choice == 89 && !world_.log.empty()) return world_.compact();
    if (choice == 90) return world_.topics.set("t", world_.topics.topic("t")->partitions + 1);
    if (choice == 91) {
      world_.topics.remove("u");
      return world_.topics.set("u", 3);
    }
    world_.advance(Milliseconds(random_.below(choice == 92 ? 20'000 : 1'500)));
  }

  /// A removed member may still read its partitions, but cannot commit offsets.
  void check_single_owners() {
    std::set<PartitionId> owned;
    for (const SlowClient& client : clients_) {
      if (!client.runs || client.owned.empty() || !world_.group().members().contains(client.id))
        continue;
      for (const PartitionId& partition : client.owned) {
        ASSERT_TRUE(owned.insert(partition).second)
            << world_.names({partition}) << " has two owners";
      }
    }
  }

  Random random_;
  ConsumerWorld world_;
  std::array<SlowClient, 6> clients_{};
  int started_ = 0;
};

TEST(ConsumerGroup, never_gives_a_partition_two_owners_and_finally_gives_each_one) {
  for (std::uint64_t seed = 0; seed < 60 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    History history(seed);
    for (int step = 0; step < 600 && !HasFailure(); ++step) history.step();
    history.expect_convergence();
  }
}

}  // namespace consumer_property_test
}  // namespace cairn::group::testing
