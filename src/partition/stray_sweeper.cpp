// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/display.hpp>
#include <cairn/base/log.hpp>
#include <cairn/partition/stray_sweeper.hpp>
#include <cairn/storage/log_options.hpp>

#include "replica_requests.hpp"
#include "stray_evidence.hpp"

namespace cairn::partition {
namespace {

void warn_of_kept_stray(const std::string& path, std::string_view reason) {
  logging::warn(
      "keeping the stray {0}, because {1}. Read its records with `cairn log dump {2}`. If you do "
      "not need them, delete it with `rm -r {2}`",
      path, reason, shell_word(path));
}

struct StrayOutcome {
  bool is_deleted = false;
  std::string_view reason;
};

StrayOutcome stray_outcome(log::StrayVerdict verdict) {
  using enum log::StrayVerdict;
  switch (verdict) {
    case covered:
      return {true, "the replicas have its records"};
    case superseded:
      return {true, "the replicas had its records, and all elections were clean"};
    case expired:
      return {true, "its records are older than retention.ms"};
    case differs:
      return {false, "the replicas may lack its last records"};
    case replica_corrupt:
      return {false, "a replica of its partition is corrupt"};
    case unclean_election:
      return {false, "an unclean election may have excluded its records"};
    case unknown_elections:
      break;
  }
  return {false, "the metadata log no longer shows whether an unclean election excluded records"};
}

}  // namespace

void StraySweeper::review(std::shared_ptr<const metadata::Image> image,
                          storage::Environment& environment, storage::MetadataHistory& history) {
  image_ = std::move(image);
  history_ = &history;
  if (environment.strays.empty() || tasks_.stopping()) return;
  is_due_ = true;
  changed_.set();
  if (!std::exchange(is_running_, true)) tasks_.spawn(run(environment));
}

runtime::Task<> StraySweeper::stop() {
  tasks_.cancel();
  co_await tasks_.join();
}

runtime::Task<> StraySweeper::run(storage::Environment& environment) {
  constexpr Duration first_pause = std::chrono::seconds(1), idle_pause = std::chrono::seconds(30);
  for (Duration pause = first_pause; !environment.strays.empty() && !tasks_.stopping();) {
    is_due_ = false;
    Peers peers;
    bool has_failed = false;
    const std::map<std::string, TopicPartition> strays = environment.strays;
    for (const auto& [path, id] : strays) {
      if (tasks_.stopping()) break;
      const Result<> swept = co_await sweep(environment, path, id, peers);
      has_failed |= !swept;
    }
    for (const auto& [id, peer] : peers) {
      if (peer != nullptr) co_await peer->stop();
    }
    const Instant next_pass = shard_.clock().now() + (has_failed ? pause : idle_pause);
    if (!co_await shard_.clock().sleep_for(first_pause)) break;
    if (!is_due_) co_await changed_.wait_until(shard_.clock(), next_pass);
    pause = has_failed ? std::min(2 * pause, idle_pause) : first_pause;
  }
  is_running_ = false;
}

runtime::Task<Result<>> StraySweeper::sweep(storage::Environment& environment, std::string path,
                                            TopicPartition id, Peers& peers) {
  CO_TRY(const runtime::FileStatus status, co_await environment.disk.stat(path));
  if (!status.exists) {  // an operator has deleted it
    environment.strays.erase(path);
    known_.erase(path);
    co_return Result<>();
  }
  if (!known_.contains(path)) {
    CO_TRY(co_await read(environment, path));
  }
  const Known known = known_.at(path);
  const bool is_deleted = co_await history_->was_deleted(image_, known.stray.topic);
  if (is_deleted) co_return co_await remove(environment, path, id, "its topic was deleted");
  const metadata::Partition* state = whole_partition(known.stray.topic, id.partition);
  if (state == nullptr || state->leader_epoch == known.uncovered_in) co_return Result<>();
  const Epoch epoch = state->leader_epoch;
  CO_TRY(const log::StrayVerdict verdict, co_await judge(environment, path, id, *state, peers));
  const StrayOutcome outcome = stray_outcome(verdict);
  if (!outcome.is_deleted) {
    if (known.stray.log.content == log::StrayContent::records && known.reported != verdict)
      warn_of_kept_stray(path, outcome.reason);
    known_[path].reported = verdict;
    // A repair and retention need no new leader epoch.
    if (verdict == log::StrayVerdict::replica_corrupt) co_return fail(ErrorCode::corrupt_message);
    if (verdict != log::StrayVerdict::unknown_elections) known_[path].uncovered_in = epoch;
    co_return Result<>();
  }
  state = whole_partition(known.stray.topic, id.partition);
  if (state == nullptr || state->leader_epoch != epoch) co_return Result<>();
  co_return co_await remove(environment, path, id, outcome.reason);
}

runtime::Task<Result<>> StraySweeper::remove(storage::Environment& environment, std::string path,
                                             TopicPartition id, std::string_view reason) {
  logging::info("deleting a stray: directory={} reason={}", path, reason);
  const Result<> deleted = co_await storage::delete_stray(environment, path, id);
  if (deleted) known_.erase(path);
  co_return deleted;
}

runtime::Task<Result<>> StraySweeper::read(storage::Environment& environment, std::string path) {
  const Result<storage::Stray> stray = co_await storage::read_stray(environment, path);
  if (!stray && runtime::is_no_descriptor(stray.error())) co_return std::unexpected(stray.error());
  if (!stray) {
    warn_of_kept_stray(path, fmt::format("it cannot be read: {}", stray.error().message()));
  } else if (stray->log.content == log::StrayContent::saved_files) {
    warn_of_kept_stray(path, "its .damaged or .discarded files may be the only copy of records");
  }
  storage::Stray found = stray.value_or(storage::Stray());
  if (!stray) {  // the deletion of its topic still applies
    const Result<TopicId> topic = co_await storage::read_topic_id(environment.disk, path);
    found.topic = topic.value_or(TopicId());
  }
  known_[path] = {.stray = found};
  co_return Result<>();
}

/// The metadata log and the stray's older segments are read only if the verdict depends on them.
runtime::Task<Result<log::StrayVerdict>> StraySweeper::judge(storage::Environment& environment,
                                                             std::string path, TopicPartition id,
                                                             metadata::Partition state,
                                                             Peers& peers) {
  using log::StrayVerdict;
  const Known known = known_.at(path);
  const log::StrayLog& stray = known.stray.log;
  std::vector<log::ReplicaEvidence> replicas;
  if (stray.content == log::StrayContent::records) {
    CO_TRY(replicas, co_await ask_replicas(known, id.partition, std::move(state), peers));
  }
  for (const log::ReplicaEvidence& replica : replicas) {
    if (replica.first_corrupt.value_or(stray.end.end_offset) < stray.end.end_offset)
      known_[path].corrupt_at = replica.first_corrupt;
  }
  log::StrayPast past;
  if (log::judge_stray(stray, replicas, past) == StrayVerdict::unknown_elections) {
    CO_TRY(past.elections, co_await history_->elections_since(image_, known.stray.topic,
                                                              id.partition, stray.end.epoch));
  }
  if (log::judge_stray(stray, replicas, {past.elections, true}) == StrayVerdict::expired)
    past.has_expired = co_await has_expired(environment, path, id.topic);
  co_return log::judge_stray(stray, replicas, past);
}

/// The leader comes first: the followers have the records that it has committed.
runtime::Task<Result<std::vector<log::ReplicaEvidence>>> StraySweeper::ask_replicas(
    Known known, PartitionIndex index, metadata::Partition state, Peers& peers) {
  constexpr Duration timeout = std::chrono::seconds(10);
  std::erase(state.isr, state.leader);
  state.isr.insert(state.isr.begin(), state.leader);
  StrayInquiry inquiry{.key = {known.stray.topic, index},
                       .leader_epoch = state.leader_epoch,
                       .stray_end = known.stray.log.end,
                       .version = fetch_version(image_->metadata_version()),
                       .deadline = {},
                       .suspect = known.corrupt_at};
  std::vector<log::ReplicaEvidence> replicas;
  for (const BrokerId replica : state.isr) {
    CO_TRY(transport::Peer* const peer, peer_of(replica, peers));
    inquiry.deadline = shard_.clock().now() + timeout;
    const Result<log::ReplicaEvidence> evidence = co_await fetch_stray_evidence(*peer, inquiry);
    if (!evidence && !peer->connected()) {  // the broker's other strays would each time out
      co_await peer->stop();
      peers[replica].reset();
    }
    if (!evidence) co_return std::unexpected(evidence.error());
    if (evidence->confirms(known.stray.log)) inquiry.needs_batch = false;
    replicas.push_back(*evidence);
  }
  co_return replicas;
}

runtime::Task<bool> StraySweeper::has_expired(storage::Environment& environment, std::string path,
                                              std::string topic) {
  if (retention_ms(topic) && !known_.at(path).is_dated) {
    const auto read = co_await storage::read_stray_timestamp(environment, path);
    known_[path].is_dated = read || !runtime::is_no_descriptor(read.error());
    known_[path].max_timestamp = read.value_or(std::nullopt);
  }
  const std::optional<std::int64_t> newest = known_.at(path).max_timestamp;
  const std::optional<std::int64_t> retention = retention_ms(topic);
  if (!newest || !retention) co_return false;
  co_return environment.retention_time_ms() - *newest > *retention;
}

std::optional<std::int64_t> StraySweeper::retention_ms(std::string_view topic) const {
  using metadata::ResourceType;
  const auto own = image_->overrides(ResourceType::broker, fmt::format("{}", config_.node_id));
  const auto all = image_->overrides(ResourceType::broker, "");
  const auto overrides = image_->overrides(ResourceType::topic, topic);
  const storage::LogOptions options = storage::log_options(
      config::topic_config(config::with_dynamic(config_, *own, *all), *overrides),
      config_.log.producer_id_expiration);
  if (!options.deletes_by_policy || options.retention.retention_ms < 0) return std::nullopt;
  return options.retention.retention_ms;
}

/// A replica that is being added may need the stray's space in order to catch up.
const metadata::Partition* StraySweeper::whole_partition(const TopicId& topic,
                                                         PartitionIndex index) const {
  const metadata::Partition* state = image_->partition(topic, index);
  if (state == nullptr || state->leader == no_broker || !image_->is_active(config_.node_id))
    return nullptr;
  const bool is_whole = state->isr.size() + state->adding_replicas.size() >= state->replicas.size();
  return is_whole ? state : nullptr;
}

Result<transport::Peer*> StraySweeper::peer_of(BrokerId id, Peers& peers) const {
  const auto [found, is_new] = peers.try_emplace(id);
  const metadata::Broker* broker = image_->broker(id);
  const metadata::Endpoint* at =
      broker == nullptr ? nullptr : broker->endpoint(config_.inter_broker_listener_name);
  if (is_new && at != nullptr) {
    transport::PeerOptions options;
    options.client_id = fmt::format("cairn-broker-{}-strays", config_.node_id);
    found->second = std::make_unique<transport::Peer>(
        shard_, network_, runtime::Endpoint{at->host, at->port}, options);
  }
  if (found->second == nullptr) return fail(ErrorCode::broker_not_available);
  return found->second.get();
}

}  // namespace cairn::partition
