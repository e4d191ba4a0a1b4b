// SPDX-License-Identifier: Apache-2.0
#include "canary.hpp"

#include <algorithm>
#include <charconv>

#include <fmt/ranges.h>

#include <cairn/client/consumer.hpp>
#include <cairn/client/producer.hpp>

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;

constexpr const char* canary_host = "canary";
constexpr Duration canary_pause = 200ms;

/// The final period makes a flipped bit in the last byte visible.
std::string canary_value(Instant sent) {
  return fmt::format("{}.", sent.time_since_epoch().count());
}

std::optional<Instant> parse_canary_value(std::string_view value) {
  Duration::rep count = 0;
  std::from_chars(value.data(), value.data() + value.size(), count);
  const Instant sent{Duration(count)};
  return canary_value(sent) == value ? std::optional(sent) : std::nullopt;
}

runtime::Task<> create_canary_topic(world::Process& process, client::ClientOptions options,
                                    client::NewTopic topic,
                                    std::shared_ptr<std::optional<ErrorCode>> outcome) {
  client::Admin admin(process.shard(), process.network(), std::move(options));
  std::vector<client::NewTopic> topics;
  topics.push_back(std::move(topic));
  const auto created = co_await admin.create_topics(std::move(topics));
  co_await admin.stop();
  *outcome = created ? created->at(0).error : created.error().code;
}

runtime::Task<> trim_canary_topic(world::Process& process, client::ClientOptions options,
                                  std::map<TopicPartition, Offset> before,
                                  std::shared_ptr<std::optional<bool>> is_done) {
  client::Admin admin(process.shard(), process.network(), std::move(options));
  const auto trimmed = co_await admin.delete_records(std::move(before));
  co_await admin.stop();
  const auto succeeded = [](const auto& partition) { return partition.second.has_value(); };
  *is_done = trimmed && std::ranges::all_of(*trimmed, succeeded);
}

runtime::Task<> note_acknowledgement(client::Delivery delivery, Instant sent,
                                     std::shared_ptr<Instant> acknowledged) {
  const auto result = co_await delivery.wait();
  if (result) *acknowledged = std::max(*acknowledged, sent);
}

}  // namespace

Canary::Assignment Canary::spread(std::size_t replicas) const {
  std::vector<BrokerId> brokers;
  for (int id = 1; id <= cluster_.size(); ++id) {
    if (cluster_.roles(id) != Roles::controller) brokers.emplace_back(id);
  }
  Assignment assignment(brokers.size());
  for (std::vector<BrokerId>& partition : assignment) {
    partition = brokers;
    partition.resize(std::min(replicas, brokers.size()));
    std::ranges::rotate(brokers, brokers.begin() + 1);
  }
  return assignment;
}

bool Canary::create_topic(const Assignment& assignment, client::Configs configs) {
  partition_count_ = assignment.size();
  client::NewTopic wanted;
  wanted.name = topic;
  wanted.configs = std::move(configs);
  for (std::size_t i = 0; i < assignment.size(); ++i) {
    wanted.assignment[static_cast<std::int32_t>(i)] = assignment[i];
  }
  const auto outcome = std::make_shared<std::optional<ErrorCode>>();
  world::Process& process = world_.start(canary_host);
  process.shard().tasks().spawn(
      create_canary_topic(process, options(), std::move(wanted), outcome));
  cluster_.run_until([&] { return outcome->has_value(); }, 2min);
  stop();
  return *outcome == ErrorCode::none || *outcome == ErrorCode::topic_already_exists;
}

bool Canary::trim(Offset offset) {
  std::map<TopicPartition, Offset> before;
  for (const auto& [index, times] : state_->partitions) {
    before[{std::string(topic), index}] = offset;
  }
  const auto is_done = std::make_shared<std::optional<bool>>();
  world::Process& process = *world_.process(canary_host);
  process.shard().tasks().spawn(trim_canary_topic(process, options(), std::move(before), is_done));
  cluster_.run_until([&] { return is_done->has_value(); }, 2min);
  return is_done->value_or(false);
}

void Canary::start() {
  stop();
  state_ = std::make_shared<State>();
  for (std::size_t i = 0; i < partition_count_; ++i) {
    state_->partitions[PartitionIndex(static_cast<std::int32_t>(i))] = {world_.now(), world_.now()};
  }
  world::Process& process = world_.start(canary_host);
  process.shard().tasks().spawn(produce(process, options(), state_));
  process.shard().tasks().spawn(consume(process, options(), state_));
}

void Canary::stop() {
  if (world_.process(canary_host) != nullptr) world_.kill(canary_host);
}

Instant Canary::progress() const {
  Instant oldest = world_.now();
  for (const auto& [index, times] : state_->partitions) {
    oldest = std::min({oldest, times.acknowledged, times.delivered});
  }
  return oldest;
}

std::string Canary::describe() const {
  std::string text;
  const metadata::Topic* created = cluster_.newest_image()->topic(topic);
  for (const auto& [index, state] : created->partitions) {
    const auto& times = state_->partitions.at(index);
    text += fmt::format(
        "; partition {}: acknowledged {:.1f} s ago, read {:.1f} s ago, leader {}, ISR {}", index,
        to_seconds(world_.now() - times.acknowledged), to_seconds(world_.now() - times.delivered),
        state.leader, fmt::join(state.isr, ","));
    for (const BrokerId id : state.isr) {
      const NodeReplicas replicas = cluster_.node(id.value()).partitions();
      const auto replica = replicas ? replicas.find(created->id, index) : nullptr;
      if (replica == nullptr) continue;
      const storage::PartitionLog& log = replica->log();
      text += fmt::format(", on {}: end {} durable {} committed {}", id, log.log_end(),
                          log.durable(), log.high_watermark());
    }
  }
  return text;
}

bool Canary::advances_within(Duration limit) {
  const Instant began = world_.now();
  return cluster_.run_until([&] { return progress() > began; }, limit);
}

client::ClientOptions Canary::options() const {
  client::ClientOptions options;
  options.bootstrap = cluster_.brokers();
  options.client_id = canary_host;
  return options;
}

runtime::Task<> Canary::produce(world::Process& process, client::ClientOptions options,
                                std::shared_ptr<State> state) {
  client::Producer producer(process.shard(), process.network(), std::move(options), {});
  do {
    for (auto& [index, times] : state->partitions) {
      const Instant sent = process.clock().now();
      const std::string value = canary_value(sent);
      client::ProducerRecord record;
      record.topic = topic;
      record.partition = index;
      record.value = as_bytes(value);
      auto taken = co_await producer.send(record);
      if (!taken) continue;
      process.shard().tasks().spawn(note_acknowledgement(
          *std::move(taken), sent, std::shared_ptr<Instant>(state, &times.acknowledged)));
    }
  } while (co_await process.clock().sleep_for(canary_pause));
}

runtime::Task<> Canary::consume(world::Process& process, client::ClientOptions options,
                                std::shared_ptr<State> state) {
  client::ConsumerOptions reading;
  reading.offset_reset = client::OffsetReset::earliest;
  reading.check_crcs = false;
  client::Consumer consumer(process.shard(), process.network(), std::move(options), reading);
  client::Partitions partitions;
  for (const auto& [index, times] : state->partitions) {
    partitions.push_back({std::string(topic), index});
  }
  const auto assigned = consumer.assign(std::move(partitions));
  while (assigned) {
    const auto polled = co_await consumer.poll(500ms);
    if (!polled) {
      if (!co_await process.clock().sleep_for(100ms)) co_return;
      continue;
    }
    for (const client::PolledRecords& part : *polled) {
      Instant& delivered = state->partitions.at(part.partition.partition).delivered;
      for (const record::RecordView& record : part.records) {
        const auto sent = parse_canary_value(as_text(record.value.value_or(BytesView())));
        if (sent) delivered = std::max(delivered, *sent);
        state->corrupt_records += sent ? 0 : 1;
      }
    }
  }
}

}  // namespace cairn::simulation
