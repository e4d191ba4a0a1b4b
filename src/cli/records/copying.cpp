// SPDX-License-Identifier: Apache-2.0
#include "copying.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace cairn::cli {

std::int64_t bytes_left(const std::vector<Copying>& copying, const client::ReplicaSizes& sizes) {
  std::int64_t left = 0;
  for (const Copying& one : copying) {
    const auto replicas = sizes.find(one.partition);
    if (replicas == sizes.end()) continue;
    const auto size_on = [&](BrokerId broker) {
      const auto at = replicas->second.find(broker);
      return at == replicas->second.end() ? std::int64_t{0} : at->second;
    };
    std::int64_t whole = 0;
    for (const BrokerId broker : one.from) whole = std::max(whole, size_on(broker));
    for (const BrokerId broker : one.to) left += std::max<std::int64_t>(whole - size_on(broker), 0);
  }
  return left;
}

runtime::Task<> CopyProgress::show(std::string what, std::vector<Copying> copying) {
  if (!progress_.is_on() || clock_.now() < next_) co_return;
  next_ = clock_.now() + std::chrono::seconds(1);
  std::set<BrokerId> brokers;
  client::Partitions partitions;
  for (const Copying& one : copying) {
    partitions.push_back(one.partition);
    brokers.insert(one.from.begin(), one.from.end());
    brokers.insert(one.to.begin(), one.to.end());
  }
  if (!partitions.empty()) {
    const auto sizes = co_await admin_.replica_sizes(std::move(brokers), std::move(partitions));
    const std::int64_t left = sizes ? bytes_left(copying, *sizes) : 0;
    if (left > 0) {
      time_left_.note(clock_.now(), static_cast<double>(left));
      what += fmt::format(", {} left to copy", human_bytes(static_cast<double>(left)));
      const auto time = time_left_.guess();
      if (time) what += ", about " + rough_time(*time);
    }
  }
  progress_.show(clock_.now(), what);
}

}  // namespace cairn::cli
