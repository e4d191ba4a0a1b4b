// SPDX-License-Identifier: Apache-2.0
// What the active controller decides about brokers and controllers that also touches its soft
// state, and the registration of this controller with whoever is active.
#include <cairn/base/log.hpp>
#include <cairn/metadata/handovers.hpp>

#include "core.hpp"
#include "self_description.hpp"

namespace cairn::controller {

using metadata::Image;
using runtime::Task;

namespace {

constexpr Duration registration_retry = std::chrono::milliseconds(500);

}  // namespace

Task<protocol::BrokerRegistrationResponse> Controller::Core::decide_registration(
    protocol::BrokerRegistrationRequest request) {
  const auto decide = [&](const Image& image) {
    if (metadata::is_condition_report(request)) return disk_decisions.decide_conditions(request);
    const metadata::BrokerContext context = broker_context();
    auto decision = metadata::register_broker(image, heartbeats, context, request);
    if (decision.response.error_code == ErrorCode::none) {
      const BrokerEpoch epoch(decision.response.broker_epoch);
      heartbeats.touch(BrokerId(request.broker_id), epoch, context.now, no_offset);
      enqueue(std::exchange(decision.records, {}));
      balancing.note_registration();
    }
    return decision;
  };
  co_return co_await perform(request, decide);
}

Task<protocol::BrokerHeartbeatResponse> Controller::Core::decide_heartbeat(
    protocol::BrokerHeartbeatRequest request) {
  const auto decide = [&](const Image& image) {
    const metadata::BrokerContext context = broker_context();
    const BrokerId id(request.broker_id);
    auto decision = metadata::broker_heartbeat(image, heartbeats, context, request);
    // Of a former process perhaps: the session is that of the one that has its id now.
    if (decision.response.error_code != ErrorCode::none) return decision;
    // BrokerWatch asks in a lost broker's name, without an offset, and again while the fencing is
    // not committed: that is no sign of life.
    const bool from_watch = request.want_fence && request.current_metadata_offset < 0;
    const bool has_returned =
        image.broker(id)->fenced || !heartbeats.lives(id, image.broker(id)->epoch, context.now);
    if (!disk_decisions.moves().has_applied_moves(id, Offset(request.current_metadata_offset))) {
      decision.response.is_caught_up = false;
    }
    if (!image.broker(id)->fenced && decision.response.is_fenced) {
      heartbeats.forget(id);  // whoever comes as it from now on need not wait for its session
    } else if (!from_watch) {
      heartbeats.touch(id, BrokerEpoch(request.broker_epoch), context.now,
                       Offset(request.current_metadata_offset));
      const bool begins = request.want_shut_down && !decision.response.should_shut_down;
      if (begins && !decision.records.empty()) {
        const auto count = static_cast<std::int64_t>(decision.records.size());
        heartbeats.set_shutdown_offset(id, context.next_offset + (count - 1));
      }
    }
    if (!decision.response.is_fenced) {
      // These elections depend on the heartbeat's own records.
      if (!decision.records.empty()) enqueue(std::exchange(decision.records, {}));
      if (has_returned) disk_decisions.elect_leaderless();
      disk_decisions.restore_leaders(id);
    }
    return decision;
  };
  co_return co_await perform(request, decide);
}

protocol::ControllerRegistrationRequest Controller::Core::own_controller_registration() const {
  protocol::ControllerRegistrationRequest request;
  request.controller_id = config.node_id.value();
  request.incarnation_id = identity.incarnation;
  describe_self(request, identity.controller_endpoints);
  add_features(request, {&metadata::controller_marker, 1});
  add_features(request, {&metadata::disk_reports_feature, 1});
  add_features(request, std::array{metadata::balancer_feature, metadata::handover_feature});
  return request;
}

Result<std::shared_ptr<transport::Peer>> Controller::Core::active_peer(Lane lane) {
  const std::optional<BrokerId> leader = node ? node->leader() : std::nullopt;
  if (!leader || *leader == config.node_id) {
    return fail(ErrorCode::not_controller, "the active controller is not known");
  }
  std::shared_ptr<transport::Peer> peer = peers.find(*leader, lane);
  if (peer == nullptr) return fail(ErrorCode::not_controller, "controller address unknown");
  return peer;
}

bool Controller::Core::is_registered() const {
  const Image& image = active() ? latest() : *committed();
  const auto* known = image.controllers.find(config.node_id);
  return known != nullptr && known->incarnation_id == identity.incarnation;
}

/// A standby controller registers with the active one, again until it finds itself in the log.
Task<> Controller::Core::keep_registered() {
  while (!stopping && !failed.is_set()) {
    const bool can = metadata::supports_controller_registration(committed()->metadata_version());
    if (can && !is_registered() && !active() && !broker.was_unregistered()) {
      auto answer = co_await call_active(Lane::heartbeats, own_controller_registration(),
                                         heartbeat_timeout());
      if (answer && answer->error_code != ErrorCode::none &&
          answer->error_code != ErrorCode::not_controller) {
        logging::warn("failed to register controller.id={}: {}", config.node_id,
                      to_string(answer->error_code));
      }
    }
    // Due again once that record is lost with its leader, or somebody unregisters this controller.
    if (!co_await shard.clock().sleep_for(registration_retry)) co_return;
  }
}

}  // namespace cairn::controller
