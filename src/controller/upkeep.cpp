// SPDX-License-Identifier: Apache-2.0
// What the driver looks after when nobody asks: silent brokers, signs of life, snapshots and the
// log's beginning.
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/required.hpp>
#include <cairn/metadata/partitions.hpp>

#include "core.hpp"

namespace cairn::controller {
namespace {

constexpr Duration look_for_room_interval = std::chrono::seconds(1);

}  // namespace

void Controller::Core::wait_until(std::optional<Instant>& earliest) const {
  const auto also = [&](Instant when) {
    if (!earliest || when < *earliest) earliest = when;
  };
  if (may_snapshot()) {
    if (const auto deadline = snapshots.deadline()) also(*deadline);
  }
  if (log.is_short()) also(now() + look_for_room_interval);
  if (!active()) return;
  const metadata::Image& image = *committed();
  const bool others = image.brokers.size() > (image.broker(config.node_id) != nullptr ? 1u : 0u);
  if (others) {
    if (const auto deadline = heartbeats.next_deadline(image)) also(*deadline);
  }
  if (looks_for_leaderless()) {
    also(last_look_for_leaderless + config.controller.unclean_leader_election_interval);
  }
  if (writes_no_ops()) also(last_append + config.metadata_log.max_idle_interval);
}

void Controller::Core::fence_silent_brokers() {
  if (!active()) return;
  // Our own broker lives as long as this process; a registration of a former one does not count.
  const metadata::Broker* own = latest().broker(config.node_id);
  if (own != nullptr && own->incarnation == identity.incarnation) {
    const bool lived = heartbeats.lives(own->id, own->epoch, now());
    heartbeats.touch(own->id, own->epoch, now(), committed()->offset);
    // Somebody else may have been fenced while a slow disk made this one seem gone as well.
    if (!lived && own->active()) {
      auto records = metadata::return_broker(latest(), heartbeats, broker_context(), own->id);
      if (!records.empty()) enqueue(std::move(records));
    }
  }
  for (const BrokerId id : heartbeats.silent(latest(), now())) {
    if (id == config.node_id) continue;
    logging::warn("fencing broker.id={}: no heartbeat within broker.session.timeout.ms", id);
    heartbeats.forget(id);
    enqueue(metadata::fence_broker(latest(), heartbeats, broker_context(), id));
  }
}

/// NoOps tell followers that the leader is alive and how far they lag. A quorum of one has nobody
/// to tell, and two flushes a second would be most of an idle node's cost: there they are written
/// only if metadata.max.idle.interval.ms was set by hand. On a full disk they would use up what is
/// left for more than signs of life.
bool Controller::Core::writes_no_ops() const {
  if (config.metadata_log.max_idle_interval.count() <= 0 || log.is_short()) return false;
  return node->voters().size() > 1 || config.settings.contains("metadata.max.idle.interval.ms");
}

void Controller::Core::maybe_write_no_op() {
  if (!active() || !writes_no_ops()) return;
  if (now() - last_append < config.metadata_log.max_idle_interval) return;
  enqueue({{protocol::NoOpRecord{}, 0}});
}

/// Alone there is nobody to elect but whom its start elects.
bool Controller::Core::looks_for_leaderless() const { return latest().brokers.size() > 1; }

/// A topic may have been allowed unclean elections since its partitions lost their leaders.
void Controller::Core::maybe_elect_leaderless() {
  if (!active() || !looks_for_leaderless()) return;
  if (now() - last_look_for_leaderless < config.controller.unclean_leader_election_interval) return;
  last_look_for_leaderless = now();
  auto records = metadata::elect_leaderless(latest(), heartbeats, broker_context());
  if (!records.empty()) enqueue(std::move(records));
  disk_decisions.elect_leaderless();
}

bool Controller::Core::may_snapshot() const {
  return !stopping && committed()->metadata_version() > 0 && !timeline.committed().in_transaction();
}

void Controller::Core::maybe_snapshot() {
  if (!may_snapshot() || !snapshots.is_due(now())) return;
  snapshots.begin(now());
  tasks.spawn(take_snapshot());
}

runtime::Task<> Controller::Core::take_snapshot() {
  const Offset end = committed()->offset + 1;
  auto id = co_await log.write_snapshot(committed(), node->voters_below(end),
                                        node->kraft_version_below(end));
  snapshots.end();
  if (id) {
    node->snapshot_taken(*id);
    snapshots.set_cleaning_due(true);
  } else {
    logging::error("writing a metadata snapshot failed: {}", id.error().why);
  }
  work.set();
}

runtime::Task<Result<>> Controller::Core::clean_log() {
  snapshots.set_cleaning_due(false);
  const Result<Offset> start = co_await log.clean();
  required(node).log_start_moved(log.log_start());  // a failed cleaning may have advanced it, too
  // What finds no room now is done after the next snapshot.
  if (!start && !runtime::is_no_space(start.error())) co_return std::unexpected(start.error());
  co_return Result<>{};
}

}  // namespace cairn::controller
