// SPDX-License-Identifier: Apache-2.0
// One list of fields per type serves both directions.
#include <type_traits>

#include <nlohmann/json.hpp>

#include <cairn/base/json.hpp>
#include <cairn/status/report.hpp>

namespace cairn::status {
namespace {

template <class T, class Type>
concept Is = std::same_as<std::remove_const_t<T>, Type>;

void fields(Is<TopicPartition> auto& id, auto& field) {
  field("topic", id.topic)("partition", id.partition);
}
void fields(Is<Node> auto& node, auto& field) {
  field("version", node.version)("now", node.now)("started", node.started);
  field("open_files", node.open_files)("max_files", node.max_files);
  field("recovering_logs", node.recovering_logs)("uncleanable_logs", node.uncleanable_logs);
  field("strays", node.strays)("first_stray", node.first_stray);
  field("metadata_disk_full", node.metadata_disk_full)("connections", node.connections);
  field("max_connections", node.max_connections);
  field("max_connections_per_ip", node.max_connections_per_ip);
}
void fields(Is<Stray> auto& stray, auto& field) { field("path", stray.path); }
void fields(Is<FullDirectory> auto& directory, auto& field) { field("path", directory.path); }
void fields(Is<Directory> auto& one, auto& field) {
  field("broker", one.broker)("id", one.id)("path", one.path)("state", one.state);
  field("holds_partitions", one.holds_partitions)("since", one.since)("flush_ms", one.flush_ms);
  field("free_bytes", one.free_bytes)("total_bytes", one.total_bytes);
  field("seconds_left", one.seconds_left)("lacks_inodes", one.lacks_inodes);
}
void fields(Is<DamagedReplica> auto& replica, auto& field) {
  fields(replica.partition, field);
  field("first_corrupt", replica.first_corrupt)("loss", replica.loss);
  field("is_ahead_of_metadata", replica.is_ahead_of_metadata)("is_unopened", replica.is_unopened);
}
void fields(Is<FailingFetch> auto& one, auto& field) {
  field("leader", one.leader);
  fields(one.partition, field);
  field("failing_ms", one.failing_ms)("error", one.error);
}
void fields(Is<IgnoredStep> auto& step, auto& field) {
  field("step_ms", step.step_ms)("left_ms", step.left_ms)("kind", step.kind);
}
void fields(Is<InvalidSetting> auto& one, auto& field) {
  field("topic", one.topic)("broker", one.broker)("key", one.key)("value", one.value);
}
void fields(Is<ForeignVoter> auto& voter, auto& field) { field("id", voter.id); }
void fields(Is<Certificate> auto& certificate, auto& field) {
  field("subject", certificate.subject)("expires", certificate.expires);
  field("valid_from", certificate.valid_from);
}
void fields(Is<Traffic> auto& point, auto& field) {
  field("time", point.time)("bytes_in", point.bytes_in)("bytes_out", point.bytes_out);
  field("records_in", point.records_in)("produce_p50_ms", point.produce_p50_ms);
  field("produce_p99_ms", point.produce_p99_ms)("produce_wait_p99_ms", point.produce_wait_p99_ms);
  field("flush_p99_ms", point.flush_p99_ms);
}
void fields(Is<TopicTraffic> auto& topic, auto& field) {
  field("topic", topic.topic)("bytes_in", topic.bytes_in)("bytes_out", topic.bytes_out);
  field("records_in", topic.records_in);
}
void fields(Is<HistoryEvent> auto& event, auto& field) {
  field("kind", event.kind)("code", event.code)("topic", event.topic);
  field("partition", event.partition)("broker", event.broker)("group", event.group);
  field("transactional_id", event.transactional_id)("client_id", event.client_id);
  field("principal", event.principal)("host", event.host)("detail", event.detail);
  field("first", event.first)("last", event.last)("count", event.count)("offset", event.offset);
}
void fields(Is<Connection> auto& one, auto& field) {
  field("client_id", one.client_id)("software", one.software)("principal", one.principal);
  field("host", one.host)("port", one.port)("listener", one.listener)("opened", one.opened);
  field("last_request", one.last_request)("requests", one.requests)("bytes_in", one.bytes_in);
  field("bytes_out", one.bytes_out)("throttled_ms", one.throttled_ms);
  field("has_worked", one.has_worked)("produces", one.produces);
  field("produce_bytes", one.produce_bytes)("produce_us", one.produce_us);
}
void fields(Is<ConnectionHolder> auto& one, auto& field) {
  field("client_id", one.client_id)("host", one.host)("connections", one.connections);
}
void fields(Is<Arrivals> auto& one, auto& field) {
  fields(one.partition, field);
  field("ends", one.ends);
}
void fields(Is<LastCleanups> auto& last, auto& field) {
  field("deleted_at", last.deleted_at)("deleted_segments", last.deleted_segments);
  field("deleted_bytes", last.deleted_bytes)("deleted_for", last.deleted_for);
  field("compacted_at", last.compacted_at)("records_before", last.records_before);
  field("records_after", last.records_after);
}
void fields(Is<Cleanup> auto& one, auto& field) {
  fields(one.partition, field);
  fields(one.last, field);
  field("deletes", one.deletes)("compacts", one.compacts)("is_tiered", one.is_tiered);
  field("has_cleaner", one.has_cleaner)("retention_ms", one.retention_ms);
  field("retention_bytes", one.retention_bytes)("check_interval_ms", one.check_interval_ms);
  field("segment_ms", one.segment_ms)("segment_bytes", one.segment_bytes);
  field("min_compaction_lag_ms", one.min_compaction_lag_ms)("min_dirty_ratio", one.min_dirty_ratio);
  field("size", one.size)("segments", one.segments)("oldest_size", one.oldest_size);
  field("oldest_first_timestamp", one.oldest_first_timestamp);
  field("oldest_largest_timestamp", one.oldest_largest_timestamp);
  field("active_size", one.active_size)("active_first_timestamp", one.active_first_timestamp);
  field("clean_bytes", one.clean_bytes)("dirty_bytes", one.dirty_bytes);
  field("oldest_remote_timestamp", one.oldest_remote_timestamp)("has_backlog", one.has_backlog);
}
void fields(Is<SkippedLog> auto& one, auto& field) {
  fields(one.partition, field);
  field("directory", one.directory)("error", one.error)("awaits", one.awaits);
  field("retry_ms", one.retry_ms);
}
void fields(Is<Replica> auto& replica, auto& field) {
  fields(replica.partition, field);
  field("log_end", replica.log_end)("segments", replica.segments);
  field("oldest_segment_timestamp", replica.oldest_segment_timestamp);
  field("is_throttled", replica.is_throttled)("knows_all_readers", replica.knows_all_readers);
}
void fields(Is<Candidate> auto& candidate, auto& field) {
  fields(candidate.partition, field);
  field("broker", candidate.broker)("lost_directory", candidate.lost_directory);
  field("needs_evidence", candidate.needs_evidence);
}
void fields(Is<Reader> auto& reader, auto& field) {
  fields(reader.partition, field);
  field("client", reader.id.client)("host", reader.id.host);
  field("time", reader.time)("offset", reader.offset);
  field("first_time", reader.first_time)("first_offset", reader.first_offset);
}
void fields(Is<Progress> auto& progress, auto& field) {
  fields(progress.partition, field);
  field("group", progress.group)("changed", progress.changed)("commits", progress.commits);
}
void fields(Is<AwaitedMember> auto& one, auto& field) {
  field("group", one.group)("member", one.member)("client_id", one.client_id);
  field("host", one.host)("step", one.step)("since", one.since);
  field("last_heartbeat", one.last_heartbeat)("session_ms", one.session_ms);
}
void fields(Is<RemoteStore> auto& store, auto& field) {
  field("url", store.url)("error", store.error)("failing_since", store.failing_since);
  field("remote_bytes", store.remote_bytes)("backlog_segments", store.backlog_segments);
  field("backlog_bytes", store.backlog_bytes)("other_owner", store.other_owner);
  field("claim", store.claim)("has_lost_mark", store.has_lost_mark);
}
void fields(Is<TieredPartition> auto& one, auto& field) {
  fields(one.partition, field);
  field("log_start", one.log_start)("local_start", one.local_start);
  field("uploaded_end", one.uploaded_end)("local_bytes", one.local_bytes);
  field("remote_segments", one.remote_segments)("remote_bytes", one.remote_bytes);
  field("backlog_segments", one.backlog_segments)("backlog_bytes", one.backlog_bytes);
  field("error", one.error)("failing_since", one.failing_since)("failing_ms", one.failing_ms);
  field("unlisted_from", one.unlisted_from)("unlisted_to", one.unlisted_to);
  field("rebuild_order", one.rebuild_order)("rebuild_error", one.rebuild_error);
  field("restored_segments", one.restored_segments)("is_counted", one.is_counted);
}

void lists(Is<Report> auto& report, auto list) {
  list("node", report.nodes);
  list("stray", report.strays);
  list("full_directory", report.full_directories);
  list("directory", report.directories);
  list("published_directory", report.published_directories);
  list("damaged_replica", report.damaged_replicas);
  list("failing_fetch", report.failing_fetches);
  list("ignored_step", report.ignored_steps);
  list("invalid_setting", report.invalid_settings);
  list("foreign_voter", report.foreign_voters);
  list("certificate", report.certificates);
  list("traffic", report.traffic);
  list("topic_traffic", report.topics);
  list("event", report.events);
  list("connection", report.connections);
  list("connection_holder", report.holders);
  list("arrivals", report.arrivals);
  list("cleanup", report.cleanups);
  list("skipped_log", report.skipped_logs);
  list("replica", report.replicas);
  list("candidate", report.candidates);
  list("reader", report.readers);
  list("progress", report.progress);
  list("awaited_member", report.awaited);
  list("remote_store", report.remote_stores);
  list("tiered_partition", report.tiered_partitions);
}

struct FieldWriter {
  template <class T>
  FieldWriter& operator()(const char* name, const T& value) {
    if constexpr (std::same_as<T, std::string>) {
      if (!value.empty()) json.field(name, value);
    } else if constexpr (std::same_as<T, OffsetHistory>) {
      if (!value.empty()) json.field(name, value.text());
    } else if constexpr (std::same_as<T, EventKind> || std::same_as<T, log::DiskState>) {
      json.field(name, to_string(value));
    } else if constexpr (std::same_as<T, WallTime>) {
      json.field(name, to_timestamp(value));
    } else if constexpr (std::same_as<T, bool> || std::same_as<T, double>) {
      json.field(name, value);
    } else if constexpr (requires { value.value(); }) {
      json.field(name, value.value());
    } else {
      json.field(name, static_cast<std::int64_t>(value));
    }
    return *this;
  }

  Json json;
};

struct FieldReader {
  template <class T>
  FieldReader& operator()(const char* name, T& value) {
    const auto found = object.find(name);
    if (found == object.end()) return *this;
    if constexpr (std::same_as<T, std::string>) {
      if (found->is_string()) value = found->template get<std::string>();
    } else if constexpr (std::same_as<T, OffsetHistory>) {
      if (found->is_string()) value = OffsetHistory::parse(found->template get<std::string>());
    } else if constexpr (std::same_as<T, EventKind>) {
      if (!found->is_string()) return *this;
      value = event_kind_named(found->template get<std::string>()).value_or(value);
    } else if constexpr (std::same_as<T, log::DiskState>) {
      for (const log::DiskState state : disk_states) {
        if (*found == std::string(to_string(state))) value = state;
      }
    } else if constexpr (std::same_as<T, bool>) {
      value = *found == true;
    } else if constexpr (std::same_as<T, double>) {
      if (found->is_number()) value = found->template get<double>();
    } else if (found->is_number_integer()) {
      assign(value, found->template get<std::int64_t>());
    }
    return *this;
  }

  template <class T>
  static void assign(T& value, std::int64_t number) {
    if constexpr (std::same_as<T, WallTime>) {
      value = from_timestamp(number);
    } else if constexpr (requires { value.value(); }) {
      value = T(static_cast<decltype(value.value())>(number));
    } else {
      value = static_cast<T>(number);
    }
  }

  const nlohmann::json& object;
};

std::uint32_t fnv_1a(std::string_view text) {
  std::uint32_t hash = 2'166'136'261;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 16'777'619;
  return hash;
}

}  // namespace

ReaderId reader_id(std::string_view client_id, std::string_view host) {
  if (host.starts_with('/')) host.remove_prefix(1);
  return {fnv_1a(client_id), fnv_1a(host)};
}

std::vector<std::string> encode(const Report& report) {
  std::vector<std::string> items;
  lists(report, [&](const char* type, const auto& list) {
    for (const auto& item : list) {
      FieldWriter writer;
      writer.json.begin_object().field("type", type);
      fields(item, writer);
      items.push_back(std::move(writer.json.end_object().text()));
    }
  });
  return items;
}

void decode(std::string_view item, Report& into) {
  const auto object = nlohmann::json::parse(item, nullptr, /*allow_exceptions=*/false);
  if (!object.is_object()) return;
  FieldReader reader{object};
  std::string found;
  reader("type", found);
  lists(into, [&](const char* type, auto& list) {
    if (found == type) fields(list.emplace_back(), reader);
  });
}

}  // namespace cairn::status
