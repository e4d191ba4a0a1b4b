// SPDX-License-Identifier: Apache-2.0
#include "balancer_agent.hpp"

#include <cairn/base/log.hpp>
#include <cairn/broker/log_dirs.hpp>
#include <cairn/controller/controller.hpp>
#include <cairn/metadata/balancer_state.hpp>
#include <cairn/partition/replication.hpp>

namespace cairn::server {

using runtime::Task;

namespace {

constexpr Duration agent_interval = std::chrono::seconds(1),
                   lone_agent_interval = std::chrono::seconds(5);
/// Between reports, while replicas move and otherwise. Each log adds the third.
constexpr Duration busy_report_interval = std::chrono::seconds(1),
                   report_interval = std::chrono::seconds(15);
constexpr Duration report_interval_per_log = std::chrono::microseconds(500);
constexpr Duration idle_sample_interval = std::chrono::seconds(5);
/// Longer than the pause between two of the controller's plans.
constexpr Duration pause_after_arrivals = std::chrono::seconds(3);
/// Fewer requests say little about a percentile.
constexpr std::uint64_t least_produce_requests = 20;
/// A follower that was held back fetches again after this long.
constexpr double burst_seconds = 0.05;

std::int64_t count_logs(const protocol::DescribeLogDirsResponse& log_dirs) {
  std::int64_t logs = 0;
  for (const auto& directory : log_dirs.results) {
    for (const auto& topic : directory.topics) logs += std::ssize(topic.partitions);
  }
  return logs;
}

/// The partitions whose future replica is in one of the directories.
std::set<TopicPartition> moving_logs(const protocol::DescribeLogDirsResponse& log_dirs) {
  std::set<TopicPartition> moving;
  for (const auto& directory : log_dirs.results) {
    for (const auto& topic : directory.topics) {
      for (const auto& log : topic.partitions) {
        if (log.is_future_key) moving.insert({topic.name, PartitionIndex(log.partition_index)});
      }
    }
  }
  return moving;
}

bool may_go_on(const balance::DirectoryMove& move, const balance::Status& status,
               const balance::Broker& self) {
  const auto target = std::ranges::find(self.directories, move.to, &balance::Directory::path);
  return status.mode == balance::Mode::on && target != self.directories.end() &&
         !target->is_drained && !is_full(*target, status.settings.max_disk_percent) &&
         (move.reason != balance::Reason::drain ||
          status.settings.drains.contains({self.id, move.from}));
}

}  // namespace

void BalancerAgent::start(runtime::TaskGroup& tasks, const Shards& shards, BrokerEpoch epoch) {
  const auto agent = std::make_shared<BalancerAgent>(shards, epoch);
  tasks.spawn(keep_pace(agent));
  tasks.spawn(keep_reporting(agent));
}

bool BalancerAgent::is_alone() const {
  return data_.broker->image()->brokers.size() < 2 && data_.config.log.dirs.size() < 2;
}

Task<> BalancerAgent::keep_reporting(std::shared_ptr<BalancerAgent> agent) {
  do {
    co_await agent->report_if_due();
  } while (co_await agent->data_.shard().clock().sleep_for(agent->is_alone() ? lone_agent_interval
                                                                             : agent_interval));
}

Task<> BalancerAgent::keep_pace(std::shared_ptr<BalancerAgent> agent) {
  do {
    co_await agent->set_pace();
  } while (co_await agent->data_.shard().clock().sleep_for(agent->is_alone() ? lone_agent_interval
                                                                             : agent_interval));
}

Task<> BalancerAgent::report_if_due() {
  controller::Controller& controller = data_.broker->controller;
  auto query = [&controller] { return controller.quorum_status(); };
  const controller::QuorumStatus quorum =
      co_await runtime::call_on(data_.shard(), controller.shard(), query);
  const std::shared_ptr<const metadata::Image> image = data_.broker->image();
  const balance::Status status = metadata::balancer_status(*image, data_.config, quorum.leader);
  const bool is_needed = !is_alone() || status.state.has_round() || !status.settings.drains.empty();
  if (status.mode == balance::Mode::unavailable || !is_needed) co_return;
  const bool is_busy = status.state.has_round() || !status.state.moves.empty();
  const decltype(reported_for_) situation(quorum.leader, quorum.epoch, status.mode, status.settings,
                                          status.state.receivers, is_busy);
  runtime::Clock& clock = data_.shard().clock();
  if (std::exchange(reported_for_, situation) == situation && clock.now() < next_report_) co_return;

  metadata::LoadReport report{data_.config.node_id, epoch_, data_.directories.directory_ids()};
  protocol::DescribeLogDirsResponse log_dirs =
      co_await broker::describe_all_log_dirs(*data_.broker);
  next_report_ = clock.now();
  if (report.directories != data_.directories.directory_ids()) co_return;  // one has just failed
  freed_space_.correct(log_dirs, clock.now(),
                       data_.broker->effective_config()->topic_defaults.file_delete_delay);
  if (log_dirs.results.size() > 1)
    report.moves_directories = co_await move_directories(*image, status, log_dirs);
  report.set_log_dirs(log_dirs);
  auto send = [&controller, &report] {
    return controller.ask_assign_replicas_to_dirs(metadata::to_request(report));
  };
  const auto response = co_await runtime::call_on(data_.shard(), controller.shard(), send);
  const Duration for_logs = count_logs(log_dirs) * report_interval_per_log;
  const bool is_urgent = is_busy || report.moves_directories || !response ||
                         response->error_code == ErrorCode::not_controller;
  next_report_ += is_urgent ? busy_report_interval + for_logs / 4 : report_interval + for_logs;
}

/// Returns whether any such move is in progress or planned.
Task<bool> BalancerAgent::move_directories(const metadata::Image& image,
                                           const balance::Status& status,
                                           const protocol::DescribeLogDirsResponse& log_dirs) {
  const BrokerId self = data_.config.node_id;
  const std::vector<DirectoryId> ids = data_.directories.directory_ids();
  balance::Broker own;
  std::vector<balance::DirectoryMove> next;
  std::set<TopicPartition> moving;
  std::function<void()> make_plan = [&] {
    balance::ClusterBuilder builder(
        {.brokers = {{.id = self}}, .topics = metadata::topics_to_balance(image, self)});
    builder.add_directories(self, log_dirs, ids);
    balance::Cluster cluster = std::move(builder).finish(status);
    metadata::add_directory_facts(image, cluster);
    own = cluster.brokers.front();
    moving = moving_logs(log_dirs);
    balance::Goals goals;  // g++ 14 warns falsely about designated initializers here
    goals.directories = status.state.receivers;
    goals.max_disk_percent = status.settings.max_disk_percent;
    if (status.mode == balance::Mode::on)
      next = next_directory_moves(cluster, balance::plan(cluster, goals));
  };
  co_await data_.seams.disk.compute_for(runtime::Work::background, std::move(make_plan));
  const auto started = std::exchange(directory_moves_, {});
  for (const auto& [id, move] : started) {
    if (!moving.contains(id)) continue;
    if (may_go_on(move, status, own)) {
      directory_moves_.emplace(id, move);
    } else {
      logging::info("balancer: cancelling the move of {} to {}", id, move.to);
      (void)co_await move_to(id, move.from);
    }
  }
  const bool is_postponed = postpone_evening_out(status, next);
  for (const balance::DirectoryMove& move : next) {
    directory_moves_[move.partition] = move;
    if (!limits_directory_moves_) co_await set_pace();
    const Result<> moved = co_await move_to(move.partition, move.to);
    if (moved) continue;
    logging::warn("balancer: cannot move {} to {}: {}", move.partition, move.to,
                  moved.error().message());
    directory_moves_.erase(move.partition);
  }
  co_return is_postponed || !directory_moves_.empty();
}

/// The controller's plan has counted on the free space, and chosen the directories of the replicas
/// that are yet to arrive. Returns whether it has removed a move.
bool BalancerAgent::postpone_evening_out(const balance::Status& status,
                                         std::vector<balance::DirectoryMove>& moves) {
  const Instant now = data_.shard().clock().now();
  const auto arrives = [this](const auto& move) { return move.second.to == data_.config.node_id; };
  if (std::ranges::any_of(status.state.moves, arrives))
    evens_out_from_ = now + pause_after_arrivals;
  if (now >= evens_out_from_) return false;
  return std::erase_if(moves, [](const auto& move) { return !is_urgent(move.reason); }) > 0;
}

/// A move to the directory that has the log ends any other move of it.
Task<Result<>> BalancerAgent::move_to(TopicPartition id, std::string path) {
  const metadata::Topic* topic = data_.broker->image()->topic(id.topic);
  if (topic == nullptr)
    co_return fail(ErrorCode::unknown_topic_or_partition, "the topic was deleted");
  const storage::LogKey key{topic->id, id.partition};
  DataSide& owner = **std::ranges::find_if(shards_, [&id](const auto& side) {
    return side->directories.share().owns(id.topic, id.partition);
  });
  auto move = [&owner, &key, &path] { return owner.directories.move(key, path); };
  co_return co_await runtime::call_on(data_.shard(), owner.shard(), move);
}

Task<BalancerAgent::Totals> BalancerAgent::totals() {
  auto read = [](DataSide& side) {
    const Histogram* times = side.shard().metrics().find_histogram(
        "kafka_network_requestmetrics_totaltimems", {{"request", "Produce"}});
    return Totals{times == nullptr ? Histogram() : *times,
                  side.partitions.replication()->isr_changes().shrinks()};
  };
  const std::vector<Totals> of_shards =
      co_await runtime::call_on_each(data_.shard(), shards_, read);
  Totals sum;
  for (const Totals& one : of_shards) {
    sum.produce_times.merge(one.produce_times);
    sum.isr_shrinks += one.isr_shrinks;
  }
  co_return sum;
}

Task<> BalancerAgent::set_pace() {
  const balance::Status status =
      metadata::balancer_status(*data_.broker->image(), data_.config, no_broker);
  const balance::Pace::Limits limits{status.settings.min_bytes_per_second,
                                     status.settings.max_bytes_per_second};
  const bool is_moving = !status.state.moves.empty() || !directory_moves_.empty();
  runtime::Clock& clock = data_.shard().clock();
  if (is_moving || clock.now() >= next_idle_sample_) {
    next_idle_sample_ = clock.now() + idle_sample_interval;
    const Totals now = co_await totals();
    const Totals before = std::exchange(sampled_, now);
    Histogram times = now.produce_times;
    times.forget(before.produce_times);
    balance::Pace::Sample sample{.isr_shrank = now.isr_shrinks > before.isr_shrinks};
    if (times.count() >= before.produce_times.count() + least_produce_requests) {
      sample.produce_p99 =
          std::chrono::duration_cast<Duration>(std::chrono::duration<double>(times.quantile(0.99)));
    }
    if (is_moving) {
      pace_.observe_moving(sample, limits);
    } else {
      pace_.observe_idle(sample);
    }
  }
  const double rate = pace_.bytes_per_second(limits);
  data_.throttles->moves.set_rate({.per_second = rate, .burst = rate * burst_seconds}, clock.now());
  limit_directory_moves(directory_moves_.empty() ? std::nullopt : std::optional(rate));
  data_.shard()
      .metrics()
      .gauge(
          "cairn_balancer_bytes_per_second",
          "The rate at which this broker may send replicas for the balancer; 0 while none moves.")
      .set(is_moving ? rate : 0);
}

/// The shards share one rate for moves between directories.
void BalancerAgent::limit_directory_moves(std::optional<double> bytes_per_second) {
  if (!std::exchange(limits_directory_moves_, bytes_per_second.has_value()) && !bytes_per_second)
    return;
  config::ServerConfig config = *data_.partitions.effective_config();
  if (bytes_per_second &&
      *bytes_per_second < static_cast<double>(config.log.move_bytes_per_second)) {
    config.log.move_bytes_per_second = static_cast<std::int64_t>(*bytes_per_second);
  }
  data_.directories.configure(config);
}

}  // namespace cairn::server
