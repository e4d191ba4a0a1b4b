// SPDX-License-Identifier: Apache-2.0
// A World with the group "g", the topic "t", and clients of the consumer protocol (KIP-848) that
// behave as Java's does. Owned by one test.
#pragma once

#include <fmt/ranges.h>

#include "listed_topics.hpp"
#include "world.hpp"

namespace cairn::group::testing {

using Heartbeat = protocol::ConsumerGroupHeartbeatRequest;
using HeartbeatReply = protocol::ConsumerGroupHeartbeatResponse;

struct Client {
  std::string id;
  std::vector<std::string> topics{"t"};
  std::string regex{};
  std::optional<std::string> instance_id{}, assignor{}, principal{};
  std::int32_t epoch = 0;
  PartitionSet owned{};
  std::int32_t interval_ms = 0;

  Heartbeat short_request() const {
    return {.group_id = "g", .member_id = id, .member_epoch = epoch, .instance_id = instance_id};
  }
  Heartbeat full_request() const {
    Heartbeat request = short_request();
    request.rebalance_timeout_ms = 30'000;
    request.subscribed_topic_names = topics;
    request.subscribed_topic_regex = regex;
    request.server_assignor = assignor;
    request.topic_partitions = to_rows<Heartbeat::TopicPartitions>(owned);
    return request;
  }
  void adopt(const HeartbeatReply& reply) {
    if (reply.error_code != ErrorCode::none) return;
    epoch = reply.member_epoch;
    interval_ms = reply.heartbeat_interval_ms;
    if (reply.assignment) owned = from_rows(reply.assignment->topic_partitions);
  }
};

class ConsumerWorld : public World {
 public:
  explicit ConsumerWorld(std::int32_t partitions = 4, ConsumerConfig consumer = {},
                         std::shared_ptr<ListedTopics> listed = std::make_shared<ListedTopics>())
      : World({.consumer = std::move(consumer)}, listed), topics(*listed) {
    topics.set("t", partitions);
  }

  RequestId post(const Heartbeat& request, std::optional<std::string> principal = {},
                 std::int16_t version = 1) {
    const RequestId id = next_id();
    execute(machine.consumer_heartbeat(id, {"client", "10.0.0.1", version, std::move(principal)},
                                       request, now, random));
    return id;
  }
  HeartbeatReply send(const Heartbeat& request, std::optional<std::string> principal = {},
                      std::int16_t version = 1) {
    const RequestId id = post(request, std::move(principal), version);
    return answer<HeartbeatReply>(id).value_or(
        HeartbeatReply{.error_code = ErrorCode::coordinator_not_available});
  }
  /// One full heartbeat, whose assignment the client adopts at once.
  ErrorCode beat(Client& client) {
    const HeartbeatReply reply = send(client.full_request(), client.principal);
    client.adopt(reply);
    return reply.error_code;
  }
  ErrorCode leave_as(Client client, std::int32_t epoch = leaving_epoch) {
    client.epoch = epoch;
    return send(client.short_request()).error_code;
  }
  /// Heartbeats, one second apart, until the group is stable.
  void settle(std::initializer_list<Client*> clients) {
    for (int round = 0; round < 3 || (round < 10 && described().group_state != "Stable"); ++round) {
      for (Client* client : clients) ASSERT_EQ(beat(*client), ErrorCode::none) << client->id;
      advance(1s);
    }
    ASSERT_EQ(described().group_state, "Stable");
  }

  ConsumerProtocol::DescribedGroup described() {
    const auto decision = machine.describe_consumer(next_id(), "g");
    return std::get<ConsumerProtocol::DescribedGroup>(decision.answers.at(0).reply);
  }
  const ConsumerGroup& group() const { return machine.durable().at("g").consumer.value(); }
  std::string names(const PartitionSet& partitions) const {
    std::vector<std::string> all;
    for (const auto& [id, index] : partitions)
      all.push_back(fmt::format("{}-{}", topics.name_of(id), index));
    return fmt::format("{}", fmt::join(all, " "));
  }
  std::string has(const Client& client) const { return names(client.owned); }
  /// The record types of the last batch; a tombstone has a minus sign.
  std::vector<int> last_batch() const {
    std::vector<int> types;
    for (const Record& record : log.back().records) {
      types.push_back(load_big_endian<std::int16_t>(record.key.data()) * (record.value ? 1 : -1));
    }
    return types;
  }
  ErrorCode commit_as(const Client& client, std::int32_t epoch, std::int32_t partition) {
    return commit("g", {.member = client.id,
                        .generation = epoch,
                        .partition = partition,
                        .offset = 5,
                        .topic_id = topics.topic("t")->id});
  }
  /// Restarts the coordinator on the records that `keep` accepts, given their index.
  void restart_with(const auto& keep) {
    machine::Writes kept;
    for (std::size_t index = 0; const Record& record : records()) {
      if (keep(index++, record)) kept.records.push_back(record);
    }
    log = {kept};
    end = Offset(static_cast<std::int64_t>(kept.records.size()));
    machine = GroupMachine(config, cluster);
    replay(machine);
    execute(machine.loaded(now));
  }
  /// Keeps the last record of each key.
  void compact() {
    std::map<Bytes, std::size_t> last;
    for (std::size_t index = 0; const Record& record : records()) last[record.key] = index++;
    restart_with(
        [&](std::size_t index, const Record& record) { return last[record.key] == index; });
  }

  ListedTopics& topics;
};

}  // namespace cairn::group::testing
