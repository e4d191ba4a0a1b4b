// SPDX-License-Identifier: Apache-2.0
#include "twin_clients.hpp"

#include <algorithm>

#include <fmt/format.h>

#include <cairn/log/names.hpp>
#include <cairn/record/batch.hpp>
#include <cairn/record/record.hpp>

#include "operator_clients.hpp"
#include "workload.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;

/// A failover or a handover takes less.
constexpr Duration slowest_write = 3s;
/// After its start, a broker needs time to be in sync again.
constexpr Duration recovery_time = 4s;

}  // namespace

void TwinClients::start(const TwinTopic& topic) {
  start_client(world_, "producer-" + topic.name,
               [this, &topic](world::Process& process) { return produce(process, topic); });
}

void TwinClients::look() {
  for (int id = 2; id <= cluster_.size(); ++id) {
    if (!cluster_.node(id).ready()) last_down_[id] = world_.now();
  }
  const metadata::Image& image = *cluster_.newest_image();
  for (auto& [id, log] : logs_) {
    const metadata::Partition& state = *image.topic(id.topic)->partition(id.partition);
    const auto works = [&](BrokerId broker) {
      const Instant down = last_down_[broker.value()];
      const bool is_new = std::ranges::count(state.adding_replicas, broker) > 0;
      return down < world_.now() &&
             (state.in_isr(broker) || (!is_new && down + recovery_time < world_.now()));
    };
    if (std::ranges::count_if(state.replicas, works) < std::min<int>(log.topic.replicas, 2))
      log.last_impaired = world_.now();
  }
}

runtime::Task<> TwinClients::produce(world::Process& process, TwinTopic topic) {
  client::ProducerOptions options;
  options.acks = topic.acks;
  options.idempotent = topic.acks == client::Acks::all;
  options.delivery_timeout = 20s;
  client::ClientOptions connection = operator_options(cluster_);
  connection.metadata_max_age = 1s;
  client::Producer producer(process.shard(), process.network(), connection, options);
  while (co_await process.clock().sleep_for(120ms)) {
    const std::shared_ptr<const metadata::Image> image = cluster_.newest_image();
    const metadata::Topic* found = image->topic(topic.name);
    for (std::int32_t i = 0; is_sending_ && found != nullptr && i < found->partition_count(); ++i) {
      const TopicPartition id{topic.name, PartitionIndex(i)};
      Write write = draw_write(logs_.try_emplace(id, Log{topic}).first->second);
      client::ProducerRecord record;
      record.topic = id.topic;
      record.partition = id.partition;
      record.key = as_bytes(write.key);
      if (!write.is_tombstone) record.value = as_bytes(write.key);
      auto delivery = co_await producer.send(record);
      if (!delivery) continue;  // the producer does not know a new partition yet
      ++pending_;
      process.shard().tasks().spawn(await(id, std::move(write), *std::move(delivery)));
    }
  }
}

/// Each key gets one value, and perhaps a tombstone after that was acknowledged.
TwinClients::Write TwinClients::draw_write(Log& log) {
  if (log.deletable.size() < 12 || !world_.random().chance(0.4))
    return {fmt::to_string(++sequence_), false, world_.now()};
  const auto chosen =
      std::next(log.deletable.begin(),
                static_cast<std::ptrdiff_t>(world_.random().below(log.deletable.size())));
  const std::string key = *log.deleting.insert(log.deletable.extract(chosen)).position;
  return {key, true, world_.now()};
}

runtime::Task<> TwinClients::await(TopicPartition id, Write write, client::Delivery delivery) {
  const auto delivered = co_await delivery.wait();
  --pending_;
  if (!delivered) co_return note_harm(id, write, delivered.error().message());
  if (world_.now() - write.sent > slowest_write)
    note_harm(id, write, fmt::format("it took {:.1f} s", to_seconds(world_.now() - write.sent)));
  Log& log = logs_.at(id);
  if (log.topic.acks == client::Acks::none) co_return;
  ++acknowledged_;
  if (write.is_tombstone) {
    log.deleted.insert(write.key);
    co_return;
  }
  if (log.topic.is_compacted) log.deletable.insert(write.key);
  const bool is_excused =
      log.topic.acks == client::Acks::leader && log.last_impaired + 1s >= write.sent;
  log.values.push_back({write.key, world_.now(), is_excused});
}

/// A producer keeps the order, so a write may also wait for the backlog of an impairment.
void TwinClients::note_harm(const TopicPartition& id, const Write& write, std::string_view what) {
  if (logs_.at(id).last_impaired + 1s >= write.sent) return;
  harms_.push_back(fmt::format("the write of {} to {}: {}", write.key, id, what));
}

TwinClients::Contents TwinClients::read_replica(int node, const TopicPartition& id) {
  Contents contents;
  const world::SimMachine& machine = cluster_.node(node).machine();
  for (const char* root : {"/data", "/more"}) {
    const std::string folder = fmt::format("{}/{}/", root, log::directory_name(id));
    for (const std::string& path : machine.files_below(folder)) {
      if (!path.starts_with(folder) || !path.ends_with(".log")) continue;
      const Bytes bytes = machine.content(path).value_or(Bytes());
      record::BatchIterator batches(bytes);
      while (const auto batch = batches.next()) {
        (void)record::for_each_record(*batch, {}, [&contents](const record::RecordView& one) {
          contents.emplace(as_text(one.key.value_or(BytesView())), !one.value);
        });
      }
    }
  }
  return contents;
}

std::vector<Violation> TwinClients::audit() {
  std::vector<Violation> violations;
  for (const auto& [id, log] : logs_) {
    const metadata::Topic* topic = cluster_.newest_image()->topic(id.topic);
    for (const BrokerId broker : topic->partition(id.partition)->replicas) {
      std::optional<Violation> found = audit(log, read_replica(broker.value(), id));
      if (!found) continue;
      found->what += fmt::format(" in {} on node {}", id, broker);
      violations.push_back(*std::move(found));
    }
  }
  return violations;
}

std::optional<Violation> TwinClients::audit(const Log& log, const Contents& contents) const {
  for (const std::string& key : log.deleted) {
    const auto [first, last] = contents.equal_range(key);
    if (first != last && !std::prev(last)->second)
      return Violation{"I60", fmt::format("the deleted key {} has a value", key)};
  }
  for (const Acknowledged& value : log.values) {
    if (contents.contains(value.key) || log.deleting.contains(value.key) || value.is_excused)
      continue;
    const bool precedes_kill = std::ranges::any_of(kills_, [&value](Instant kill) {
      return value.time > kill - 1s && value.time < kill + 100ms;
    });
    if (log.topic.acks == client::Acks::leader && precedes_kill) continue;
    return Violation{"I60", fmt::format("the acknowledged record {} is missing", value.key)};
  }
  return std::nullopt;
}

}  // namespace cairn::simulation
