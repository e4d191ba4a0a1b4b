// SPDX-License-Identifier: Apache-2.0
// What tells the active controller sooner than a session timeout that a broker is lost: the actor
// around metadata/failure_detector.hpp. It sees the heartbeats and fetches of metadata that come to
// this node, and connections that close; asks brokers at their addresses when told to; and has the
// controller fence those that are lost.
// On the controller's shard; the controller itself decides. Owner: ControlSide.
#pragma once

#include <map>
#include <memory>

#include <cairn/config/server_config.hpp>
#include <cairn/controller/controller.hpp>
#include <cairn/metadata/failure_detector.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/transport/liveness_probe.hpp>
#include <cairn/transport/session.hpp>

namespace cairn::server {

class BrokerWatch {
 public:
  BrokerWatch(runtime::Network& network, const config::ServerConfig& config,
              controller::Controller& controller);

  /// Every image, in order.
  void publish(std::shared_ptr<const metadata::Image> image);
  runtime::Task<> stop();

  /// A heartbeat came on a connection (numbers are never used again), which closed later.
  void heard(BrokerId id, std::uint64_t connection);
  void closed(std::uint64_t connection);
  /// It fetches metadata, and is served.
  void fetches(BrokerId id);
  void fetched(BrokerId id);
  /// A process registers as this broker.
  void comes_anew(BrokerId id, const Uuid& incarnation);
  std::uint64_t next_connection() { return ++connections_; }

 private:
  struct Contact {
    std::uint64_t connection = 0;  // that the last heartbeat came on
    Instant heard{};               // the last heartbeat
    bool open = false;
    int fetches = 0;  // being served
  };

  void begin(const metadata::Image& image);
  runtime::Task<> look_after_brokers();
  std::vector<BrokerId> expected() const;
  std::vector<runtime::Endpoint> addresses_of(BrokerId id) const;
  runtime::Task<> ask(BrokerId id);
  runtime::Task<> fence(metadata::FailureDetector::Lost lost);
  Instant now() const { return shard_.clock().now(); }

  runtime::Network& network_;
  const config::ServerConfig& config_;
  controller::Controller& controller_;
  runtime::Shard& shard_;
  std::shared_ptr<const metadata::Image> image_;
  metadata::FailureDetector detector_;
  std::map<BrokerId, Contact> contacts_;
  const Instant started_ = now();
  std::uint64_t connections_ = 0;
  Epoch active_in_ = no_epoch;  // the epoch in which this node became the active controller
  bool looking_ = false;
  runtime::Event look_now_;
  runtime::TaskGroup tasks_;
};

/// A listener's service, and besides it tells the watch of what brokers say and of closed
/// connections.
class WatchedService : public transport::Service {
 public:
  WatchedService(std::unique_ptr<transport::Service> inner, BrokerWatch& watch)
      : inner_(std::move(inner)), watch_(watch) {}
  std::unique_ptr<transport::Session> open_session(const runtime::Endpoint& peer) override;

 private:
  std::unique_ptr<transport::Service> inner_;
  BrokerWatch& watch_;
};

}  // namespace cairn::server
