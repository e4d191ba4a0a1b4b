// SPDX-License-Identifier: Apache-2.0
#include "disk_reporter.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/required.hpp>

#include "core.hpp"

namespace cairn::controller {

using runtime::Task;

namespace {

constexpr Duration disk_report_interval = std::chrono::seconds(1);
constexpr Duration stalled_report_interval = std::chrono::milliseconds(250);
constexpr Duration disk_report_timeout = std::chrono::seconds(1);
/// Data shards that a stalled disk does not block apply an image well within this time.
constexpr Duration time_to_apply_moves = std::chrono::milliseconds(700);

}  // namespace

void DiskReporter::report(metadata::DiskConditions conditions, log::DiskCondition metadata_disk) {
  std::erase_if(conditions, [](const auto& one) { return one.second == log::DiskCondition(); });
  const bool is_new = conditions != conditions_ || metadata_disk != metadata_disk_;
  conditions_ = std::move(conditions);
  metadata_disk_ = metadata_disk;
  // A report that timed out may have been committed after a later one.
  if (is_new || (has_work() && is_idle_)) changed_.set();
}

Task<> DiskReporter::run() {
  while (!co_await runtime::cancelled()) {
    is_idle_ = !has_work();
    if (is_idle_) {
      co_await changed_.wait();
      continue;
    }
    const metadata::DiskConditions sent = conditions_;
    co_await publish();
    co_await check_withdrawal();
    if (sent != conditions_) continue;
    const bool is_urgent = withdrawn_ || metadata::has_stalled_disk(conditions_);
    const Duration pause = is_urgent ? stalled_report_interval : disk_report_interval;
    co_await changed_.wait_until(core_.shard.clock(), core_.now() + pause);
  }
}

bool DiskReporter::may_miss_elections() const {
  return metadata_disk_.latency >= log::slow_flush_floor || core_.log.waits_for_room();
}

bool DiskReporter::is_metadata_blocked() const {
  return is_metadata_disk_unresponsive() || core_.log.waits_for_room();
}

/// A fault is reported again and again, because replicas that can take over come and go.
bool DiskReporter::has_work() const {
  const metadata::Broker* own = core_.committed()->broker(core_.config.node_id);
  if (own == nullptr || own->incarnation != core_.identity.incarnation) return false;
  return withdrawn_ || may_miss_elections() || metadata::has_unhealthy_disk(*own) ||
         metadata::disk_conditions(*own) != conditions_;
}

Task<> DiskReporter::publish() {
  const std::shared_ptr<const metadata::Image> image = core_.committed();
  const metadata::Broker& own = *image->broker(core_.config.node_id);
  const std::string& cluster_id = core_.identity.cluster_id;
  if (core_.active() && !core_.stopping && !core_.log.waits_for_room()) {
    auto decision = core_.disk_decisions.decide_conditions(
        metadata::condition_report(own, cluster_id, conditions_));
    if (!decision.records.empty()) core_.enqueue(std::move(decision.records));
  }
  for (const BrokerId id : possible_controllers()) {
    // Any other controller would move nothing, but it can remove conditions that have ended.
    const bool accepts = metadata::accepts_disk_reports(*image, id);
    if (!accepts && metadata::disk_conditions(own).empty()) continue;
    auto request = metadata::condition_report(own, cluster_id,
                                              accepts ? conditions_ : metadata::DiskConditions());
    if (co_await call(id, std::move(request))) break;
  }
}

Task<> DiskReporter::check_withdrawal() {
  if (!withdrawn_ && !may_miss_elections() && !metadata::has_stalled_disk(conditions_)) {
    behind_since_.reset();
    co_return;
  }
  const bool behind = co_await is_behind();
  const Instant now = core_.now();
  const bool is_stalled = metadata::has_stalled_disk(conditions_) || core_.log.waits_for_room();
  behind_since_ = behind && is_stalled ? std::optional(behind_since_.value_or(now)) : std::nullopt;
  if (withdrawn_) {
    if (is_stalled || behind) co_return;
    logging::info("this broker has current metadata again, and accepts client connections");
  } else {
    if (!behind_since_) co_return;
    if (!is_metadata_blocked() && now < *behind_since_ + time_to_apply_moves) co_return;
    logging::warn(
        "a stalled or full disk keeps this broker from applying metadata changes: it is fenced, "
        "and closes client connections until the disk accepts writes");
  }
  withdrawn_ = !withdrawn_;
  core_.broker.wake();
}

/// The heartbeat also keeps the session alive, if the regular ones go to a replaced controller.
Task<bool> DiskReporter::is_behind() {
  for (const BrokerId id : possible_controllers()) {
    const auto response = co_await call(id, core_.broker.heartbeat());
    if (!response) continue;
    co_return !response->is_caught_up || (response->is_fenced && is_metadata_blocked());
  }
  // No other broker can take over from an active controller without space, and reads still work.
  if (core_.log.waits_for_room()) co_return false;
  co_return core_.active() && !core_.disk_decisions.moves().has_applied_moves(
                                  core_.config.node_id, core_.publisher.applied());
}

std::vector<BrokerId> DiskReporter::possible_controllers() const {
  std::vector<BrokerId> ids;
  const auto add = [&](BrokerId id) {
    const bool is_other = id != no_broker && id != core_.config.node_id;
    if (is_other && std::ranges::find(ids, id) == ids.end()) ids.push_back(id);
  };
  const bool knows_leader = !may_miss_elections();
  if (!knows_leader) add(responder_);
  add(required(core_.node).leader().value_or(no_broker));
  if (knows_leader) return ids;
  for (const raft::Voter& voter : required(core_.node).voters().voters()) add(voter.key.id);
  return ids;
}

template <class Request>
Task<Result<typename Request::Response>> DiskReporter::call(BrokerId controller, Request request) {
  // A timeout breaks the connection, which the regular heartbeats therefore must not share.
  const std::shared_ptr<transport::Peer> peer = core_.peers.find(controller, Lane::disk_reports);
  if (peer == nullptr) co_return fail(ErrorCode::not_controller, "controller address unknown");
  const Instant deadline = core_.now() + disk_report_timeout;
  auto response = co_await peer->call_by(std::move(request), std::nullopt, deadline);
  if (response && response->error_code != ErrorCode::none) {
    co_return fail(response->error_code, "the controller rejected the request");
  }
  if (!response) co_return response;
  responder_ = controller;
  core_.resign_if_unheard();  // a blocked driver cannot notice that it was replaced
  co_return response;
}

}  // namespace cairn::controller
