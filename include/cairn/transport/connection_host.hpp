// SPDX-License-Identifier: Apache-2.0
// The open connections of a listener that one shard serves. One sweep a second looks after all of
// them, instead of timers of their own. A connection whose session names a better shard goes on
// there. Used on its shard, but for take(). Owner: the Acceptor for its own shard, the server for
// the others; it outlives the Acceptor.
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
  /// Those of all shards, in their order. Before the first connection.
  void share_with(std::vector<ConnectionHost*> all) { all_ = std::move(all); }
  /// The limits hold for the connections that are open, too; TLS for those to come, which are plain
  /// text without.
  void configure(const ConnectionLimits& limits, std::shared_ptr<const security::TlsContext> tls) {
    limits_ = limits;
    tls_ = std::move(tls);
  }
  /// Serves it from now on. Called on any shard.
  void take(ArrivingConnection connection);
  /// What has been read is answered, and nothing more is.
  void drain();
  /// Ends what is left; then join().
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
