// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/display.hpp>
#include <cairn/base/log.hpp>
#include <cairn/partition/stray_sweeper.hpp>

#include "replica_requests.hpp"

namespace cairn::partition {
namespace {

void warn_of_kept_stray(const std::string& path, std::string_view reason) {
  logging::warn(
      "keeping the stray {0}, because {1}. Read its records with `cairn log dump {2}`. If you do "
      "not need them, delete it with `rm -r {2}`",
      path, reason, shell_word(path));
}

/// Only a leader responds to OffsetForLeaderEpoch. Any replica reports the end of an epoch to a
/// fetch from beyond its log.
runtime::Task<Result<log::EpochEnd>> fetch_epoch_end(transport::Peer& peer,
                                                     replication::ReplicaKey key,
                                                     Epoch leader_epoch, log::EpochEnd stray,
                                                     std::int16_t version, Instant deadline) {
  protocol::FetchRequest request = comparing_fetch_request(key, Offset(INT64_MAX / 2), version);
  request.topics[0].partitions[0].current_leader_epoch = leader_epoch.value();
  request.topics[0].partitions[0].last_fetched_epoch = stray.epoch.value();
  CO_TRY(const auto answer, co_await peer.ask(std::move(request), version, deadline));
  const protocol::FetchResponse& response = answer.response;
  if (response.responses.size() != 1 || response.responses[0].partitions.size() != 1)
    co_return fail(ErrorCode::unknown_server_error, "the response lacks the partition");
  const auto& served = response.responses[0].partitions[0];
  if (served.error_code == ErrorCode::offset_out_of_range) co_return log::EpochEnd();
  if (served.error_code != ErrorCode::none) co_return fail(served.error_code);
  const log::EpochEnd end{Epoch(served.diverging_epoch.epoch),
                          Offset(served.diverging_epoch.end_offset)};
  if (Offset(served.high_watermark) < std::min(end.end_offset, stray.end_offset))
    co_return fail(ErrorCode::offset_not_available, "the records are not committed yet");
  co_return end;
}

}  // namespace

void StraySweeper::review(std::shared_ptr<const metadata::Image> image,
                          storage::Environment& environment) {
  image_ = std::move(image);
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
  const metadata::Partition* state = whole_partition(known.stray.topic, id.partition);
  if (state == nullptr || state->leader_epoch == known.uncovered_in) co_return Result<>();
  const BrokerId leader = state->leader;
  const Epoch epoch = state->leader_epoch;
  const bool has_records = known.stray.log.content == log::StrayContent::records;
  std::vector<log::EpochEnd> ends;
  if (has_records) {
    CO_TRY(ends, co_await epoch_ends(known.stray, id.partition, *state, peers));
  }
  if (!log::is_stray_covered(known.stray.log, ends)) {
    if (has_records)
      warn_of_kept_stray(path, fmt::format("leader {} may lack its last records", leader));
    known_[path].uncovered_in = epoch;
    co_return Result<>();
  }
  state = whole_partition(known.stray.topic, id.partition);
  if (state == nullptr || state->leader_epoch != epoch) co_return Result<>();
  logging::info("deleting a stray: directory={} reason=leader {} has its records", path, leader);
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
  known_[path] = {.stray = stray.value_or(storage::Stray())};
  co_return Result<>();
}

/// The leader comes first: the followers have the records that it has committed.
runtime::Task<Result<std::vector<log::EpochEnd>>> StraySweeper::epoch_ends(
    storage::Stray stray, PartitionIndex index, metadata::Partition state, Peers& peers) {
  constexpr Duration timeout = std::chrono::seconds(10);
  std::erase(state.isr, state.leader);
  state.isr.insert(state.isr.begin(), state.leader);
  const replication::ReplicaKey key{stray.topic, index};
  const std::int16_t version = fetch_version(image_->metadata_version());
  std::vector<log::EpochEnd> ends;
  for (const BrokerId replica : state.isr) {
    CO_TRY(transport::Peer* const peer, peer_of(replica, peers));
    const Result<log::EpochEnd> end = co_await fetch_epoch_end(
        *peer, key, state.leader_epoch, stray.log.end, version, shard_.clock().now() + timeout);
    if (!end && !peer->connected()) {  // the broker's other strays would each wait for a timeout
      co_await peer->stop();
      peers[replica].reset();
    }
    if (!end) co_return std::unexpected(end.error());
    ends.push_back(*end);
  }
  co_return ends;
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
