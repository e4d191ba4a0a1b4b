// SPDX-License-Identifier: Apache-2.0
#include "flush_reports.hpp"

#include <cairn/replication/early_fetch.hpp>

#include "replica_requests.hpp"

namespace cairn::partition {
namespace {

constexpr Duration usual_report_limit = std::chrono::milliseconds(100);
constexpr Duration pause_after_failed_report = std::chrono::seconds(5);

}  // namespace

void FlushReports::add(const std::shared_ptr<Followed>& one) {
  if (tasks_.stopping()) return;
  due_.insert_or_assign(one->key, one);
  if (!std::exchange(is_sending_, true)) tasks_.spawn(send_all());
}

runtime::Task<> FlushReports::stop() {
  tasks_.cancel();
  co_await peer_->stop();
  co_await tasks_.join();
}

runtime::Task<> FlushReports::send_all() {
  const runtime::Clock& clock = group_.shard_.clock();
  for (auto due = take_due(); !due.partitions.empty(); due = take_due()) {
    protocol::FetchRequest request =
        replica_fetch_request(*group_.image_, group_.config_.node_id, due);
    replication::mark_as_flush_report(request);
    request.max_bytes = 0;
    group_.flush_reports_.add();
    overdue_at_ = clock.now() + usual_report_limit;
    const std::int16_t version = fetch_version(group_.image_->metadata_version());
    const Instant deadline = clock.now() + group_.config_.replica.socket_timeout;
    const auto response = co_await peer_->ask(std::move(request), version, deadline);
    if (!response) failed_until_ = clock.now() + pause_after_failed_report;
  }
  overdue_at_ = Instant::max();
  is_sending_ = false;
}

/// A log that is being changed must not be reported. The fetch that follows the change does that.
replication::FetcherSession::Request FlushReports::take_due() {
  constexpr std::int32_t without_session = -1;
  replication::FetcherSession::Request request{.session_epoch = without_session};
  for (const auto& [key, one] : std::exchange(due_, {})) {
    const Partition& partition = *one->partition;
    if (one->dropped || one->busy || !partition.at_rest() || !partition.log().healthy()) continue;
    // A flush that began under one leader can end under another.
    if (!one->state.caught_up() || !accepts_early_fetches(*group_.image_, one->leader)) continue;
    const replication::FollowerLog log = partition.follower_log();
    replication::FetchWish wish = one->state.wish(log, 0);
    wish.durable = log.flushed;
    request.partitions.emplace_back(key, wish);
  }
  return request;
}

}  // namespace cairn::partition
