// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/partition/log_evidence.hpp>
#include <cairn/partition/log_reporter.hpp>
#include <cairn/partition/partition.hpp>

namespace cairn::partition {

using runtime::Task;

namespace {

constexpr std::size_t reports_per_request = 5'000;
constexpr Duration report_retry_interval = std::chrono::milliseconds(100);

}  // namespace

void LogReporter::add(std::shared_ptr<Partition> partition) {
  if (tasks_.stopping()) return;
  const replication::ReplicaKey key = partition->key();
  partitions_.insert_or_assign(key, std::move(partition));
  due_.insert(key);
  changed_.set();
  if (!std::exchange(running_, true)) tasks_.spawn(run());
}

void LogReporter::remove(const replication::ReplicaKey& key) {
  due_.erase(key);
  if (partitions_.erase(key) > 0 && partitions_.empty()) changed_.set();
}

Task<> LogReporter::wait_until_sent(Instant deadline) {
  while (running_ && (sending_ || !due_.empty())) {
    if (!co_await sent_.wait_until(shard_.clock(), deadline)) break;
  }
}

Task<> LogReporter::stop() {
  tasks_.cancel();
  co_await tasks_.join();
  partitions_.clear();
  due_.clear();
}

Task<> LogReporter::run() {
  runtime::Clock& clock = shard_.clock();
  Instant repeat_at = clock.now() + repeat_interval();
  while (!partitions_.empty() && !tasks_.stopping()) {
    if (!due_.empty()) {
      const bool sent = co_await send_due();
      if (!sent) co_await clock.sleep_for(report_retry_interval);
    } else if (clock.now() >= repeat_at) {
      for (const auto& [key, partition] : partitions_) due_.insert(due_.end(), key);
      repeat_at = clock.now() + repeat_interval();
    } else {
      sent_.set();
      co_await changed_.wait_until(clock, repeat_at);
    }
  }
  running_ = false;
  sent_.set();
}

Task<bool> LogReporter::send_due() {
  std::vector<metadata::LogReport> reports;
  while (!due_.empty() && reports.size() < reports_per_request) {
    const Partition& partition = *partitions_.at(due_.extract(due_.begin()).value());
    if (partition.log().healthy()) reports.push_back(log_report(partition));
  }
  if (reports.empty()) co_return true;
  sending_ = true;
  const Result<> sent = co_await controller_.report_logs(reports);
  sending_ = false;
  // Kafka and earlier releases elect without reports.
  if (sent || sent.error().code == ErrorCode::unsupported_version) co_return true;
  for (const metadata::LogReport& report : reports) {
    const replication::ReplicaKey key{report.topic, report.partition};
    if (partitions_.contains(key)) due_.insert(key);
  }
  co_return false;
}

/// Very many offline partitions must not keep the controller busy.
Duration LogReporter::repeat_interval() const {
  const auto count = static_cast<std::int64_t>(partitions_.size());
  return std::max<Duration>(std::chrono::seconds(1), count * std::chrono::microseconds(100));
}

}  // namespace cairn::partition
