// SPDX-License-Identifier: Apache-2.0
// The sizes of both tiers, summed from the brokers' status reports. Only leaders report remote
// bytes, so each counts once. Values; pure.
#pragma once

#include <optional>

#include <cairn/diagnosis/facts.hpp>

namespace cairn::diagnosis {

struct TierSizes {
  std::string url = {};
  std::int64_t local_bytes = 0;  // of all replicas, tiered or not
  std::int64_t remote_bytes = 0, backlog_segments = 0, backlog_bytes = 0;
};

/// Nothing without tiered storage. The remote figures are of the partitions that the broker leads.
std::optional<TierSizes> tier_sizes(const BrokerFacts& broker);
std::optional<TierSizes> tier_sizes(const Facts& facts);

}  // namespace cairn::diagnosis
