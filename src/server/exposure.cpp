// SPDX-License-Identifier: Apache-2.0
#include "exposure.hpp"

#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/text.hpp>
#include <cairn/base/version.hpp>
#include <cairn/broker/request_metrics.hpp>

#include "disk_exposure.hpp"
#include "sync_check.hpp"

namespace cairn::server {
namespace {

using http::MetricsText;
using runtime::Task;

// ---- the cluster, as a controller sees it ----

/// Counts over all of an image. They stay right as long as it is the newest.
struct ClusterCounts {
  std::shared_ptr<const metadata::Image> of;
  double topics = 0, partitions = 0, offline = 0, imbalanced = 0, fenced = 0, active = 0;
};

ClusterCounts count(std::shared_ptr<const metadata::Image> image) {
  ClusterCounts counts{.of = image};
  for (const auto& [id, topic] : image->topics) {
    ++counts.topics;
    counts.partitions += topic->partition_count();
    for (const auto& [index, partition] : topic->partitions) {
      counts.offline += partition.leader == no_broker ? 1 : 0;
      counts.imbalanced +=
          !partition.replicas.empty() && partition.leader != partition.replicas.front() ? 1 : 0;
    }
  }
  for (const auto& [id, broker] : image->brokers) ++(broker.fenced ? counts.fenced : counts.active);
  return counts;
}

void add_gauge(std::vector<Sample>& samples, const char* name, const char* help, double value,
               Labels labels = {}) {
  samples.push_back({name, MetricKind::gauge, help, std::move(labels), value, {}});
}

void add_cluster(const ClusterCounts& counts, double is_active, std::vector<Sample>& samples) {
  const auto add = [&](const char* name, const char* help, double value) {
    add_gauge(samples, name, help, value);
  };
  add("kafka_controller_kafkacontroller_activecontrollercount",
      "1 on the active controller, 0 on the others.", is_active);
  add("kafka_controller_kafkacontroller_globaltopiccount", "Number of topics in the cluster.",
      counts.topics);
  add("kafka_controller_kafkacontroller_globalpartitioncount",
      "Number of partitions in the cluster.", counts.partitions);
  add("kafka_controller_kafkacontroller_offlinepartitionscount",
      "Number of partitions in the cluster that have no leader.", counts.offline);
  add("kafka_controller_kafkacontroller_preferredreplicaimbalancecount",
      "Number of partitions in the cluster whose leader is not the preferred replica.",
      counts.imbalanced);
  add("kafka_controller_kafkacontroller_fencedbrokercount",
      "Number of registered brokers that are fenced.", counts.fenced);
  add("kafka_controller_kafkacontroller_activebrokercount",
      "Number of registered brokers that are not fenced.", counts.active);
}

/// Where this node stands in the quorum: a voter or an observer of it.
void add_quorum(const controller::QuorumStatus& status, Offset applied,
                std::vector<Sample>& samples) {
  const auto add = [&](const char* name, const char* help, double value, Labels labels = {}) {
    add_gauge(samples, name, help, value, std::move(labels));
  };
  add("kafka_server_raft_metrics_current_state_info",
      "Always 1; the state label is this node's quorum role: leader, follower, observer, "
      "candidate, ...",
      1, {{"state", std::string(status.role)}});
  add("kafka_server_raft_metrics_current_leader",
      "ID of the quorum leader, or -1 if unknown to this node.", status.leader.value());
  add("kafka_server_raft_metrics_current_epoch", "Current quorum epoch.", status.epoch.value());
  add("kafka_server_raft_metrics_high_watermark",
      "High watermark of the metadata log, as known to this node.",
      static_cast<double>(status.high_watermark.value()));
  add("kafka_server_raft_metrics_log_end_offset", "End offset of the metadata log on this node.",
      static_cast<double>(status.log_end.value()));
  add("kafka_server_raft_metrics_log_end_epoch",
      "Epoch of the last record in this node's metadata log.", status.last_epoch.value());
  add("kafka_server_raft_metrics_number_of_voters", "Number of voters in the quorum.",
      static_cast<double>(status.voters));
  add("kafka_server_broker_metadata_metrics_last_applied_record_offset",
      "Offset of the last metadata record applied on this node.",
      static_cast<double>(applied.value()));
}

// ---- the process ----

/// How much of the time the threads of the data shards had nothing to do, since that was asked.
class Idleness {
 public:
  explicit Idleness(Instant began) : asked_at_(began) {}

  double share(Instant now, double cpu_seconds, std::size_t threads) {
    constexpr Duration least = std::chrono::seconds(1);  // for whoever asks right after another
    if (now - asked_at_ < least) return share_;
    const double passed = to_seconds(now - asked_at_) * static_cast<double>(threads);
    share_ = clamp_value(1 - (cpu_seconds - cpu_seconds_) / passed, 0.0, 1.0);
    asked_at_ = now;
    cpu_seconds_ = cpu_seconds;
    return share_;
  }

 private:
  Instant asked_at_;
  double cpu_seconds_ = 0;
  double share_ = 1;
};

void add_process(const runtime::ProcessUsage& usage, double idle, std::vector<Sample>& samples) {
  samples.push_back({"process_cpu_seconds_total",
                     MetricKind::counter,
                     "CPU time used by the process, in seconds.",
                     {},
                     usage.cpu_seconds,
                     {}});
  for (const auto& [log, lines] : {std::pair("node", usage.dropped_log_lines),
                                   std::pair("audit", usage.dropped_audit_entries)}) {
    samples.push_back({"cairn_logging_dropped_lines_total",
                       MetricKind::counter,
                       "Lines that were dropped, because their stream or file blocked or failed.",
                       {{"log", log}},
                       lines,
                       {}});
  }
  samples.push_back({"cairn_build_info",
                     MetricKind::gauge,
                     "Always 1. The labels name the node's release.",
                     {{"version", std::string(version())}, {"commit", std::string(build_commit())}},
                     1,
                     {}});
  add_gauge(samples, "process_start_time_seconds",
            "Start time of the process, in seconds since the Unix epoch.", usage.started);
  add_gauge(samples, "process_resident_memory_bytes", "Resident memory of the process, in bytes.",
            usage.resident_bytes);
  add_gauge(samples, "process_open_fds", "Number of open file descriptors, including sockets.",
            usage.open_files);
  // The same threads read requests, serve them and write the answers.
  add_gauge(samples, "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
            "Fraction of time (0 to 1) that the request threads were idle since the previous "
            "scrape. Near 0, the node is saturated.",
            idle);
  add_gauge(samples, "kafka_network_socketserver_networkprocessoravgidle_percent",
            "Same as the request handler idle fraction: the same threads do both.", idle);
}

// ---- all shards ----

struct ControllerView {
  std::shared_ptr<const metadata::Image> image;
  bool active = false;
  controller::QuorumStatus quorum;
};
ControllerView view_of(const controller::Controller& controller) {
  return {controller.image(), controller.is_active(), controller.quorum_status()};
}

void add_broker(const Exposed& exposed, std::vector<Sample>& samples) {
  add_gauge(samples, "kafka_server_kafkaserver_brokerstate",
            "Broker state: 1 starting, 3 running, 6 shutting down.",
            static_cast<double>(exposed.state));
  const std::size_t online = exposed.shards.front()->directories.online_count();
  add_gauge(samples, "kafka_log_logmanager_offlinelogdirectorycount",
            "Number of offline log directories on this broker.",
            static_cast<double>(exposed.config.log.dirs.size() - online));
}

/// What one answer leaves to the next.
struct Remembered {
  ClusterCounts counts;                     // right for as long as nothing in the cluster changes
  Idleness idleness;                        // of the data shards
  std::vector<http::RecentQuantiles> data;  // of each of them
  http::RecentQuantiles control;            // of the controller's
  std::map<std::string, TopicFigures> topics;  // of this answer
};

/// Of all data shards.
Task<ShardFigures> add_shards(const Exposed& exposed, Remembered& remembered) {
  ShardFigures all;
  const Instant now = exposed.data.clock().now();
  remembered.data.resize(exposed.shards.size());
  auto read = [&](const DataSide& side) { return figures_of(side, exposed.process_usage); };
  auto figures = co_await runtime::call_on_each(exposed.data, exposed.shards, read);
  for (std::size_t i = 0; i < figures.size(); ++i) {
    ShardFigures& one = figures[i];
    remembered.data[i].narrow(one.samples, now);
    std::ranges::move(one.samples, std::back_inserter(all.samples));
    one.usage.cpu_seconds_here += all.usage.cpu_seconds_here;
    all.usage = one.usage;
    all.add_topics(one);
  }
  co_return all;
}

Task<std::vector<Sample>> gather(Exposed exposed, std::shared_ptr<Remembered> remembered) {
  const Instant now = exposed.data.clock().now();
  ShardFigures figures = co_await add_shards(exposed, *remembered);
  std::vector<Sample> all = std::move(figures.samples);
  remembered->topics = std::move(figures.topics);
  if (exposed.process_usage) {
    const double idle =
        remembered->idleness.share(now, figures.usage.cpu_seconds_here, exposed.shards.size());
    add_process(figures.usage, idle, all);
  }
  if (exposed.config.broker_role) add_broker(exposed, all);
  auto ask = [&control = exposed.control] { return control.metrics().samples(); };
  std::vector<Sample> more = co_await runtime::call_on(exposed.data, exposed.control, ask);
  remembered->control.narrow(more, now);
  std::ranges::move(more, std::back_inserter(all));
  broker::add_all_fetches(all);
  if (exposed.disks != nullptr) {
    auto read_disks = [&disks = *exposed.disks] { return disks.statuses(); };
    const auto disks = co_await runtime::call_on(exposed.data, exposed.control, read_disks);
    add_disk_metrics(disks, all);
  }
  if (exposed.controller == nullptr) co_return all;
  auto look = [&controller = *exposed.controller] { return view_of(controller); };
  const ControllerView view = co_await runtime::call_on(exposed.data, exposed.control, look);
  add_quorum(view.quorum, view.image->offset, all);
  if (!exposed.config.controller_role) co_return all;
  ClusterCounts& counts = remembered->counts;
  if (counts.of != view.image) counts = count(view.image);
  add_cluster(counts, view.active ? 1 : 0, all);
  co_return all;
}

Task<> write_each_partition(Exposed exposed, MetricsText& text) {
  ReplicaCounts counts;
  std::vector<PartitionFigures> all;
  for (const auto& side : exposed.shards) {
    auto add = [&, &side = *side] { return add_partitions(side, counts, all); };
    co_await runtime::call_on(exposed.data, side->seams.shard, add);
  }
  auto writing = write_partitions(text, counts, std::move(all));
  co_await std::move(writing);
  if (exposed.write_lag) co_await exposed.write_lag(text);
}

Task<http::Readiness> readiness_of(Exposed exposed) {
  if (exposed.state == NodeState::starting)
    co_return http::Readiness{.why = "the node is starting"};
  if (exposed.state == NodeState::stopping)
    co_return http::Readiness{.why = "the node is stopping"};
  // One partition's groups are no reason to take a whole broker out of service.
  http::Readiness readiness{.ready = true, .why = ""};
  auto ask = [](const DataSide& side) {
    std::string why = side.groups.load_failure();
    if (why.empty()) why = side.transactions.load_failure();
    return why.empty() && side.shares ? side.shares->coordinator().load_failure() : why;
  };
  const auto failures = co_await runtime::call_on_each(exposed.data, exposed.shards, ask);
  for (const std::string& why : failures) {
    if (readiness.why.empty()) readiness.why = why;
  }
  co_return readiness;
}

http::MetricsSource all_metrics_of(const Exposed& exposed) {
  auto remembered =
      std::make_shared<Remembered>(Remembered{.counts = {},
                                              .idleness = Idleness(exposed.data.clock().now()),
                                              .data = {},
                                              .control = {},
                                              .topics = {}});
  return {.gather = [exposed, remembered] { return gather(exposed, remembered); },
          .write_partitions =
              [exposed](MetricsText& text) { return write_each_partition(exposed, text); },
          .write_topics =
              [remembered](MetricsText& text, std::string_view family) {
                write_topics(text, family, remembered->topics);
              }};
}

}  // namespace

Exposure::Exposure(Exposed exposed)
    : exposed_(std::move(exposed)),
      all_metrics_(all_metrics_of(exposed_)),
      data_shards_(exposed_.control,
                   [this] {
                     return runtime::call_on(exposed_.control, exposed_.data,
                                             [this] { return readiness_of(exposed_); });
                   }),
      tasks_(exposed_.control.context()) {}

http::Routes Exposure::start() {
  tasks_.spawn(await_running());
  http::Routes routes;
  const std::string token =
      config::value_of(exposed_.config, "cairn.http.metrics.token").value_or("");
  routes.add("/metrics", [this, token](const http::Request& request) {
    return token.empty() || request.has_bearer_token(token) ? metrics() : http::demand_token();
  });
  http::add_health_routes(routes, [this] { return readiness(); });
  routes.add("/health/in-sync",
             [this](http::Request request) { return in_sync(std::move(request)); });
  return routes;
}

Task<> Exposure::stop() {
  tasks_.cancel();
  co_await tasks_.join();
  co_await data_shards_.stop();
}

Task<> Exposure::await_running() {
  auto is_starting = [this] { return exposed_.state == NodeState::starting; };
  while (co_await runtime::call_on(exposed_.control, exposed_.data, is_starting)) {
    if (!co_await exposed_.control.clock().sleep_for(std::chrono::milliseconds(100))) co_return;
  }
  // The first data shard assigns these only while the node starts.
  controller_ = exposed_.controller.get();
  disks_ = exposed_.disks.get();
  running_since_ = exposed_.control.clock().now();
}

Task<http::Readiness> Exposure::readiness() {
  constexpr std::chrono::seconds timeout(3);
  http::Readiness of_disks{.ready = true, .why = ""};
  if (disks_ != nullptr) of_disks = disk_readiness(disks_->statuses());
  if (!of_disks.ready) co_return of_disks;
  if (controller_ != nullptr && controller_->is_withdrawn())
    co_return http::Readiness{.why = "the broker has withdrawn after a disk stalled or filled"};
  std::optional<http::Readiness> of_shards = co_await data_shards_.check(timeout);
  if (!of_shards) {
    co_return http::Readiness{
        .why = fmt::format("a data shard has not responded within {} s", timeout.count())};
  }
  if (of_shards->ready && !of_disks.why.empty())
    of_shards->why = of_disks.why + (of_shards->why.empty() ? "" : "; ") + of_shards->why;
  co_return *std::move(of_shards);
}

Task<std::string> Exposure::why_not_in_sync(std::chrono::seconds min_uptime) {
  const http::Readiness serving = co_await readiness();
  if (!serving.ready) co_return serving.why;
  if (controller_ == nullptr) co_return "the node is starting";
  std::string why = why_metadata_is_behind(controller_->quorum_status(), exposed_.config);
  if (why.empty() && exposed_.config.broker_role) {
    // In a large cluster, the search would delay the controller's heartbeats.
    auto search = [this, image = controller_->image()] {
      if (replicas_.at != image->offset)
        replicas_ = {image->offset, why_replicas_are_behind(*image, exposed_.config.node_id)};
      return replicas_.why_behind;
    };
    why = co_await runtime::call_on(exposed_.control, exposed_.data, search);
  }
  const Duration uptime = exposed_.control.clock().now() - running_since_;
  if (!why.empty() || uptime >= min_uptime) co_return why;
  co_return fmt::format("the node has run for {} of {} s", uptime / std::chrono::seconds(1),
                        min_uptime.count());
}

Task<http::Response> Exposure::in_sync(http::Request request) {
  const Result<http::Fields> query = http::parse_query(request.query);
  std::optional<std::uint16_t> seconds;
  if (query && query->empty()) seconds = 0;
  if (query && query->size() == 1 && query->front().first == "min_uptime_seconds")
    seconds = text::number<std::uint16_t>(query->front().second);
  if (!seconds) {
    co_return http::Response{.status = 400,
                             .body = "the only parameter is min_uptime_seconds, from 0 to 65535\n"};
  }
  const std::string why = co_await why_not_in_sync(std::chrono::seconds(*seconds));
  if (why.empty()) co_return http::Response{.body = "in sync\n"};
  co_return http::Response{.status = 503, .body = "not in sync: " + why + "\n"};
}

/// A shard can also block while no directory counts as stalled. It may then just be busy, so it
/// gets half of Prometheus's default scrape timeout.
Task<http::Response> Exposure::metrics() {
  if (disks_ != nullptr) {
    const std::chrono::seconds timeout(disk_readiness(disks_->statuses()).ready ? 5 : 1);
    const auto responded = co_await data_shards_.check(timeout);
    if (!responded) {
      http::MetricsSource source{.gather = [this] { return control_samples(); },
                                 .write_partitions = {}};
      co_return co_await http::answer_metrics(std::move(source));
    }
  }
  auto respond = [this] { return http::answer_metrics(all_metrics_); };
  co_return co_await runtime::call_on(exposed_.control, exposed_.data, respond);
}

/// Includes the quorum and the cluster, whose absence would raise false alerts.
Task<std::vector<Sample>> Exposure::control_samples() {
  std::vector<Sample> samples;
  add_disk_metrics(disks_->statuses(), samples);
  if (controller_ == nullptr) co_return samples;
  const ControllerView view = view_of(*controller_);
  add_quorum(view.quorum, view.image->offset, samples);
  if (exposed_.config.controller_role) add_cluster(count(view.image), view.active ? 1 : 0, samples);
  co_return samples;
}

}  // namespace cairn::server
