// SPDX-License-Identifier: Apache-2.0
#include <cairn/security/node_settings.hpp>
#include <cairn/setup/configuration.hpp>
#include <cairn/setup/preflight.hpp>
#include <cairn/transport/tls_files.hpp>

namespace cairn::setup {
namespace {

using runtime::Task;
using SharedTls = std::shared_ptr<const security::TlsContext>;

/// Null for a protocol without TLS.
Task<Result<SharedTls>> load_listener_tls(runtime::Disk& disk, const config::ServerConfig& config,
                                          config::ListenerConfig listener, security::TlsSide side) {
  if (!security::uses_tls(listener.protocol)) co_return SharedTls();
  CO_TRY(auto settings, security::read_listener_tls(config, listener.name, listener.protocol));
  auto tls = co_await transport::load_tls(disk, side, std::move(settings));
  if (!tls) co_return invalid(fmt::format("listener {}: {}", listener.name, tls.error()));
  co_return *std::move(tls);
}

Task<Result<transport::ConnectionSecurity>> own_security(runtime::Disk& disk,
                                                         const config::ServerConfig& config,
                                                         security::Towards to) {
  transport::ConnectionSecurity own{.disk = &disk};
  if (!security::connects(config, to)) co_return own;
  const bool to_brokers = to == security::Towards::brokers;
  config::ListenerConfig listener;
  listener.name =
      to_brokers ? config.inter_broker_listener_name : config.controller_listener_names.front();
  listener.protocol = to_brokers ? config.inter_broker_protocol : config.controller_protocol;
  CO_TRY(own.tls,
         co_await load_listener_tls(disk, config, std::move(listener), security::TlsSide::client));
  CO_TRY(own.login, security::read_own_login(config, to));
  co_return own;
}

Task<Result<>> load_security(runtime::Disk& disk, const config::ServerConfig& config,
                             Preflight& result) {
  for (const config::ListenerConfig& listener : config.listeners) {
    CO_TRY(security::read_login_rules(config, listener.name, listener.protocol));
    CO_TRY(co_await load_listener_tls(disk, config, listener, security::TlsSide::server));
  }
  CO_TRY(result.to_brokers, co_await own_security(disk, config, security::Towards::brokers));
  CO_TRY(result.to_controllers,
         co_await own_security(disk, config, security::Towards::controllers));
  co_return Result<>{};
}

}  // namespace

Task<Preflight> preflight(runtime::Disk& disk, std::string config_file, Environment environment) {
  Preflight result;
  ConfigSources sources{.config_file = std::move(config_file), .overrides = {}};
  auto config = co_await load_configuration(disk, std::move(sources), std::move(environment));
  if (!config) {
    result.problems = std::move(config.error());
    co_return result;
  }
  const Result<> loaded = co_await load_security(disk, *config, result);
  if (loaded) {
    result.config = *std::move(config);
  } else {
    result.problems.emplace_back(loaded.error().message());
  }
  co_return result;
}

}  // namespace cairn::setup
