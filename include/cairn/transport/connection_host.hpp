// SPDX-License-Identifier: Apache-2.0
// The open connections of one listener on one shard. One sweep per second checks all of them,
// instead of a timer per connection. A connection moves to another shard if its session prefers
// that one. Used on its shard, except for take(). Owner: the Acceptor for its own shard, the server
// for the others; it outlives the Acceptor.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <cairn/runtime/shard.hpp>
#include <cairn/security/tls.hpp>
#include <cairn/transport/connection.hpp>

namespace cairn::transport {

class ConnectionHost {
 public:
  /// `network` is that of the shard.
  ConnectionHost(runtime::Shard& shard, runtime::Network& network, Service& service,
                 RequestMemory& memory)
      : shard_(shard),
        network_(network),
        service_(service),
        memory_(memory),
        tasks_(shard.context()) {}

  runtime::Shard& shard() { return shard_; }
  /// Sets the hosts of all shards, in index order. Call before the first connection.
  void share_with(std::vector<ConnectionHost*> all) { all_ = std::move(all); }
  /// The limits also apply to open connections. `tls` applies to new ones; null means plaintext.
  void configure(const ConnectionLimits& limits, std::shared_ptr<const security::TlsContext> tls) {
    limits_ = limits;
    tls_ = std::move(tls);
  }
  /// Takes over a connection. May be called on any shard.
  void take(ArrivingConnection connection);
  /// Stops reading, and responds to the requests that were already read.
  void drain();
  /// Closes the remaining connections. Call join() afterwards.
  void close();
  runtime::Task<> join() { return tasks_.join(); }

 private:
  struct Entering;
  class Stranger;

  runtime::Task<> serve(ArrivingConnection connection);
  runtime::Task<std::unique_ptr<runtime::Stream>> enter(std::unique_ptr<runtime::Stream> plain,
                                                        Session& session);
  bool has_room_for(const std::string& address);
  runtime::Task<> sweep();

  runtime::Shard& shard_;
  runtime::Network& network_;
  Service& service_;
  RequestMemory& memory_;
  std::vector<ConnectionHost*> all_;
  ConnectionLimits limits_;
  std::shared_ptr<const security::TlsContext> tls_;
  runtime::List<Entering, runtime::Hook<InHost>> entering_;
  runtime::List<Connection, runtime::Hook<InHost>> open_;
  std::map<std::string, std::size_t> strangers_;  // connections that have not logged in, by address
  Instant next_complaint_{};
  bool draining_ = false;
  bool sweeping_ = false;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::transport
