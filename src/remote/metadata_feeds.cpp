// SPDX-License-Identifier: Apache-2.0
#include "metadata_feeds.hpp"

#include <cairn/base/assert.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/metadata/implementation.hpp>
#include <cairn/metadata/tiering.hpp>
#include <cairn/record/builder.hpp>
#include <cairn/tiering/policy.hpp>

namespace cairn::remote {
namespace {

/// SegmentEvent::decided_at and log_start. The image of an event that starts an upload has the
/// event's topic.
constexpr std::string_view image_header = "cairn.metadata.offset";
constexpr std::string_view log_start_header = "cairn.log.start";
/// How long a call is repeated without progress, and how often.
constexpr Duration metadata_timeout = std::chrono::seconds(10);
constexpr Duration metadata_retry_pause = std::chrono::milliseconds(100);

std::unexpected<Error> metadata_unavailable(std::string_view why) {
  return fail(ErrorCode::replica_not_available, "the remote log metadata is unavailable",
              fmt::format("the topic {} is unavailable: {}", config::remote_metadata_topic, why));
}

Offset offset_in_header(const record::RecordView& record, std::string_view key) {
  for (const record::Header header : record.headers) {
    if (header.key == key && header.value)
      return Offset(text::number<std::int64_t>(as_text(*header.value)).value_or(-1));
  }
  return no_offset;
}

}  // namespace

void MetadataFeeds::adopt(std::shared_ptr<const metadata::Image> image) {
  const std::shared_ptr<const metadata::Image> before = std::exchange(image_, std::move(image));
  if (first_offset_ == no_offset) {
    first_offset_ = image_->offset;
    return;
  }
  const metadata::Changes changes = metadata::difference(before.get(), *image_);
  for (const metadata::TopicChange& change : changes.topics) {
    if (change.after != nullptr) {
      if (change.config_changed && is_tiered(change.after->id))
        configured_at_[change.after->id] = image_->offset;
      continue;
    }
    configured_at_.erase(change.before->id);
    if (!tiering::proves_deletion(before->offset, image_->offset)) continue;
    const auto settings = before->overrides(metadata::ResourceType::topic, change.before->name);
    if (!settings->contains("remote.storage.enable") &&
        !settings->contains("remote.log.delete.on.disable"))
      continue;
    Deletion& deletion = deletions_[change.before->id] = Deletion{clock_.now()};
    for (std::int32_t i = 0; i < change.before->partition_count(); ++i) {
      const metadata::Partition* state = change.before->partition(PartitionIndex(i));
      if (state != nullptr && state->leader == self_) deletion.led.emplace(i);
    }
  }
}

Offset MetadataFeeds::configured_at(const TopicId& id) const {
  const auto found = configured_at_.find(id);
  return found == configured_at_.end() ? first_offset_ : found->second;
}

bool MetadataFeeds::is_tiered(const TopicId& id) const {
  const metadata::Topic* topic = image_->topic(id);
  return topic != nullptr && metadata::is_tiered(*image_, topic->name);
}

tiering::Catalog* MetadataFeeds::editable(const tiering::PartitionKey& key) {
  const metadata::Topic* topic = image_->topic(config::remote_metadata_topic);
  if (topic == nullptr || topic->partition_count() == 0) return nullptr;
  auto& entries =
      feed_at(*topic, tiering::metadata_partition(key, topic->partition_count()))->entries;
  const auto found = entries.find(key);
  return found == entries.end() ? nullptr : found->second.catalog.get();
}

runtime::Task<Result<SharedCatalog>> MetadataFeeds::current(tiering::PartitionKey key) {
  CO_TRY(const std::shared_ptr<Feed> feed, co_await feed_for(key));
  for (;;) {
    feed->requested.insert(key);
    CO_TRY(co_await synchronize(*feed));
    const auto found = feed->entries.find(key);
    if (found != feed->entries.end() && found->second.is_loaded) co_return found->second.catalog;
  }
}

runtime::Task<Result<SharedCatalog>> MetadataFeeds::loaded(tiering::PartitionKey key) {
  CO_TRY(const std::shared_ptr<Feed> feed, co_await feed_for(key));
  const auto found = feed->entries.find(key);
  if (found != feed->entries.end() && found->second.is_loaded) co_return found->second.catalog;
  co_return co_await current(key);
}

runtime::Task<Result<SharedCatalog>> MetadataFeeds::complete(tiering::PartitionKey key) {
  CO_TRY(const std::shared_ptr<Feed> feed, co_await feed_for(key));
  CO_TRY(co_await confirm_end(*feed));
  co_return co_await current(key);
}

runtime::Task<Result<std::vector<SharedCatalog>>> MetadataFeeds::replay(TopicId topic,
                                                                        PartitionIndex index) {
  Feed feed{.topic = topic, .index = index, .keeps_all = true};
  CO_TRY(co_await confirm_end(feed));
  CO_TRY(co_await catch_up(feed));
  std::vector<SharedCatalog> catalogs;
  for (const auto& [key, entry] : feed.entries) catalogs.push_back(entry.catalog);
  co_return catalogs;
}

runtime::Task<Result<>> MetadataFeeds::append(std::vector<tiering::SegmentEvent> events) {
  ASSERT(!events.empty() && events.front().partition == events.back().partition,
         "the events of one append are of one partition");
  CO_TRY(const std::shared_ptr<Feed> feed, co_await feed_for(events.front().partition));
  record::BatchBuilder batch;
  for (const tiering::SegmentEvent& event : events) {
    const Bytes value = tiering::encode_event(event);
    const std::string start = fmt::to_string(std::max(event.log_start, Offset(0)).value());
    const Offset decided_at = event.decided_at == no_offset ? image_->offset : event.decided_at;
    const std::string image = fmt::to_string(decided_at.value());
    const std::array headers{record::Header{log_start_header, as_bytes(start)},
                             record::Header{image_header, as_bytes(image)}};
    batch.append(event.timestamp, std::nullopt, value, headers);
  }
  for (const Instant deadline = clock_.now() + metadata_timeout;;) {
    const Result<Offset> base = co_await topic_.append(feed->topic, feed->index, batch.build());
    if (base) {
      feed->known_end = std::max(feed->known_end, *base + batch.record_count());
      co_return Result<>();
    }
    const bool may_pass = is_retriable(base.error().code) && clock_.now() < deadline;
    if (!may_pass) co_return metadata_unavailable(to_string(base.error().code));
    if (!co_await clock_.sleep_for(metadata_retry_pause))
      co_return metadata_unavailable("stopping");
  }
}

runtime::Task<std::map<tiering::PartitionKey, SharedCatalog>> MetadataFeeds::orphans() {
  std::map<tiering::PartitionKey, SharedCatalog> found;
  for (const auto& [index, feed] : feeds_) drop_unused(*feed);
  std::erase_if(deletions_, [now = clock_.now()](const auto& one) {
    return now - one.second.time > std::chrono::days(1);
  });
  const std::shared_ptr<const metadata::Image> image = image_;
  const metadata::Topic* topic = image->topic(config::remote_metadata_topic);
  for (std::int32_t i = 0; topic != nullptr && i < topic->partition_count(); ++i) {
    const std::shared_ptr<Feed> feed = feed_at(*topic, PartitionIndex(i));
    const auto is_assigned = [&](const auto& one) {
      return leads(*feed) || cleans_for_kafka(*feed, one.first);
    };
    if (!leads(*feed) && std::ranges::none_of(feed->entries, is_assigned)) continue;
    if (!co_await synchronize(*feed)) continue;
    for (auto& one : feed->entries) {
      if (is_assigned(one) && is_orphan(one.first, one.second))
        found[one.first] = one.second.catalog;
    }
  }
  co_return found;
}

runtime::Task<Result<std::shared_ptr<MetadataFeeds::Feed>>> MetadataFeeds::feed_for(
    tiering::PartitionKey key) {
  for (const Instant deadline = clock_.now() + metadata_timeout; clock_.now() < deadline;) {
    const metadata::Topic* topic = image_->topic(config::remote_metadata_topic);
    if (topic != nullptr && topic->partition_count() > 0)
      co_return feed_at(*topic, tiering::metadata_partition(key, topic->partition_count()));
    if (clock_.now() >= next_creation_) {
      next_creation_ = clock_.now() + std::chrono::seconds(3);
      co_await topic_.create();
    }
    if (!co_await clock_.sleep_for(metadata_retry_pause)) break;
  }
  co_return metadata_unavailable("it could not be created");
}

std::shared_ptr<MetadataFeeds::Feed> MetadataFeeds::feed_at(const metadata::Topic& topic,
                                                            PartitionIndex index) {
  std::shared_ptr<Feed>& feed = feeds_[index];
  if (feed == nullptr || feed->topic != topic.id) feed = std::make_shared<Feed>(topic.id, index);
  return feed;
}

runtime::Task<Result<>> MetadataFeeds::confirm_end(Feed& feed) {
  if (MUTANT("U30")) co_return Result<>();
  for (const Instant deadline = clock_.now() + metadata_timeout;;) {
    const Result<Offset> end = co_await topic_.committed_end(feed.index);
    if (end) {
      feed.known_end = std::max(feed.known_end, *end);
      co_return Result<>();
    }
    const bool may_pass = is_retriable(end.error().code) && clock_.now() < deadline;
    if (!may_pass) co_return metadata_unavailable(to_string(end.error().code));
    if (!co_await clock_.sleep_for(metadata_retry_pause))
      co_return metadata_unavailable("stopping");
  }
}

/// All callers that arrive during one round share the next.
runtime::Task<Result<>> MetadataFeeds::synchronize(Feed& feed) {
  const std::uint64_t rounds_before = feed.rounds;
  const auto turn = co_await feed.turn.begin();
  if (feed.rounds > rounds_before) co_return feed.outcome;
  ++feed.rounds;
  admit(feed);
  feed.outcome = co_await catch_up(feed);
  if (!feed.outcome) co_return feed.outcome;
  for (auto& [key, entry] : feed.entries) entry.is_loaded = true;
  co_return Result<>();
}

void MetadataFeeds::admit(Feed& feed) {
  std::set<tiering::PartitionKey> wanted = std::exchange(feed.requested, {});
  for (const tiering::PartitionKey& key : feed.skipped) {
    if (keeps(feed, key)) wanted.insert(key);
  }
  for (const tiering::PartitionKey& key : wanted) {
    feed.entries.try_emplace(key);
    if (feed.skipped.erase(key) > 0 && !MUTANT("U11")) feed.position = Offset(0);
  }
}

runtime::Task<Result<>> MetadataFeeds::catch_up(Feed& feed) {
  Instant deadline = clock_.now() + metadata_timeout;
  for (;;) {
    const Offset before = feed.position;
    const Result<Offset> end = co_await read_some(feed);
    if (end && feed.position >= std::max(*end, feed.known_end)) co_return Result<>();
    if (feed.position > before) {
      deadline = clock_.now() + metadata_timeout;
      continue;
    }
    const bool may_pass = clock_.now() < deadline && (end || is_retriable(end.error().code));
    if (may_pass) {
      if (co_await clock_.sleep_for(metadata_retry_pause)) continue;
    } else if (end) {
      feed.known_end = Offset(0);  // an unclean election may have discarded those events
    }
    co_return metadata_unavailable(end ? "its leader is behind" : to_string(end.error().code));
  }
}

/// Returns the high watermark.
runtime::Task<Result<Offset>> MetadataFeeds::read_some(Feed& feed) {
  const Result<MetadataSlice> slice = co_await topic_.read(feed.topic, feed.index, feed.position);
  if (code_of(slice) == ErrorCode::offset_out_of_range) {
    CO_TRY(const Offset start, co_await topic_.log_start(feed.index));
    if (start <= feed.position) {  // the partition has lost records
      for (auto& [key, entry] : feed.entries) entry = Entry();
    }
    feed.position = start;
    co_return fail(ErrorCode::offset_not_available);
  }
  if (!slice) co_return std::unexpected(slice.error());
  record::BatchIterator batches(slice->records.view(), record::BatchIterator::Check::crc);
  while (const auto batch = batches.next()) {
    if (!batch->is_control()) {
      CO_TRY(record::for_each_record(*batch, {}, [&](const auto& one) { apply(feed, one); }));
    }
    feed.position = std::max(feed.position, batch->next_offset());
  }
  if (batches.position() == 0) {
    CO_TRY(batches.status());
  }
  co_return slice->high_watermark;
}

void MetadataFeeds::apply(Feed& feed, const record::RecordView& record) {
  if (!record.value) return;
  auto decoded = tiering::decode_event(*record.value);
  if (!decoded) {
    logging::warn("ignoring a record: partition={}-{} offset={}: {}", config::remote_metadata_topic,
                  feed.index, record.offset, decoded.error().message());
  }
  if (!decoded || !*decoded) return;
  auto& event = required(*decoded);
  const tiering::PartitionKey& key = event.partition;
  if (!feed.entries.contains(key) && (feed.skipped.contains(key) || !keeps(feed, key))) {
    feed.skipped.insert(key);
    return;
  }
  Entry& entry = feed.entries[key];
  if (record.offset < entry.applied) return;
  entry.applied = record.offset + 1;
  event.log_start = offset_in_header(record, log_start_header);
  const Offset image = event.decided_at = offset_in_header(record, image_header);
  entry.catalog->apply(event);
  entry.first_event_ms = std::min(entry.first_event_ms, event.timestamp);
  if (event.is_update) return;
  // An event may be written just after its topic's deletion, so only a rescue replaces the first.
  if (image != no_offset && !tiering::proves_deletion(entry.present_at, image))
    entry.present_at = image;
  if (entry.present_at == no_offset) entry.present_at = image;
}

bool MetadataFeeds::leads(const Feed& feed) const {
  const metadata::Partition* state = image_->partition(feed.topic, feed.index);
  return state != nullptr && state->leader == self_;
}

bool MetadataFeeds::keeps(const Feed& feed, const tiering::PartitionKey& key) const {
  if (feed.keeps_all) return true;
  if (!knows_topic(key.topic)) return leads(feed) || cleans_for_kafka(feed, key);
  const metadata::Partition* state = image_->partition(key.topic, key.partition);
  return state != nullptr && state->has_replica(self_);
}

bool MetadataFeeds::cleans_for_kafka(const Feed& feed, const tiering::PartitionKey& key) const {
  const auto deletion = deletions_.find(key.topic);
  if (deletion == deletions_.end() || !deletion->second.led.contains(key.partition)) return false;
  const metadata::Partition* state = image_->partition(feed.topic, feed.index);
  const metadata::Broker* leader = state == nullptr ? nullptr : image_->broker(state->leader);
  return leader == nullptr ||
         metadata::implementation_of(leader->features) != metadata::Implementation::cairn;
}

/// This broker's image may lack a topic because the image is older than the topic, or because a
/// rescue has lost it. Kafka's events do not name an image, so they count once they are older than
/// any delay of the metadata.
bool MetadataFeeds::is_orphan(const tiering::PartitionKey& key, Entry& entry) const {
  constexpr std::chrono::minutes longest_delay(15);
  if (knows_topic(key.topic) || entry.catalog->segments().empty()) return false;
  if (deletions_.contains(key.topic) || MUTANT("U12")) return true;
  const bool is_old = entry.present_at == no_offset
                          ? entry.first_event_ms < to_timestamp(clock_.wall() - longest_delay)
                          : entry.present_at <= image_->offset;
  if (!is_old) return false;
  if (tiering::proves_deletion(entry.present_at, image_->offset)) return true;
  if (!std::exchange(entry.is_reported, true)) {
    logging::warn(
        "keeping the remote segments of a topic that the rescued metadata lacks: partition={}-{} "
        "topic_id={}; delete its folder from the store only if no copy of the cluster needs them",
        entry.catalog->topic(), key.partition, key.topic);
  }
  return false;
}

void MetadataFeeds::drop_unused(Feed& feed) {
  if (feed.turn.is_taken()) return;
  std::erase_if(feed.entries, [&](const auto& one) {
    const auto& [key, entry] = one;
    const bool is_gone = entry.is_loaded && feed.outcome && entry.catalog->segments().empty() &&
                         !knows_topic(key.topic);
    if (!is_gone && keeps(feed, key)) return false;
    if (!is_gone) feed.skipped.insert(key);
    return true;
  });
}

}  // namespace cairn::remote
