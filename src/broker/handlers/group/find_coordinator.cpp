// SPDX-License-Identifier: Apache-2.0
// FindCoordinator (key 10), versions 0-6. 0: groups alone; 1: key types, messages; 4: several keys.
// The first look-up creates the internal topic of its kind, as in Kafka, but waits for it where
// Kafka answers COORDINATOR_NOT_AVAILABLE at once. 6: the coordinators of share partitions.
#include <cairn/coordinator/shard_owners.hpp>
#include <cairn/coordinator/share_coordinator.hpp>
#include <cairn/coordinator/transaction_coordinator.hpp>

#include "group.hpp"
#include "handlers/elections.hpp"
#include "handlers/internal_topics.hpp"

namespace cairn::broker {
namespace {

using protocol::FindCoordinatorRequest;
using protocol::FindCoordinatorResponse;
using Coordinator = FindCoordinatorResponse::Coordinator;

constexpr std::int16_t first_with_several_keys = 4, first_with_share_keys = 6;
enum class KeyType : std::int8_t { group = 0, transaction = 1, share = 2 };

Coordinator refused(std::string key, ErrorCode code, std::string message) {
  Coordinator reply;
  reply.key = std::move(key);
  reply.node_id = no_broker.value();
  reply.port = -1;
  reply.error_code = code;
  reply.error_message = std::move(message);
  return reply;
}

/// Null for a kind that has none here.
const std::string_view* topic_of(KeyType type) {
  switch (type) {
    case KeyType::group:
      return &coordinator::offsets_topic;
    case KeyType::transaction:
      return &coordinator::transactions_topic;
    case KeyType::share:
      return &coordinator::share_state_topic;
  }
  return nullptr;
}

/// Null if nobody leads the partition of the key.
const metadata::Broker* coordinator_of(const metadata::Image& image, KeyType type,
                                       const std::string& key) {
  const auto* topic = image.topic(*topic_of(type));
  if (!topic || topic->partition_count() == 0) return nullptr;
  const auto* partition = topic->partition(machine::partition_for(key, topic->partition_count()));
  return partition ? image.broker(partition->leader) : nullptr;
}

Coordinator unavailable(std::string key) {
  return refused(std::move(key), ErrorCode::coordinator_not_available,
                 "The coordinator is not available.");
}

/// The answer that names this broker, or that there is none.
Coordinator found(const metadata::Broker* broker, const RequestContext& context, std::string key) {
  const auto* endpoint = broker ? broker->endpoint(context.caller.listener) : nullptr;
  if (!endpoint || broker->fenced) return unavailable(std::move(key));
  Coordinator reply;
  reply.key = std::move(key);
  reply.node_id = broker->id.value();
  reply.host = endpoint->host;
  reply.port = endpoint->port;
  return reply;
}

runtime::Task<bool> has_loaded(Broker& broker, const metadata::Broker& leader, KeyType type,
                               std::string key, Instant deadline) {
  const bool of_group = type == KeyType::group;
  if (leader.id == broker.node_id()) {
    const coordinator::ShardOwners owners(broker.share, broker.image());
    const int owner = of_group ? owners.of_group(key) : owners.of_transaction(key);
    Broker& there = *broker.shards[static_cast<std::size_t>(owner)];
    auto look = [&there, of_group, &key] {
      return of_group ? there.groups.is_ready_for(key) : there.transactions.is_ready_for(key);
    };
    co_return co_await runtime::call_on(broker.shard, there.shard, look);
  }
  OtherCoordinators& others = broker.other_coordinators;
  if (of_group) co_return co_await others.may_serve(leader, std::move(key), deadline);
  co_return co_await others.may_serve_producer(leader, std::move(key), deadline);
}

/// A coordinator that loads is mostly ready in a moment: its clients need not look it up again, and
/// some (kafka-python) end with an error where they then meet a broker that has gone.
constexpr Duration load_patience = std::chrono::milliseconds(500);

runtime::Task<Coordinator> find_leader(Broker& broker, const RequestContext& context, KeyType type,
                                       std::string key, Instant deadline) {
  constexpr Duration longest_pause = std::chrono::milliseconds(50);
  Duration pause = std::chrono::milliseconds(1);
  while (true) {
    const auto image = broker.image();
    const metadata::Broker* leader = coordinator_of(*image, type, key);
    Coordinator reply = found(leader, context, key);
    if (reply.error_code != ErrorCode::none) co_return reply;
    if (co_await has_loaded(broker, *leader, type, key, deadline)) co_return reply;
    context.let_next_start();
    pause = std::min(2 * pause, longest_pause);
    if (broker.now() >= deadline || !co_await broker.shard.clock().sleep_for(pause)) break;
  }
  co_return unavailable(std::move(key));
}

runtime::Task<Coordinator> find(Broker& broker, const RequestContext& context, std::int8_t type,
                                std::string key, Instant deadline) {
  switch (KeyType(type)) {
    case KeyType::group:
    case KeyType::transaction:
      co_return co_await find_leader(broker, context, KeyType(type), std::move(key), deadline);
    case KeyType::share:
      if (context.version < first_with_share_keys || !share::is_coordinator_key(key)) break;
      const metadata::Broker* leader = coordinator_of(*broker.image(), KeyType::share, key);
      co_return found(leader, context, std::move(key));
  }
  co_return refused(
      std::move(key), ErrorCode::invalid_request,
      "This most likely occurs because of a request being malformed by the client library or "
      "the message was sent to an incompatible broker. See the broker logs for more "
      "details.");
}

}  // namespace

runtime::Task<FindCoordinatorResponse> handle(Broker& broker, const RequestContext& context,
                                              FindCoordinatorRequest request) {
  const bool several = context.version >= first_with_several_keys;
  if (!several) request.coordinator_keys = {std::move(request.key)};
  const std::string_view* const topic = topic_of(KeyType(request.key_type));
  if (topic && !broker.image()->topic(*topic)) {
    std::vector<std::string> names{std::string(*topic)};
    co_await create_for_lookup(broker, std::move(names));
  }
  co_await wait_for_election(broker, context);
  FindCoordinatorResponse reply;
  const Instant deadline = broker.now() + load_patience;  // of all keys together
  for (std::string& key : request.coordinator_keys) {
    auto found = find(broker, context, request.key_type, std::move(key), deadline);
    reply.coordinators.push_back(co_await std::move(found));
  }
  if (!several) {
    Coordinator only = std::move(reply.coordinators.front());
    reply.coordinators.clear();
    reply.error_code = only.error_code;
    const bool found = only.error_code == ErrorCode::none;
    reply.error_message = found ? "NONE" : std::move(only.error_message);
    reply.node_id = only.node_id;
    reply.host = std::move(only.host);
    reply.port = only.port;
  }
  co_return reply;
}

}  // namespace cairn::broker
