// SPDX-License-Identifier: Apache-2.0
#include "lag_metrics.hpp"

namespace cairn::server {
namespace {

constexpr Duration longest_scrape_wait = std::chrono::seconds(1);
constexpr Duration time_for_record_ages = std::chrono::milliseconds(500);
/// A slow survey serves the next scrape, but not one much later.
constexpr Duration oldest_lag_shown = std::chrono::seconds(90);

std::string lag_families(const diagnosis::Facts& facts) {
  std::map<std::pair<std::string_view, std::string_view>, diagnosis::Lag> lags;
  for (const diagnosis::GroupFacts& group : facts.groups) {
    for (const diagnosis::GroupOffset& offset : group.offsets)
      lags[{group.id(), offset.partition.topic}].add(offset, facts.taken);
  }
  http::MetricsText text;
  text.family("cairn_group_lag_records", MetricKind::gauge,
              "Offsets of a topic that a group coordinated by this broker has not committed yet.");
  for (const auto& [key, lag] : lags) {
    if (lag.records)
      text.sample({{"group", key.first}, {"topic", key.second}}, static_cast<double>(*lag.records));
  }
  text.family("cairn_group_lag_seconds", MetricKind::gauge,
              "Age of the oldest record of a topic that a group has not committed yet; 0 if there "
              "is none.");
  for (const auto& [key, lag] : lags) {
    if (lag.seconds) text.sample({{"group", key.first}, {"topic", key.second}}, *lag.seconds);
  }
  text.family("cairn_group_lag_wait_seconds", MetricKind::gauge,
              "Time since the oldest record of a topic that a group has not committed yet reached "
              "the log, whatever its timestamp; 0 if there is none.");
  for (const auto& [key, lag] : lags) {
    if (lag.waited) text.sample({{"group", key.first}, {"topic", key.second}}, *lag.waited);
  }
  return text.take();
}

std::string backup_families(const diagnosis::Facts& facts) {
  http::MetricsText text;
  text.family("cairn_backup_exact_point_timestamp_seconds", MetricKind::gauge,
              "Time of a backup's newest exact restore point, in seconds since the Unix epoch; 0 "
              "if it has none.");
  for (const diagnosis::GroupFacts& group : facts.groups) {
    if (!group.backup) continue;
    text.sample({{"url", group.backup->url},
                 {"continuous", group.backup->interval_ms > 0 ? "true" : "false"}},
                static_cast<double>(group.backup->exact_time) / 1000);
  }
  return text.take();
}

}  // namespace

runtime::Task<> LagMetrics::stop() {
  tasks_.cancel();
  co_await tasks_.join();
  if (surveyor_) co_await surveyor_->stop();
}

runtime::Task<std::string> LagMetrics::text(client::ClientOptions options) {
  runtime::Clock& clock = shard_.clock();
  if (!std::exchange(is_refreshing_, true)) tasks_.spawn(refresh(std::move(options)));
  co_await refreshed_.wait_until(clock, clock.now() + longest_scrape_wait);
  co_return clock.now() - written_ < oldest_lag_shown ? text_ : std::string();
}

runtime::Task<> LagMetrics::refresh(client::ClientOptions options) {
  if (surveyor_ && tls_ != options.security.tls) {
    co_await surveyor_->stop();
    surveyor_.reset();
  }
  tls_ = options.security.tls;
  if (!surveyor_)
    surveyor_ = std::make_unique<survey::Surveyor>(
        shard_, network_, survey::with_short_timeouts(std::move(options)), time_for_record_ages);
  const auto facts = co_await surveyor_->survey_lag(self_);
  text_ = facts ? lag_families(*facts) + backup_families(*facts) : std::string();
  written_ = shard_.clock().now();
  if (!facts) {  // the node's login may have changed
    co_await surveyor_->stop();
    surveyor_.reset();
  }
  is_refreshing_ = false;
  refreshed_.set();
}

}  // namespace cairn::server
