// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/assert.hpp>
#include <cairn/base/internal_topics.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/metadata/rebuild.hpp>
#include <cairn/metadata/replay.hpp>
#include <cairn/metadata/snapshot.hpp>
#include <cairn/metadata/tiering.hpp>

#include "new_records.hpp"

namespace cairn::metadata {
namespace {

/// Allows for elections and ISR changes in the lost records.
constexpr std::int32_t epochs_ahead = 1000;
/// A reused producer ID would make the new producer's records look like duplicates.
constexpr std::int64_t producer_ids_ahead = 1'000'000'000;

/// The default for internal topics. The partition count determines which partition holds a group.
constexpr std::int32_t internal_partitions = 50;

bool is_internal(std::string_view topic) {
  return topic == internal_topics::offsets_topic || topic == internal_topics::transactions_topic ||
         topic == config::remote_metadata_topic;
}

void change(Image& image, Record record) {
  const Result<> applied = apply(image, record);
  ASSERT(applied, "records that are made for an image fit it");
}

/// A topic that is missing from the metadata, with the partitions that were found on disk.
struct LostTopic {
  std::string name;
  TopicId id;
  std::map<PartitionIndex, const PartitionOnDisk*> partitions;
};

using Key = std::pair<std::string, TopicId>;
std::map<Key, LostTopic> lost_topics(const Image& image,
                                     const std::vector<PartitionOnDisk>& found) {
  std::map<Key, LostTopic> lost;
  for (const PartitionOnDisk& one : found) {
    const Topic* known = image.topic(one.topic);
    if (known != nullptr && known->partition(one.partition.partition) != nullptr) continue;
    LostTopic& topic = lost[{one.partition.topic, one.topic}];
    topic.name = one.partition.topic;
    topic.id = one.topic;
    topic.partitions[one.partition.partition] = &one;
  }
  return lost;
}

/// The original settings are unknown, so these delete no records until the operator changes them.
std::vector<std::pair<std::string_view, std::string>> safe_settings(std::string_view topic) {
  if (topic == internal_topics::offsets_topic) {
    return {{"cleanup.policy", "compact"},
            {"compression.type", "producer"},
            {"segment.bytes", "104857600"}};
  }
  if (topic == internal_topics::transactions_topic) {
    return {{"cleanup.policy", "compact"},
            {"compression.type", "uncompressed"},
            {"segment.bytes", "104857600"},
            {"unclean.leader.election.enable", "false"}};
  }
  return {{"retention.ms", "-1"}, {"retention.bytes", "-1"}};
}

std::int32_t count_of(const LostTopic& topic, const RebuildOptions& options) {
  std::int32_t count = topic.partitions.rbegin()->first.value() + 1;
  const auto requested = options.partition_counts.find(topic.name);
  const bool has_own_count =
      topic.name == config::remote_metadata_topic && requested != options.partition_counts.end();
  if (is_internal(topic.name) && !has_own_count) count = std::max(count, internal_partitions);
  return requested == options.partition_counts.end() ? count : std::max(count, requested->second);
}

/// This node is the only known replica. It becomes the leader once it has registered.
Partition rebuilt_partition(const PartitionOnDisk* found, BrokerId self, bool has_directories) {
  Partition partition;
  partition.replicas = partition.isr = {self};
  partition.leader_epoch =
      Epoch(epochs_ahead + (found ? std::max(found->last_epoch.value(), 0) : 0));
  if (has_directories) {
    partition.directories = {found ? found->directory : unassigned_directory};
  }
  return partition;
}

void add_topic(Image& image, const LostTopic& topic, const RebuildOptions& options,
               std::vector<std::string>& lines) {
  const bool is_new = image.topic(topic.id) == nullptr;
  if (is_new) {
    protocol::TopicRecord record;
    record.name = topic.name;
    record.topic_id = topic.id;
    change(image, {std::move(record), 0});
    for (const auto& [key, value] : safe_settings(topic.name)) {
      change(image, config_record({ResourceType::topic, topic.name}, key, value));
    }
  }
  const std::int16_t level = image.metadata_version();
  std::vector<std::int32_t> empty;
  std::int32_t made = 0;
  for (std::int32_t index = 0; index < count_of(topic, options); index++) {
    const PartitionIndex at(index);
    if (image.partition(topic.id, at) != nullptr) continue;
    const auto found = topic.partitions.find(at);
    const PartitionOnDisk* const on_disk =
        found == topic.partitions.end() ? nullptr : found->second;
    const Partition partition =
        rebuilt_partition(on_disk, options.self, supports_directories(level));
    change(image, to_record(topic.id, at, partition, level));
    made++;
    if (on_disk == nullptr) empty.push_back(index);
  }
  std::string line = fmt::format("{}: {} partitions are recreated", topic.name, made);
  if (!empty.empty() && !is_internal(topic.name)) {
    line += fmt::format(", with no records in partitions {}", fmt::join(empty, ","));
  }
  if (is_new && !is_internal(topic.name)) {
    line +=
        "; the topic configuration is lost, so retention is unlimited: set retention.ms or "
        "cleanup.policy, and remove retention.ms=-1 and retention.bytes=-1";
  }
  lines.push_back(std::move(line));
}

/// A tiered topic that lost remote.storage.enable would start at its first local segment, and its
/// remote records would count as deleted.
void keep_tiered(Image& image, const std::vector<PartitionOnDisk>& found,
                 const RebuildOptions& options, std::vector<std::string>& lines) {
  const bool has_tiering = image.topic(config::remote_metadata_topic) != nullptr;
  std::set<std::string> wanted(options.tiered_topics.begin(), options.tiered_topics.end());
  for (const PartitionOnDisk& one : found) {
    const Topic* topic = image.topic(one.topic);
    if (!has_tiering || !one.has_earlier_records || topic == nullptr) continue;
    const auto settings = image.overrides(ResourceType::topic, topic->name);
    const auto policy = settings->find("cleanup.policy");
    const bool is_compacted = policy != settings->end() && policy->second.contains("compact");
    if (!is_compacted && !is_internal(topic->name)) wanted.insert(topic->name);
  }
  for (const std::string& name : wanted) {
    if (image.topic(name) == nullptr) {
      lines.push_back(
          fmt::format("{}: not marked as tiered, because no such topic is known", name));
    } else if (!is_tiered(image, name)) {
      change(image, config_record({ResourceType::topic, name}, "remote.storage.enable", "true"));
      lines.push_back(fmt::format(
          "{}: remote.storage.enable=true is set again, to keep its remote records", name));
    }
  }
  if (!has_tiering) return;
  std::vector<std::string_view> tiered;
  for (const auto& [name, id] : image.topic_ids) {
    if (is_tiered(image, name)) tiered.push_back(name);
  }
  lines.push_back(
      fmt::format("{} topics are tiered: {}. If another one was, repeat the rescue with --tiered "
                  "TOPIC before you "
                  "start the node, or it loses its remote records",
                  tiered.size(), fmt::join(tiered, ", ")));
}

/// Older metadata lacks a later raise of a retention limit, and would delete what the user kept.
void review_retention(Image& image, const Image& left, const RebuildOptions& options,
                      std::vector<std::string>& lines) {
  if (left.topic_ids.empty()) return;
  if (!options.keeps_records) {
    lines.emplace_back(
        "retention applies with the settings that were found; if they may be outdated, repeat the "
        "rescue with --keep-records before you start the node");
    return;
  }
  for (const auto& [name, id] : left.topic_ids) {
    if (is_internal(name) || name == internal_topics::shares_topic) continue;
    for (const auto& [key, value] : safe_settings(name))
      change(image, config_record({ResourceType::topic, name}, key, value));
  }
  lines.emplace_back(
      "retention of all topics is unlimited: set retention.ms and retention.bytes again");
}

/// Brokers may have seen newer metadata than `left`, and accept only a greater epoch.
void raise_epochs(Image& image, const std::vector<PartitionOnDisk>& found) {
  std::map<std::pair<TopicId, PartitionIndex>, Epoch> written;
  for (const PartitionOnDisk& one : found) {
    Epoch& epoch =
        written.try_emplace({one.topic, one.partition.partition}, one.last_epoch).first->second;
    epoch = std::max(epoch, one.last_epoch);
  }
  const auto topics = image.topics;  // a copy, because the loop changes the image
  for (const auto& [id, topic] : topics) {
    for (const auto& [index, partition] : topic->partitions) {
      Partition raised = partition;
      const auto last = written.find({id, index});
      if (last != written.end()) raised.leader_epoch = std::max(raised.leader_epoch, last->second);
      raised.leader_epoch += epochs_ahead;
      raised.partition_epoch += epochs_ahead;
      change(image, to_record(id, index, raised, image.metadata_version()));
    }
  }
}

}  // namespace

Rebuilt rebuild(const Image& left, std::vector<PartitionOnDisk> found,
                const RebuildOptions& options) {
  Image image = left;
  Rebuilt out;
  if (image.metadata_version() == 0) {
    change(image, feature_record(metadata_version_feature, latest_metadata_version));
  }
  raise_epochs(image, found);
  for (const auto& [key, topic] : lost_topics(image, found)) {
    const TopicId* const namesake = image.topic_ids.find(topic.name);
    if (namesake != nullptr && *namesake != topic.id) {
      out.lines.push_back(
          fmt::format("{}: {} partitions belong to another topic with the same name and ID {}; the "
                      "next startup renames them as stray",
                      topic.name, topic.partitions.size(), topic.id.text()));
      continue;
    }
    add_topic(image, topic, options, out.lines);
  }
  review_retention(image, left, options, out.lines);
  keep_tiered(image, found, options, out.lines);
  image.next_producer_id = std::max<std::int64_t>(image.next_producer_id, 0) + producer_ids_ahead;
  out.image = std::make_shared<const Image>(std::move(image));
  return out;
}

}  // namespace cairn::metadata
