// SPDX-License-Identifier: Apache-2.0
#include "repair_attempt.hpp"

#include <algorithm>
#include <tuple>

#include <cairn/storage/log_verification.hpp>

#include "replica_fetcher.hpp"

namespace cairn::partition {

using runtime::Task;

namespace {

constexpr std::int32_t repair_fetch_bytes = 1 << 20;
constexpr Duration repair_fetch_timeout = std::chrono::seconds(5);

protocol::FetchRequest repair_request(const replication::ReplicaKey& key, Offset offset,
                                      std::int16_t version) {
  constexpr std::int16_t first_with_replica_state = 15;
  protocol::FetchRequest request;
  if (version >= first_with_replica_state) {
    request.replica_state.replica_id = debugging_replica_id;
  } else {
    request.replica_id = debugging_replica_id;
  }
  request.max_bytes = repair_fetch_bytes;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = key.topic;
  auto& wanted = topic.partitions.emplace_back();
  wanted.partition = key.partition.value();
  wanted.fetch_offset = offset.value();
  wanted.partition_max_bytes = repair_fetch_bytes;
  return request;
}

std::unexpected<Error> no_source() {
  return fail(ErrorCode::replica_not_available, "no other replica can serve the records");
}

}  // namespace

RepairAttempt::RepairAttempt(runtime::Shard& shard, runtime::Network& network,
                             const config::ServerConfig& config, const metadata::Image& image,
                             Partition& partition)
    : shard_(shard),
      partition_(partition),
      log_(partition.log()),
      version_(fetch_version(image.metadata_version())) {
  const metadata::Partition* state =
      image.partition(partition.topic_id(), partition.id().partition);
  if (state == nullptr) return;
  std::vector<BrokerId> others = state->replicas;
  std::erase(others, config.node_id);
  std::ranges::sort(others, {}, [&](BrokerId id) {
    return std::tuple(id != state->leader, !state->in_isr(id), id);
  });
  for (const BrokerId id : others) {
    Source& source = sources_.emplace_back();
    source.is_in_sync = id == state->leader || state->in_isr(id);
    const metadata::Broker* broker = image.broker(id);
    const metadata::Endpoint* at =
        broker == nullptr ? nullptr : broker->endpoint(config.inter_broker_listener_name);
    if (at == nullptr) continue;
    transport::PeerOptions options;
    options.client_id = fmt::format("broker-{}-repair", config.node_id);
    source.peer = std::make_unique<transport::Peer>(shard, network,
                                                    runtime::Endpoint{at->host, at->port}, options);
  }
}

Task<> RepairAttempt::close() {
  for (const Source& source : sources_) {
    if (source.peer) co_await source.peer->stop();
  }
}

Task<Result<RepairAttempt::Outcome>> RepairAttempt::repair(Offset offset) {
  offset = std::max(offset, log_.log_start());
  CO_TRY(co_await storage::verify_batches(log_, offset, 1));
  const auto range = log_.damage().range_at(offset);
  if (!range) co_return NotCorrupt{};
  if (range->is_missing()) co_return co_await compare_gap(*range);
  co_return co_await patch(*range);
}

Task<Result<RepairAttempt::Outcome>> RepairAttempt::patch(storage::CorruptRange range) {
  storage::PartitionLog::Patch patch(log_, range);
  while (!patch.is_ready()) {
    const Offset before = patch.next();
    bool can_rebuild = false;
    for (Source& source : sources_) {
      const Result<Bytes> fetched = co_await fetch(source, std::max(before, log_.log_start()));
      if (!fetched) continue;
      const Result<> added = co_await patch.add(*fetched);
      if (added) break;
      if (added.error().code == ErrorCode::invalid_record) can_rebuild |= source.is_in_sync;
    }
    if (patch.next() > before) continue;
    // Followers can never pass an uncommitted batch that only the leader had.
    const bool blocks_followers = partition_.leads() && before >= log_.high_watermark();
    if (can_rebuild || blocks_followers) co_return rebuild_from(range.first);
    co_return no_source();
  }
  CO_TRY(co_await patch.apply());
  co_return Patched{patch.next()};
}

/// A topic that was compacted under an earlier cleanup policy has gaps on all its replicas.
Task<Result<RepairAttempt::Outcome>> RepairAttempt::compare_gap(storage::CorruptRange range) {
  const Offset offset = std::max(range.first, log_.log_start());
  bool is_shared = false, is_undecided = false;
  for (Source& source : sources_) {
    const Result<Bytes> fetched = co_await fetch(source, offset);
    if (!fetched || fetched->size() < record::batch_front_size) {
      is_undecided |= source.is_in_sync;
      continue;
    }
    const bool has_offset = Offset(load_big_endian<std::int64_t>(fetched->data())) <= offset;
    if (has_offset && source.is_in_sync) co_return rebuild_from(range.first);
    is_undecided |= has_offset;
    is_shared |= !has_offset;
  }
  if (is_undecided || !is_shared) co_return no_source();
  log_.damage().note_compacted();
  co_return NotCorrupt{};
}

/// Compacted replicas cannot be joined in the middle: one may lack the tombstones of the other's
/// records.
RepairAttempt::NeedsRebuild RepairAttempt::rebuild_from(Offset offset) const {
  return {log_.files().may_have_gaps() ? log_.log_start() : std::max(offset, log_.log_start())};
}

Task<Result<Bytes>> RepairAttempt::fetch(Source& source, Offset offset) {
  if (!source.peer) co_return no_source();
  protocol::FetchRequest request = repair_request(partition_.key(), offset, version_);
  const Instant deadline = shard_.clock().now() + repair_fetch_timeout;
  const auto answer = co_await source.peer->ask(std::move(request), version_, deadline);
  if (!answer) {
    const std::unique_ptr<transport::Peer> unreachable = std::move(source.peer);
    co_await unreachable->stop();
    co_return std::unexpected(answer.error());
  }
  const auto& topics = answer->response.responses;
  if (topics.size() != 1 || topics[0].partitions.size() != 1) co_return no_source();
  const auto& served = topics[0].partitions[0];
  if (served.error_code != ErrorCode::none || !served.records) co_return no_source();
  co_return to_bytes(served.records->view());
}

}  // namespace cairn::partition
