// SPDX-License-Identifier: Apache-2.0
// The node's own broker: it registers, unfences and leaves (KIP-631).
#include "broker_life.hpp"

#include <cairn/base/log.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/metadata/flushing.hpp>
#include <cairn/metadata/handovers.hpp>
#include <cairn/metadata/tiering.hpp>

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

std::string why_not_registered(ErrorCode code) {
  if (code != ErrorCode::duplicate_broker_registration) return to_string(code);
  return "waiting for the previous process's session to expire (broker.session.timeout.ms); this "
         "is normal after an unclean shutdown";
}

}  // namespace

bool BrokerLife::was_unregistered() const {
  const metadata::Image& image = *core_.committed();
  return epoch_ != no_broker_epoch && image.offset.value() >= epoch_.value() &&
         image.broker(core_.config.node_id) == nullptr;
}

bool BrokerLife::is_decommissioned() const {
  return was_unregistered() ||
         metadata::drained_brokers(*core_.committed()).contains(core_.config.node_id);
}

protocol::BrokerRegistrationRequest BrokerLife::registration() const {
  protocol::BrokerRegistrationRequest request;
  request.broker_id = core_.config.node_id.value();
  request.cluster_id = core_.identity.cluster_id;
  request.incarnation_id = core_.identity.incarnation;
  describe_self(request, self_.endpoints);
  add_features(request, metadata::flush_declaration(core_.config));
  add_features(request, {&metadata::disk_reports_feature, 1});
  add_features(request, {&metadata::balancer_feature, 1});
  add_features(request, {&metadata::handover_feature, 1});
  add_features(request, {&metadata::early_fetch_feature, 1});
  if (config::remote_storage_config(core_.config))
    add_features(request, {&metadata::remote_storage_feature, 1});
  request.rack = core_.config.rack;
  request.log_dirs = self_.log_dirs;
  request.previous_broker_epoch = self_.previous_epoch.value();
  return request;
}

Task<Result<BrokerEpoch>> BrokerLife::register_own(LocalBroker self) {
  self_ = std::move(self);
  const Instant deadline = core_.now() + core_.config.broker.initial_registration_timeout;
  ErrorCode said = ErrorCode::none;
  for (bool first = true;; first = false) {
    if (!first && !co_await core_.shard.clock().sleep_for(retry_interval)) {
      co_return fail(ErrorCode::request_timed_out, "stopped during broker registration");
    }
    protocol::BrokerRegistrationRequest request = registration();
    Result<protocol::BrokerRegistrationResponse> response =
        core_.active() ? co_await core_.decide_registration(std::move(request))
                       : co_await core_.call_active(Lane::heartbeats, std::move(request),
                                                    core_.heartbeat_timeout());
    const ErrorCode code = response ? response->error_code : response.error().code;
    if (code == ErrorCode::none) {
      epoch_ = BrokerEpoch(response->broker_epoch);
      break;
    }
    if (std::exchange(said, code) != code && code != ErrorCode::not_controller) {
      logging::info("registering broker.id={}: {}", core_.config.node_id, why_not_registered(code));
    }
    if (is_final(code)) {
      co_return fail(code, "the controller rejected the broker registration");
    }
    if (core_.stopping || core_.abandoned || core_.failed.is_set() || core_.now() >= deadline) {
      co_return fail(code, code == ErrorCode::duplicate_broker_registration
                               ? "another running broker has the same node.id"
                               : "timed out registering the broker with the controller");
    }
  }
  // Only an image with the registration in it is newer than whatever this broker knew before: an
  // older one may lack partitions of ours, whose logs would be taken for strays.
  while (core_.committed()->offset < Offset(epoch_.value())) {
    if (core_.stopping || core_.abandoned || core_.failed.is_set() ||
        !co_await core_.progress.wait()) {
      co_return fail(ErrorCode::request_timed_out, "stopped during broker registration");
    }
  }
  core_.publisher.open();
  co_await core_.publisher.delivered(core_.committed()->offset, std::nullopt);
  core_.tasks.spawn(send_heartbeats());
  core_.tasks.spawn(disks_.run());
  co_return epoch_;
}

/// While a full or stalled disk holds up its metadata, others lead instead.
bool BrokerLife::wants_fence() const {
  return want_fence_ || core_.log.waits_for_room() || disks_.is_withdrawn();
}

protocol::BrokerHeartbeatRequest BrokerLife::heartbeat() const {
  protocol::BrokerHeartbeatRequest request;
  request.broker_id = core_.config.node_id.value();
  request.broker_epoch = epoch_.value();
  request.current_metadata_offset = core_.publisher.applied().value();
  request.want_fence = wants_fence();
  request.want_shut_down = want_shut_down_;
  request.offline_log_dirs = failed_directories_;
  if (metadata::supports_cordoning(core_.committed()->metadata_version())) {
    request.cordoned_log_dirs = cordoned_directories_;
  }
  return request;
}

/// Until the next one, unless something changes before.
Duration BrokerLife::heartbeat_pause(ErrorCode last) const {
  const Duration usual = core_.config.broker.heartbeat_interval;
  if (last != ErrorCode::none) return std::min(retry_interval, usual);
  if (want_shut_down_) return core_.active() ? local_interval : leaving_interval;
  if (wants_fence() || !fenced_) return usual;
  return core_.active() ? local_interval : catch_up_interval;
}

/// Returns early if the active controller changes or the connection to it breaks, because a broker
/// without a connection is soon fenced. A change during the last heartbeat does not wake this task,
/// so it checks the connection once more.
Task<> BrokerLife::wait_for_next_heartbeat(Duration pause) {
  const Instant due = core_.now() + pause;
  if (!core_.active()) {
    const Instant look = std::min(due, core_.now() + look_pause);
    if (co_await changed_.wait_until(core_.shard.clock(), look)) co_return;
    const auto leader = core_.node->leader();
    const auto peer = leader ? core_.peers.find(*leader, Lane::heartbeats) : nullptr;
    if (peer == nullptr || !peer->connected()) co_return;
  }
  co_await changed_.wait_until(core_.shard.clock(), due);
}

Task<> BrokerLife::send_heartbeats() {
  while (!core_.stopping && !may_stop_) {
    protocol::BrokerHeartbeatRequest request = heartbeat();
    const bool wanted_shut_down = request.want_shut_down;
    Result<protocol::BrokerHeartbeatResponse> response =
        core_.active() ? co_await core_.decide_heartbeat(std::move(request))
                       : co_await core_.call_active(Lane::heartbeats, std::move(request),
                                                    core_.heartbeat_timeout());
    const ErrorCode code = response ? response->error_code : response.error().code;
    if (code == ErrorCode::none) {
      fenced_ = response->is_fenced;
      may_stop_ = wanted_shut_down && response->should_shut_down;
    } else if (code != last_error_ && code != ErrorCode::not_controller) {
      // The controller may be stopping at the same time as this broker.
      logging::log(want_shut_down_ ? logging::Level::debug : logging::Level::warn,
                   "heartbeat failed broker.id={} epoch={}: {}", core_.config.node_id, epoch_,
                   to_string(code));
    }
    last_error_ = code;
    if (code == ErrorCode::none) ++answers_;
    answered_.set();
    co_await compare_versions();
    co_await wait_for_next_heartbeat(heartbeat_pause(code));
    if (co_await runtime::cancelled()) co_return;
  }
}

/// What the active controller cannot be asked, the broker must not offer (KIP-590).
Task<> BrokerLife::compare_versions() {
  protocol::ApiRanges narrowed;
  if (!core_.active()) {
    const auto leader = core_.node->leader();
    const auto peer = leader ? core_.peers.find(*leader, Lane::heartbeats) : nullptr;
    if (peer == nullptr || peer->advertised().empty()) co_return;
    narrowed = protocol::narrowed_by(peer->advertised());
  }
  if (narrowed == narrowed_) co_return;
  narrowed_ = narrowed;
  if (self_.narrow) co_await self_.narrow(std::move(narrowed));
}

Task<Result<>> BrokerLife::unfence() {
  want_fence_ = false;
  changed_.set();
  const auto is_seen = [this] {
    const metadata::Broker* own = core_.committed()->broker(core_.config.node_id);
    return own != nullptr && !own->fenced;
  };
  while (fenced_ || !is_seen()) {
    runtime::Event& news = fenced_ ? answered_ : core_.progress;
    if (core_.stopping || core_.abandoned || core_.failed.is_set() || !co_await news.wait()) {
      co_return fail(ErrorCode::broker_not_available, "stopped while the broker was fenced");
    }
  }
  co_await core_.publisher.delivered(core_.committed()->offset, std::nullopt);
  co_return Result<>{};
}

void BrokerLife::report_failed_directories(std::vector<DirectoryId> failed) {
  if (failed == failed_directories_) return;
  failed_directories_ = std::move(failed);
  changed_.set();
}

void BrokerLife::report_cordoned_directories(std::vector<DirectoryId> cordoned) {
  if (cordoned == cordoned_directories_) return;
  cordoned_directories_ = std::move(cordoned);
  changed_.set();
}

Task<Result<>> BrokerLife::leave() {
  if (epoch_ == no_broker_epoch) co_return Result<>{};
  want_shut_down_ = true;
  changed_.set();
  const Instant limit = core_.now() + leave_limit;
  Instant silent_until = core_.now() + leave_limit_unanswered;
  std::uint64_t answers = answers_;
  while (!may_stop_) {
    // Where all nodes stop at once, there is no quorum for long, though there was one at first.
    if (std::exchange(answers, answers_) != answers) {
      silent_until = core_.now() + leave_limit_unanswered;
    }
    if (core_.failed.is_set() || core_.now() >= silent_until) {
      co_return fail(ErrorCode::not_controller, "no controller is responding");
    }
    if (core_.now() >= limit) {
      co_return fail(ErrorCode::request_timed_out, "timed out moving partition leadership");
    }
    co_await answered_.wait_until(core_.shard.clock(), std::min(limit, silent_until));
    if (co_await runtime::cancelled()) {
      co_return fail(ErrorCode::request_timed_out, "cancelled");
    }
  }
  co_return Result<>{};
}

void BrokerLife::note_controller(std::optional<BrokerId> active) {
  if (std::exchange(controller_, active) != active) changed_.set();
}

}  // namespace cairn::controller
