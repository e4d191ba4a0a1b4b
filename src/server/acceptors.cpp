// SPDX-License-Identifier: Apache-2.0
#include "acceptors.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/metadata/client_quotas.hpp>

namespace cairn::server {

using runtime::Task;

namespace {

/// A broker's host name may get another address without a new registration.
constexpr Duration between_lookups = std::chrono::seconds(30);

/// The most connections that another broker opens to this one. Each of its shards has its replica
/// fetchers and one for replicas that catch up, each with its flush reports, and three connections
/// for coordinators. Its shard count is not in the metadata: it is taken to be this broker's, or
/// the largest default.
std::size_t connections_of_a_broker(const config::ServerConfig& config, std::size_t shards) {
  const auto fetchers = static_cast<std::size_t>(std::max(config.replica.fetchers, 1));
  return (2 * (fetchers + 1) + 3) * std::max<std::size_t>(shards, 8);
}

bool limits_connections(const config::SocketConfig& socket) {
  const auto is_set = [](std::int32_t limit) {
    return static_cast<std::size_t>(limit) != transport::ConnectionCaps::none;
  };
  return is_set(socket.max_connections) || is_set(socket.max_connections_per_ip) ||
         !socket.max_connections_per_ip_overrides.empty() ||
         std::ranges::any_of(socket.listener_max_connections,
                             [&](const auto& listener) { return is_set(listener.second); });
}

/// What requests in progress may hold together. Where nothing is configured Kafka has no limit; we
/// take an eighth of the machine's memory.
std::int64_t request_memory_of(const config::ServerConfig& config, std::uint64_t machine_memory) {
  constexpr std::int64_t least = std::int64_t{64} << 20;
  const std::int64_t limit = config.socket.queued_max_request_bytes;
  return limit > 0 ? limit : std::max(static_cast<std::int64_t>(machine_memory / 8), least);
}

Rate rate_of(const config::SocketConfig& socket, double per_second) {
  if (per_second == std::numeric_limits<std::int32_t>::max()) return {};
  return {.per_second = per_second, .burst = per_second * to_seconds(socket.quota_time())};
}

transport::ConnectionCaps caps_of(const config::ServerConfig& config) {
  const config::SocketConfig& socket = config.socket;
  transport::ConnectionCaps caps;
  caps.in_all = static_cast<std::size_t>(socket.max_connections);
  caps.per_address = static_cast<std::size_t>(socket.max_connections_per_ip);
  caps.rate = rate_of(socket, socket.max_connection_creation_rate);
  return caps;
}

bool is_of_nodes(const config::ServerConfig& config, const std::string& listener) {
  if (config.is_controller_listener(listener)) return true;
  const auto for_brokers = [&](const config::ListenerConfig& each) {
    return !config.is_controller_listener(each.name);
  };
  return listener == config.inter_broker_listener_name &&
         std::ranges::count_if(config.listeners, for_brokers) > 1;
}

transport::AcceptorLimits limits_of(const config::ServerConfig& config,
                                    const std::string& listener) {
  const config::SocketConfig& socket = config.socket;
  const transport::ConnectionCaps of_all = caps_of(config);
  transport::AcceptorLimits limits;
  limits.max_connections = static_cast<std::size_t>(socket.listener_max_connections.at(listener));
  limits.rate = rate_of(socket, socket.listener_max_connection_creation_rate.at(listener));
  limits.longest_hold = socket.quota_window_size;
  limits.of_nodes = is_of_nodes(config, listener);
  limits.inter_broker = listener == config.inter_broker_listener_name;
  if (limits.of_nodes) {  // what a listener has for lack of its own is meant for clients
    if (limits.max_connections == of_all.in_all) limits.max_connections = of_all.none;
    if (limits.rate.per_second == of_all.rate.per_second) limits.rate = {};
  }
  limits.connection.max_request_bytes = static_cast<std::size_t>(socket.request_max_bytes);
  limits.connection.max_idle = socket.connections_max_idle;
  const auto before_login = config::value_of(config, "cairn.max.connections.before.login.per.ip");
  limits.connection.max_before_login = std::stoul(before_login.value_or("1"));
  return limits;
}

}  // namespace

Acceptors::Acceptors(runtime::Shard& shard, runtime::Network& network,
                     std::shared_ptr<const config::ServerConfig> config,
                     std::uint64_t machine_memory, transport::ConnectionDescriptors* descriptors,
                     std::size_t shards)
    : shard_(shard),
      network_(network),
      shards_(shards),
      memory_(request_memory_of(*config, machine_memory)),
      quota_({}, descriptors),
      tasks_(shard.context()) {
  configure(std::move(config));
}

void Acceptors::open(std::string name, std::unique_ptr<runtime::Listener> listener,
                     std::shared_ptr<const security::TlsContext> tls, transport::Service& service,
                     const std::vector<transport::ConnectionHost*>& others) {
  transport::AcceptorLimits limits = limits_of(*config_, name);
  limits.tls = tls_[name] = std::move(tls);
  acceptors_.push_back(std::make_unique<transport::Acceptor>(shard_, network_, std::move(name),
                                                             std::move(listener), service, memory_,
                                                             quota_, std::move(limits)));
  acceptors_.back()->share_with(others);
  acceptors_.back()->start();
}

void Acceptors::configure(std::shared_ptr<const config::ServerConfig> config) {
  config_ = std::move(config);
  for (const auto& acceptor : acceptors_) configure(*acceptor);
  quota_.configure(caps_of(*config_), shard_.clock().now());
  for (const auto& [host, limit] : config_->socket.max_connections_per_ip_overrides) {
    tasks_.spawn(limit_host(host, static_cast<std::size_t>(limit), config_));
  }
  renew_reserve();
}

void Acceptors::reserve_for_brokers(const metadata::Image& image) {
  if (image.brokers.identity() == brokers_) return;
  brokers_ = image.brokers.identity();
  broker_hosts_.clear();
  for (const auto& [id, broker] : image.brokers) {
    const metadata::Endpoint* at = broker.endpoint(config_->inter_broker_listener_name);
    if (id != config_->node_id && at != nullptr) broker_hosts_.push_back(at->host);
  }
  renew_reserve();
}

void Acceptors::renew_reserve() {
  ++reserve_generation_;
  if (broker_hosts_.empty() || !limits_connections(config_->socket)) return quota_.reserve({});
  if (!tasks_.stopping()) tasks_.spawn(keep_reserve(reserve_generation_, broker_hosts_));
}

Task<> Acceptors::keep_reserve(std::uint64_t generation, std::vector<std::string> hosts) {
  while (generation == reserve_generation_) {
    std::map<std::string, std::size_t> reserve;
    for (const std::string& host : hosts) {
      const std::vector<std::string> addresses = co_await network_.addresses(host);
      if (generation != reserve_generation_ || tasks_.stopping()) co_return;
      for (const std::string& address : addresses) {
        reserve[address] += connections_of_a_broker(*config_, shards_);
      }
    }
    quota_.reserve(std::move(reserve));
    for (const auto& acceptor : acceptors_) configure(*acceptor);  // wakes one that is full
    if (!co_await shard_.clock().sleep_for(between_lookups)) co_return;
  }
}

void Acceptors::limit_rates(const metadata::Image& image) {
  auto quotas = image.quotas.identity();
  if (quotas == client_quotas_) return;
  client_quotas_ = std::move(quotas);
  const metadata::ConnectionRates allowed = metadata::connection_rates(image);
  for (const std::string& name : allowed.host_names) {
    logging::error(
        "the connection quota of '{}' is not applied, because host names are not resolved: set it "
        "for the host's addresses with `cairn quota set --ip`",
        name);
  }
  transport::AddressRates rates;
  for (const auto& [address, per_second] : allowed.by_address) {
    rates.by_address[address] = rate_of(config_->socket, per_second);
  }
  if (allowed.of_others) rates.of_others = rate_of(config_->socket, *allowed.of_others);
  quota_.limit_rates(std::move(rates));
}

void Acceptors::configure(transport::Acceptor& acceptor) {
  transport::AcceptorLimits limits = limits_of(*config_, acceptor.name());
  limits.tls = tls_.at(acceptor.name());
  acceptor.configure(std::move(limits));
}

void Acceptors::renew(const std::string& listener,
                      std::shared_ptr<const security::TlsContext> tls) {
  for (const auto& acceptor : acceptors_) {
    if (acceptor->name() != listener) continue;
    tls_[listener] = std::move(tls);
    return configure(*acceptor);
  }
}

/// The overrides name addresses or hosts. Nothing else waits for the name servers.
Task<> Acceptors::limit_host(std::string host, std::size_t limit,
                             std::shared_ptr<const config::ServerConfig> config) {
  const std::vector<std::string> addresses = co_await network_.addresses(host);
  if (config != config_ || co_await runtime::cancelled()) co_return;
  if (addresses.empty()) {
    logging::warn(
        "max.connections.per.ip.overrides has no effect for {}: cannot resolve the hostname", host);
  }
  for (const std::string& address : addresses) quota_.limit(address, limit);
}

Task<> Acceptors::stop(Duration patience) {
  tasks_.cancel();
  co_await tasks_.join();
  std::vector<Task<>> stops;
  for (const auto& acceptor : acceptors_) stops.push_back(acceptor->stop(patience));
  co_await runtime::do_all(shard_.context(), std::move(stops));
}

}  // namespace cairn::server
