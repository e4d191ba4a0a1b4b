// SPDX-License-Identifier: Apache-2.0
// An empty node finds its cluster, and one that has a cluster makes sure that it is still there: it
// asks all controllers it is configured with, over and over, until raft::decide_formation or
// raft::decide_return knows what to do (ADR 0005). It asks what any tool asks: DescribeQuorum
// for voters and their directories, DescribeCluster for the cluster id, which is empty on a node
// whose directories are.
#include "formation.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/raft/formation.hpp>
#include <cairn/raft/wire.hpp>

#include "core.hpp"

namespace cairn::controller {

using runtime::Task;

namespace {

constexpr Duration ask_interval = std::chrono::milliseconds(100);
constexpr Duration ask_timeout = std::chrono::seconds(1);
constexpr Duration repeat_interval = std::chrono::seconds(10);  // of the same line in the log
constexpr std::int8_t controllers = 2;                          // endpoint type of DescribeCluster

Task<Result<std::vector<raft::ReplicaKey>>> ask_voters(transport::Peer& peer, Instant deadline) {
  protocol::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = raft::metadata_topic_name;
  topic.partitions.emplace_back();
  CO_TRY(const auto response, co_await peer.call_by(std::move(request), std::nullopt, deadline));
  std::vector<raft::ReplicaKey> voters;
  if (response.topics.size() == 1 && response.topics[0].partitions.size() == 1) {
    for (const auto& voter : response.topics[0].partitions[0].current_voters) {
      voters.push_back({BrokerId(voter.replica_id), voter.replica_directory_id});
    }
  }
  co_return voters;
}

Task<Result<std::string>> ask_cluster(transport::Peer& peer, Instant deadline) {
  protocol::DescribeClusterRequest request;
  request.endpoint_type = controllers;
  CO_TRY(const auto response, co_await peer.call_by(std::move(request), std::nullopt, deadline));
  if (response.error_code == ErrorCode::mismatched_endpoint_type) {
    co_return fail(response.error_code, "this is a broker listener, not a controller listener");
  }
  if (response.error_code != ErrorCode::none) {
    co_return fail(response.error_code, "the node did not report its cluster ID");
  }
  co_return response.cluster_id;
}

/// The voters come before the cluster: a node that was empty when it named its cluster was so when
/// it named its voters. Those of one that is not are asked for again, for it may just have begun.
Task<Result<raft::FormationReport>> ask(transport::Peer& peer, Instant deadline) {
  CO_TRY(auto voters, co_await ask_voters(peer, deadline));
  CO_TRY(std::string cluster, co_await ask_cluster(peer, deadline));
  if (!cluster.empty()) {
    CO_TRY(voters, co_await ask_voters(peer, deadline));
  }
  co_return raft::FormationReport{std::move(cluster), std::move(voters)};
}

struct Answers {
  std::map<BrokerId, std::optional<raft::FormationReport>> reports;
  std::string failures;  // "; ADDRESS: why" of each that said nothing
};

Task<> note_answer(std::shared_ptr<transport::Peer> peer, BrokerId id, Instant deadline,
                   Answers& answers) {
  auto report = co_await ask(*peer, deadline);
  if (report) {
    answers.reports[id] = *std::move(report);
  } else {
    answers.failures +=
        fmt::format("; {}: {}", to_string(peer->endpoint()), report.error().message());
  }
}

Task<Answers> ask_everybody(runtime::Shard& shard, Peers& peers, std::vector<BrokerId> everybody) {
  Answers answers;
  runtime::TaskGroup asking(shard.context());
  const Instant deadline = shard.clock().now() + ask_timeout;
  for (const BrokerId id : everybody) {
    answers.reports[id] = std::nullopt;
    if (auto peer = peers.find(id, Lane::formation)) {
      asking.spawn(note_answer(std::move(peer), id, deadline, answers));
    }
  }
  co_await asking.join();
  co_return answers;
}

/// Says for whom this node waits: at once when that changes, else now and then.
class WaitingReport {
 public:
  void say(std::string_view what, const std::string& why, const std::string& failures,
           Instant now) {
    if (why == said_ && now < said_at_ + repeat_interval) return;
    logging::info("{}: {}{}", what, why, failures);
    said_ = why;
    said_at_ = now;
  }

 private:
  std::string said_;
  Instant said_at_{};
};

}  // namespace

/// Those of config, or of whoever told us, with the addresses of the configuration.
raft::VoterSet Formation::voters_of(const std::vector<raft::ReplicaKey>& keys) const {
  const raft::VoterSet configured = core_.static_voters();
  std::vector<raft::Voter> voters;
  for (const raft::ReplicaKey& key : keys) {
    raft::Voter voter;
    if (const raft::Voter* known = configured.find(key.id)) {
      voter = *known;
    } else if (key.id == core_.config.node_id) {
      voter = core_.own_voter(key.directory);
    }
    voter.key = key;
    voters.push_back(std::move(voter));
  }
  return raft::VoterSet(std::move(voters));
}

/// What this node answers to those that look: while it is empty those it is configured with, or
/// itself where bootstrap servers are configured, its own directory alone known.
std::vector<raft::ReplicaKey> Formation::known_voters() const {
  std::vector<raft::ReplicaKey> keys;
  if (core_.node) {
    for (const raft::Voter& voter : core_.node->voters().voters()) keys.push_back(voter.key);
  } else if (returns_alone_) {
    keys.push_back({core_.config.node_id, core_.identity.directory});
  } else if (core_.identity.cluster_id.empty() && core_.config.quorum.voters.empty()) {
    keys.push_back({core_.config.node_id, core_.identity.directory});
  } else if (core_.identity.cluster_id.empty()) {
    for (const config::VoterConfig& voter : core_.config.quorum.voters) {
      const bool own = voter.id == core_.config.node_id;
      keys.push_back({voter.id, own ? core_.identity.directory : DirectoryId{}});
    }
  }
  return keys;
}

std::vector<BrokerId> Formation::configured_voters() const {
  std::vector<BrokerId> ids;
  for (const config::VoterConfig& voter : core_.config.quorum.voters) ids.push_back(voter.id);
  std::ranges::sort(ids);
  return ids;
}

std::unexpected<Error> Formation::refuse(std::string why) {
  refusal_ = std::move(why);
  return fail(ErrorCode::inconsistent_cluster_id, "this node cannot join the metadata quorum");
}

Task<Result<>> Formation::confirm_cluster(raft::VoterSet voters) {
  core_.peers.learn(voters);
  std::vector<BrokerId> everybody = core_.peers.configured();
  for (const raft::Voter& voter : voters.voters()) {
    const bool known = std::ranges::find(everybody, voter.key.id) != everybody.end();
    if (!known && voter.key.id != core_.config.node_id) everybody.push_back(voter.key.id);
  }
  raft::ReturnView view{{core_.config.node_id, core_.identity.directory},
                        core_.identity.cluster_id,
                        core_.identity.metadata_directory,
                        std::move(voters),
                        configured_voters(),
                        {}};
  returns_alone_ = view.voters.is_only(view.self);
  WaitingReport report;
  std::string failures;
  for (bool asked = false; !core_.stopping && !core_.abandoned; asked = true) {
    raft::ReturnStep step = raft::decide_return(view);
    if (std::holds_alternative<raft::TakePart>(step)) co_return Result<>{};
    if (auto* refused = std::get_if<raft::RefuseToStart>(&step)) {
      co_return refuse(std::move(refused->why));
    }
    if (asked) {
      report.say("not in the quorum yet", std::get<raft::WaitForOthers>(step).why, failures,
                 core_.now());
      co_await core_.progress.wait_until(core_.shard.clock(), core_.now() + ask_interval);
    }
    Answers answers = co_await ask_everybody(core_.shard, core_.peers, everybody);
    view.reports = std::move(answers.reports);
    failures = std::move(answers.failures);
    if (co_await runtime::cancelled()) break;
  }
  co_return fail(ErrorCode::request_timed_out, "stopped before the controllers responded");
}

namespace {

/// Whether the bootstrap servers are named as this machine, or as this node is by its clients.
bool bootstraps_itself(const config::ServerConfig& config) {
  return std::ranges::all_of(config.quorum.bootstrap_servers, [&](const config::HostPort& server) {
    const std::string& host = server.host;
    if (config::is_loopback(host)) return true;
    const auto is_host = [&](const config::ListenerConfig& listener) {
      return listener.host == host;
    };
    return std::ranges::any_of(config.advertised_listeners, is_host) ||
           std::ranges::any_of(config.listeners, is_host);
  });
}

}  // namespace

Task<Result<std::string>> Formation::find_cluster() {
  const std::string& known =
      core_.identity.cluster_id;  // by other directories, but its metadata is lost
  const std::string& wanted = core_.config.quorum.cluster_id;
  WaitingReport report;
  while (!core_.stopping && !core_.abandoned) {
    raft::FormationView view{.self = {core_.config.node_id, core_.identity.directory},
                             .controller = core_.config.controller_role,
                             .bootstraps_itself = bootstraps_itself(core_.config),
                             .configured = configured_voters(),
                             .reports = {}};
    Answers answers = co_await ask_everybody(core_.shard, core_.peers, core_.peers.configured());
    view.reports = std::move(answers.reports);
    // So it never forms its old cluster anew, beside partitions that would be unknown there.
    if (!known.empty()) view.reports[core_.config.node_id] = raft::FormationReport{known, {}};
    if (core_.stopping || core_.abandoned || co_await runtime::cancelled()) break;
    raft::FormationStep step = raft::decide_formation(view);
    if (const auto* form = std::get_if<raft::FormCluster>(&step)) {
      const std::string cluster_id =
          wanted.empty() ? Uuid::random(core_.shard.random()).text() : wanted;
      CO_TRY(co_await core_.log.format({voters_of(form->voters), core_.environment.now_ms()}));
      logging::info("forming cluster {} with {} controllers", cluster_id, form->voters.size());
      co_return cluster_id;
    }
    if (const auto* join = std::get_if<raft::JoinCluster>(&step)) {
      if (!wanted.empty() && wanted != join->cluster_id) {
        co_return refuse(
            fmt::format("cairn.cluster.id is {}, but the controllers belong to cluster {}", wanted,
                        join->cluster_id));
      }
      if (!join->voters.empty()) {
        CO_TRY(co_await core_.log.format({voters_of(join->voters), core_.environment.now_ms()}));
      }
      logging::info("joining cluster {}", join->cluster_id);
      co_return join->cluster_id;
    }
    if (const auto* refused = std::get_if<raft::RefuseToStart>(&step)) {
      co_return refuse(refused->why);
    }
    report.say("no cluster yet", std::get<raft::WaitForOthers>(step).why, answers.failures,
               core_.now());
    co_await core_.progress.wait_until(core_.shard.clock(), core_.now() + ask_interval);
  }
  co_return fail(ErrorCode::request_timed_out, "stopped before the cluster was formed");
}

}  // namespace cairn::controller
