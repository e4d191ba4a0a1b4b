// SPDX-License-Identifier: Apache-2.0
// Uses the public functions that the releases ac03813 and 5b542d8 share. The call_* functions need
// a cluster, so they are only compiled and linked. The check_* functions also run.
#pragma once

#include <cstdio>
#include <cstdlib>
#include <source_location>

#include <cairn/base/log.hpp>
#include <cairn/client/admin.hpp>
#include <cairn/client/processor.hpp>
#include <cairn/client/producer.hpp>
#include <cairn/runtime/asio.hpp>

namespace released {

using namespace cairn;
using namespace cairn::client;
using runtime::Task;

inline void expect(bool holds, std::source_location where = std::source_location::current()) {
  if (holds) return;
  std::fprintf(stderr, "%s:%u: failed\n", where.file_name(), where.line());
  std::abort();
}

/// Compiles only if the argument converts to T.
template <class T>
void is(const std::type_identity_t<T>&) {}

using Names = std::vector<std::string>;
template <class T>
using ByPartition = Result<std::map<TopicPartition, T>>;

inline const TopicPartition first{"topic", PartitionIndex{0}};
inline const BrokerId broker{1};

class Callbacks : public RebalanceListener, public Handler {
 public:
  Task<> assigned(std::vector<TopicPartition>) override { co_return; }
  Task<> revoked(std::vector<TopicPartition>) override { co_return; }
  Task<> lost(std::vector<TopicPartition>) override { co_return; }
  Task<Result<>> process(const PolledRecords&) override { co_return Result<>{}; }
};

inline Task<> call_producer(Producer& producer, Instant deadline) {
  const ProducerRecord record{"topic", {}, as_bytes("key"), as_bytes("value"), {}, no_timestamp};
  is<std::optional<Result<Delivery>>>(producer.try_send(record));
  const Result<Delivery> delivery = co_await producer.send(record);
  is<Result<Delivered>>(co_await delivery->wait());
  is<Result<>>(co_await producer.flush());
  is<Producer::Statistics>(producer.statistics());
  is<Cluster>(producer.cluster());
  is<Result<>>(co_await producer.close(deadline));
}

inline Task<> call_consumer(Consumer& consumer, Callbacks& callbacks) {
  const Partitions partitions{first};
  is<Result<>>(consumer.subscribe({"topic"}));
  is<Result<>>(consumer.subscribe({"topic"}, &callbacks));
  is<Result<>>(consumer.subscribe_pattern("t.*"));
  is<Result<>>(consumer.subscribe_pattern("t.*", &callbacks));
  is<Result<>>(consumer.assign(partitions));
  is<Result<std::vector<PolledRecords>>>(co_await consumer.poll(seconds(1)));
  consumer.wakeup();
  is<std::set<TopicPartition>>(consumer.assignment());
  is<bool>(consumer.settled());
  consumer.seek(first, Offset{0});
  consumer.seek_to(first, OffsetReset::earliest);
  is<std::optional<Offset>>(consumer.position(first));
  consumer.pause(first);
  consumer.resume(first);
  is<std::set<TopicPartition>>(consumer.paused());
  is<Offset>(consumer.end_of(first));
  is<Result<>>(co_await consumer.commit());
  const Result<CommittedOffsets> offsets = co_await consumer.committed(partitions);
  is<Result<>>(co_await consumer.commit(*offsets));
  is<ByPartition<TimestampedOffset>>(co_await consumer.offsets_for_times({}));
  is<ByPartition<TimestampedOffset>>(co_await consumer.beginning_offsets(partitions));
  is<ByPartition<TimestampedOffset>>(co_await consumer.end_offsets(partitions));
  is<Result<Partitions>>(co_await consumer.partitions_of("topic"));
  is<std::string>(consumer.member_id());
  is<std::int32_t>(consumer.generation());
  is<ConsumerOptions>(consumer.options());
  is<Cluster>(consumer.cluster());
  is<Result<>>(co_await consumer.close());
}

inline Task<> call_processor(Processor& processor) {
  is<Result<>>(processor.subscribe({"topic"}));
  is<Result<>>(processor.subscribe_pattern("t.*"));
  processor.stop();
  is<Result<>>(co_await processor.run());
}

inline Task<> call_admin(Admin& admin) {
  using Answers = Result<std::vector<Answered>>;
  using Found = ByPartition<Result<TimestampedOffset>>;
  using Entries = std::vector<ConfigEntry>;
  const Names names{"name"};
  is<Cluster>(admin.cluster());
  is<Answers>(co_await admin.create_topics({}));
  is<Answers>(co_await admin.create_topics({}, Admin::Effect::validate_only));
  is<Answers>(co_await admin.delete_topics(names));
  is<Result<Answered>>(co_await admin.create_partitions("topic", 2));
  is<Result<std::vector<TopicMetadata>>>(co_await admin.list_topics());
  is<Result<std::vector<TopicMetadata>>>(co_await admin.describe_topics(names));
  is<ByPartition<Result<Offset>>>(co_await admin.delete_records({}));
  is<Result<Entries>>(co_await admin.describe_configs(ResourceKind::topic, "topic"));
  is<Result<Entries>>(co_await admin.describe_configs(ResourceKind::broker, "1", names));
  is<Result<std::map<std::string, Entries>>>(co_await admin.describe_topic_configs(names, names));
  is<Result<Answered>>(co_await admin.alter_configs(ResourceKind::topic, "topic", Configs{}));
  is<Result<std::vector<GroupListing>>>(co_await admin.list_groups());
  is<Result<std::vector<GroupDescription>>>(co_await admin.describe_groups(names));
  is<Answers>(co_await admin.delete_groups(names));
  const Result<CommittedOffsets> offsets = co_await admin.group_offsets("group");
  is<ByPartition<ErrorCode>>(co_await admin.alter_group_offsets("group", *offsets));
  is<Found>(co_await admin.list_offsets({}));
  is<Found>(co_await admin.list_offsets({}, Isolation::read_committed));
  is<Result<ClusterDescription>>(co_await admin.describe_cluster());
  is<Result<Answered>>(co_await admin.unregister_broker(broker));
  is<Result<QuorumDescription>>(co_await admin.describe_quorum());
  is<Result<PartitionAnswers>>(co_await admin.alter_reassignments(Placements{}));
  is<ByPartition<Reassignment>>(co_await admin.list_reassignments());
  is<Result<PartitionAnswers>>(co_await admin.elect_leaders(Election::preferred, std::nullopt));
  co_await admin.stop();
}

inline Task<> call_cluster(Cluster& cluster) {
  using Connection = Result<std::shared_ptr<transport::Peer>>;
  using Response = Result<protocol::MetadataResponse>;
  const Instant deadline = cluster.api_deadline();
  is<Instant>(cluster.now());
  is<Instant>(cluster.call_deadline());
  is<runtime::Shard>(cluster.shard());
  is<MetadataCache>(std::as_const(cluster).metadata());
  cluster.metadata().forget("topic");
  Backoff backoff(cluster.options());
  is<bool>(co_await cluster.pause(backoff));
  is<bool>(co_await cluster.pause(backoff, deadline));
  cluster.follow("topic");
  cluster.unfollow("topic");
  cluster.follow_all();
  cluster.allow_creation(true);
  cluster.mark_stale();
  cluster.miss_leader(first);
  is<Result<>>(co_await cluster.refresh(deadline));
  is<Result<>>(co_await cluster.await_topic("topic", deadline));
  is<runtime::Event>(cluster.refreshed());
  is<std::uint64_t>(cluster.version());
  is<Connection>(cluster.peer(broker, Channel::data));
  is<Connection>(co_await cluster.reach(broker, Channel::group, deadline));
  is<Connection>(co_await cluster.any_peer(deadline));
  const protocol::MetadataRequest request;
  is<Response>(co_await cluster.call(broker, Channel::control, request, deadline));
  is<Response>(co_await cluster.call_any(request, deadline));
  co_await cluster.stop();
}

inline Task<> call_common(runtime::Shard& shard, runtime::Network& network, ClientOptions options) {
  Callbacks callbacks;
  Producer producer(shard, network, options, ProducerOptions{});
  Consumer consumer(shard, network, options, ConsumerOptions{});
  Processor processor(shard, consumer, callbacks, {Guarantee::at_most_once, 4, seconds(5)});
  Admin admin(shard, network, options);
  Cluster cluster(shard, network, options);
  co_await call_producer(producer, cluster.api_deadline());
  co_await call_consumer(consumer, callbacks);
  co_await call_processor(processor);
  co_await call_admin(admin);
  co_await call_cluster(cluster);
}

inline void call_shard_thread() {
  is<std::size_t>(runtime::asio::prepare_process());
  runtime::asio::log_to_stderr(logging::Level::warn);
  runtime::asio::ShardThread thread(0, runtime::asio::random_seed());
  is<Task<int>>(runtime::asio::StopSignals(thread.context()).next());
  thread.start("client");
  runtime::post(thread.shard(), [&thread] { thread.stop(); });
  thread.join();
  thread.run();
}

inline void check_values(Random& random) {
  expect(parse_bootstrap("a:1,b")->back() == runtime::Endpoint{"b", 9092});
  expect(Producer::check(ProducerOptions{}).has_value());
  expect(!ConfigEntry{}.is_default());

  const BytesView key = as_bytes("key");
  expect(partition_of_key(key, 7) == PartitionIndex{(murmur2(key) & 0x7fffffff) % 7});
  Partitioner partitioner(*parse_partitioner("hash"), 100);
  expect(partitioner.pick(key, 10, 7, {}, random) == partition_of_key(key, 7));
  partitioner.batch_closed(first.partition);

  Backoff backoff(seconds(1), seconds(10));
  expect(backoff.next(random) > Duration{});
  backoff.reset();
  expect(!Outage{}.lasts(Instant{} + minutes(1), Instant{} + minutes(1)));

  const auto fate = std::make_shared<Fate>();
  fate->pieces.push_back({0, Offset{40}, no_timestamp});
  fate->unsettled = 0;
  fate->settled.set();
  const Delivery delivery(fate, 2, 0);
  expect(delivery.settled() && delivery.settled_at() == Instant{});
  expect(delivery.result()->offset == Offset{42});
}

inline void check_metadata_cache() {
  MetadataCache cache;
  cache.apply(protocol::MetadataResponse{}, MetadataCache::Scope::all_topics);
  cache.adopt_leader(first, broker, Epoch{1}, std::nullopt);
  expect(cache.brokers().empty() && cache.topics().empty() && cache.cluster_id().empty());
  expect(!cache.broker(broker) && !cache.topic("topic") && !cache.partition(first));
  expect(!cache.name_of(TopicId{}) && cache.leader(first) == no_broker);
  is<BrokerId>(cache.controller());
  expect(broker_ids({1}) == std::vector{broker});
}

inline Task<> sleep_until_cancelled(runtime::Clock& clock, runtime::Latch& ended) {
  expect(!co_await clock.sleep_for(minutes(10)));
  expect(co_await runtime::cancelled());
  ended.set();
}

inline Task<int> answer() { co_return 42; }

inline Task<> check_common(runtime::Shard& shard) {
  check_values(shard.random());
  check_metadata_cache();
  runtime::Clock& clock = shard.clock();
  runtime::TaskGroup tasks(shard.context());
  runtime::Canceller canceller;
  runtime::Latch ended;
  tasks.spawn(sleep_until_cancelled(clock, ended), canceller);
  co_await runtime::let_others();
  canceller.cancel();
  expect(co_await ended.wait());
  tasks.cancel();
  co_await tasks.join();

  runtime::Event event;
  expect(!co_await event.wait_until(clock, clock.now() + milliseconds(1)));
  expect(co_await runtime::call_on(shard, shard, answer) == 42);
  co_await runtime::do_all(shard.context(), {});
}

}  // namespace released
