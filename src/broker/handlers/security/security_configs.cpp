// SPDX-License-Identifier: Apache-2.0
#include "security_configs.hpp"

#include <algorithm>

#include <cairn/base/version.hpp>
#include <cairn/config/status_keys.hpp>
#include <cairn/config/unsupported.hpp>
#include <cairn/metadata/scram_users.hpp>

namespace cairn::broker {
namespace {

void add_status(std::vector<config::Entry>& entries, std::string_view key,
                std::vector<std::string> items) {
  for (std::size_t i = 0; i < items.size(); ++i) {
    config::Entry& entry = entries.emplace_back();
    entry.name = fmt::format("{}.{}", key, i);
    entry.value = std::move(items[i]);
    entry.read_only = true;
  }
}

}  // namespace

runtime::Task<std::vector<config::Entry>> describe_security(Broker& broker,
                                                            std::span<const std::string> keys) {
  const bool wants_users = std::ranges::find(keys, config::status_users_key) != keys.end();
  const bool wants_problems = std::ranges::find(keys, config::status_problems_key) != keys.end();
  std::vector<config::Entry> entries;
  if (std::ranges::find(keys, config::status_version_key) != keys.end()) {
    add_status(entries, config::status_version_key, {std::string(version())});
  }
  if (broker.security == nullptr || !(wants_users || wants_problems)) co_return entries;
  SecurityStatus status = co_await broker.security->status(broker.shard);
  const auto image = broker.image();
  std::vector<std::string> users;
  for (const ConfiguredUser& user : status.users) {
    // Once created, an initial user is listed with the users of the metadata, or is removed.
    if (user.is_initial && metadata::was_created(*image, user.name)) continue;
    users.push_back(fmt::format("{} {} {}", user.listener, user.mechanism, user.name));
  }
  if (wants_users) add_status(entries, config::status_users_key, std::move(users));
  if (wants_problems) add_status(entries, config::status_problems_key, std::move(status.problems));
  co_return entries;
}

runtime::Task<std::string> why_unusable(Broker& broker, BrokerChange change) {
  using config::ResourceType;
  const auto image = broker.image();
  const config::Overrides before = *image->overrides(ResourceType::broker, change.broker);
  const auto after = config::apply_alterations(
      ResourceType::broker, change.replaces_all ? config::Overrides{} : before, change.alterations);
  if (!after) co_return "";
  config::Overrides changed = *after;
  std::erase_if(changed, [&](const auto& entry) {
    const auto old = before.find(entry.first);
    return old != before.end() && old->second == entry.second;
  });
  for (const auto& [key, value] : changed) {
    if (std::string why = config::why_unsupported(key, value); !why.empty()) co_return why;
  }
  const std::string self = fmt::format("{}", broker.node_id());
  if (broker.security == nullptr || change.broker != self) co_return "";
  if (std::string why = config::why_unsupported(broker.config, changed); !why.empty())
    co_return why;
  const bool touches_security = std::ranges::any_of(change.alterations, [](const auto& one) {
    return one.key.contains("ssl.") || one.key.contains("sasl.");
  });
  if (!touches_security) co_return "";
  const auto target = config::BrokerTarget::one_broker;
  if (!config::validate_broker(*broker.effective_config(), target, *after, {})) co_return "";
  config::ServerConfig proposed =
      config::with_dynamic(broker.config, *after, *image->overrides(ResourceType::broker, ""));
  co_return co_await broker.security->why_unusable(broker.shard, std::move(proposed));
}

}  // namespace cairn::broker
