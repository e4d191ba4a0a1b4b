// SPDX-License-Identifier: Apache-2.0
#include "balancing.hpp"

#include <cairn/base/log.hpp>
#include <cairn/metadata/remote_metadata_topic.hpp>

#include "core.hpp"

namespace cairn::controller {
namespace {

constexpr Duration balancer_interval = std::chrono::seconds(1);
/// While steps start, so that thousands of small partitions do not wait for the interval.
constexpr Duration busy_balancer_interval = std::chrono::milliseconds(250);

Gauge& obstacle_gauge(Metrics& metrics) {
  return metrics.gauge("cairn_balancer_obstacles",
                       "Drains, repairs and full disks that the balancer cannot resolve; nonzero "
                       "only on the active controller.");
}

Counter& move_counter(Metrics& metrics) {
  return metrics.counter("cairn_balancer_moves_total",
                         "Reassignments that the balancer has ordered on this controller.");
}

/// A year at most, so that it can be added to any time.
std::optional<Duration> leader_check_interval(const config::ServerConfig& config) {
  if (!config.controller.auto_leader_rebalance) return std::nullopt;
  return std::min<std::chrono::seconds>(config.controller.leader_imbalance_check_interval,
                                        std::chrono::days(365));
}

}  // namespace

runtime::Task<> Balancing::run() {
  obstacle_gauge(core_.shard.metrics());
  const Counter& moves = move_counter(core_.shard.metrics());
  while (!co_await runtime::cancelled()) {
    co_await publish_settings();
    co_await maintain_remote_metadata();
    if (is_idle()) {
      co_await changed_.wait();
      continue;
    }
    const double before = moves.value;
    co_await take_step();
    co_await core_.shard.clock().sleep_for(moves.value > before ? busy_balancer_interval
                                                                : balancer_interval);
  }
}

void Balancing::deactivate() {
  balancer_.reset();
  reports_.clear();
  loads_ = {};
  counted_ = {};
  if (core_.config.controller_role) obstacle_gauge(core_.shard.metrics()).set(0);
}

balance::Status Balancing::status_of(const metadata::Image& image) const {
  return metadata::balancer_status(image, core_.config, core_.config.node_id);
}

/// A single broker has no timer unless an operator has asked for something.
bool Balancing::is_idle() const {
  if (!core_.active()) return true;
  const metadata::Image& image = core_.latest();
  if (image.brokers.size() > 1) return false;
  const balance::Status status = status_of(image);
  return status.mode != balance::Mode::on ||
         (!status.state.has_round() && status.state.moves.empty() &&
          status.settings.drains.empty() && status.settings.requested == status.state.served);
}

runtime::Task<> Balancing::publish_settings() {
  const auto decide = [this] {
    // Only brokers read the published settings.
    if (!core_.active() || core_.log.is_short() || core_.latest().brokers.empty())
      return std::vector<metadata::Record>();
    return metadata::publish_balancer_settings(core_.latest(), core_.config);
  };
  if (decide().empty()) co_return;
  co_await core_.let_quorum_change();
  const Result<> room = co_await core_.room_in_outbox();
  if (!room) co_return;
  if (auto records = decide(); !records.empty()) core_.enqueue(std::move(records));
}

runtime::Task<> Balancing::maintain_remote_metadata() {
  const auto decide = [this] {
    if (!core_.active() || core_.log.is_short()) return metadata::RemoteMetadataUpkeep();
    return metadata::maintain_remote_metadata(core_.latest(), core_.config);
  };
  if (decide().records.empty()) co_return;
  co_await core_.let_quorum_change();
  const Result<> room = co_await core_.room_in_outbox();
  if (!room) co_return;
  metadata::RemoteMetadataUpkeep upkeep = decide();
  for (const std::string& notice : upkeep.notices) logging::info("tiered storage: {}", notice);
  if (!upkeep.records.empty()) core_.enqueue(std::move(upkeep.records));
}

runtime::Task<> Balancing::take_step() {
  if (balancer_ == nullptr) balancer_ = std::make_shared<metadata::Balancer>();
  const std::shared_ptr<metadata::Balancer> balancer = balancer_;
  const std::shared_ptr<const metadata::Image> image = core_.committed();
  const balance::Status status = status_of(*image);
  std::erase_if(reports_,
                [this](const auto& one) { return core_.latest().broker(one.first) == nullptr; });
  const metadata::LoadReports reports = reports_;
  const metadata::Balancer::Input input{*image, status, reports,
                                        leader_check_interval(core_.config), core_.now()};
  metadata::BalancerOrders orders;
  std::function<void()> step = [&] { orders = balancer->step(input); };
  co_await core_.disk.compute_for(runtime::Work::background, std::move(step));
  co_await core_.let_quorum_change();
  const Result<> room = co_await core_.room_in_outbox();
  if (!room || balancer != balancer_) co_return;
  if (core_.log.is_short()) orders.steps.clear();
  report(orders);
  loads();  // keeps the next update small
  loads_.crowded = orders.crowded;
  const balance::Status latest = status_of(core_.latest());
  auto records = metadata::carry_out(core_.latest(), core_.config, latest, orders);
  if (!records.empty()) core_.enqueue(std::move(records));
  if (!orders.elections.empty()) {
    auto elections = metadata::elect_preferred(core_.latest(), core_.config, orders.elections);
    if (!elections.empty()) core_.enqueue(std::move(elections));
  }
  // The next step must see these records.
  (void)co_await core_.commit_of(core_.timeline.basis());
}

void Balancing::report(const metadata::BalancerOrders& orders) {
  for (const std::string& notice : orders.notices) logging::info("balancer: {}", notice);
  for (const std::string& warning : orders.warnings) logging::warn("balancer: {}", warning);
  obstacle_gauge(core_.shard.metrics()).set(static_cast<double>(orders.obstacles));
  move_counter(core_.shard.metrics()).add(static_cast<double>(orders.steps.size()));
}

protocol::AssignReplicasToDirsResponse Balancing::accept_report(
    const protocol::AssignReplicasToDirsRequest& request) {
  if (!core_.active()) return {.error_code = ErrorCode::not_controller};
  metadata::LoadReport report = metadata::to_load_report(request);
  const metadata::Broker* broker = core_.latest().broker(report.broker);
  if (broker == nullptr || broker->epoch != report.epoch)
    return {.error_code = ErrorCode::stale_broker_epoch};
  report.received = core_.now();
  reports_[broker->id] = std::make_shared<const metadata::LoadReport>(std::move(report));
  return {};
}

void Balancing::note_registration() {
  balance::Status status = status_of(core_.latest());
  if (status.mode != balance::Mode::on) return;
  metadata::note_events(core_.latest(), status.settings, status.state);
  auto records = metadata::state_records(core_.latest(), status.state);
  if (!records.empty()) core_.enqueue(std::move(records));
}

const metadata::BrokerLoads& Balancing::loads() {
  loads_.update(counted_, core_.latest());
  counted_.topics = core_.latest().topics;
  return loads_;
}

}  // namespace cairn::controller
