// SPDX-License-Identifier: Apache-2.0
// The actor of the balancer on the active controller (ADR 0016). It keeps the brokers' load
// reports, runs metadata::Balancer once a second on the compute thread, and appends what that
// orders. Whatever the balancer's mode, it also maintains __remote_log_metadata.
// Invariant: nothing on the controller's shard grows with the size of the cluster's plan.
// Owner: Controller::Core.
#pragma once

#include <cairn/controller/controller.hpp>
#include <cairn/metadata/balancer.hpp>
#include <cairn/metadata/placement.hpp>

namespace cairn::controller {

class Balancing {
 public:
  explicit Balancing(Controller::Core& core) : core_(core) {}

  /// Until the task is cancelled.
  runtime::Task<> run();
  /// The metadata has changed, or this node has become active.
  void wake() { changed_.set(); }
  void deactivate();

  protocol::AssignReplicasToDirsResponse accept_report(
      const protocol::AssignReplicasToDirsRequest& request);
  /// Call with a registration's records, so that a topic that follows is not taken for an older
  /// one.
  void note_registration();
  /// For the placement of new partitions.
  const metadata::BrokerLoads& loads();

 private:
  balance::Status status_of(const metadata::Image& image) const;
  bool is_idle() const;
  runtime::Task<> publish_settings();
  runtime::Task<> maintain_remote_metadata();
  runtime::Task<> take_step();
  void report(const metadata::BalancerOrders& orders);

  Controller::Core& core_;
  std::shared_ptr<metadata::Balancer> balancer_;  // null until the first step of an epoch
  metadata::LoadReports reports_;
  metadata::BrokerLoads loads_;
  metadata::Image counted_;  // the topics that loads_ describes
  runtime::Event changed_;
};

}  // namespace cairn::controller
