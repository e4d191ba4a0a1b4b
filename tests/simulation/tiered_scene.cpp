// SPDX-License-Identifier: Apache-2.0
#include "tiered_scene.hpp"

#include <set>

#include <fmt/format.h>

#include <cairn/client/consumer.hpp>
#include <cairn/record/record.hpp>
#include <cairn/tiering/catalog.hpp>
#include <cairn/tiering/manifest.hpp>

#include "replica_probe.hpp"

namespace cairn::simulation {
namespace {

std::map<tiering::PartitionKey, tiering::Catalog> replay_catalogs(BytesView log) {
  std::map<tiering::PartitionKey, tiering::Catalog> catalogs;
  const auto apply = [&catalogs](const record::RecordView& record) {
    const auto event = tiering::decode_event(record.value.value_or(BytesView()));
    if (event && *event) catalogs[(*event)->partition].apply(**event);
  };
  for (record::BatchIterator batches(log); const auto batch = batches.next();) {
    if (!batch->is_control()) (void)record::for_each_record(*batch, {}, apply);
  }
  return catalogs;
}

}  // namespace

ClusterPlan with_tiered_topics(Random& random, ClusterPlan plan) {
  const auto between = [&random](int least, int most) {
    return fmt::to_string(random.between(least, most));
  };
  for (auto& [name, topic] : plan.topics) {
    if (topic.kind == TopicKind::compacted) continue;
    topic.configs["remote.storage.enable"] = "true";
    topic.configs["segment.ms"] = between(300, 2'500);
    topic.configs["local.retention.ms"] = between(100, 3'000);
  }
  auto& settings = plan.settings;
  settings.merge(SimBucket::settings());
  const std::string metadata = "rlmm.config.remote.log.metadata.topic.";
  settings[metadata + "num.partitions"] = "2";
  settings[metadata + "replication.factor"] = fmt::to_string(plan.replication_factor);
  settings[metadata + "min.isr"] = settings.at("min.insync.replicas");
  settings["remote.log.manager.task.interval.ms"] = between(300, 1'500);
  settings["log.retention.check.interval.ms"] = between(300, 1'500);
  settings["log.initial.task.delay.ms"] = "500";
  if (random.chance(0.3)) settings["follower.fetch.last.tiered.offset.enable"] = "true";
  plan.reassignments = plan.reassignments || (plan.faulty_disk == 0 && random.chance(0.5));
  return plan;
}

TieredScene::TieredScene(world::World& world, QuorumCluster& cluster, const ClusterPlan& plan)
    : world_(world), cluster_(cluster), plan_(plan), bucket_(std::make_shared<SimBucket>(world)) {
  constexpr std::array fault_rates{0.0, 0.02, 0.1, 0.25};
  bucket_->set_fault_rate(fault_rates[world.random().below(fault_rates.size())]);
  for (int id = 1; id <= cluster.size(); ++id) cluster.node(id).use_bucket(bucket_);
}

void TieredScene::start_rereader(Stage& stage) {
  start_client(world_, "rereader", [&](world::Process& process) {
    return reread(process.shard(), process.network(), stage);
  });
}

runtime::Task<> TieredScene::reread(runtime::Shard& shard, runtime::Network& network,
                                    Stage& stage) {
  ++stage.running;
  const std::vector<TopicPartition> partitions = plan_.partitions_of(TopicKind::plain);
  client::Consumer consumer(shard, network, client_options(stage, "rereader"), {});
  if (!consumer.assign(partitions)) ++stage.failures;
  std::map<TopicPartition, Offset> positions;
  while (!stage.stop) {
    for (const TopicPartition& one : partitions) {
      if (positions.contains(one) && !shard.random().chance(0.05)) continue;
      positions[one] = Offset(shard.random().between(0, positions[one].value()));
      consumer.seek(one, positions[one]);
    }
    const auto polled = co_await consumer.poll(std::chrono::milliseconds(200));
    if (!polled) co_await shard.clock().sleep_for(std::chrono::milliseconds(100));
    for (std::size_t i = 0; polled && i < polled->size(); ++i) {
      const client::PolledRecords& part = (*polled)[i];
      Offset& position = positions[part.partition];
      for (const record::RecordView& record : part.records) {
        const std::string name = record_name(record);
        const std::string& known =
            reread_[part.partition].try_emplace(record.offset, name).first->second;
        if (record.offset != position || known != name) {
          violations_.push_back(
              {"I49", fmt::format("{} returned {} at {} instead of {} at {}", part.partition, name,
                                  record.offset, known, position)});
        }
        position = record.offset + 1;
      }
    }
  }
  (void)co_await consumer.close();
  --stage.running;
}

void TieredScene::compare_with(const History& history) {
  for (const auto& [partition, records] : reread_) {
    const FinalLog& log = history.final_logs.at(partition);
    for (const auto& [offset, name] : records) {
      const auto found = log.find(offset);
      if (found != log.end() && found->second == name) continue;
      violations_.push_back({"I49", fmt::format("{} was read at {} of {}, and is not there", name,
                                                offset, partition)});
      break;
    }
  }
}

std::vector<std::shared_ptr<partition::Partition>> TieredScene::replicas_of(
    const TopicPartition& partition) {
  std::vector<std::shared_ptr<partition::Partition>> replicas;
  for (int id = 1; id <= cluster_.size(); ++id) {
    const NodeReplicas all = cluster_.node(id).partitions();
    if (all == nullptr) continue;
    if (auto one = all->find(partition.topic, partition.partition)) replicas.push_back(one);
  }
  return replicas;
}

std::string TieredScene::local_remainder() {
  if (plan_.faults.clock) return {};  // a segment may have been created in the future
  for (const TopicPartition& partition : plan_.partitions_of(TopicKind::plain)) {
    for (const auto& replica : replicas_of(partition)) {
      const storage::PartitionLog& log = replica->log();
      if (log.log_start() == log.log_end()) continue;
      return fmt::format("a {} of {} keeps the offsets from {} to {}",
                         replica->leads() ? "leader" : "follower", partition, log.log_start(),
                         log.log_end());
    }
  }
  return {};
}

Bytes TieredScene::metadata_batches() {
  Bytes batches;
  const metadata::Topic* topic = cluster_.newest_image()->topic(config::remote_metadata_topic);
  std::map<storage::LogKey, int> leaders;
  for (std::int32_t i = 0; topic != nullptr && i < topic->partition_count(); ++i)
    leaders[{topic->id, PartitionIndex(i)}] = topic->partition(PartitionIndex(i))->leader.value();
  for (const auto& [key, leader] : leaders) {
    const NodeReplicas all = leader > 0 ? cluster_.node(leader).partitions() : nullptr;
    if (all == nullptr || all->log(key) == nullptr) continue;
    runtime::Shard& shard = world_.process(QuorumCluster::host(leader))->shard(0);
    append(batches, *copy_log(world_, shard, all->log(key)));
  }
  return batches;
}

std::string TieredScene::bucket_remainder() {
  std::set<std::string> listed, unfinished;
  for (const auto& [key, catalog] : replay_catalogs(metadata_batches())) {
    const bool exists = cluster_.newest_image()->topic(key.topic) != nullptr;
    Offset start(0), active(INT64_MAX);
    for (const auto& replica : replicas_of({catalog.topic(), key.partition})) {
      if (!replica->leads()) continue;
      start = replica->log().earliest();
      if (const auto bases = replica->log().segment_bases(); !bases.empty()) active = bases.back();
    }
    for (const tiering::RemoteSegment& segment : catalog.segments()) {
      const std::string name = tiering::object_key("", catalog.topic(), key, segment);
      // An unfinished upload stays until it is replaced (U6). That takes a roll of the leader's
      // active segment, which may have been created in the future.
      const bool awaits_roll = plan_.faults.clock && segment.next > active &&
                               segment.state == tiering::SegmentState::copy_started;
      if (!exists || !(segment.is_readable() || awaits_roll) || segment.next <= start)
        return fmt::format("the segment {} is not deleted", name);
      for (const auto suffix :
           {tiering::log_suffix, tiering::indexes_suffix, tiering::manifest_suffix})
        (awaits_roll ? unfinished : listed).insert(name + std::string(suffix));
    }
  }
  for (const auto& [key, object] : bucket_->objects()) {
    if (listed.erase(key) == 0 && !unfinished.contains(key) && !SimBucket::is_owner_mark(key))
      return fmt::format("the object {} has leaked", key);
  }
  if (!listed.empty()) return fmt::format("the object {} is missing", *listed.begin());
  return bucket_->open_uploads() > 0 ? "a multipart upload has leaked" : "";
}

/// I51: a follower that started from the remote tier must reject the same duplicates.
void TieredScene::compare_producers() {
  for (const TopicPartition& partition : plan_.partitions_of(TopicKind::plain)) {
    std::set<std::map<ProducerId, Offset>> states;
    for (const auto& replica : replicas_of(partition)) {
      std::map<ProducerId, Offset> state;
      for (const log::ProducerEntry& one : replica->log().producers().entries()) {
        if (one.batch_count > 0) state[one.id] = one.last_offset();
      }
      states.insert(std::move(state));
    }
    if (states.size() > 1)
      violations_.push_back(
          {"I51", fmt::format("the replicas of {} differ in producers", partition)});
  }
}

void TieredScene::await_clean_bucket() {
  const Instant deadline = world_.now() + std::chrono::minutes(3);
  std::string remainder;
  do {
    cluster_.run_for(std::chrono::seconds(1));
    remainder = local_remainder();
    if (remainder.empty()) remainder = bucket_remainder();
  } while (!remainder.empty() && world_.now() < deadline);
  if (!remainder.empty()) violations_.push_back({"I50", remainder});
  if (remainder.empty() && plan_.faulty_disk == 0) compare_producers();
}

std::uint64_t TieredScene::remote_bytes(const TopicPartition& partition) const {
  std::uint64_t bytes = 0;
  for (const auto& [key, object] : bucket_->objects()) {
    const bool is_its = key.starts_with(partition.topic + "-") &&
                        key.contains(fmt::format("/{}/", partition.partition));
    if (is_its && key.ends_with(tiering::log_suffix)) bytes += object.size();
  }
  return bytes;
}

void TieredScene::add_to(RunResult& result) const {
  result.violations.insert(result.violations.end(), violations_.begin(), violations_.end());
  if (bucket_->invalid_requests() > 0)
    result.violations.push_back({"I50", "a request had a wrong signature or checksum"});
  result.plan +=
      fmt::format("; {} objects, {} downloads", bucket_->objects().size(), bucket_->downloads());
}

}  // namespace cairn::simulation
