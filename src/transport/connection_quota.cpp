// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/ip_address.hpp>
#include <cairn/transport/connection_quota.hpp>

namespace cairn::transport {

void ConnectionQuota::configure(ConnectionCaps caps, Instant now) {
  caps_ = caps;
  overrides_.clear();
  rate_.set_rate(caps_.rate, now);
  released_.set();
}

void ConnectionQuota::reserve(std::map<std::string, std::size_t> by_address) {
  reserved_ = std::move(by_address);
  reserved_in_all_ = 0;
  for (const auto& [address, count] : reserved_) reserved_in_all_ += count;
  released_.set();
}

std::size_t ConnectionQuota::reserved_for(const std::string& address) const {
  const auto found = reserved_.find(address);
  return found == reserved_.end() ? 0 : found->second;
}

bool ConnectionQuota::admit(const std::string& address, std::size_t extra) {
  const auto own = overrides_.find(address);
  const std::size_t limit = own == overrides_.end() ? caps_.per_address : own->second;
  const auto known = by_address_.find(address);
  if ((known == by_address_.end() ? 0 : known->second) >= limit + extra) return false;
  ++by_address_[address];
  ++open_;
  if (descriptors_ != nullptr) ++descriptors_->used;
  return true;
}

Duration ConnectionQuota::too_early(const std::string& address, Instant now) {
  if (address_rates_.by_address.empty() && !address_rates_.of_others) return {};
  const std::string name = address_text(parse_address(address).value_or(Bytes()));
  const auto own = address_rates_.by_address.find(name);
  const std::optional<Rate> rate =
      own == address_rates_.by_address.end() ? address_rates_.of_others : own->second;
  Duration wait{};
  if (rate) rates_.find(name, *rate, now)->take_if_free(1, now, wait);
  return wait;
}

void ConnectionQuota::release(const std::string& address) {
  const auto found = by_address_.find(address);
  if (--found->second == 0) by_address_.erase(found);
  --open_;
  if (descriptors_ != nullptr) --descriptors_->used;
  released_.set();
}

}  // namespace cairn::transport
