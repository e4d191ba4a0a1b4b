// SPDX-License-Identifier: Apache-2.0
#include "disk_monitor.hpp"

#include <algorithm>
#include <utility>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/storage/environment.hpp>

namespace cairn::server {

using log::DiskState;
using runtime::Task;

namespace {

constexpr Duration busy_tick = std::chrono::milliseconds(250);
constexpr Duration idle_tick = std::chrono::seconds(1);
/// A tick that is later than this means that the process did not run.
constexpr Duration overdue_tick = std::chrono::milliseconds(500);
constexpr Duration busy_space_interval = std::chrono::seconds(1);
constexpr Duration idle_space_interval = std::chrono::seconds(5);
constexpr std::size_t probe_size = 4096;

std::string probe_path(const DiskMonitor::Directory& directory) {
  return directory.activity.path() + "/.cairn-probe.tmp";
}

std::int64_t whole_milliseconds(Duration time) { return time / std::chrono::milliseconds(1); }

/// A node whose metadata log is stalled cannot follow the metadata, so none of its replicas is
/// usable. While that stall only waits for its hold to end, a directory's own fault matters more.
log::DiskCondition with_metadata_disk(log::DiskCondition own, log::DiskCondition metadata_disk) {
  if (metadata_disk.state != DiskState::stalled) return own;
  if (own.state != DiskState::healthy && metadata_disk.latency < log::suspect_latency) return own;
  return metadata_disk;
}

bool has_slow_peer(const metadata::Image& image, BrokerId self) {
  for (const auto& [id, broker] : image.brokers) {
    if (id == self || !broker.active()) continue;
    for (const auto& [directory, condition] : metadata::disk_conditions(broker)) {
      if (condition.latency >= log::slow_flush_floor) return true;
    }
  }
  return false;
}

std::string_view consequence_for(const DiskMonitor::Directory& directory) {
  return directory.holds_partitions ? "leadership and ISR membership move to replicas on healthy "
                                      "disks, where there are any"
                                    : "it holds no partitions";
}

void log_shortage(const DiskMonitor::Directory& directory, const log::DiskSpace& space) {
  const std::string& path = directory.activity.path();
  if (!space.lacks_inodes()) {
    logging::warn("log directory {} is out of space: free={} bytes; {}", path, space.free,
                  consequence_for(directory));
    return;
  }
  logging::warn(
      "log directory {} is out of inodes, so no file can be created: free={} bytes; delete files "
      "or topics, or enlarge the file system; {}",
      path, space.free, consequence_for(directory));
}

/// A hung disk completes no flush. Readers take less than suspect_latency for the end of the hang.
Duration reported_latency(const log::DiskHealth& health) {
  if (!health.is_hung()) return health.flush_latency();
  return std::max<Duration>(health.pending_age(), log::suspect_latency);
}

}  // namespace

DiskMonitor::DiskMonitor(runtime::Shard& shard, runtime::Disk& disk, Options options)
    : shard_(shard), disk_(disk), options_(std::move(options)), tasks_(shard.context()) {
  for (const Directory& directory : options_.directories) watched_.emplace_back(directory);
}

void DiskMonitor::start() {
  for (Watched& watched : watched_) {
    watched.since = shard_.clock().wall();
    if (watched.directory.online) tasks_.spawn(remove_stale_probe(watched), watched.probing);
  }
  tasks_.spawn(run());
}

void DiskMonitor::set_online(const std::vector<DirectoryId>& online) {
  for (Watched& watched : watched_) {
    Directory& directory = watched.directory;
    if (directory.holds_partitions && std::ranges::find(online, directory.id) == online.end()) {
      directory.online = false;
    }
  }
}

std::vector<log::DiskStatus> DiskMonitor::statuses() const {
  std::vector<log::DiskStatus> all;
  all.reserve(watched_.size());
  for (const Watched& watched : watched_) {
    const Directory& directory = watched.directory;
    const log::DiskSpace space = watched.space.value_or(log::DiskSpace{});
    all.push_back({.path = directory.activity.path(),
                   .id = directory.id,
                   .holds_partitions = directory.holds_partitions,
                   .state = directory.online ? watched.health.state() : DiskState::failed,
                   .since = watched.since,
                   .flush_latency = reported_latency(watched.health),
                   .free_bytes = space.free,
                   .total_bytes = space.total,
                   .time_left = watched.health.time_left(),
                   .lacks_inodes = space.lacks_inodes()});
  }
  return all;
}

Task<> DiskMonitor::run() {
  Instant due = shard_.clock().now();
  while (!tasks_.stopping()) {
    const bool busy = tick(due);
    due = shard_.clock().now() + (busy ? busy_tick : idle_tick);
    co_await shard_.clock().sleep_until(due);
  }
}

/// Returns whether the next tick should follow soon.
bool DiskMonitor::tick(Instant due) {
  const Instant now = shard_.clock().now();
  const std::shared_ptr<const metadata::Image> image = cluster_ ? cluster_->image() : nullptr;
  if (image) peer_latency_ = metadata::peer_latency(*image, options_.node_id);
  const log::DiskSample common{.now = now,
                               .after_pause = now - due > overdue_tick,
                               .peer_latency = peer_latency_,
                               .has_slow_peer = image && has_slow_peer(*image, options_.node_id)};
  bool busy = false;
  for (Watched& watched : watched_) {
    busy = observe(watched, common) || busy;
    follow_departures(watched, image);
  }
  avoid_unhealthy();
  if (!cluster_) return busy;
  report();
  follow_withdrawal();
  return busy || withdrawn_;
}

/// Returns whether the directory is in use or has a fault that may end.
bool DiskMonitor::observe(Watched& watched, log::DiskSample sample) {
  const runtime::DiskActivity::Reading reading =
      watched.directory.activity.take_reading(sample.now);
  sample.online = watched.directory.online;
  sample.oldest_pending = reading.oldest_pending;
  sample.unflushed_bytes = reading.unflushed_bytes;
  sample.space = watched.space;
  sample.has_slow_peer = sample.has_slow_peer && watched.directory.holds_partitions;
  sample.probe = std::exchange(watched.probed, std::nullopt);
  sample.flushes = reading.flushes;
  sample.ran_out_of_space = reading.ran_out_of_space;
  const DiskState before = watched.health.state();
  watched.health.observe(sample);
  watched.directory.activity.set_usual_flush_time(watched.health.flush_latency());
  if (watched.health.state() != before) {
    watched.since = shard_.clock().wall();
    log_change(watched, before);
    watched.has_unlogged_shortage = watched.health.state() == DiskState::full;
  }
  if (!sample.online) {
    watched.space.reset();
    return false;
  }
  const bool busy = reading.oldest_pending || reading.written_bytes > 0 ||
                    reading.flushes.count() > 0 ||
                    watched.health.condition() != log::DiskCondition{};
  const Duration interval = busy ? busy_space_interval : idle_space_interval;
  const bool space_is_due = !watched.measured_at || sample.now - *watched.measured_at >= interval;
  if ((space_is_due || watched.has_unlogged_shortage) && !watched.measuring.running()) {
    watched.measured_at = sample.now;
    tasks_.spawn(measure_space(watched), watched.measuring);
  }
  if (watched.health.needs_probe() && !watched.probing.running()) {
    tasks_.spawn(probe(watched), watched.probing);
  }
  return busy || watched.probing.running();
}

void DiskMonitor::log_change(const Watched& watched, DiskState before) const {
  const std::string& path = watched.directory.activity.path();
  const std::string_view consequence = consequence_for(watched.directory);
  switch (watched.health.state()) {
    case DiskState::healthy:
      return logging::info("log directory {} is healthy again (it was {})", path,
                           to_string(before));
    case DiskState::slow:
      return logging::warn(
          "log directory {} is slow: a flush takes {} ms, and other brokers report {} ms; {}", path,
          whole_milliseconds(watched.health.flush_latency()),
          whole_milliseconds(peer_latency_.value_or(std::chrono::milliseconds(0))), consequence);
    case DiskState::stalled:
      return logging::warn(
          "log directory {} is stalled: an operation has been pending for {} ms; {}", path,
          whole_milliseconds(watched.health.pending_age()), consequence);
    case DiskState::full:
      return;  // measure_space() logs it, once it knows what the disk lacks
    case DiskState::failed:
      return;  // storage::DirectoryHealth has logged the error
  }
}

Task<> DiskMonitor::measure_space(Watched& watched) {
  if (tasks_.stopping()) co_return;
  const bool logs_shortage = std::exchange(watched.has_unlogged_shortage, false);
  const Result<runtime::Space> space = co_await disk_.free_space(watched.directory.activity.path());
  if (space && space->total == runtime::unknown_space) {
    watched.space.reset();
  } else if (space) {
    watched.space = {.free = space->free,
                     .total = space->total,
                     .reserved = storage::reserved_space({}, space->total),
                     .free_inodes = space->free_inodes};
  }
  if (logs_shortage) log_shortage(watched.directory, watched.space.value_or(log::DiskSpace{}));
}

/// A failure is ignored, because the logs notice errors themselves.
Task<> DiskMonitor::probe(Watched& watched) {
  if (tasks_.stopping()) co_return;
  const std::string path = probe_path(watched.directory);
  const Instant began = shard_.clock().now();
  const Result<> written =
      co_await runtime::write_file(disk_, path, Bytes(probe_size), runtime::Durability::synced);
  if (written) watched.probed = {.began = began, .ended = shard_.clock().now()};
  (void)co_await disk_.remove(path);
}

/// A process that was killed during a probe has left the file behind.
Task<> DiskMonitor::remove_stale_probe(Watched& watched) {
  const std::string path = probe_path(watched.directory);
  const Result<runtime::FileStatus> status = co_await disk_.stat(path);
  if (status && status->exists) (void)co_await disk_.remove(path);
}

void DiskMonitor::report() {
  log::DiskCondition metadata_disk;
  for (const Watched& watched : watched_) {
    if (watched.directory.holds_metadata) metadata_disk = watched.health.condition();
  }
  metadata::DiskConditions conditions;
  for (const Watched& watched : watched_) {
    if (!watched.directory.holds_partitions || !watched.directory.online) continue;
    const log::DiskCondition condition =
        with_metadata_disk(watched.health.condition(), metadata_disk);
    if (condition != log::DiskCondition{}) conditions.emplace(watched.directory.id, condition);
  }
  required(cluster_).report_disk_conditions(std::move(conditions), metadata_disk);
}

void DiskMonitor::avoid_unhealthy() {
  std::vector<DirectoryId> unhealthy;
  for (const Watched& watched : watched_) {
    const Directory& directory = watched.directory;
    if (directory.holds_partitions && directory.online &&
        watched.health.state() != DiskState::healthy) {
      unhealthy.push_back(directory.id);
    }
  }
  if (unhealthy == avoided_) return;
  avoided_ = std::move(unhealthy);
  if (options_.avoid) options_.avoid(avoided_);
}

/// Clients wait 30 to 60 s for a broker that does not respond, but leave a closed connection at
/// once.
void DiskMonitor::follow_withdrawal() {
  const bool withdrawn = required(cluster_).is_withdrawn() && !MUTANT("D10");
  if (withdrawn && !withdrawn_) {
    logging::warn(
        "closing all client connections, and new ones: a disk is stalled or full, and this broker "
        "cannot apply the leadership changes");
    for (const auto& listener : options_.clients) listener->suspend();
  } else if (!withdrawn && withdrawn_) {
    logging::info("accepting client connections again");
    for (const auto& listener : options_.clients) listener->resume();
  }
  withdrawn_ = withdrawn;
  if (!withdrawn_) return;
  // On every tick, because a blocked shard leaves new connections in the backlog.
  for (const auto& listener : options_.clients) listener->close_connections();
}

/// A request that waits for the disk blocks its connection, even after its partition has moved.
void DiskMonitor::follow_departures(Watched& watched,
                                    const std::shared_ptr<const metadata::Image>& image) {
  if (!image || !watched.directory.holds_partitions || !watched.health.is_hung()) {
    watched.departures.reset();
    return;
  }
  if (!watched.departures) watched.departures = Departures{.seen = image};
  Departures& departures = *watched.departures;
  if (departures.released) return;
  const bool more =
      image != departures.seen && has_lost_leadership(watched, *departures.seen, *image);
  departures.seen = image;
  departures.any = departures.any || more;
  // Many partitions move in several steps, and a client that reconnects early would be stuck again.
  if (more || !departures.any) return;
  departures = {.seen = nullptr, .released = true};
  logging::warn(
      "closing all client connections once: leadership has left the stalled log directory {}, and "
      "requests may still be waiting for it",
      watched.directory.activity.path());
  for (const auto& listener : options_.clients) listener->close_connections();
}

bool DiskMonitor::has_lost_leadership(const Watched& watched, const metadata::Image& before,
                                      const metadata::Image& after) const {
  const BrokerId self = options_.node_id;
  // A replica whose directory is not recorded yet may be in this one.
  const auto is_elsewhere = [&](const DirectoryId& id) {
    return std::ranges::any_of(watched_, [&](const Watched& other) {
      return &other != &watched && other.directory.holds_partitions && other.directory.online &&
             other.directory.id == id;
    });
  };
  const metadata::Changes changes = metadata::difference(&before, after);
  for (const metadata::TopicChange& change : changes.topics) {
    if (!change.before || !change.after) continue;
    for (const auto& [index, old] : change.before->partitions) {
      if (old.leader != self || is_elsewhere(old.directory_of(self))) continue;
      const metadata::Partition* now = change.after->partition(index);
      if (now != nullptr && now->leader != self && now->leader != no_broker) return true;
    }
  }
  return false;
}

}  // namespace cairn::server
