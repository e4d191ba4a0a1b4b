// SPDX-License-Identifier: Apache-2.0
// From an opened directory to an active controller, and back to rest.
#include <algorithm>

#include <fmt/ranges.h>

#include <cairn/base/log.hpp>
#include <cairn/log/names.hpp>

#include "core.hpp"
#include "token_sweep.hpp"

namespace cairn::controller {

namespace {

constexpr Duration hand_over_limit = std::chrono::milliseconds(500);

/// Whatever the voters' record says (Kafka has written it, say) is better than localhost.
void keep_known_hosts(const raft::Voter* own, std::vector<metadata::Endpoint>& endpoints) {
  if (own == nullptr) return;
  for (metadata::Endpoint& endpoint : endpoints) {
    if (endpoint.host != "localhost") continue;
    const auto known =
        std::ranges::find(own->endpoints, endpoint.listener, &raft::Endpoint::listener);
    if (known != own->endpoints.end()) endpoint.host = known->host;
  }
}

void log_inactive_features(const metadata::Image& image) {
  const std::string levels = metadata::disabled_group_features(image);
  if (image.metadata_version() == 0 || levels.empty()) return;
  logging::info(
      "some group types are disabled; once all nodes are upgraded, enable them with `cairn feature "
      "upgrade {}`",
      levels);
}

/// What the metadata has and the configuration does not switch on.
void warn_of_idle(std::size_t count, std::string_view what, std::string_view key) {
  if (count > 0) logging::warn("{} {} are ignored: {} is not set", count, what, key);
}

}  // namespace

runtime::Task<Result<>> Controller::Core::start() {
  std::optional<NewQuorum> alone;  // several form their quorum together, or are formatted by Kafka
  if (config.is_whole_quorum()) {
    alone = NewQuorum{own_voter_set(identity.directory), environment.now_ms()};
  }
  Membership who{{config.node_id, identity.directory},
                 config.quorum.standalone ? own_voter_set(DirectoryId{}) : static_voters(),
                 config.controller_role,
                 rescue_command()};
  auto opened = co_await log.open(std::move(alone), std::move(who));
  if (!log.refusal().empty()) co_return formation.refuse(log.refusal());
  CO_TRY(LoadedMetadata loaded, std::move(opened));
  if (stopping) co_return fail(ErrorCode::request_timed_out, "stopped during startup");
  const raft::VoterSet& voters = loaded.startup.voters.back().second;
  CO_TRY(check_voters(voters));
  CO_TRY(co_await check_rollback(loaded.startup));
  CO_TRY(co_await formation.confirm_cluster(voters));
  if (identity.host_is_guessed) {
    keep_known_hosts(voters.find(config.node_id), identity.controller_endpoints);
  }
  bootstrap = std::move(loaded.bootstrap);
  timeline.set_committed(std::move(loaded.replay));
  last_append = now();
  snapshots.start_anew(now());
  node.emplace(quorum_settings(), std::move(loaded.startup), shard.random().fork(), now());
  peers.learn(node->voters());
  if (is_alone()) publisher.open();  // nobody can know more than this node
  tasks.spawn(environment.deletes.run());
  tasks.spawn(drive());
  tasks.spawn(leader_watch.run([this] { return node->leader(); },
                               [this] {
                                 inbox.emplace_back(LeaderIsSilent{});
                                 work.set();
                               }));
  if (config.controller_role) tasks.spawn(balancing.run());
  if (config.controller_role && config.tokens.enabled) tasks.spawn(sweep_tokens(*this));
  if (config.controller_role && !is_alone()) tasks.spawn(keep_registered());
  if (config.controller_role && config.quorum.auto_join && !is_alone()) tasks.spawn(seek_vote());
  if (log.recovery().is_recovering()) tasks.spawn(drive_recovery());
  publisher.start(tasks);
  while (!failed.is_set() && !stopping && !abandoned && !settled()) {
    CO_TRY(check_strangers());
    if (!co_await progress.wait()) break;
  }
  if (failed.is_set()) {
    co_return fail(ErrorCode::kafka_storage_error, "the metadata log cannot be used");
  }
  if (!settled()) {
    co_return fail(ErrorCode::request_timed_out, "stopped while the controller was starting");
  }
  co_return check_features();
}

bool Controller::Core::settled() const {
  if (!node || log.recovery().is_recovering()) return false;
  if (active()) return timeline.committed_end() >= timeline.next_offset();
  return node->caught_up() && timeline.committed_end() >= node->high_watermark() &&
         committed()->metadata_version() > 0;
}

/// One that serves another cluster now is no reason to end: the others elect a leader without it.
/// Where they are no majority it is this node that is in the wrong place.
Result<> Controller::Core::check_strangers() const {
  if (formation.foreign_voters().empty() || node->leader()) return {};
  std::vector<BrokerId> quorum;
  for (const raft::Voter& voter : node->voters().voters()) quorum.push_back(voter.key.id);
  if (quorum.empty()) quorum = peers.configured();
  const auto is_stranger = [this](BrokerId id) { return formation.foreign_voters().contains(id); };
  const auto others = static_cast<std::size_t>(std::ranges::count_if(quorum, is_stranger));
  if (quorum.size() - others > quorum.size() / 2) return {};
  return fail(ErrorCode::inconsistent_cluster_id,
              "the configured controllers belong to another cluster (see above)");
}

/// A log without metadata begins a new cluster, which knows no partition: each that lies here would
/// be set aside. So it was not empty before.
runtime::Task<Result<>> Controller::Core::check_new_cluster() {
  if (latest().metadata_version() > 0) co_return Result<>{};
  const std::string partition = co_await find_partition();
  if (partition.empty()) co_return Result<>{};
  co_return formation.refuse(fmt::format(
      "{}/{} contains no metadata, but {} contains a partition. Starting would create a new "
      "cluster without that partition. Rebuild the metadata from the partitions, after "
      "restoring a backup of it if there is one: {}. To create a new cluster, empty all log "
      "directories",
      identity.metadata_directory, log::metadata_log_directory, partition, rescue_command()));
}

std::string Controller::Core::rescue_command() const {
  std::vector<std::string> directories = config.log.dirs;
  const std::string& own = identity.metadata_directory;
  if (std::ranges::find(directories, own) == directories.end()) directories.push_back(own);
  return fmt::format("cairn log rescue {}", fmt::join(directories, " "));
}

runtime::Task<std::string> Controller::Core::find_partition() {
  for (const std::string& directory : config.log.dirs) {
    const auto entries = co_await disk.list(directory);
    if (!entries) continue;  // it has failed, which others notice
    for (const runtime::DirectoryEntry& entry : *entries) {
      if (!entry.is_directory || entry.name == log::metadata_log_directory) continue;
      const auto name = log::parse_directory_name(entry.name);
      if (name && name->state == log::DirectoryState::live) co_return directory + "/" + entry.name;
    }
  }
  co_return std::string();
}

runtime::Task<> Controller::Core::hand_over() {
  if (!node || !node->is_leader() || is_alone() || failed.is_set()) co_return;
  resign_wanted = true;
  work.set();
  const Instant deadline = now() + hand_over_limit;
  while ((resign_wanted || link.open() > 0) && now() < deadline && !failed.is_set()) {
    co_await progress.wait_until(shard.clock(), deadline);
    if (co_await runtime::cancelled()) co_return;
  }
}

runtime::Task<> Controller::Core::stop() {
  stopping = true;
  broker.wake();
  broker.interrupt();
  progress.set();
  log.stop_waiting();
  if (node) {
    work.set();
    co_await driver_ended.wait();
  }
  tasks.cancel();
  co_await peers.stop();
  co_await tasks.join();
  auto closed = co_await log.close();
  if (!closed) logging::warn("closing the metadata log failed: {}", closed.error().why);
}

raft::Settings Controller::Core::quorum_settings() const {
  raft::Settings settings;
  settings.self = {config.node_id, identity.directory};
  settings.cluster_id = identity.cluster_id;
  settings.endpoints = own_voter({}).endpoints;
  settings.may_vote = config.controller_role;
  settings.recovering = log.recovery().is_recovering();
  settings.election_timeout = config.quorum.election_timeout;
  settings.fetch_timeout = config.quorum.fetch_timeout;
  settings.request_timeout = config.quorum.request_timeout;
  settings.retry_backoff = config.quorum.retry_backoff;
  settings.fetch_max_wait = std::chrono::milliseconds(500);
  settings.fetch_max_bytes = config.quorum.fetch_max_bytes;
  settings.bootstrap = peers.configured();
  return settings;
}

raft::Voter Controller::Core::own_voter(DirectoryId directory) const {
  raft::Voter voter;
  voter.key = {config.node_id, directory};
  for (const metadata::Endpoint& endpoint : identity.controller_endpoints) {
    voter.endpoints.push_back({endpoint.listener, endpoint.host, endpoint.port});
  }
  return voter;
}

raft::VoterSet Controller::Core::own_voter_set(DirectoryId directory) const {
  return raft::VoterSet({own_voter(directory)});
}

bool Controller::Core::is_alone() const {
  return node && node->voters().is_only({config.node_id, identity.directory}) &&
         !log.recovery().is_recovering();
}

/// controller.quorum.voters, which knows no directories.
raft::VoterSet Controller::Core::static_voters() const {
  std::vector<raft::Voter> voters;
  const auto& names = config.controller_listener_names;
  for (const config::VoterConfig& configured : config.quorum.voters) {
    raft::Voter voter;
    voter.key.id = configured.id;
    voter.endpoints.push_back(
        {names.empty() ? "" : names.front(), configured.host, configured.port});
    voters.push_back(std::move(voter));
  }
  return raft::VoterSet(std::move(voters));
}

/// A controller that is not among the voters observes: its directory is new, and its id alone does
/// not make it the voter that it was.
Result<> Controller::Core::check_voters(const raft::VoterSet& voters) const {
  if (!config.controller_role || voters.contains({config.node_id, identity.directory})) return {};
  const bool nobody_else = voters.size() == 1 && voters.find(config.node_id) != nullptr;
  if (nobody_else || (config.quorum.standalone && !voters.empty())) {
    return fail(ErrorCode::invalid_voter_key,
                "this node ID and metadata directory ID are not in the stored voter set (was the "
                "disk replaced, or an ID in meta.properties changed?)");
  }
  if (!voters.empty()) {
    logging::warn(
        "controller {} with directory {} is not a voter: it replicates the metadata log as an "
        "observer",
        config.node_id, identity.directory.text());
  }
  return {};
}

/// What is finalized must be what this software does, or what it knows how to leave alone.
Result<> Controller::Core::check_features() const {
  const metadata::Image& image = *committed();
  log_inactive_features(image);
  if (!config.authorizer.enabled) warn_of_idle(image.acls.size(), "ACLs", "authorizer.class.name");
  if (!config.tokens.enabled) {
    warn_of_idle(image.tokens.size(), "delegation tokens", "delegation.token.secret.key");
  }
  const std::string why = metadata::why_cairn_cannot_join(image);
  if (!why.empty()) return fail(ErrorCode::unsupported_version, "a feature is not supported", why);
  return {};
}

/// Listeners may have moved since the voter set was written (a new port): the quorum should know.
/// Before activation: nothing else is on its way to the log.
runtime::Task<Result<>> Controller::Core::update_own_endpoints() {
  if (node->kraft_version() < 1) co_return Result<>{};
  raft::Voter fresh = own_voter(identity.directory);
  if (!raft::is_outdated(node->voters(), fresh)) co_return Result<>{};
  std::vector<raft::Voter> voters = node->voters().voters();
  for (raft::Voter& voter : voters) {
    if (voter.key.id == config.node_id) voter = fresh;
  }
  co_return co_await append_voters(raft::VoterSet(std::move(voters)), std::nullopt);
}

/// For the voters' record of kraft.version 1; nothing unless every voter has told its own.
std::optional<raft::VoterSet> Controller::Core::voters_with_directories() const {
  const auto* leader = node ? std::get_if<raft::Leader>(&node->role()) : nullptr;
  if (leader == nullptr) return std::nullopt;
  std::vector<raft::Voter> voters = node->voters().voters();
  for (raft::Voter& voter : voters) {
    if (voter.key.id == config.node_id) {
      voter = own_voter(identity.directory);
      continue;
    }
    for (const auto& [key, progress] : leader->voters) {
      if (progress.key.id == voter.key.id) voter.key.directory = progress.key.directory;
    }
    if (voter.key.directory.is_zero()) return std::nullopt;
  }
  return raft::VoterSet(std::move(voters));
}

/// Nothing may wait in the outbox: what is appended goes to the end of the log at once.
runtime::Task<Result<>> Controller::Core::append_voters(raft::VoterSet voters,
                                                        std::optional<std::int16_t> kraft_version) {
  raft::Output output = node->change_voters(std::move(voters), kraft_version);
  for (raft::LogChange& change : output.log) {
    CO_TRY(co_await change_log(std::move(change)));
  }
  co_return Result<>{};
}

}  // namespace cairn::controller
