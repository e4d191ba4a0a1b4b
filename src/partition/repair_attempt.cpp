// SPDX-License-Identifier: Apache-2.0
#include "repair_attempt.hpp"

#include <algorithm>
#include <tuple>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/names.hpp>
#include <cairn/storage/log_verification.hpp>

#include "replica_fetcher.hpp"
#include "replica_requests.hpp"

namespace cairn::partition {

using runtime::Task;

namespace {

constexpr Duration repair_fetch_timeout = std::chrono::seconds(5);

std::unexpected<Error> no_source() {
  return fail(ErrorCode::replica_not_available, "no other replica can serve the records");
}

/// The size of the leading batches that end at or below `end`.
std::size_t size_below(BytesView batches, Offset end) {
  std::size_t size = 0;
  for (record::BatchIterator all(batches); const auto batch = all.next();) {
    if (batch->next_offset() > end) break;
    size = all.position();
  }
  return size;
}

/// The stored batch for `offset` at `position`, if only its leader epoch is in doubt. Else empty.
Task<Result<Bytes>> read_if_only_epoch_differs(storage::PartitionLog& log,
                                               storage::CorruptRange range, std::uint64_t position,
                                               Offset offset) {
  if (position + record::batch_header_size > range.to) co_return Bytes();
  std::string path = log.files().path(log::file_name(range.segment, log::FileKind::segment));
  CO_TRY(const auto file,
         co_await log.environment().disk.open(std::move(path), runtime::OpenMode::read));
  Bytes stored(record::batch_header_size);
  CO_TRY(co_await file->read_at(position, stored));
  const auto size = record::batch_size_from_front(stored);
  if (!size || position + *size > range.to) co_return Bytes();
  const auto header = record::BatchView::trusted(stored);
  const Offset base = header.base_offset();
  const bool is_in_place =
      log.files().may_have_gaps() ? base >= offset && base < range.next : base == offset;
  if (!is_in_place || header.leader_epoch() == no_epoch) co_return Bytes();
  if (log.epochs().epoch_of(header.last_offset()).value_or(header.leader_epoch()) ==
      header.leader_epoch())
    co_return Bytes();
  stored.resize(*size);
  CO_TRY(co_await file->read_at(position, stored));
  if (!record::BatchView::trusted(stored).crc_matches()) co_return Bytes();
  co_return stored;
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
  leader_ = state->leader;
  leader_epoch_ = state->leader_epoch;
  std::vector<BrokerId> others = state->replicas;
  std::erase(others, config.node_id);
  std::ranges::sort(others, {}, [&](BrokerId id) {
    return std::tuple(id != state->leader, !state->in_isr(id), id);
  });
  for (const BrokerId id : others) {
    Source& source = sources_.emplace_back();
    source.id = id;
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
  is_only_in_sync_ =
      state->in_isr(config.node_id) && std::ranges::none_of(sources_, &Source::is_in_sync);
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
  std::uint64_t position = range.from;  // of the batch at patch.next()
  while (!patch.is_ready()) {
    const Offset before = patch.next();
    bool can_rebuild = false;
    for (Source& source : sources_) {
      const Result<Bytes> fetched = co_await fetch(source, std::max(before, log_.log_start()));
      if (!fetched) continue;
      const Result<> added = co_await patch.add(*fetched);
      if (added) {
        position += size_below(*fetched, patch.next());
        break;
      }
      if (added.error().code == ErrorCode::invalid_record) can_rebuild |= source.is_in_sync;
    }
    if (patch.next() > before) continue;
    CO_TRY(const bool is_accepted, co_await accept_epoch(range, position, before));
    if (is_accepted) co_return NotCorrupt{};
    // Followers can never pass an uncommitted batch that only the leader had.
    const bool blocks_followers = partition_.leads() && before >= log_.high_watermark();
    if (can_rebuild || blocks_followers) co_return rebuild_from(range.first);
    co_return no_source();
  }
  CO_TRY(co_await patch.apply());
  co_return Patched{patch.next()};
}

Task<> RepairAttempt::accept_without_sources(storage::CorruptRange range) {
  (void)co_await accept_epoch(range, range.from, range.first);
}

/// The leader epoch cache cannot describe the decreasing epochs of old Kafka logs, and its file has
/// no checksum. It is distrusted unless an in-sync replica may have other bytes for the batch.
Task<Result<bool>> RepairAttempt::accept_epoch(storage::CorruptRange range, std::uint64_t position,
                                               Offset offset) {
  if (!is_only_in_sync_ && std::ranges::none_of(sources_, &Source::is_in_sync)) co_return false;
  const Result<Bytes> stored = co_await read_if_only_epoch_differs(log_, range, position, offset);
  if (!stored || stored->empty()) co_return false;
  for (Source& source : sources_) {
    if (!source.is_in_sync) continue;
    const Result<Bytes> fetched = co_await fetch(source, std::max(offset, log_.log_start()));
    const bool rejects = code_of(fetched) == ErrorCode::kafka_storage_error ||
                         code_of(fetched) == ErrorCode::corrupt_message;
    const bool is_identical = fetched && fetched->size() >= stored->size() &&
                              std::equal(stored->begin(), stored->end(), fetched->begin());
    if (!rejects && !is_identical) co_return false;
  }
  logging::warn("the leader epoch checkpoint contradicts the batches: partition={} offset={}",
                partition_.id(), offset);
  log_.damage().distrust_epochs();
  log_.damage().note_patch();  // a check in progress has judged the batch by the cache
  CO_TRY(co_await storage::verify_batches(log_, range.first, 1));
  co_return true;
}

/// Whether the replica responds that its log does not reach into the gap.
Task<bool> RepairAttempt::lacks_all_of(Source& source, storage::CorruptRange gap) {
  // The first offset is also out of range for a log that starts inside the gap.
  const Offset ends[] = {std::max(gap.first, log_.log_start()), gap.next - 1};
  for (const Offset offset : ends) {
    const Result<Bytes> fetched = co_await fetch(source, offset);
    if (fetched ? !fetched->empty() : fetched.error().code != ErrorCode::offset_out_of_range)
      co_return false;
  }
  co_return true;
}

/// A topic that was compacted under an earlier cleanup policy has gaps on all its replicas. A gap
/// of the only in-sync replica is accepted too if no other has got past it: none ever could.
Task<Result<RepairAttempt::Outcome>> RepairAttempt::compare_gap(storage::CorruptRange range) {
  const Offset offset = std::max(range.first, log_.log_start());
  bool is_shared = false, is_undecided = false;
  for (Source& source : sources_) {
    Result<Bytes> fetched = co_await fetch(source, offset);
    if (range.is_lost_segment && code_of(fetched) == ErrorCode::offset_out_of_range) {
      // The other replica's retention may have deleted some or all of the range.
      fetched = co_await fetch(source, range.next - 1);
      if (source.is_in_sync && code_of(fetched) == ErrorCode::offset_out_of_range) {
        is_shared = true;
        continue;
      }
    }
    if (!fetched || fetched->size() < record::batch_front_size) {
      is_undecided |= source.is_in_sync;
      continue;
    }
    // Compaction may have removed the first records of a lost segment from the other replica.
    const Offset last = range.is_lost_segment && !MUTANT("SEG11") ? range.next - 1 : offset;
    const bool has_offset = Offset(load_big_endian<std::int64_t>(fetched->data())) <= last;
    if (has_offset && source.is_in_sync) co_return rebuild_from(range.first);
    is_undecided |= has_offset;
    is_shared |= !has_offset;
  }
  if (is_undecided || (!is_shared && !is_only_in_sync_)) co_return no_source();
  if (!is_shared) {
    for (Source& source : sources_) {
      if (!co_await lacks_all_of(source, range)) co_return no_source();
    }
    logging::error("no replica has offsets {} to {}, skipping them: partition={}", offset,
                   range.next - 1, partition_.id());
  }
  log_.damage().forget(range.first, range.next);
  log_.damage().note_compacted();
  if (!is_shared) co_return Lost{};
  co_return NotCorrupt{};
}

/// Compacted replicas cannot be joined in the middle: one may lack the tombstones of the other's
/// records.
RepairAttempt::NeedsRebuild RepairAttempt::rebuild_from(Offset offset) const {
  return {log_.files().may_have_gaps() ? log_.log_start() : std::max(offset, log_.log_start())};
}

Task<Result<Bytes>> RepairAttempt::fetch(Source& source, Offset offset) {
  if (!source.peer) co_return no_source();
  protocol::FetchRequest request = comparing_fetch_request(partition_.key(), offset, version_);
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
  if (served.error_code != ErrorCode::none)
    co_return fail(served.error_code, "the other replica rejects the fetch");
  if (!served.records) co_return Bytes();
  co_return to_bytes(served.records->view());
}

}  // namespace cairn::partition
