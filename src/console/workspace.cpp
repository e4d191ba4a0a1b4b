// SPDX-License-Identifier: Apache-2.0
#include "workspace.hpp"

namespace cairn::console {
namespace {

using diagnosis::Facts;
using runtime::Task;
using std::chrono::milliseconds, std::chrono::seconds;

constexpr Duration time_for_ages = milliseconds(60);
/// Longer than the default auto.commit.interval.ms, so that a group's rate is meaningful.
constexpr Duration shortest_sample = seconds(6);
constexpr std::size_t most_trends = 1'000, samples_per_trend = 150;

std::optional<std::map<std::string, Rates, std::less<>>> rates_of_topics(const Facts& facts) {
  if (!facts.earlier || !facts.knows_reports) return std::nullopt;
  std::map<std::string, Rates, std::less<>> rates;
  const auto add = [&rates](const status::Report& report, double factor) {
    for (const status::TopicTraffic& topic : report.topics) {
      Rates& sum = rates[topic.topic];
      sum.records_in += topic.records_in * factor;
      sum.bytes_in += topic.bytes_in * factor;
      sum.bytes_out += topic.bytes_out * factor;
    }
  };
  for (const auto& [id, broker] : facts.brokers) {
    const diagnosis::BrokerFacts* const before = facts.earlier->broker(id);
    const status::Node* const node = broker.report.node();
    if (before == nullptr || node == nullptr || before->report.node() == nullptr) continue;
    if (node->started != before->report.node()->started) continue;  // its totals began again
    add(broker.report, 1);
    add(before->report, -1);
  }
  for (auto& [topic, sum] : rates) {
    for (double* value : {&sum.records_in, &sum.bytes_in, &sum.bytes_out})
      *value = facts.rate(std::max(static_cast<std::int64_t>(*value), std::int64_t{0}));
  }
  return rates;
}

}  // namespace

Workspace::Workspace(runtime::Shard& shard, runtime::Network& network,
                     client::ClientOptions options)
    : shard_(shard),
      network_(network),
      surveyor_(shard, network, survey::with_short_timeouts(options), time_for_ages),
      admin_(shard, network, options),
      access_admin_(shard, network, std::move(options)),
      tasks_(shard.context()) {}

Task<> Workspace::stop() {
  tasks_.cancel();
  co_await tasks_.join();
  co_await surveyor_.stop();
  co_await admin_.stop();
  co_await access_admin_.stop();
}

/// A survey costs the brokers time in proportion to their partitions and groups.
Duration Workspace::refresh_interval() const {
  constexpr std::size_t items_per_second = 5'000;
  std::size_t items = latest_->facts->groups.size();
  for (const auto& logs : latest_->facts->logs) items += logs.size();
  return seconds(2 + items / items_per_second);
}

Task<Result<std::shared_ptr<const Snapshot>>> Workspace::snapshot() {
  constexpr Duration worth_waiting_for = milliseconds(150), tolerated_staleness = seconds(10);
  runtime::Clock& clock = shard_.clock();
  const Instant arrived = clock.now();
  const Instant valid_from = valid_from_;
  const auto is_newer_than = [&](Duration age) {
    return latest_ && !failure_ && begun_ >= valid_from && begun_ + took_ + age > arrived;
  };
  if (latest_ && is_newer_than(refresh_interval())) co_return latest_;
  while (true) {
    if (!std::exchange(is_refreshing_, true)) tasks_.spawn(refresh());
    if (latest_ && is_newer_than(refresh_interval() + tolerated_staleness)) {
      if (took_ < worth_waiting_for)
        co_await refreshed_.wait_until(clock, arrived + worth_waiting_for);
      co_return latest_;
    }
    if (!co_await refreshed_.wait())
      co_return fail(ErrorCode::broker_not_available, "the broker is stopping");
    if (failure_) co_return std::unexpected(*failure_);
    if (begun_ >= valid_from) co_return latest_;
  }
}

void Workspace::watch(const diagnosis::Subject& subject) {
  constexpr std::size_t most_watched = 16;
  constexpr Duration quick_survey = milliseconds(150);
  const bool has_details =
      !subject.topic().empty() || subject.kind == diagnosis::Subject::Kind::group;
  if (!has_details || subject.name.size() > History::longest_text) return;
  const bool is_new = watched_.insert_or_assign(subject, shard_.clock().now()).second;
  if (watched_.size() > most_watched)
    watched_.erase(
        std::ranges::min_element(watched_, {}, [](const auto& one) { return one.second; }));
  if (is_new && took_ < quick_survey) invalidate();
}

Task<> Workspace::refresh() {
  const Instant begun = shard_.clock().now();
  std::erase_if(watched_, [begun](const auto& one) { return begun - one.second > seconds(60); });
  diagnosis::Question whole_cluster;
  for (const auto& [subject, since] : watched_) whole_cluster.others.push_back(subject);
  auto facts = co_await surveyor_.survey(whole_cluster);
  failure_.reset();
  if (facts) {
    adopt(*std::move(facts));
  } else {
    failure_ = facts.error();
  }
  begun_ = begun;
  took_ = shard_.clock().now() - begun;
  is_refreshing_ = false;
  refreshed_.set();
}

void Workspace::adopt(Facts surveyed) {
  auto facts = std::make_shared<Facts>(std::move(surveyed));
  // A baseline from before a backward step of the clock would give no rates.
  if (!baselines_.empty() && facts->taken < baselines_.back()->taken) baselines_.clear();
  if (baselines_.empty() || facts->taken - baselines_.back()->taken >= shortest_sample)
    baselines_.push_back(facts);
  if (baselines_.size() > 2) baselines_.pop_front();
  if (baselines_.front() != facts) {
    baselines_.front()->earlier.reset();  // or else all surveys would stay in memory, as a chain
    facts->earlier = baselines_.front();
  }
  sample_lag(*facts);
  latest_ = std::make_shared<const Snapshot>(
      Snapshot{facts, diagnose(*facts, {}), rates_of_topics(*facts), lag_rates_.add(*facts)});
}

void Workspace::sample_lag(const Facts& facts) {
  std::erase_if(trends_,
                [&facts](const auto& trend) { return facts.group(trend.first) == nullptr; });
  if (facts.groups.size() <= most_trends) {
    for (const diagnosis::GroupFacts& group : facts.groups) trends_.try_emplace(group.id());
  }
  for (auto& [id, trend] : trends_) {
    auto& samples = trend.samples;
    if (const auto lag = facts.lag_of(*facts.group(id)).records)
      samples.push_back({facts.taken, *lag});
    if (samples.size() > samples_per_trend) samples.pop_front();
  }
}

Workspace::Trend& Workspace::trend_of(const std::string& group) {
  if (!trends_.contains(group) && trends_.size() >= most_trends) trends_.erase(trends_.begin());
  return trends_[group];
}

Task<std::vector<diagnosis::LagSample>> Workspace::lag_trend(const Facts& facts,
                                                             const diagnosis::GroupFacts& group) {
  constexpr Duration history_lifetime = seconds(60);
  const Instant now = shard_.clock().now();
  if (const auto queried = trend_of(group.id()).queried;
      !queried || now - *queried > history_lifetime) {
    trend_of(group.id()).queried = now;
    auto history = co_await survey::query_lag_history(admin_.cluster(), facts, group);
    trend_of(group.id()).history = std::move(history);
  }
  Trend& trend = trend_of(group.id());
  const auto lag = facts.lag_of(group).records;
  if (trend.samples.empty() && lag) trend.samples.push_back({facts.taken, *lag});
  std::vector<diagnosis::LagSample> all = trend.history;
  for (const diagnosis::LagSample& sample : trend.samples) {
    if (all.empty() || sample.time > all.back().time) all.push_back(sample);
  }
  co_return all;
}

}  // namespace cairn::console
