// SPDX-License-Identifier: Apache-2.0
#include "control_side.hpp"

namespace cairn::server {

ControlSide::ControlSide(broker::Broker::Parts parts, std::vector<Socket> sockets,
                         std::uint64_t machine_memory,
                         transport::ConnectionDescriptors& descriptors)
    : broker_(parts),
      watch_(parts.network, broker_.config, broker_.controller),
      effective_(std::make_shared<const config::ServerConfig>(broker_.config)),
      acceptors_(parts.shard, parts.network, effective_, machine_memory, &descriptors) {
  for (Socket& socket : sockets) {
    auto service = std::make_unique<broker::ListenerService>(
        broker_, socket.name, broker::ListenerRole::controller, std::move(socket.login_rules));
    listeners_.push_back(service.get());
    services_.push_back(std::make_unique<WatchedService>(std::move(service), watch_));
    acceptors_.open(socket.name, std::move(socket.listener), std::move(socket.tls),
                    *services_.back());
  }
}

void ControlSide::renew(const std::string& listener,
                        std::shared_ptr<const security::TlsContext> tls,
                        const security::LoginRules& rules) {
  acceptors_.renew(listener, std::move(tls));
  for (broker::ListenerService* service : listeners_) {
    if (service->listener_name() == listener) service->renew(rules);
  }
}

runtime::Task<> ControlSide::stop(Duration patience) {
  co_await watch_.stop();
  co_await acceptors_.stop(patience);
}

void ControlSide::publish(std::shared_ptr<const metadata::Image> image) {
  using metadata::ResourceType;
  auto own = image->overrides(ResourceType::broker, fmt::format("{}", broker_.node_id()));
  auto all = image->overrides(ResourceType::broker, "");
  const bool same = own_ && all_ && *own == *own_ && *all == *all_;
  if (!same) {
    effective_ = std::make_shared<const config::ServerConfig>(
        config::with_dynamic(broker_.config, *own, *all));
    own_ = std::move(own);
    all_ = std::move(all);
    acceptors_.configure(effective_);
  }
  acceptors_.limit_rates(*image);
  broker_.set_kraft_version(broker_.controller.kraft_version());
  watch_.publish(image);
  broker_.publish(std::move(image), effective_);
}

}  // namespace cairn::server
