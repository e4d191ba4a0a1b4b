// SPDX-License-Identifier: Apache-2.0
// Serves one listener's connections with the broker's handlers: a session a connection, a table
// from API key to decode, handle, encode, and Kafka's rules for requests that cannot be served.
// Owner: server::Node; outlives the Acceptor that uses it.
#pragma once

#include <memory>
#include <string>

#include <cairn/broker/broker.hpp>
#include <cairn/security/node_settings.hpp>
#include <cairn/transport/session.hpp>

namespace cairn::broker {

class RequestMetrics;

enum class ListenerRole { broker, controller };

class ListenerService : public transport::Service {
 public:
  ListenerService(Broker& broker, std::string listener_name, ListenerRole role,
                  security::LoginRules login_rules = {});
  ~ListenerService() override;

  std::unique_ptr<transport::Session> open_session(const runtime::Endpoint& peer) override;
  std::unique_ptr<transport::Session> take_over(
      std::unique_ptr<transport::Session> session) override;

  Broker& broker() { return broker_; }
  const std::string& listener_name() const { return listener_name_; }
  ListenerRole role() const { return role_; }
  const std::shared_ptr<const security::LoginRules>& login_rules() const { return login_rules_; }
  /// For the logins that begin from now on.
  void renew(security::LoginRules rules) {
    login_rules_ = std::make_shared<const security::LoginRules>(std::move(rules));
  }
  void count_login(bool succeeded) { (succeeded ? logins_ : refused_logins_).add(); }

 private:
  Broker& broker_;
  std::string listener_name_;
  ListenerRole role_;
  std::shared_ptr<const security::LoginRules> login_rules_;
  Counter& logins_;
  Counter& refused_logins_;
  std::unique_ptr<RequestMetrics> metrics_;
};

}  // namespace cairn::broker
