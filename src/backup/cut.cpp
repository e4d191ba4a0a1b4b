// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/backup/cut.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/record/record.hpp>
#include <cairn/transaction/transaction.hpp>

namespace cairn::backup {
namespace {

void add_leaders(const protocol::MetadataResponse::MetadataResponseTopic& listed,
                 ViewedTopic& topic) {
  const std::size_t count = listed.partitions.size();
  topic.leaders.resize(std::max(topic.leaders.size(), count));
  std::size_t fewest_replicas = INT16_MAX;  // a reassignment adds some for a while
  for (const auto& partition : listed.partitions) {
    const auto index = static_cast<std::size_t>(partition.partition_index);
    if (index >= count) continue;
    Leader& known = topic.leaders[index];
    const Leader told{BrokerId(partition.leader_id), Epoch(partition.leader_epoch)};
    if (told.epoch > known.epoch || (told.epoch == known.epoch && known.broker == no_broker))
      known = told;
    fewest_replicas = std::min(fewest_replicas, partition.replica_nodes.size());
  }
  topic.replication_factor = static_cast<std::int16_t>(fewest_replicas);
}

}  // namespace

void ClusterView::add(BrokerId from, const protocol::MetadataResponse& response,
                      const Selection& selection) {
  if (response.cluster_id.value_or("") != cluster_id) return;  // a broker of another cluster
  responded.insert(from);
  for (const auto& broker : response.brokers) brokers.insert(BrokerId(broker.node_id));
  for (const auto& listed : response.topics) {
    const std::string name = listed.name.value_or("");
    has_share_groups |= name == shares_topic;
    const bool is_wanted =
        name == offsets_topic || name == transactions_topic || selection.contains(name);
    if (!is_wanted || listed.partitions.empty()) continue;
    const auto [known, is_new] = topics.try_emplace(name, ViewedTopic{.id = listed.topic_id});
    is_disputed |= known->second.id != listed.topic_id;
    if (known->second.id != listed.topic_id) continue;
    add_leaders(listed, known->second);
    ++known->second.listings;
  }
}

Leader ClusterView::leader_of(const TopicPartition& partition) const {
  const auto topic = topics.find(partition.topic);
  const auto index = static_cast<std::size_t>(partition.partition.value());
  if (topic == topics.end() || index >= topic->second.leaders.size()) return {};
  const Leader leader = topic->second.leaders[index];
  return responded.contains(leader.broker) ? leader : Leader();
}

std::string ClusterView::why_outdated(const ClusterView& later) const {
  if (MUTANT("B3")) return "";
  for (const BrokerId broker : later.brokers) {
    if (!later.responded.contains(broker))
      return fmt::format("broker {} does not respond, and may know of newer leaders", broker);
  }
  if (later.is_disputed || later.topics != topics)
    return "topics or leaders changed while the end offsets were read";
  // A group coordinator that knows of a deletion has already removed the topic's offsets.
  for (const auto& [name, topic] : later.topics) {
    if (!later.is_agreed(topic) && !MUTANT("B10"))
      return fmt::format("not all brokers know {}, which is being created or deleted", name);
  }
  return "";
}

CutStep step_of(std::string_view topic) {
  if (topic == transactions_topic) return CutStep::transactions;
  if (topic == offsets_topic) return MUTANT("B2") ? CutStep::schemas : CutStep::group_offsets;
  if (topic.contains("offset")) return CutStep::other_offsets;  // as of Connect and MirrorMaker
  return topic == "_schemas" ? CutStep::schemas : CutStep::records;
}

void CommitWatch::read(const record::BatchView& batch) {
  const auto read_one = [this](const record::RecordView& one) {
    if (!one.key) return;
    const auto stored = transaction::parse_record(*one.key, one.value);
    const auto is_prepared = [](const std::optional<transaction::Stored>& entry) {
      return entry && entry->transaction &&
             entry->transaction->state == transaction::State::prepare_commit;
    };
    std::string key(as_text(*one.key));
    if (!stored || is_prepared(*stored)) {
      prepared_.insert(std::move(key));
    } else if (prepared_.erase(key) > 0) {
      quiet_from_ = one.offset + 1;
    }
  };
  if (batch.is_control()) return;
  if (!record::for_each_record(batch, record::DecompressionLimit::stored(), read_one))
    prepared_.emplace();
}

}  // namespace cairn::backup
