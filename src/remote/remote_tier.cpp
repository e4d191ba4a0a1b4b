// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/log.hpp>
#include <cairn/base/required.hpp>
#include <cairn/config/foreign_periods.hpp>
#include <cairn/remote/remote_tier.hpp>
#include <cairn/tiering/restoration.hpp>

#include "remote_deleter.hpp"
#include "remote_reader.hpp"

namespace cairn::remote {
namespace {

/// Of cairn.remote.storage.cache.bytes, for records that wait for their readers.
constexpr std::size_t waiting_share = 4;

void add_leader_figures(const tiering::Catalog& catalog, const InventoryQuery& query,
                        Inventory& inventory) {
  const tiering::ReplicaView& replica = query.replica;
  inventory.usage = tiering::remote_usage(catalog, replica);
  inventory.log_start = tiering::next_log_start(catalog, replica, query.local_segments,
                                                required(query.retention), query.retention_time_ms);
  inventory.unlisted = tiering::unlisted_records(catalog, replica);
  const std::vector<tiering::RemoteSegment> obsolete = tiering::obsolete_segments(catalog, replica);
  inventory.obsolete.segments = std::ssize(obsolete);
  for (const tiering::RemoteSegment& one : obsolete) inventory.obsolete.bytes += one.size;
}

/// A read that fails makes the catalog prefer another upload of the same records, if there is one.
template <class Read>
auto with_other_copies(Read read) -> decltype(read()) {
  for (int attempts_left = 3;;) {
    auto result = co_await read();
    if (result || result.error().cause != Cause::log_changed || --attempts_left == 0)
      co_return result;
  }
}

}  // namespace

struct RemoteTier::Parts {
  Parts(const RemoteSeams& seams, const config::RemoteStorageConfig& config,
        const LocalBroker& self, MetadataTopic& topic, StatusListener listener)
      : shard(seams.shard),
        tasks(shard.context()),
        store(open_store(config, seams)),
        monitor(seams, *store, config, self, std::move(listener)),
        feeds(shard.clock(), topic, self.id),
        cache(shard, *store, monitor, tasks,
              config.memory_bytes - config.memory_bytes / waiting_share),
        reader(shard.clock(), feeds, cache, tasks, config.prefix),
        writer(shard, *store, monitor, feeds, cache, config.prefix, self.id),
        audit(shard.context(), *store, monitor, feeds, writer, config.prefix),
        deleter(shard.clock(), monitor, feeds, audit, writer),
        waiting(config.memory_bytes / waiting_share),
        uploads(shard, 1) {}

  runtime::Task<> free_memory() {
    while (co_await shard.clock().sleep_for(std::chrono::seconds(30))) {
      cache.evict_idle();
      reader.forget_idle_readers();
    }
  }

  runtime::Shard& shard;
  runtime::TaskGroup tasks;
  std::unique_ptr<ObjectStore> store;
  StoreMonitor monitor;
  MetadataFeeds feeds;
  DownloadCache cache;
  RemoteReader reader;
  RemoteWriter writer;
  StoreAudit audit;
  RemoteDeleter deleter;
  Budget waiting;
  runtime::Permits uploads;
  std::int64_t claim = 0;
  std::string foreign_periods;
  bool has_started = false;
};

RemoteTier::RemoteTier(const RemoteSeams& seams, const config::RemoteStorageConfig& config,
                       LocalBroker self, MetadataTopic& topic, StatusListener listener)
    : parts_(std::make_unique<Parts>(seams, config, self, topic, std::move(listener))) {}

RemoteTier::~RemoteTier() = default;

runtime::Shard& RemoteTier::shard() const { return parts_->shard; }

runtime::Permits& RemoteTier::uploads() { return parts_->uploads; }

void RemoteTier::adopt(std::shared_ptr<const metadata::Image> image,
                       const config::RemoteLimits& limits, const std::string& cluster_id) {
  Parts& parts = *parts_;
  parts.claim = limits.claim;
  const auto defaults = image->overrides(metadata::ResourceType::broker, "");
  const auto periods = defaults->find(config::foreign_periods_key);
  parts.foreign_periods = periods == defaults->end() ? "" : periods->second;
  parts.monitor.adopt(*image, cluster_id, limits.claim);
  parts.feeds.adopt(std::move(image));
  parts.reader.set_rate({.per_second = static_cast<double>(limits.fetch_bytes_per_second)});
  parts.writer.set_rate({.per_second = static_cast<double>(limits.copy_bytes_per_second)});
  parts.uploads.set_limit(limits.concurrent_copies);
  if (std::exchange(parts.has_started, true)) return;
  parts.tasks.spawn(parts.monitor.run(limits.task_interval));
  parts.tasks.spawn(parts.free_memory());
  parts.tasks.spawn(parts.deleter.delete_orphans(limits.task_interval));
}

runtime::Task<> RemoteTier::stop() {
  parts_->has_started = true;
  parts_->tasks.cancel();
  co_await parts_->tasks.join();
}

runtime::Task<bool> RemoteTier::reserve(std::size_t bytes) { return parts_->waiting.take(bytes); }

void RemoteTier::release(std::size_t bytes) { parts_->waiting.give_back(bytes); }

runtime::Task<Result<RemoteBatches>> RemoteTier::read(RemoteRead request) {
  return with_other_copies(
      [this, request = std::move(request)] { return parts_->reader.read(request); });
}

runtime::Task<Result<std::optional<RemoteRecord>>> RemoteTier::find_time(
    tiering::ReplicaView replica, std::int64_t timestamp) {
  return with_other_copies([this, replica = std::move(replica), timestamp] {
    return parts_->reader.find_time(replica, timestamp);
  });
}

runtime::Task<Result<RestartPoint>> RemoteTier::restart_point(tiering::PartitionKey partition,
                                                              Offset last, Epoch epoch) {
  return with_other_copies(
      [=, this] { return parts_->reader.restart_point(partition, last, epoch); });
}

runtime::Task<Result<RemoteRemainder>> RemoteTier::remainder(tiering::PartitionKey partition) {
  return parts_->reader.remainder(partition);
}

runtime::Task<Result<>> RemoteTier::check_store() { return parts_->monitor.check_working(); }

runtime::Task<Result<Inventory>> RemoteTier::inventory(InventoryQuery query) {
  const tiering::ReplicaView& replica = query.replica;
  CO_TRY(const SharedCatalog catalog, co_await parts_->feeds.current(replica.partition));
  Inventory inventory{.ownership = parts_->monitor.owner().ownership(),
                      .store_generation = parts_->monitor.owner().store_generation(),
                      .known_segments = std::ssize(catalog->segments())};
  const Offset covered = catalog->covered_end(replica.local_start, replica);
  if (covered > replica.local_start ||
      catalog->first_readable(replica.log_start, replica) != no_offset)
    inventory.uploaded_end = covered;
  if (query.retention) add_leader_figures(*catalog, query, inventory);
  co_return inventory;
}

runtime::Task<Result<Verification>> RemoteTier::verify(tiering::CopyQuery query) {
  return parts_->audit.verify(std::move(query));
}

runtime::Task<Result<>> RemoteTier::upload(Upload upload) {
  return parts_->writer.upload(std::move(upload));
}

runtime::Task<Result<std::size_t>> RemoteTier::delete_segments(tiering::ReplicaView replica,
                                                               tiering::Tiering tiering) {
  return parts_->deleter.delete_segments(std::move(replica), tiering);
}

runtime::Task<Result<std::size_t>> RemoteTier::rebuild(tiering::ReplicaView replica,
                                                       std::string topic) {
  // The store also holds the owner's later segments, which have other records at the same offsets.
  CO_TRY(co_await parts_->monitor.check_owner());
  const std::int64_t claim = parts_->claim;
  const auto which = claim > 0 ? StoreAudit::Manifests::all : StoreAudit::Manifests::unlisted;
  CO_TRY(auto stored, co_await parts_->audit.stored_segments(replica.partition, topic, which));
  // After a claim, an unread manifest may be the one which shows that others are abandoned.
  if (claim > 0 && !stored.access) co_return std::unexpected(stored.access.error());
  std::vector<tiering::SegmentEvent> found = std::move(stored.events);
  CO_TRY(const SharedCatalog catalog, co_await parts_->feeds.current(replica.partition));
  std::erase_if(found, [this](const tiering::SegmentEvent& one) {
    return config::is_in_foreign_period(parts_->foreign_periods, one.timestamp);
  });
  found = tiering::segments_to_restore(std::move(found), *catalog, replica, claim);
  // The events name this shard's image as one that has the topic.
  if (!parts_->feeds.knows_topic(replica.partition.topic))
    co_return fail(ErrorCode::not_leader_or_follower, "the topic is not in the metadata");
  for (tiering::SegmentEvent& one : found) one.log_start = replica.log_start;
  const std::size_t count = found.size();
  CO_TRY(co_await parts_->writer.list_again(std::move(found)));
  CO_TRY(stored.access);
  co_return count;
}

}  // namespace cairn::remote
