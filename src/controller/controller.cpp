// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/required.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/controller/controller.hpp>
#include <cairn/metadata/acls.hpp>
#include <cairn/metadata/client_quotas.hpp>
#include <cairn/metadata/configs.hpp>
#include <cairn/metadata/directories.hpp>
#include <cairn/metadata/partitions.hpp>
#include <cairn/metadata/reassignments.hpp>
#include <cairn/metadata/scram_users.hpp>
#include <cairn/metadata/topics.hpp>
#include <cairn/security/scram_keys.hpp>

#include "core.hpp"
#include "mutation_quota.hpp"
#include "quorum_wait.hpp"

namespace cairn::controller {

using metadata::Image;
using runtime::Task;

namespace {

/// As Kafka's raft-metrics name what a member is; an observer follows without a vote.
std::string_view role_name(const raft::Node& node) {
  struct Name {
    bool votes;
    std::string_view operator()(const raft::Unattached&) const {
      return votes ? "unattached" : "observer";
    }
    std::string_view operator()(const raft::Follower&) const {
      return votes ? "follower" : "observer";
    }
    std::string_view operator()(const raft::Prospective&) const { return "prospective"; }
    std::string_view operator()(const raft::Candidate&) const { return "candidate"; }
    std::string_view operator()(const raft::Leader&) const { return "leader"; }
    std::string_view operator()(const raft::Resigned&) const { return "resigned"; }
  };
  return std::visit(Name{node.voters().contains(node.settings().self)}, node.role());
}

/// About what a partition takes in the log, with seven replicas.
constexpr std::uint64_t bytes_of_partition = 256;

/// Decides on `partitions` new ones: they must leave room in the log for all else. Once decided
/// nothing is taken back.
template <class Request, class Core, class Decide>
Task<typename Request::Response> ask_to_grow(Core& core, const Request& request,
                                             std::uint64_t partitions, Decide decide) {
  const std::uint64_t bytes =
      core.timeline.outbox().size() +
      std::min<std::uint64_t>(partitions * bytes_of_partition, max_outbox_bytes);
  const bool decides = core.active() && !core.stopping;
  if (decides && !co_await core.log.may_grow(bytes)) {
    co_return error_response(request,
                             Error{ErrorCode::kafka_storage_error,
                                   "the controller's metadata log disk is full: free some space to "
                                   "create resources; deletions and changes still work"});
  }
  co_return co_await core.perform(request, std::move(decide));
}

}  // namespace

Controller::Controller(runtime::Shard& shard, runtime::Disk& disk, runtime::Network& network,
                       const config::ServerConfig& config, Identity identity)
    : core_(std::make_unique<Core>(shard, disk, network, config, std::move(identity))) {}

Controller::~Controller() = default;

runtime::Shard& Controller::shard() { return core_->shard; }

void Controller::subscribe(runtime::Shard& to, Deliver deliver, FirstImage first) {
  core_->publisher.subscribe(to, std::move(deliver), first);
}

Task<Result<std::string>> Controller::find_cluster() { return core_->formation.find_cluster(); }

void Controller::belong_to(std::string cluster_id) {
  core_->identity.cluster_id = std::move(cluster_id);
}

const std::string& Controller::cluster_id() const { return core_->identity.cluster_id; }

std::optional<Instant> Controller::suspected_since(BrokerId id) const {
  return core_->leader_watch.suspected_since(id);
}

Task<Result<>> Controller::start() {
  if (!core_->config.is_whole_quorum())
    core_->tasks.spawn(report_quorum_waits(core_->shard.clock(), core_->node, core_->peers));
  CO_TRY(co_await core_->start());
  if (core_->config.controller_role && !core_->is_alone()) core_->tasks.spawn(keep_voter_current());
  co_return Result<>{};
}

void Controller::give_up_starting() {
  core_->abandoned = true;
  core_->progress.set();
  core_->broker.interrupt();
}

Task<Result<BrokerEpoch>> Controller::register_local(LocalBroker broker) {
  return core_->broker.register_own(std::move(broker));
}

Task<Result<>> Controller::unfence_local() { return core_->broker.unfence(); }

void Controller::report_failed_directories(std::vector<DirectoryId> failed) {
  core_->broker.report_failed_directories(std::move(failed));
}

void Controller::report_cordoned_directories(std::vector<DirectoryId> cordoned) {
  core_->broker.report_cordoned_directories(std::move(cordoned));
}

void Controller::report_disk_conditions(metadata::DiskConditions conditions,
                                        log::DiskCondition metadata_disk) {
  core_->broker.disks().report(std::move(conditions), metadata_disk);
}

bool Controller::is_withdrawn() const { return core_->broker.disks().is_withdrawn(); }

Task<Result<>> Controller::leave_local() { return core_->broker.leave(); }

Task<bool> Controller::learn_latest(Duration limit) { return core_->learn_latest(limit); }

Task<> Controller::hand_over() { return core_->hand_over(); }

Task<> Controller::stop() { return core_->stop(); }

Task<protocol::CreateTopicsResponse> Controller::create_topics(
    protocol::CreateTopicsRequest request, ChangeCaller caller) {
  MutationQuota quota(core_->config, mutation_rates_, std::move(caller), 6, core_->now());
  auto decide = [&](const Image& image) {
    auto decision =
        metadata::create_topics(image, request, core_->effective_config(), core_->shard.random(),
                                quota.by(image), core_->balancing.loads());
    metadata::note_manual(image, request, decision);
    decision.response.throttle_time_ms = quota.throttle_time_ms();
    return decision;
  };
  std::uint64_t partitions = 0;
  for (const auto& topic : request.topics) {
    const auto named = static_cast<std::uint64_t>(std::max(topic.num_partitions, 1));
    partitions += std::max<std::uint64_t>(named, topic.assignments.size());
  }
  // Uploads free a full disk, and need this topic first. Its usual size fits the metadata reserve.
  constexpr std::uint64_t most_reserved_partitions = 200;
  if (request.topics.size() == 1 && request.topics[0].name == config::remote_metadata_topic &&
      partitions <= most_reserved_partitions)
    co_return co_await core_->perform(request, decide);
  co_return co_await ask_to_grow(*core_, request, partitions, decide);
}

Task<protocol::DeleteTopicsResponse> Controller::delete_topics(
    protocol::DeleteTopicsRequest request, ChangeCaller caller) {
  const std::int16_t version = caller.version;
  MutationQuota quota(core_->config, mutation_rates_, std::move(caller), 5, core_->now());
  auto decide = [&](const Image& image) {
    auto decision =
        metadata::delete_topics(image, request, core_->config, version, quota.by(image));
    // Before version 5, the response has no field for the reason.
    for (const auto& result : decision.response.responses) {
      if (result.error_code == ErrorCode::policy_violation)
        logging::warn("topic deletion rejected: {}", result.error_message.value_or(""));
    }
    decision.response.throttle_time_ms = quota.throttle_time_ms();
    return decision;
  };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::CreatePartitionsResponse> Controller::create_partitions(
    protocol::CreatePartitionsRequest request, ChangeCaller caller) {
  MutationQuota quota(core_->config, mutation_rates_, std::move(caller), 3, core_->now());
  auto decide = [&](const Image& image) {
    auto decision = metadata::create_partitions(image, request, core_->shard.random(),
                                                quota.by(image), core_->balancing.loads());
    metadata::note_manual(image, request, decision);
    decision.response.throttle_time_ms = quota.throttle_time_ms();
    return decision;
  };
  std::uint64_t partitions = 0;
  for (const auto& topic : request.topics) {
    partitions += static_cast<std::uint64_t>(std::max(topic.count, 0));
  }
  co_return co_await ask_to_grow(*core_, request, partitions, decide);
}

Task<protocol::AlterClientQuotasResponse> Controller::alter_client_quotas(
    protocol::AlterClientQuotasRequest request) {
  auto decide = [&](const Image& image) { return metadata::alter_client_quotas(image, request); };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::AlterConfigsResponse> Controller::alter_configs(
    protocol::AlterConfigsRequest request) {
  auto decide = [&](const Image& image) {
    return metadata::alter_configs(image, request, core_->effective_config());
  };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::IncrementalAlterConfigsResponse> Controller::incremental_alter_configs(
    protocol::IncrementalAlterConfigsRequest request) {
  auto decide = [&](const Image& image) {
    return metadata::incremental_alter_configs(image, request, core_->effective_config());
  };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::UpdateFeaturesResponse> Controller::update_features(
    protocol::UpdateFeaturesRequest request, std::int16_t version) {
  std::optional<std::int16_t> upgrade;
  auto decide = [&](const Image& image) {
    auto decided = metadata::update_features(image, core_->config, request, version,
                                             core_->node->kraft_version());
    if (decided.kraft_version && !core_->voters_with_directories()) {
      // The voters' record needs them all; they come with the fetches.
      decided.decision.records.clear();
      decided.decision.response.error_code = ErrorCode::invalid_update_version;
      decided.decision.response.error_message =
          "Not every voter has reported its directory ID yet. All voters must be running to "
          "upgrade kraft.version.";
    } else if (decided.kraft_version) {
      core_->kraft_upgrade = upgrade = decided.kraft_version;
    }
    return std::move(decided.decision);
  };
  protocol::UpdateFeaturesResponse response = co_await core_->perform(request, decide);
  if (!upgrade || response.error_code != ErrorCode::none) co_return response;
  // The driver appends the new kraft.version after the records that perform() has waited for.
  const raft::Node& node = required(core_->node);
  while (node.kraft_version_below(node.high_watermark()) < *upgrade) {
    const bool is_pending = core_->active() && !core_->stopping &&
                            (core_->kraft_upgrade || node.kraft_version() >= *upgrade);
    if (!is_pending || !co_await core_->progress.wait()) {
      co_return error_response(request, Error{ErrorCode::not_controller,
                                              "the upgrade of kraft.version was interrupted"});
    }
  }
  co_return response;
}

Task<protocol::AlterUserScramCredentialsResponse> Controller::alter_user_scram_credentials(
    protocol::AlterUserScramCredentialsRequest request) {
  const auto derive = [](std::int8_t mechanism, const Bytes& salted_password) {
    const auto digest = mechanism == metadata::scram_sha_256 ? security::Digest::sha_256
                                                             : security::Digest::sha_512;
    security::ScramKeys keys = security::keys_of_salted(digest, salted_password, {}, 0);
    return metadata::DerivedKeys{std::move(keys.stored_key), std::move(keys.server_key)};
  };
  auto decide = [&](const Image& image) {
    return metadata::alter_user_scram_credentials(image, request, derive);
  };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::CreateAclsResponse> Controller::create_acls(protocol::CreateAclsRequest request) {
  auto decide = [&](const Image& image) {
    return metadata::create_acls(image, request, core_->shard.random());
  };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::DeleteAclsResponse> Controller::delete_acls(protocol::DeleteAclsRequest request) {
  auto decide = [&](const Image& image) { return metadata::delete_acls(image, request); };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::ElectLeadersResponse> Controller::elect_leaders(
    protocol::ElectLeadersRequest request) {
  using namespace std::chrono_literals;
  // The response must arrive before a client's request.timeout.ms.
  const Duration limit = clamp_value<Duration>(request.timeout_ms * 1ms, 1s, 15s);
  const Instant deadline = core_->now() + limit;
  metadata::ElectionProgress progress;
  auto decide = [&](const Image& image) {
    return metadata::elect_leaders(image, core_->config, request,
                                   core_->disk_decisions.log_reports(), &progress);
  };
  for (Duration pause = 5ms;; pause = std::min<Duration>(2 * pause, 200ms)) {
    progress.is_waiting = false;
    protocol::ElectLeadersResponse response = co_await core_->perform(request, decide);
    if (!progress.is_waiting || core_->now() + pause >= deadline) co_return response;
    if (!co_await core_->shard.clock().sleep_for(pause)) co_return response;
  }
}

Task<protocol::AlterPartitionReassignmentsResponse> Controller::alter_partition_reassignments(
    protocol::AlterPartitionReassignmentsRequest request) {
  auto decide = [&](const Image& image) {
    auto decision = metadata::alter_partition_reassignments(image, core_->config, request);
    metadata::note_manual(image, request, decision);
    return decision;
  };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::ListPartitionReassignmentsResponse> Controller::list_partition_reassignments(
    protocol::ListPartitionReassignmentsRequest request) {
  auto decide = [&](const Image& image) {
    return metadata::list_partition_reassignments(image, request);
  };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::AlterPartitionResponse> Controller::alter_partition(
    protocol::AlterPartitionRequest request, std::int16_t version) {
  auto decide = [&](const Image& image) {
    return metadata::alter_partition(image, core_->config, request, version);
  };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::BrokerRegistrationResponse> Controller::register_broker(
    protocol::BrokerRegistrationRequest request) {
  return core_->decide_registration(std::move(request));
}

Task<protocol::BrokerHeartbeatResponse> Controller::broker_heartbeat(
    protocol::BrokerHeartbeatRequest request) {
  return core_->decide_heartbeat(std::move(request));
}

Task<protocol::ControllerRegistrationResponse> Controller::register_controller(
    protocol::ControllerRegistrationRequest request) {
  auto decide = [&](const Image& image) { return metadata::register_controller(image, request); };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::AssignReplicasToDirsResponse> Controller::assign_replicas_to_dirs(
    protocol::AssignReplicasToDirsRequest request) {
  if (metadata::is_load_report(request)) co_return core_->balancing.accept_report(request);
  auto decide = [&](const Image& image) {
    return metadata::assign_replicas_to_dirs(image, core_->config, request);
  };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::UnregisterBrokerResponse> Controller::unregister_broker(
    protocol::UnregisterBrokerRequest request) {
  auto decide = [&](const Image& image) {
    return metadata::unregister_broker(image, core_->broker_context(), request);
  };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::UnregisterControllerResponse> Controller::unregister_controller(
    protocol::UnregisterControllerRequest request) {
  auto decide = [&](const Image& image) {
    return metadata::unregister_controller(image, core_->config.node_id, request);
  };
  co_return co_await core_->perform(request, decide);
}

Task<protocol::AllocateProducerIdsResponse> Controller::allocate_producer_ids(
    protocol::AllocateProducerIdsRequest request) {
  auto decide = [&](const Image& image) { return metadata::allocate_producer_ids(image, request); };
  co_return co_await core_->perform(request, decide);
}

std::shared_ptr<const Image> Controller::image() const { return core_->committed(); }

BrokerId Controller::active_controller() const {
  return core_->node ? core_->node->leader().value_or(no_broker) : no_broker;
}

bool Controller::is_active() const { return core_->active(); }

QuorumStatus Controller::quorum_status() const {
  QuorumStatus status;
  if (!core_->node) return status;
  const raft::Node& node = *core_->node;
  status.epoch = node.epoch();
  status.leader = node.leader().value_or(no_broker);
  status.leading = node.is_leader();
  status.log_end = node.log_end();
  status.high_watermark = node.high_watermark();
  status.last_epoch = node.last().epoch;
  status.role = role_name(node);
  status.disk_is_full = core_->log.is_short() || core_->log.waits_for_room();
  const std::set<BrokerId>& foreign = core_->formation.foreign_voters();
  status.foreign_voters.assign(foreign.begin(), foreign.end());
  status.voters = node.voters().size();
  status.votes =
      node.voters().contains(node.settings().self) && node.voters_offset() < node.high_watermark();
  return status;
}

runtime::Task<BrokerId> Controller::ask_active_controller() const { co_return active_controller(); }

std::int16_t Controller::kraft_version() const {
  return core_->node ? core_->node->kraft_version() : std::int16_t{0};
}

runtime::Latch& Controller::failed() { return core_->failed; }

const std::string& Controller::refusal() const { return core_->formation.refusal(); }

}  // namespace cairn::controller
