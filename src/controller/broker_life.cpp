// SPDX-License-Identifier: Apache-2.0
// The node's own broker: it registers, unfences and leaves (KIP-631).
#include <cairn/base/log.hpp>
#include <cairn/controller/controller.hpp>
#include <cairn/metadata/flushing.hpp>

#include "core.hpp"
#include "self_description.hpp"

namespace cairn::controller {

using runtime::Task;

namespace {

constexpr Duration retry_interval = std::chrono::milliseconds(50);
constexpr Duration catch_up_interval = std::chrono::milliseconds(10);
constexpr Duration leaving_interval = std::chrono::milliseconds(50);
constexpr Duration local_interval = std::chrono::milliseconds(1);  // without a network
constexpr Duration look_pause = std::chrono::milliseconds(50);
constexpr Duration leave_limit = std::chrono::seconds(10);
constexpr Duration leave_limit_unanswered = std::chrono::seconds(2);  // since the last answer

/// Trying again later cannot help.
bool is_final(ErrorCode code) {
  return code == ErrorCode::inconsistent_cluster_id || code == ErrorCode::invalid_registration ||
         code == ErrorCode::unsupported_version || code == ErrorCode::cluster_authorization_failed;
}

/// Until the next heartbeat is due, or something changes: another controller leads, or the
/// connection to it is broken, for a broker without one is soon taken for dead. What changes while
/// the last one is answered wakes nobody, so the connection is looked at once more.
template <class Core>
Task<> wait_for_next_heartbeat(Core& core, Duration pause) {
  const Instant due = core.now() + pause;
  if (!core.active()) {
    const Instant look = std::min(due, core.now() + look_pause);
    if (co_await core.broker.changed.wait_until(core.shard.clock(), look)) co_return;
    const auto leader = core.node->leader();
    const auto peer = leader ? core.peers.find(*leader, Lane::heartbeats) : nullptr;
    if (peer == nullptr || !peer->connected()) co_return;
  }
  co_await core.broker.changed.wait_until(core.shard.clock(), due);
}

std::string why_not_registered(ErrorCode code) {
  if (code != ErrorCode::duplicate_broker_registration) return to_string(code);
  return "waiting for the previous process's session to expire (broker.session.timeout.ms); this "
         "is normal after an unclean shutdown";
}

}  // namespace

protocol::BrokerRegistrationRequest Controller::Core::registration_of(
    const LocalBroker& self) const {
  protocol::BrokerRegistrationRequest request;
  request.broker_id = config.node_id.value();
  request.cluster_id = identity.cluster_id;
  request.incarnation_id = identity.incarnation;
  describe_self(request, self.endpoints);
  add_features(request, metadata::flush_declaration(config));
  request.rack = config.rack;
  request.log_dirs = self.log_dirs;
  request.previous_broker_epoch = self.previous_epoch.value();
  return request;
}

Task<Result<BrokerEpoch>> Controller::Core::register_own(LocalBroker self) {
  broker.self = self;
  const Instant deadline = now() + config.broker.initial_registration_timeout;
  ErrorCode said = ErrorCode::none;
  for (bool first = true;; first = false) {
    if (!first && !co_await shard.clock().sleep_for(retry_interval)) {
      co_return fail(ErrorCode::request_timed_out, "stopped during broker registration");
    }
    protocol::BrokerRegistrationRequest request = registration_of(self);
    Result<protocol::BrokerRegistrationResponse> response =
        active() ? co_await decide_registration(std::move(request))
                 : co_await call_active(Lane::heartbeats, std::move(request), heartbeat_timeout());
    const ErrorCode code = response ? response->error_code : response.error().code;
    if (code == ErrorCode::none) {
      broker.epoch = BrokerEpoch(response->broker_epoch);
      break;
    }
    if (std::exchange(said, code) != code && code != ErrorCode::not_controller) {
      logging::info("registering broker.id={}: {}", config.node_id, why_not_registered(code));
    }
    if (is_final(code)) {
      co_return fail(code, "the controller rejected the broker registration");
    }
    if (stopping || abandoned || failed.is_set() || now() >= deadline) {
      co_return fail(code, code == ErrorCode::duplicate_broker_registration
                               ? "another running broker has the same node.id"
                               : "timed out registering the broker with the controller");
    }
  }
  // Only an image with the registration in it is newer than whatever this broker knew before: an
  // older one may lack partitions of ours, whose logs would be taken for strays.
  while (committed()->offset < Offset(broker.epoch.value())) {
    if (stopping || abandoned || failed.is_set() || !co_await progress.wait()) {
      co_return fail(ErrorCode::request_timed_out, "stopped during broker registration");
    }
  }
  publisher.open();
  co_await publisher.delivered(committed()->offset, std::nullopt);
  tasks.spawn(send_heartbeats());
  co_return broker.epoch;
}

Duration Controller::Core::heartbeat_timeout() const {
  return std::min<Duration>(config.controller.broker_session_timeout,
                            config.quorum.request_timeout);
}

/// While a full disk holds up its metadata, others lead instead.
bool Controller::Core::wants_fence() const { return broker.want_fence || log.waits_for_room(); }

protocol::BrokerHeartbeatRequest Controller::Core::own_heartbeat() const {
  protocol::BrokerHeartbeatRequest request;
  request.broker_id = config.node_id.value();
  request.broker_epoch = broker.epoch.value();
  request.current_metadata_offset = publisher.applied().value();
  request.want_fence = wants_fence();
  request.want_shut_down = broker.want_shut_down;
  request.offline_log_dirs = broker.failed_directories;
  if (metadata::supports_cordoning(committed()->metadata_version())) {
    request.cordoned_log_dirs = broker.cordoned_directories;
  }
  return request;
}

/// Until the next one, unless something changes before.
Duration Controller::Core::heartbeat_pause(ErrorCode last) const {
  const Duration usual = config.broker.heartbeat_interval;
  if (last != ErrorCode::none) return std::min(retry_interval, usual);
  if (broker.want_shut_down) return active() ? local_interval : leaving_interval;
  if (wants_fence() || !broker.fenced) return usual;
  return active() ? local_interval : catch_up_interval;
}

Task<> Controller::Core::send_heartbeats() {
  while (!stopping && !broker.may_stop) {
    protocol::BrokerHeartbeatRequest request = own_heartbeat();
    const bool wanted_shut_down = request.want_shut_down;
    Result<protocol::BrokerHeartbeatResponse> response =
        active() ? co_await decide_heartbeat(std::move(request))
                 : co_await call_active(Lane::heartbeats, std::move(request), heartbeat_timeout());
    const ErrorCode code = response ? response->error_code : response.error().code;
    if (code == ErrorCode::none) {
      broker.fenced = response->is_fenced;
      broker.may_stop = wanted_shut_down && response->should_shut_down;
    } else if (code != broker.last_error && code != ErrorCode::not_controller) {
      // The controller may be stopping at the same time as this broker.
      logging::log(broker.want_shut_down ? logging::Level::debug : logging::Level::warn,
                   "heartbeat failed broker.id={} epoch={}: {}", config.node_id, broker.epoch,
                   to_string(code));
    }
    broker.last_error = code;
    if (code == ErrorCode::none) ++broker.answers;
    broker.answered.set();
    co_await compare_versions();
    co_await wait_for_next_heartbeat(*this, heartbeat_pause(code));
    if (co_await runtime::cancelled()) co_return;
  }
}

/// What the active controller cannot be asked, the broker must not offer (KIP-590).
Task<> Controller::Core::compare_versions() {
  protocol::ApiRanges narrowed;
  if (!active()) {
    const auto leader = node->leader();
    const auto peer = leader ? peers.find(*leader, Lane::heartbeats) : nullptr;
    if (peer == nullptr || peer->advertised().empty()) co_return;
    narrowed = protocol::narrowed_by(peer->advertised());
  }
  if (narrowed == broker.narrowed) co_return;
  broker.narrowed = narrowed;
  if (broker.self->narrow) co_await broker.self->narrow(std::move(narrowed));
}

Task<Result<BrokerEpoch>> Controller::register_local(LocalBroker broker) {
  return core_->register_own(std::move(broker));
}

Task<Result<>> Controller::unfence_local() {
  Core& core = *core_;
  core.broker.want_fence = false;
  core.broker.changed.set();
  const auto is_seen = [&core] {
    const metadata::Broker* own = core.committed()->broker(core.config.node_id);
    return own != nullptr && !own->fenced;
  };
  while (core.broker.fenced || !is_seen()) {
    runtime::Event& news = core.broker.fenced ? core.broker.answered : core.progress;
    if (core.stopping || core.abandoned || core.failed.is_set() || !co_await news.wait()) {
      co_return fail(ErrorCode::broker_not_available, "stopped while the broker was fenced");
    }
  }
  co_await core.publisher.delivered(core.committed()->offset, std::nullopt);
  co_return Result<>{};
}

void Controller::report_failed_directories(std::vector<DirectoryId> failed) {
  if (failed == core_->broker.failed_directories) return;
  core_->broker.failed_directories = std::move(failed);
  core_->broker.changed.set();
}

void Controller::report_cordoned_directories(std::vector<DirectoryId> cordoned) {
  if (cordoned == core_->broker.cordoned_directories) return;
  core_->broker.cordoned_directories = std::move(cordoned);
  core_->broker.changed.set();
}

Task<Result<>> Controller::leave_local() {
  Core& core = *core_;
  if (core.broker.epoch == no_broker_epoch) co_return Result<>{};
  core.broker.want_shut_down = true;
  core.broker.changed.set();
  const Instant limit = core.now() + leave_limit;
  Instant silent_until = core.now() + leave_limit_unanswered;
  std::uint64_t answers = core.broker.answers;
  while (!core.broker.may_stop) {
    // Where all nodes stop at once, there is no quorum for long, though there was one at first.
    if (std::exchange(answers, core.broker.answers) != answers) {
      silent_until = core.now() + leave_limit_unanswered;
    }
    if (core.failed.is_set() || core.now() >= silent_until) {
      co_return fail(ErrorCode::not_controller, "no controller is responding");
    }
    if (core.now() >= limit) {
      co_return fail(ErrorCode::request_timed_out, "timed out moving partition leadership");
    }
    co_await core.broker.answered.wait_until(core.shard.clock(), std::min(limit, silent_until));
    if (co_await runtime::cancelled()) {
      co_return fail(ErrorCode::request_timed_out, "cancelled");
    }
  }
  co_return Result<>{};
}

}  // namespace cairn::controller
