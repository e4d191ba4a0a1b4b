// SPDX-License-Identifier: Apache-2.0
// A node's controller listeners: accepted and served on the controller's own shard, so that no
// client's work can delay an election, and from before the quorum is there, for it is made by what
// is asked here. Made, used and stopped on that shard. Owner: Node::Parts.
#pragma once

#include <memory>
#include <vector>

#include <cairn/broker/listener_service.hpp>
#include <cairn/controller/controller.hpp>

#include "acceptors.hpp"
#include "broker_watch.hpp"

namespace cairn::server {

class ControlSide {
 public:
  struct Socket {
    std::string name;
    std::unique_ptr<runtime::Listener> listener;
    std::shared_ptr<const security::TlsContext> tls;  // null: plain text
    security::LoginRules login_rules;
  };

  /// Serves from now on.
  ControlSide(broker::Broker::Parts parts, std::vector<Socket> sockets,
              std::uint64_t machine_memory, transport::ConnectionDescriptors& descriptors);

  /// New certificates and login rules of a listener.
  void renew(const std::string& listener, std::shared_ptr<const security::TlsContext> tls,
             const security::LoginRules& rules);
  /// The ACLs and users that hold until the first publish().
  void begin_with(metadata::Image rules) {
    broker_.publish(std::make_shared<const metadata::Image>(std::move(rules)), effective_);
  }
  std::shared_ptr<const config::ServerConfig> effective_config() const { return effective_; }
  runtime::Task<> stop(Duration patience);
  /// Every image, in order; whatever the quorum has committed.
  void publish(std::shared_ptr<const metadata::Image> image);
  void belong_to(std::string cluster_id) { broker_.cluster_id = std::move(cluster_id); }

 private:
  broker::Broker broker_;
  BrokerWatch watch_;
  std::shared_ptr<const config::ServerConfig> effective_;
  std::shared_ptr<const metadata::Overrides> own_, all_;  // what effective_ was made from
  std::vector<std::unique_ptr<WatchedService>> services_;
  std::vector<broker::ListenerService*> listeners_;  // inside services_
  Acceptors acceptors_;
};

}  // namespace cairn::server
