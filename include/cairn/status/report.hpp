// SPDX-License-Identifier: Apache-2.0
// What a broker reports about itself beyond Kafka's APIs, as DescribeConfigs entries (ADR 0014).
// Each item is one flat JSON object. Invariant: a reader ignores types and fields that it does not
// know, and keeps the default of a missing field, so nodes of different versions understand each
// other. Times are ms since 1970 by the broker's clock, or no_timestamp. Values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/history.hpp>
#include <cairn/base/offset_history.hpp>
#include <cairn/log/disk_state.hpp>
#include <cairn/status/cleanup.hpp>
#include <cairn/status/remote.hpp>

namespace cairn::status {

struct Node {
  std::string version = {};
  std::int64_t now = no_timestamp;
  std::int64_t started = no_timestamp;
  std::int64_t open_files = 0;
  std::int64_t max_files = 0;  // 0: unknown
  std::int64_t recovering_logs = 0;
  std::int64_t uncleanable_logs = 0;
  bool metadata_disk_full = false;
  std::int64_t connections = 0;
  std::int64_t max_connections = 0, max_connections_per_ip = 0;  // 0: unknown
  std::int64_t strays = 0;
  std::string first_stray = {};  // its directory
};

/// A directory that the broker keeps but does not serve. Each shard lists at most ten for each log
/// directory.
struct Stray {
  std::string path = {};
};

/// A log directory that rejects produce requests for lack of space.
struct FullDirectory {
  std::string path = {};
};

inline constexpr log::DiskState disk_states[] = {log::DiskState::healthy, log::DiskState::slow,
                                                 log::DiskState::stalled, log::DiskState::full,
                                                 log::DiskState::failed};

/// The disk under a directory. The metadata has only the broker, the ID, the state and the latency.
struct Directory {
  BrokerId broker = no_broker;
  std::string id = {}, path = {};
  log::DiskState state = log::DiskState::healthy;
  bool holds_partitions = true;  // false for a separate metadata.log.dir
  std::int64_t since = no_timestamp;
  double flush_ms = 0;
  std::int64_t free_bytes = 0, total_bytes = 0;  // a total of 0: unknown
  std::int64_t seconds_left = -1;                // until it is full; -1: it is not filling
  bool lacks_inodes = false;                     // although bytes are free

  /// It is not full yet, but will be within an hour.
  bool is_filling() const {
    return state != log::DiskState::full && seconds_left >= 0 && seconds_left < 3'600;
  }
};

/// A replica on this broker whose log is corrupt, incomplete, or newer than the metadata.
struct DamagedReplica {
  TopicPartition partition = {};
  Offset first_corrupt = no_offset;
  Offset loss = no_offset;  // the high watermark that was known when records were lost
  bool is_ahead_of_metadata = false;
  bool is_unopened = false;  // the broker is its leader, and cannot open its log
};

/// Replica fetches of this broker that have not succeeded since they began to fail.
struct FailingFetch {
  BrokerId leader = no_broker;
  TopicPartition partition = {};  // without a topic, whole requests fail
  std::int64_t failing_ms = 0;
  std::string error = {};
};

/// Why retention and compaction do not follow the broker's clock on one shard.
struct IgnoredStep {
  std::int64_t step_ms = 0;  // or the difference from other brokers, or the wait for them so far
  std::int64_t left_ms = 0;  // until the clock counts
  /// Empty for a forward step, or "backward". The clock may also be "ahead" of other brokers,
  /// "behind" them, or "unconfirmed" by any.
  std::string kind = {};

  bool is_step() const { return kind.empty() || kind == "backward"; }
};

/// A stored retention or compaction setting that cannot be parsed, and so deletes nothing.
struct InvalidSetting {
  std::string topic = {};       // empty for a setting of brokers
  BrokerId broker = no_broker;  // no_broker for a topic, or for the default of all brokers
  std::string key = {}, value = {};
};

/// A voter that has responded to this node with another cluster ID.
struct ForeignVoter {
  BrokerId id = no_broker;
};

struct Certificate {
  std::string subject = {};
  std::int64_t expires = no_timestamp;
  std::int64_t valid_from = no_timestamp;
};

/// The interval that ended at `time`. Rates are per second; a latency of 0 means no requests.
struct Traffic {
  std::int64_t time = no_timestamp;
  double bytes_in = 0, bytes_out = 0, records_in = 0;
  double produce_p50_ms = 0, produce_p99_ms = 0;
  double produce_wait_p99_ms = 0;  // of that, the wait for flushes and followers
  double flush_p99_ms = 0;
};

/// Totals since the broker started.
struct TopicTraffic {
  std::string topic = {};
  double bytes_in = 0, bytes_out = 0, records_in = 0;
};

struct Connection {
  std::string client_id = {}, software = {}, principal = {}, host = {}, listener = {};
  std::int64_t port = 0;
  std::int64_t opened = no_timestamp, last_request = no_timestamp;
  std::int64_t requests = 0, bytes_in = 0, bytes_out = 0, throttled_ms = 0;
  std::int64_t produces = 0, produce_bytes = 0, produce_us = 0;  // of its Produce requests
  bool has_worked = false;  // it sent more than ApiVersions and Metadata requests
};

/// One of the clients with the most connections to a shard.
struct ConnectionHolder {
  std::string client_id = {}, host = {};
  std::int64_t connections = 0;
};

/// The history of a partition's high watermark.
struct Arrivals {
  TopicPartition partition = {};
  OffsetHistory ends = {};
};

/// A replica on this broker.
struct Replica {
  TopicPartition partition = {};
  Offset log_end = no_offset;
  std::int64_t segments = 0;
  std::int64_t oldest_segment_timestamp = no_timestamp;  // the largest one in that segment
  bool is_throttled = false;
  bool knows_all_readers = true;  // false: newer ones may have displaced others
};

/// A broker that the metadata names as a possible leader of a partition that has none.
struct Candidate {
  TopicPartition partition = {};
  BrokerId broker = no_broker;
  bool lost_directory = false;  // the broker no longer has the directory of the replica
  bool needs_evidence = false;  // after a crash, it leads only once its log was compared (ADR 0015)
};

/// Hashes, so that a partition needs no memory for names.
struct ReaderId {
  std::uint32_t client = 0, host = 0;
  bool operator==(const ReaderId&) const = default;
};
/// `host` is an address, with or without the slash that group descriptions put before it.
ReaderId reader_id(std::string_view client_id, std::string_view host);

/// The latest fetch of a consumer.
struct Reader {
  TopicPartition partition = {};
  ReaderId id = {};
  std::int64_t time = no_timestamp;
  Offset offset = no_offset;
  std::int64_t first_time = no_timestamp;  // of its first fetch that the leader remembers
  Offset first_offset = no_offset;
};

/// When a committed offset last changed. Repeating the same offset is no change.
struct Progress {
  std::string group = {};
  TopicPartition partition = {};
  std::int64_t changed = no_timestamp;
  OffsetHistory commits = {};  // empty until the offset has changed
};

/// A member for which a rebalance waits.
struct AwaitedMember {
  enum class Step : std::uint8_t { join, sync, revocation };

  std::string group = {}, member = {}, client_id = {}, host = {};
  Step step = Step::join;
  std::int64_t since = no_timestamp;
  std::int64_t last_heartbeat = no_timestamp, session_ms = 0;  // only in a classic group
};

struct Report {
  std::vector<Node> nodes;  // at most one
  std::vector<Stray> strays;
  std::vector<FullDirectory> full_directories;
  std::vector<Directory> directories;            // of this node
  std::vector<Directory> published_directories;  // the unhealthy ones of all brokers
  std::vector<DamagedReplica> damaged_replicas;
  std::vector<FailingFetch> failing_fetches;
  std::vector<IgnoredStep> ignored_steps;
  std::vector<InvalidSetting> invalid_settings;
  std::vector<ForeignVoter> foreign_voters;
  std::vector<Certificate> certificates;
  std::vector<Traffic> traffic;  // oldest first
  std::vector<TopicTraffic> topics;
  std::vector<HistoryEvent> events;
  std::vector<Connection> connections;
  std::vector<ConnectionHolder> holders;
  std::vector<Arrivals> arrivals;
  std::vector<Cleanup> cleanups;
  std::vector<SkippedLog> skipped_logs;
  std::vector<Replica> replicas;
  std::vector<Candidate> candidates;
  std::vector<Reader> readers;
  std::vector<Progress> progress;
  std::vector<AwaitedMember> awaited;
  std::vector<RemoteStore> remote_stores;  // one for each shard
  std::vector<TieredPartition> tiered_partitions;

  /// Null if the broker is not Cairn, or is an earlier release.
  const Node* node() const { return nodes.empty() ? nullptr : &nodes.front(); }
};

std::vector<std::string> encode(const Report& report);
/// Adds one item to the report. Ignores text that is not an item.
void decode(std::string_view item, Report& into);

}  // namespace cairn::status
