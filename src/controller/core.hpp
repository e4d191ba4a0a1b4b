// SPDX-License-Identifier: Apache-2.0
// The controller's inside. One driver task is alone with the quorum node: it gives it one input
// after another (what other nodes ask and answer, flushes, time), carries out what it says, and
// writes what was decided. Decisions are made by whoever asks, between two turns of the driver, on
// the newest appended image, and wait for their commit. So one flush covers all that was decided
// during the one before.
//
//   decide -> timeline -> [driver: append, to followers, flush, node.flushed] -> commit -> publish
//   inbox -> [driver: node.step, node.answered -> persist, append, flush -> replies, sends, commit]
//
// Invariant: the node's log is the one on disk whenever it gets an input.
#pragma once

#include <deque>
#include <optional>

#include <cairn/controller/controller.hpp>
#include <cairn/metadata/batches.hpp>
#include <cairn/metadata/brokers.hpp>
#include <cairn/metadata/decision.hpp>
#include <cairn/metadata/implementation.hpp>
#include <cairn/protocol/error_response.hpp>
#include <cairn/protocol/messages/controller_registration.hpp>
#include <cairn/raft/formation.hpp>
#include <cairn/raft/membership.hpp>
#include <cairn/storage/environment.hpp>

#include "balancing.hpp"
#include "broker_life.hpp"
#include "commit_mark.hpp"
#include "disk_decisions.hpp"
#include "driver_input.hpp"
#include "election_metrics.hpp"
#include "formation.hpp"
#include "leader_watch.hpp"
#include "metadata_log.hpp"
#include "metadata_timeline.hpp"
#include "peers.hpp"
#include "publisher.hpp"
#include "role_report.hpp"
#include "snapshot_schedule.hpp"

namespace cairn::controller {

inline constexpr std::size_t max_outbox_bytes = std::size_t{32} << 20;
/// How long an answer waits for the data shards once its change is committed.
inline constexpr Duration max_delivery_wait = std::chrono::milliseconds(250);

struct Controller::Core {
  Core(runtime::Shard& shard, runtime::Disk& disk, runtime::Network& network,
       const config::ServerConfig& config, Identity identity);

  runtime::Task<Result<>> start();
  runtime::Task<> hand_over();
  runtime::Task<> stop();
  std::string rescue_command() const;
  /// Asks the quorum node; nothing while there is none or when it stops.
  runtime::Task<std::shared_ptr<QuorumQuestion>> ask_node(raft::Request request);

  /// Decides on the newest image and answers once the decision is committed and handed out. Or
  /// refuses: not_controller; kafka_storage_error when the metadata log is broken.
  template <class Request, class Decide>
  runtime::Task<typename Request::Response> perform(const Request& request, Decide decide);

  bool active() const { return node && node->is_leader() && timeline.active() && !failed.is_set(); }
  /// This node's log says all that is committed now, as far as anybody can know.
  bool settled() const;
  Instant now() const { return shard.clock().now(); }
  const std::shared_ptr<const metadata::Image>& committed() const {
    return timeline.committed().image();
  }
  const metadata::Image& latest() const { return timeline.newest().latest(); }
  metadata::BrokerContext broker_context() const;
  std::vector<runtime::Endpoint> addresses_of(BrokerId id);
  config::ServerConfig effective_config() const;
  Duration heartbeat_timeout() const;

  // core.cpp: what is decided becomes batches and waits.
  void enqueue(std::vector<metadata::Record> records);
  runtime::Task<> let_quorum_change();
  runtime::Task<Result<>> room_in_outbox();
  runtime::Task<Result<>> commit_of(MetadataTimeline::Basis basis);
  runtime::Task<bool> learn_latest(Duration limit);
  void activate();
  void deactivate();
  void resign_if_unheard();

  // driver.cpp: the one task that touches the log.
  runtime::Task<> drive();
  runtime::Task<Result<>> turn();
  Instant take_input();
  void dismiss_questions();
  void note_answer(const QuorumAnswer& answer);
  runtime::Task<Result<>> carry_out(raft::Output output);
  runtime::Task<Result<>> reply(raft::Reply reply);
  runtime::Task<Result<>> install_snapshot(raft::SnapshotId id);
  runtime::Task<Result<std::uint64_t>> replay(metadata::Replay& onto, Offset end);
  Duration timeout_of(const raft::Request& request) const;
  runtime::Task<Result<>> change_log(raft::LogChange change);
  runtime::Task<Result<>> append_control(raft::AppendControl append);
  runtime::Task<Result<>> catch_up();
  runtime::Task<Result<>> write_outbox();
  runtime::Task<Result<>> share_appended(Offset end);
  runtime::Task<Result<>> write_voters(raft::VoterSet voters);
  runtime::Task<Result<>> upgrade_kraft();
  runtime::Task<Result<>> commit(Offset high_watermark);

  // upkeep.cpp: what is due by time or size.
  void wait_until(std::optional<Instant>& earliest) const;
  void fence_silent_brokers();
  bool writes_no_ops() const;
  void maybe_write_no_op();
  bool looks_for_leaderless() const;
  void maybe_elect_leaderless();
  bool may_snapshot() const;
  void maybe_snapshot();
  runtime::Task<> take_snapshot();
  runtime::Task<Result<>> clean_log();

  // duties.cpp: decisions that are soft state too, or that this node asks of whoever leads.
  runtime::Task<protocol::BrokerRegistrationResponse> decide_registration(
      protocol::BrokerRegistrationRequest request);
  runtime::Task<protocol::BrokerHeartbeatResponse> decide_heartbeat(
      protocol::BrokerHeartbeatRequest request);
  protocol::ControllerRegistrationRequest own_controller_registration() const;
  bool is_registered() const;
  runtime::Task<> keep_registered();
  Result<std::shared_ptr<transport::Peer>> active_peer(Lane lane);
  /// To the active controller, if that is another node and known. Errors: not_controller,
  /// network_exception, request_timed_out, unsupported_version.
  template <class Request>
  runtime::Task<Result<typename Request::Response>> call_active(Lane lane, Request request,
                                                                Duration timeout);

  // membership.cpp: who votes.
  runtime::Task<Result<>> add_voter(protocol::AddRaftVoterRequest request);
  runtime::Task<Result<>> remove_voter(protocol::RemoveRaftVoterRequest request);
  runtime::Task<Result<>> change_voters(raft::VoterSet voters, bool until_committed);
  runtime::Task<> seek_vote();
  runtime::Task<> ask_for_vote(raft::VoteSeeker& seeker);

  // recovery.cpp
  runtime::Task<Result<>> check_rollback(const raft::Startup& startup);
  runtime::Task<> drive_recovery();

  // startup.cpp
  raft::Settings quorum_settings() const;
  Result<> check_voters(const raft::VoterSet& voters) const;
  Result<> check_features() const;
  raft::Voter own_voter(DirectoryId directory) const;
  raft::VoterSet own_voter_set(DirectoryId directory) const;
  raft::VoterSet static_voters() const;
  bool is_alone() const;
  Result<> check_strangers() const;
  runtime::Task<Result<>> check_new_cluster();
  runtime::Task<std::string> find_partition();
  runtime::Task<Result<>> update_own_endpoints();
  std::optional<raft::VoterSet> voters_with_directories() const;
  runtime::Task<Result<>> append_voters(raft::VoterSet voters,
                                        std::optional<std::int16_t> kraft_version);

  runtime::Shard& shard;
  runtime::Disk& disk;
  runtime::Network& network;
  const config::ServerConfig& config;
  Identity identity;
  storage::Environment environment;
  storage::DirectoryHealth health;
  MetadataLog log;
  CommitMark commit_mark{disk, config, identity};
  Publisher publisher;
  metadata::Heartbeats heartbeats;
  DiskDecisions disk_decisions{*this};
  Balancing balancing{*this};
  Peers peers;
  QuorumLink link;
  LeaderWatch leader_watch;
  Formation formation;
  BrokerLife broker;
  std::optional<ElectionMetrics> elections;  // of a node with the controller role

  std::optional<raft::Node> node;
  RoleReport role_report;
  std::deque<raft::Output> outputs;  // not carried out yet
  std::deque<DriverInput> inbox;
  std::map<std::uint64_t, std::shared_ptr<QuorumQuestion>> questions;  // no answer yet
  std::uint64_t next_question = 1;
  Instant known_as_of{};             // when the leader was asked for what is applied here
  std::shared_ptr<const void> held;  // what the outputs' views point into
  bool resign_wanted = false;
  MetadataTimeline timeline;
  std::vector<metadata::Record> bootstrap;
  bool stopping = false;
  bool abandoned = false;                     // nobody wants what start() waits for any more
  std::optional<std::int16_t> kraft_upgrade;  // decided, to be appended by the driver
  std::optional<raft::VoterSet> next_voters;  // the same

  SnapshotSchedule snapshots;
  Instant last_append{};
  Instant last_look_for_leaderless{};

  runtime::Event work;      // for the driver
  runtime::Event progress;  // commits, leadership, room in the outbox
  runtime::Latch failed;
  runtime::Latch driver_ended;
  runtime::TaskGroup tasks;
};

template <class Request, class Decide>
runtime::Task<typename Request::Response> Controller::Core::perform(const Request& request,
                                                                    Decide decide) {
  if constexpr (!std::is_same_v<Request, protocol::BrokerHeartbeatRequest>) {
    co_await let_quorum_change();
  }
  const Result<> room = co_await room_in_outbox();
  if (!room) co_return error_response(request, room.error());
  metadata::Decision<typename Request::Response> decision = decide(latest());
  if (const Result<> fits = metadata::check_encodable(decision.records); !fits)
    co_return error_response(request, fits.error());
  if (!decision.records.empty()) enqueue(std::move(decision.records));
  // An answer without records waits too: for the commit of what it saw.
  const MetadataTimeline::Basis basis = timeline.basis();
  const Result<> confirmed = co_await commit_of(basis);
  if (!confirmed) co_return error_response(request, confirmed.error());
  co_await publisher.delivered(basis.end - 1, now() + max_delivery_wait);
  co_return std::move(decision.response);
}

template <class Request>
runtime::Task<Result<typename Request::Response>> Controller::Core::call_active(Lane lane,
                                                                                Request request,
                                                                                Duration timeout) {
  CO_TRY(const auto peer, active_peer(lane));
  co_return co_await peer->call_by(std::move(request), std::nullopt, now() + timeout);
}

}  // namespace cairn::controller
