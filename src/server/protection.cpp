// SPDX-License-Identifier: Apache-2.0
#include "protection.hpp"

#include <fmt/chrono.h>

#include <cairn/base/log.hpp>
#include <cairn/transport/kerberos.hpp>

namespace cairn::server {

using runtime::Task;
using security::TlsSide;
using security::Towards;

namespace {

using Loaded = std::expected<void, std::string>;

constexpr Duration between_looks_at_files = std::chrono::seconds(3);
constexpr Duration between_warnings = std::chrono::hours(24);
constexpr std::chrono::days soon(30);

}  // namespace

Loaded Protection::read_settings() {
  for (const config::ListenerConfig& listener : config_.listeners) {
    auto rules = security::read_login_rules(config_, listener.name, listener.protocol);
    if (!rules) return std::unexpected(rules.error());
    login_rules_[listener.name] = *std::move(rules);
    if (!security::uses_tls(listener.protocol)) continue;
    auto tls = security::read_listener_tls(config_, listener.name, listener.protocol);
    if (!tls) return std::unexpected(tls.error());
    listeners_[listener.name] = {.name = "listener " + listener.name,
                                 .listener = listener.name,
                                 .protocol = listener.protocol,
                                 .side = TlsSide::server,
                                 .settings = *std::move(tls),
                                 .context = nullptr,
                                 .files = std::nullopt};
  }
  const bool single = config_.is_whole_quorum();
  for (const Towards to : {Towards::brokers, Towards::controllers}) {
    const bool to_brokers = to == Towards::brokers;
    if (to_brokers && !config_.broker_role) continue;
    if (!to_brokers && (single || config_.controller_listener_names.empty())) continue;
    auto login = security::read_own_login(config_, to);
    if (!login) return std::unexpected(login.error());
    if (*login) logins_.emplace(to, **std::move(login));
    const auto protocol = to_brokers ? config_.inter_broker_protocol : config_.controller_protocol;
    if (!security::uses_tls(protocol)) continue;
    const std::string& listener =
        to_brokers ? config_.inter_broker_listener_name : config_.controller_listener_names.front();
    auto tls = security::read_listener_tls(config_, listener, protocol);
    if (!tls) return std::unexpected(tls.error());
    clients_[to] = {.name = to_brokers ? "connections to brokers" : "connections to controllers",
                    .listener = listener,
                    .protocol = protocol,
                    .side = TlsSide::client,
                    .settings = *std::move(tls),
                    .context = nullptr,
                    .files = std::nullopt};
  }
  return {};
}

Task<Loaded> Protection::load() {
  if (auto read = read_settings(); !read) co_return read;
  for (auto& [name, use] : listeners_) {
    if (auto loaded = co_await load(use); !loaded) co_return loaded;
  }
  for (auto& [to, use] : clients_) {
    if (auto loaded = co_await load(use); !loaded) co_return loaded;
  }
  for (auto& [name, rules] : login_rules_) {
    const Loaded ready = co_await prepare(rules);
    if (!ready) co_return std::unexpected(fmt::format("listener {}: {}", name, ready.error()));
  }
  warn_of_end();
  co_return Loaded{};
}

/// The mechanisms that rest on others: a KDC's keytab, the keys of an identity provider.
Task<Loaded> Protection::prepare(security::LoginRules& rules) {
  if (rules.kerberos) {
    if (auto usable = transport::check_kerberos(*rules.kerberos); !usable) co_return usable;
    rules.servers[security::Mechanism::gssapi] = [kerberos = *rules.kerberos](WallTime) {
      return transport::serve_kerberos(kerberos);
    };
  }
  if (!rules.oauth) co_return Loaded{};
  const transport::ProviderSeams seams{shard_, network_, disk_};
  SigningKeys& keys =
      *signing_keys_.emplace_back(std::make_unique<SigningKeys>(seams, *rules.oauth));
  rules.servers[security::Mechanism::oauthbearer] = [&keys](WallTime now) {
    return security::serve_oauthbearer(
        [&keys, now](std::string_view token) { return keys.verify(token, now); });
  };
  co_return co_await keys.load();
}

Task<Loaded> Protection::load(Use& use) {
  std::vector<WallTime> files = co_await times_of(use.settings);
  auto context = co_await transport::load_tls(disk_, use.side, use.settings);
  use.files = std::move(files);
  if (!context) co_return std::unexpected(fmt::format("{}: {}", use.name, context.error()));
  use.context = *std::move(context);
  co_return Loaded{};
}

Task<std::vector<WallTime>> Protection::times_of(const security::TlsSettings& settings) {
  std::vector<WallTime> times;
  for (const auto* store : {&settings.identity, &settings.trusted}) {
    if (store->location.empty()) continue;
    const auto status = co_await disk_.stat(store->location);
    times.push_back(status ? status->modified : WallTime{});
  }
  co_return times;
}

/// A store that was set at run time is loaded as one whose file has changed.
void Protection::read_new_settings(Use& use) {
  auto settings = security::read_listener_tls(*effective_, use.listener, use.protocol);
  if (!settings) {
    logging::error("{}: what was set cannot be used: {}", use.name, settings.error());
  } else if (*settings != use.settings) {
    use.settings = *std::move(settings);
    use.files.reset();
  }
}

/// True: its certificates are others now.
Task<bool> Protection::renew(Use& use) {
  const std::vector<WallTime> files = co_await times_of(use.settings);
  if (files == use.files) co_return false;
  const auto before = use.context;
  const Loaded loaded = co_await load(use);
  if (!loaded) {
    logging::error("the certificates in use stay, the new ones cannot be used: {}", loaded.error());
    co_return false;
  }
  const auto& own = use.context->own_certificate();
  logging::info(
      "new certificates for {}: {}", use.name,
      own ? fmt::format("{}, valid until {:%F}", own->subject, own->expires) : "trusted ones");
  co_return use.context != before;
}

void Protection::watch(runtime::TaskGroup& tasks, std::function<void()> changed) {
  for (const auto& keys : signing_keys_) tasks.spawn(keys->watch());
  tasks.spawn(watch_certificates(std::move(changed)));
}

Task<> Protection::watch_certificates(std::function<void()> changed) {
  if (listeners_.empty() && clients_.empty()) co_return;
  while (co_await shard_.clock().sleep_for(between_looks_at_files)) {
    bool any = false;
    if (std::exchange(seen_, effective_) != effective_) {
      for (auto& [name, use] : listeners_) read_new_settings(use);
      for (auto& [to, use] : clients_) read_new_settings(use);
    }
    for (auto& [name, use] : listeners_) {
      if (co_await renew(use)) any = true;
    }
    for (auto& [to, use] : clients_) {
      if (co_await renew(use)) any = true;
    }
    if (any) changed();
    if (any || shard_.clock().now() >= next_warning_) warn_of_end();
  }
}

void Protection::warn_of_end() {
  next_warning_ = shard_.clock().now() + between_warnings;
  const WallTime now = shard_.clock().wall();
  for (const auto& [name, use] : listeners_) {
    const auto& own = use.context->own_certificate();
    if (!own) continue;
    shard_.metrics()
        .gauge("cairn_certificate_end_timestamp_seconds",
               "When the certificate of a listener ends, in seconds since 1970.",
               {{"listener", name}})
        .set(to_seconds(own->expires.time_since_epoch()));
    if (own->expires - now > soon) continue;
    logging::warn("{}: its certificate {} {} {:%F %R} UTC; clients refuse it from then on",
                  use.name, own->subject, own->expires < now ? "ended on" : "ends on",
                  own->expires);
  }
}

std::shared_ptr<const security::TlsContext> Protection::tls_of(const std::string& listener) const {
  const auto found = listeners_.find(listener);
  return found == listeners_.end() ? nullptr : found->second.context;
}

security::LoginRules Protection::login_rules_of(const std::string& listener) const {
  const auto found = login_rules_.find(listener);
  return found == login_rules_.end() ? security::LoginRules{} : found->second;
}

transport::ConnectionSecurity Protection::towards(Towards to, runtime::Disk& disk) const {
  transport::ConnectionSecurity security{.disk = &disk};
  if (const auto tls = clients_.find(to); tls != clients_.end()) security.tls = tls->second.context;
  if (const auto login = logins_.find(to); login != logins_.end()) security.login = login->second;
  return security;
}

}  // namespace cairn::server
