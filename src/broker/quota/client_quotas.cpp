// SPDX-License-Identifier: Apache-2.0
#include "client_quotas.hpp"

#include <algorithm>

#include <cairn/metadata/client_quotas.hpp>

namespace cairn::broker {
namespace {

using metadata::QuotaKey;

constexpr QuotaKey keys[] = {QuotaKey::producer_byte_rate, QuotaKey::consumer_byte_rate,
                             QuotaKey::request_percentage};
constexpr std::size_t of_fetches = 1, of_time = 2;

constexpr double nanoseconds_per_percent = 1e7;  // of a second

std::string describe_quota(QuotaKey key, const metadata::Quota& quota) {
  return fmt::format("{}={} for {} and {}", to_string(key), quota.limit,
                     quota.user.empty() ? "all users" : "user " + quota.user,
                     quota.client_id.empty() ? "all client IDs" : "client ID " + quota.client_id);
}

}  // namespace

/// Runs on the first broker's shard, which owns the named rates.
ClientQuotas::Limits ClientQuotas::find(Broker& first, const metadata::Image& image,
                                        const std::string& user, const std::string& client_id) {
  Limits limits;
  for (std::size_t i = 0; i < limits.size(); ++i) {
    const auto quota = quota_for(image, keys[i], user, client_id);
    if (!quota) continue;
    const double per_second = i == of_time ? quota->limit * nanoseconds_per_percent : quota->limit;
    const Rate rate{.per_second = per_second,
                    .burst = per_second * to_seconds(first.config.socket.quota_time())};
    const std::string name = fmt::format("{} {}", to_string(keys[i]), name_of_share(*quota));
    limits[i] = {first.client_rates.find(name, rate, first.now()),
                 per_second * to_seconds(first.config.socket.quota_window_size),
                 describe_quota(keys[i], *quota)};
  }
  return limits;
}

bool ClientQuotas::is_current(const Broker& broker, const Caller& caller) const {
  return broker.has_quotas(quotas_) && caller.principal == principal_ &&
         caller.client_id == client_id_;
}

runtime::Task<> ClientQuotas::look_up(Broker& broker, const Caller& caller) {
  const std::string principal = caller.principal, client_id = caller.client_id;
  auto image = broker.image();
  Broker& first = *broker.shards.front();
  auto find_there = [&first, image, user = user_of(principal), client_id] {
    return find(first, *image, user, client_id);
  };
  limits_ = co_await runtime::call_on(broker.shard, first.shard, std::move(find_there));
  quotas_ = image->quotas.identity();
  principal_ = principal;
  client_id_ = client_id;
  host_ = caller.host;
}

Duration ClientQuotas::charge(Broker& broker, const Usage& usage) {
  const double amounts[] = {static_cast<double>(usage.produced), static_cast<double>(usage.fetched),
                            static_cast<double>(usage.worked.count())};
  const Instant now = broker.now();
  Duration longest{};
  for (std::size_t i = 0; i < limits_.size(); ++i) {
    if (limits_[i].rate == nullptr || amounts[i] <= 0) continue;
    Duration wait =
        i == of_fetches ? charge_fetch(broker, usage) : limits_[i].rate->take(amounts[i], now);
    if (i == of_time) wait = std::min<Duration>(wait, broker.config.socket.quota_window_size);
    if (wait <= longest) continue;
    broker.metrics
        .counter("cairn_throttled_seconds_total",
                 "Time for which clients were throttled by quotas.",
                 {{"quota", std::string(to_string(keys[i]))}})
        .add(to_seconds(wait - longest));
    broker.shard.record({.kind = EventKind::throttling,
                         .code = std::string(to_string(keys[i])),
                         .client_id = client_id_,
                         .principal = principal_,
                         .host = host_,
                         .detail = limits_[i].description});
    longest = wait;
  }
  return longest;
}

/// A withheld response is free: otherwise the retries of several consumers use up their quota.
/// Their waits would all end together, and the same consumer could lose every time. So each wait is
/// extended by up to a quarter, and least for the connection that has gone without records longest.
Duration ClientQuotas::charge_fetch(const Broker& broker, const Usage& usage) {
  constexpr int ranks = 32;
  withheld_fetches_ = usage.withheld ? std::min(withheld_fetches_ + 1, ranks) : 0;
  const double bytes = usage.withheld ? 0 : static_cast<double>(usage.fetched);
  const Duration wait = limits_[of_fetches].rate->take(bytes, broker.now());
  const Duration spread = std::min<Duration>(wait, broker.config.socket.quota_window_size) / 4;
  return wait + spread * (ranks - withheld_fetches_) / ranks;
}

std::size_t ClientQuotas::most_fetched() const {
  const Limit& limit = limits_[of_fetches];
  return limit.rate == nullptr ? SIZE_MAX : static_cast<std::size_t>(std::max(limit.at_once, 1.0));
}

bool ClientQuotas::exceeds_fetch_quota(Instant now) const {
  const Limit& limit = limits_[of_fetches];
  Duration wait{};
  return limit.rate != nullptr && !limit.rate->take_if_free(0, now, wait);
}

void QuotaUsage::open(Broker& broker, protocol::ApiKey api) {
  if (api != protocol::ApiKey::produce) return;
  const Duration wait = account.charge(broker, {.produced = request_bytes_});
  if (wait > Duration::zero()) free_at_ = broker.now() + wait;
}

Duration QuotaUsage::close(Broker& broker, protocol::ApiKey api, std::size_t response_bytes) {
  ClientQuotas::Usage usage{.worked = broker.now() - begun_ - times_.waited, .withheld = withheld_};
  if (api == protocol::ApiKey::fetch || api == protocol::ApiKey::share_fetch)
    usage.fetched = response_bytes;
  const Duration left = holds_next_back() ? free_at_ - broker.now() : Duration::zero();
  return std::max(left, account.charge(broker, usage));
}

}  // namespace cairn::broker
