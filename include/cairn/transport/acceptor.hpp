// SPDX-License-Identifier: Apache-2.0
// Accepts the connections of one listener, and hands them in turn to the shards that serve them.
// Keeps the caps in all and per address (max.connections, max.connections.per.ip) and the rate
// (max.connection.creation.rate). A connection over its address's cap is closed at once, with one
// line in the log, and so is one that the process lacks descriptors for; those over the other
// limits wait. While connections are reserved for brokers, one over the total is closed too, since
// a broker could not pass it in the backlog. Owner: the server.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <cairn/runtime/shard.hpp>
#include <cairn/transport/connection_host.hpp>
#include <cairn/transport/connection_quota.hpp>

namespace cairn::transport {

struct AcceptorLimits {
  std::size_t max_connections = ConnectionCaps::none;
  Rate rate{};
  Duration longest_hold = std::chrono::seconds(1);  // of a connection for the sake of a rate
  /// Other nodes come here: neither the total nor the rate of all listeners holds them up.
  bool of_nodes = false;
  /// The inter-broker listener, on which ConnectionQuota::reserve() applies.
  bool inter_broker = false;
  ConnectionLimits connection;
  std::shared_ptr<const security::TlsContext> tls;  // null: connections are in plain text
};

class Acceptor {
 public:
  /// `name` is the listener's, for logs and metrics; `network` is that of the shard.
  Acceptor(runtime::Shard& shard, runtime::Network& network, std::string name,
           std::unique_ptr<runtime::Listener> listener, Service& service, RequestMemory& memory,
           ConnectionQuota& quota, AcceptorLimits limits);
  ~Acceptor();

  /// Those of the other shards, in their order, which come behind this one. Before start(); they
  /// outlive this.
  void share_with(const std::vector<ConnectionHost*>& others);
  void start();
  /// New caps, for connections to come; those that are open stay.
  void configure(AcceptorLimits limits);
  /// Accepts no more, answers what has been read, for at most `patience`; then closes everything.
  runtime::Task<> stop(Duration patience);

  runtime::Endpoint local() const { return listener_->local(); }
  const std::string& name() const { return name_; }
  std::size_t connections() const { return count_; }

 private:
  runtime::Task<> accept_loop();
  bool admit(const std::string& address);
  runtime::Task<> keep_rate();
  runtime::Task<> refuse_late(std::unique_ptr<runtime::Stream> stream, Duration after);
  void tell_limits();
  void hand_over(std::unique_ptr<runtime::Stream> stream);
  void note_end(const std::string& address);

  runtime::Shard& shard_;
  std::string name_;
  std::unique_ptr<runtime::Listener> listener_;
  ConnectionHost here_;
  std::vector<ConnectionHost*> hosts_;
  std::size_t turns_ = 0;
  ConnectionQuota& quota_;
  AcceptorLimits limits_;
  RateLimiter rate_;
  std::size_t count_ = 0;
  /// Connections that are refused for one reason, which the log tells now and then.
  struct Refused {
    std::size_t count = 0;
    Instant next_report{};

    /// How many, if it is time to tell.
    std::optional<std::size_t> add(Instant now);
  };
  Refused lacking_descriptors_, above_total_, above_share_, above_rate_;
  std::size_t held_ = 0;  // of those above the rate
  bool stopping_ = false;
  Gauge& open_connections_;
  Counter& accepted_;
  runtime::Event closed_one_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::transport
