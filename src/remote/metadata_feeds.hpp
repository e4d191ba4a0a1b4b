// SPDX-License-Identifier: Apache-2.0
// Replays __remote_log_metadata into catalogs, and appends to it. A partition of that topic is read
// only on request, so an idle broker has no fetch waiting. A broker keeps the catalogs of its own
// replicas, and those of deleted topics whose metadata it leads. When it needs one that it has
// skipped, it reads that partition again from the beginning. Invariant: a catalog that is handed
// out reflects a prefix of the committed events. Owner: RemoteTier.
#pragma once

#include <map>
#include <set>

#include <cairn/metadata/image.hpp>
#include <cairn/record/record.hpp>
#include <cairn/remote/metadata_topic.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/tiering/catalog.hpp>

namespace cairn::remote {

/// It changes while its holder is suspended.
using SharedCatalog = std::shared_ptr<const tiering::Catalog>;

/// Calls fail with replica_not_available.
class MetadataFeeds {
 public:
  MetadataFeeds(runtime::Clock& clock, MetadataTopic& topic, BrokerId self)
      : clock_(clock), topic_(topic), self_(self) {}

  void adopt(std::shared_ptr<const metadata::Image> image);
  bool knows_topic(const TopicId& id) const { return image_->topic(id) != nullptr; }
  bool is_tiered(const TopicId& id) const;
  Offset image_offset() const { return image_->offset; }
  /// The topic has had its present settings since this offset of the cluster metadata, or longer.
  Offset configured_at(const TopicId& id) const;

  /// With the events that were committed before the call, as far as their leader knows, and with
  /// all of this broker's own.
  runtime::Task<Result<SharedCatalog>> current(tiering::PartitionKey key);
  /// The same, but a catalog that is loaded is returned as it is.
  runtime::Task<Result<SharedCatalog>> loaded(tiering::PartitionKey key);
  /// With all events that were committed before the call, also directly after a change of their
  /// leader. For decisions that rest on the absence of an event.
  runtime::Task<Result<SharedCatalog>> complete(tiering::PartitionKey key);
  /// The complete catalogs of all topics in one partition of the metadata. They are not kept.
  runtime::Task<Result<std::vector<SharedCatalog>>> replay(TopicId topic, PartitionIndex index);
  /// REQUIRES: the events are of one partition. After an error they may still be committed.
  runtime::Task<Result<>> append(std::vector<tiering::SegmentEvent> events);

  /// The catalog of a partition that is loaded, to note which segments work; else null.
  tiering::Catalog* editable(const tiering::PartitionKey& key);

  /// The partitions of deleted topics that this broker must clean up. Also frees unused catalogs.
  runtime::Task<std::map<tiering::PartitionKey, SharedCatalog>> orphans();

 private:
  struct Entry {
    std::shared_ptr<tiering::Catalog> catalog = std::make_shared<tiering::Catalog>();
    Offset applied{0};  // the next record that it takes
    bool is_loaded = false;
    /// Evidence that the topic was created before an image, or before a time.
    Offset present_at = no_offset;
    std::int64_t first_event_ms = INT64_MAX;
    bool is_reported = false;  // as one of a topic that is absent without a deletion
  };
  /// A deletion of a topic that this process has seen.
  struct Deletion {
    Instant time;
    /// Kafka deletes objects at a partition's leader, and not at the leader of its metadata.
    std::set<PartitionIndex> led = {};
  };
  struct Feed {
    TopicId topic;
    PartitionIndex index;
    Offset position{0};
    Offset known_end{0};  // the events below it are committed
    bool keeps_all = false;
    std::map<tiering::PartitionKey, Entry> entries = {};
    std::set<tiering::PartitionKey> skipped = {}, requested = {};
    std::uint64_t rounds = 0;  // that have begun
    Result<> outcome = {};     // of the last one
    runtime::Turn turn = {};
  };

  runtime::Task<Result<std::shared_ptr<Feed>>> feed_for(tiering::PartitionKey key);
  std::shared_ptr<Feed> feed_at(const metadata::Topic& topic, PartitionIndex index);
  runtime::Task<Result<>> confirm_end(Feed& feed);
  runtime::Task<Result<>> synchronize(Feed& feed);
  void admit(Feed& feed);
  runtime::Task<Result<>> catch_up(Feed& feed);
  runtime::Task<Result<Offset>> read_some(Feed& feed);
  void apply(Feed& feed, const record::RecordView& record);
  bool leads(const Feed& feed) const;
  bool keeps(const Feed& feed, const tiering::PartitionKey& key) const;
  bool cleans_for_kafka(const Feed& feed, const tiering::PartitionKey& key) const;
  bool is_orphan(const tiering::PartitionKey& key, Entry& entry) const;
  void drop_unused(Feed& feed);

  runtime::Clock& clock_;
  MetadataTopic& topic_;
  BrokerId self_;
  std::shared_ptr<const metadata::Image> image_ = std::make_shared<const metadata::Image>();
  std::map<PartitionIndex, std::shared_ptr<Feed>> feeds_;
  std::map<TopicId, Deletion> deletions_;    // of the last day
  std::map<TopicId, Offset> configured_at_;  // of topics that have changed since first_offset_
  Offset first_offset_ = no_offset;
  Instant next_creation_{};
};

}  // namespace cairn::remote
