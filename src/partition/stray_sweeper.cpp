// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/log.hpp>
#include <cairn/partition/stray_sweeper.hpp>

#include "leader_offsets.hpp"

namespace cairn::partition {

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
    const Result<storage::Stray> read = co_await storage::read_stray(environment.disk, path);
    if (!read && runtime::is_no_descriptor(read.error())) co_return std::unexpected(read.error());
    known_[path] = read ? Known{*read} : Known();
  }
  const Known known = known_.at(path);
  if (!known.stray) co_return Result<>();
  const metadata::Partition* state = whole_partition(known.stray->topic, id.partition);
  if (state == nullptr || state->leader_epoch == known.uncovered_in) co_return Result<>();
  const BrokerId leader = state->leader;
  const Epoch epoch = state->leader_epoch;
  CO_TRY(transport::Peer* const peer, peer_of(leader, peers));
  LeaderOffsets offsets(*peer, config_.node_id, id, epoch, 0);
  const Result<log::EpochEnd> end = co_await offsets.end_of(known.stray->log.last_epoch.epoch);
  if (!end) {  // the leader's other strays would each wait for the same timeout
    co_await peer->stop();
    peers[leader].reset();
    co_return std::unexpected(end.error());
  }
  if (!log::is_stray_covered(known.stray->log, *end)) {
    logging::warn(
        "keeping the stray {}, because leader {} may lack some of its committed records; read them "
        "with `cairn log dump`, and delete it if you do not need them",
        path, leader);
    known_[path].uncovered_in = epoch;
    co_return Result<>();
  }
  if (whole_partition(known.stray->topic, id.partition) == nullptr) co_return Result<>();
  logging::info("deleting a stray: directory={} reason=leader {} has its records", path, leader);
  const Result<> deleted = co_await storage::delete_stray(environment, path, id);
  if (deleted) known_.erase(path);
  co_return deleted;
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
    options.client_id = fmt::format("broker-{}-strays", config_.node_id);
    found->second = std::make_unique<transport::Peer>(
        shard_, network_, runtime::Endpoint{at->host, at->port}, options);
  }
  if (found->second == nullptr) return fail(ErrorCode::broker_not_available);
  return found->second.get();
}

}  // namespace cairn::partition
