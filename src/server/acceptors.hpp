// SPDX-License-Identifier: Apache-2.0
// The open listeners of one shard, and what the configuration allows over all of them: connections
// in all, for each address and each second, and the memory of requests. What changes at run time
// holds for connections to come. Clients' connections never keep other nodes waiting: the total and
// the rate are not for listeners where those come. Used on its shard. Owner: Node::Parts for
// clients, ControlSide for the controller's.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <cairn/config/server_config.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/transport/acceptor.hpp>

namespace cairn::server {

class Acceptors {
 public:
  /// `machine_memory` in bytes; 0: unknown. `descriptors`, if known, outlive this. `shards` data
  /// shards serve the connections.
  Acceptors(runtime::Shard& shard, runtime::Network& network,
            std::shared_ptr<const config::ServerConfig> config, std::uint64_t machine_memory,
            transport::ConnectionDescriptors* descriptors = nullptr, std::size_t shards = 1);

  /// Accepts from now on. Without `tls` connections are in plain text. The service and the hosts of
  /// other shards outlive this.
  void open(std::string name, std::unique_ptr<runtime::Listener> listener,
            std::shared_ptr<const security::TlsContext> tls, transport::Service& service,
            const std::vector<transport::ConnectionHost*>& others = {});
  /// New certificates of a listener with TLS.
  void renew(const std::string& listener, std::shared_ptr<const security::TlsContext> tls);
  /// Of requests on this shard; the other shards share its budget.
  transport::RequestMemory& memory() { return memory_; }
  void configure(std::shared_ptr<const config::ServerConfig> config);
  /// The quotas of addresses, if they are others than before.
  void limit_rates(const metadata::Image& image);
  /// Lets the addresses of the other registered brokers exceed the connection limits on the
  /// inter-broker listener, by as many connections as a broker needs.
  void reserve_for_brokers(const metadata::Image& image);
  /// Answers what has been read, for at most `patience`; then closes everything.
  runtime::Task<> stop(Duration patience);

 private:
  void configure(transport::Acceptor& acceptor);
  runtime::Task<> limit_host(std::string host, std::size_t limit,
                             std::shared_ptr<const config::ServerConfig> config);
  void renew_reserve();
  runtime::Task<> keep_reserve(std::uint64_t generation, std::vector<std::string> hosts);

  runtime::Shard& shard_;
  runtime::Network& network_;
  std::shared_ptr<const config::ServerConfig> config_;
  std::size_t shards_;
  transport::RequestMemory memory_;
  transport::ConnectionQuota quota_;
  std::shared_ptr<const void> client_quotas_;  // of which the rates of addresses are
  std::shared_ptr<const void> brokers_;        // the registrations that broker_hosts_ came from
  std::vector<std::string> broker_hosts_;
  std::uint64_t reserve_generation_ = 0;  // a keep_reserve() of an older one ends
  std::vector<std::unique_ptr<transport::Acceptor>> acceptors_;
  std::map<std::string, std::shared_ptr<const security::TlsContext>> tls_;  // by listener
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::server
