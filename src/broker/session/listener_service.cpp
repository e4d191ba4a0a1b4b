// SPDX-License-Identifier: Apache-2.0
#include <cairn/broker/listener_service.hpp>

#include "client_session.hpp"

namespace cairn::broker {

ListenerService::ListenerService(Broker& broker, std::string listener_name, ListenerRole role,
                                 security::LoginRules login_rules)
    : broker_(broker),
      listener_name_(std::move(listener_name)),
      role_(role),
      login_rules_(std::make_shared<const security::LoginRules>(std::move(login_rules))),
      logins_(broker.metrics.counter(
          "kafka_server_socket_server_metrics_successful_authentication_total",
          "Successful authentications.", {{"listener", listener_name_}})),
      refused_logins_(
          broker.metrics.counter("kafka_server_socket_server_metrics_failed_authentication_total",
                                 "Failed authentications.", {{"listener", listener_name_}})),
      metrics_(std::make_unique<RequestMetrics>(broker.metrics)) {}

ListenerService::~ListenerService() = default;

std::unique_ptr<transport::Session> ListenerService::open_session(const runtime::Endpoint& peer) {
  return std::make_unique<ClientSession>(*this, *metrics_, peer);
}

std::unique_ptr<transport::Session> ListenerService::take_over(
    std::unique_ptr<transport::Session> session) {
  static_cast<ClientSession&>(*session).move_to(*this, *metrics_);
  return session;
}

}  // namespace cairn::broker
