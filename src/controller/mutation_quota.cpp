// SPDX-License-Identifier: Apache-2.0
#include "mutation_quota.hpp"

#include <algorithm>

#include <cairn/metadata/client_quotas.hpp>

namespace cairn::controller {
namespace {

/// A limiter's lowest rate is one per second, and a quota may be lower, so amounts are scaled.
constexpr double parts_of_one = 1000;

}  // namespace

metadata::TakePartitions MutationQuota::by(const metadata::Image& image) {
  if (caller_.user.empty()) return {};
  const auto quota = metadata::quota_for(image, metadata::QuotaKey::controller_mutation_rate,
                                         caller_.user, caller_.client_id);
  if (!quota) return {};
  const double per_second = quota->limit * parts_of_one;
  const Rate rate{.per_second = per_second,
                  .burst = per_second * to_seconds(config_.controller.quota_time)};
  auto shared = rates_.find(metadata::name_of_share(*quota), rate, now_);
  return [this, shared = std::move(shared)](std::size_t count) { return take(*shared, count); };
}

bool MutationQuota::take(runtime::SharedRate& rate, std::size_t count) {
  const double amount = static_cast<double>(count) * parts_of_one;
  Duration wait{};
  const bool taken = !is_strict_ || rate.take_if_free(amount, now_, wait);
  if (!is_strict_) wait = rate.take(amount, now_);
  wait_ = std::max(wait_, wait);
  return taken;
}

std::int32_t MutationQuota::throttle_time_ms() const {
  return static_cast<std::int32_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(wait_).count());
}

}  // namespace cairn::controller
