// SPDX-License-Identifier: Apache-2.0
#include "vitals.hpp"

#include <cairn/base/required.hpp>
#include <cairn/base/version.hpp>
#include <cairn/controller/controller.hpp>

namespace cairn::server {
namespace {

constexpr std::chrono::milliseconds sample_interval(5'000);
constexpr std::size_t kept_samples = 180;

struct StorageCondition {
  std::size_t recovering = 0, uncleanable = 0, stray_count = 0;
  std::vector<std::string> full_directories, strays;
};

StorageCondition condition_of(DataSide& side) {
  StorageCondition condition{.recovering = side.directories.recovering_count(),
                             .uncleanable = side.directories.cleaner().uncleanable_count(),
                             .stray_count = side.environment.strays.size(),
                             .full_directories = side.directories.full_paths(),
                             .strays = {}};
  constexpr int most_per_directory = 10;
  std::map<std::string, int> listed;
  for (const auto& [path, partition] : side.environment.strays) {
    if (++listed[runtime::parent_directory(path)] <= most_per_directory)
      condition.strays.push_back(path);
  }
  return condition;
}

status::Directory as_reported(BrokerId broker, const log::DiskStatus& disk) {
  return {.broker = broker,
          .id = disk.id.text(),
          .path = disk.path,
          .state = disk.state,
          .holds_partitions = disk.holds_partitions,
          .since = to_timestamp(disk.since),
          .flush_ms = to_seconds(disk.flush_latency) * 1'000,
          .free_bytes = static_cast<std::int64_t>(disk.free_bytes),
          .total_bytes = static_cast<std::int64_t>(disk.total_bytes),
          .seconds_left = disk.time_left ? *disk.time_left / std::chrono::seconds(1) : -1,
          .lacks_inodes = disk.lacks_inodes};
}

double quantile_ms(Histogram now, const Histogram& before, double quantile) {
  now.forget(before);
  return now.quantile(quantile) * 1'000;
}

}  // namespace

Vitals::Vitals(const Seams& seams, const std::vector<std::unique_ptr<DataSide>>& shards,
               const NodeSecurity& security, const DiskMonitor& disks,
               const transport::ConnectionDescriptors& connections)
    : seams_(seams),
      shards_(shards),
      security_(security),
      disks_(disks),
      connections_(connections),
      shard_(shards.front()->shard()),
      started_(shard_.clock().wall()) {}

Vitals::Totals Vitals::totals_of(const DataSide& side) {
  const auto copy_of = [&side](std::string_view name, const Labels& labels) {
    const Histogram* const histogram = side.shard().metrics().find_histogram(name, labels);
    return histogram == nullptr ? Histogram() : *histogram;
  };
  const Labels produce = {{"request", "Produce"}};
  const broker::Traffic& traffic = side.broker->traffic;
  return {.bytes_in = traffic.bytes_in.value,
          .bytes_out = traffic.bytes_out.value,
          .records_in = traffic.messages_in.value,
          .produce_times = copy_of("kafka_network_requestmetrics_totaltimems", produce),
          .produce_waits = copy_of("kafka_network_requestmetrics_remotetimems", produce),
          .flush_times = *side.environment.flush_times};
}

runtime::Task<Vitals::Totals> Vitals::totals() {
  auto count = [](const DataSide& side) { return totals_of(side); };
  const std::vector<Totals> of_shards = co_await runtime::call_on_each(shard_, shards_, count);
  Totals sum;
  for (const Totals& one : of_shards) {
    sum.bytes_in += one.bytes_in;
    sum.bytes_out += one.bytes_out;
    sum.records_in += one.records_in;
    sum.produce_times.merge(one.produce_times);
    sum.produce_waits.merge(one.produce_waits);
    sum.flush_times.merge(one.flush_times);
  }
  co_return sum;
}

/// The wait after a step of the clock begins when a shard notices it, which one without logs would
/// only do once it has some.
runtime::Task<> Vitals::read_retention_clocks() {
  auto read = [](DataSide& side) { return side.environment.retention_time_ms(); };
  co_await runtime::call_on_each(shard_, shards_, read);
}

/// Samples are taken at multiples of the interval, so that those of all brokers can be added up.
runtime::Task<> Vitals::sample_traffic() {
  runtime::Clock& clock = shard_.clock();
  Totals before = co_await totals();
  Instant sampled = clock.now();
  while (true) {
    const WallTime earliest = clock.wall() + sample_interval / 5;
    const WallTime next =
        earliest + sample_interval - earliest.time_since_epoch() % sample_interval;
    if (!co_await clock.sleep_for(next - clock.wall())) co_return;
    co_await read_retention_clocks();
    const Totals now = co_await totals();
    const Instant earlier = std::exchange(sampled, clock.now());
    const double seconds = to_seconds(sampled - earlier);
    if (traffic_.size() == kept_samples) traffic_.pop_front();
    traffic_.push_back(
        {.time = to_timestamp(next),
         .bytes_in = (now.bytes_in - before.bytes_in) / seconds,
         .bytes_out = (now.bytes_out - before.bytes_out) / seconds,
         .records_in = (now.records_in - before.records_in) / seconds,
         .produce_p50_ms = quantile_ms(now.produce_times, before.produce_times, 0.5),
         .produce_p99_ms = quantile_ms(now.produce_times, before.produce_times, 0.99),
         .produce_wait_p99_ms = quantile_ms(now.produce_waits, before.produce_waits, 0.99),
         .flush_p99_ms = quantile_ms(now.flush_times, before.flush_times, 0.99)});
    before = now;
  }
}

runtime::Task<> Vitals::describe(status::Report& report) {
  auto examine = [](DataSide& side) { return condition_of(side); };
  const auto conditions = co_await runtime::call_on_each(shard_, shards_, examine);
  auto query = [&controller = shards_.front()->broker->controller] {
    return controller.quorum_status();
  };
  const controller::QuorumStatus quorum = co_await runtime::call_on(shard_, seams_.control, query);
  auto read_disks = [this] { return disks_.statuses(); };
  const auto disks = co_await runtime::call_on(shard_, seams_.control, read_disks);
  for (const log::DiskStatus& disk : disks)
    report.directories.push_back(as_reported(shards_.front()->config.node_id, disk));
  status::Node node{.version = std::string(version()),
                    .now = to_timestamp(shard_.clock().wall()),
                    .started = to_timestamp(started_),
                    .open_files = static_cast<std::int64_t>(seams_.process_usage().open_files),
                    .max_files = static_cast<std::int64_t>(seams_.descriptors),
                    .metadata_disk_full = quorum.disk_is_full};
  const auto config = shards_.front()->broker->effective_config();
  node.connections = static_cast<std::int64_t>(connections_.used.load());
  node.max_connections = std::min<std::int64_t>(
      config->socket.max_connections, static_cast<std::int64_t>(connections_.for_clients));
  node.max_connections_per_ip = config->socket.max_connections_per_ip;
  for (const StorageCondition& condition : conditions) {
    node.recovering_logs += static_cast<std::int64_t>(condition.recovering);
    node.uncleanable_logs += static_cast<std::int64_t>(condition.uncleanable);
    node.strays += static_cast<std::int64_t>(condition.stray_count);
    for (const std::string& path : condition.strays) report.strays.push_back({path});
    if (!condition.strays.empty()) node.first_stray = condition.strays.front();
    for (const std::string& path : condition.full_directories)
      report.full_directories.push_back({path});
  }
  report.nodes = {std::move(node)};
  for (const BrokerId voter : quorum.foreign_voters) report.foreign_voters.push_back({voter});
  std::map<std::string, security::CertificateFacts> certificates;
  for (const config::ListenerConfig& listener : shards_.front()->config.listeners) {
    const auto tls = security_.tls_of(listener.name);
    if (tls == nullptr || !tls->own_certificate()) continue;
    const security::CertificateFacts& own = required(tls->own_certificate());
    auto& earliest = certificates.try_emplace(own.subject, own).first->second;
    if (own.expires < earliest.expires) earliest = own;
  }
  for (const auto& [subject, own] : certificates) {
    report.certificates.push_back(
        {subject, to_timestamp(own.expires), to_timestamp(own.valid_from)});
  }
  report.traffic.assign(traffic_.begin(), traffic_.end());
}

}  // namespace cairn::server
