// SPDX-License-Identifier: Apache-2.0
#include <cairn/diagnosis/tier_sizes.hpp>

namespace cairn::diagnosis {
namespace {

void add_tiers_of(const BrokerFacts& broker, TierSizes& sizes) {
  for (const DirectoryFacts& directory : broker.directories)
    sizes.local_bytes += directory.log_bytes;
  for (const status::RemoteStore& store : broker.report.remote_stores) {
    sizes.url = store.url;
    sizes.remote_bytes += store.remote_bytes;
    sizes.backlog_segments += store.backlog_segments;
    sizes.backlog_bytes += store.backlog_bytes;
  }
}

}  // namespace

std::optional<TierSizes> tier_sizes(const BrokerFacts& broker) {
  TierSizes sizes;
  add_tiers_of(broker, sizes);
  return sizes.url.empty() ? std::nullopt : std::optional(sizes);
}

std::optional<TierSizes> tier_sizes(const Facts& facts) {
  TierSizes sizes;
  for (const auto& [id, broker] : facts.brokers) add_tiers_of(broker, sizes);
  return sizes.url.empty() ? std::nullopt : std::optional(sizes);
}

}  // namespace cairn::diagnosis
