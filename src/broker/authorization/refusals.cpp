// SPDX-License-Identifier: Apache-2.0
#include <utility>

#include <cairn/broker/refusals.hpp>

namespace cairn::broker {

std::optional<std::int64_t> Refusals::to_log(const std::string& topic, ErrorCode why, Instant now) {
  if (told_.size() >= most) told_.clear();
  const auto [found, first] = told_.try_emplace({topic, why}, Told{.at = now});
  Told& told = found->second;
  ++told.since;
  if (!first && now < told.at + pause) return std::nullopt;
  told.at = now;
  return std::exchange(told.since, 0);
}

}  // namespace cairn::broker
