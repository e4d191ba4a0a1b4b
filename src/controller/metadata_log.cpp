// SPDX-License-Identifier: Apache-2.0
// Use and upkeep of the metadata log's directory. What start-up does is in metadata_log_load.cpp,
// what a full disk asks for in metadata_log_room.cpp.
#include "metadata_log.hpp"

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/names.hpp>
#include <cairn/metadata/snapshot_file.hpp>
#include <cairn/raft/quorum_state.hpp>
#include <cairn/runtime/disk.hpp>

namespace cairn::controller {
namespace {

constexpr std::size_t read_portion = std::size_t{1} << 20;

/// Whether `records` begin with the batch at `from`, and every whole batch is valid. No checksum
/// covers a batch's offset and epoch, so they are compared with what the log expects.
bool continues_log(BytesView records, Offset from, const log::EpochCache& epochs) {
  record::BatchIterator batches(records, record::BatchIterator::Check::crc);
  std::optional<Offset> next;
  while (const auto batch = batches.next()) {
    if (next ? batch->base_offset() != *next : batch->base_offset() > from) return false;
    const auto epoch = epochs.epoch_of(batch->last_offset());
    if (epoch && *epoch != batch->leader_epoch()) return false;
    next = batch->next_offset();
  }
  const record::BatchFault fault = batches.fault();
  return next > from && (fault == record::BatchFault::none || fault == record::BatchFault::cut);
}

}  // namespace

MetadataLog::MetadataLog(storage::Environment& environment, storage::DirectoryHealth& health,
                         std::string metadata_directory, const config::MetadataLogConfig& config)
    : environment_(environment),
      health_(health),
      metadata_directory_(std::move(metadata_directory)),
      directory_(fmt::format("{}/{}", metadata_directory_, log::metadata_log_directory)),
      config_(config),
      recovery_(environment, directory_) {}

runtime::Task<Result<>> MetadataLog::close() {
  if (!log_) co_return Result<>{};
  co_return co_await log_->close();
}

runtime::Task<Result<>> MetadataLog::write_election(raft::ElectionState state,
                                                    std::int16_t kraft_version,
                                                    raft::VoterSet voters) {
  const Bytes content = to_bytes(raft::encode_quorum_state(state, kraft_version, voters));
  auto written = co_await once_there_is_room([&] { return replace_election(content); });
  if (!written && !runtime::is_no_space(written.error())) {
    health_.fail(written.error(), "writing quorum-state");
  }
  co_return written;
}

runtime::Task<Result<>> MetadataLog::append(Bytes batches) {
  CO_TRY(co_await once_there_is_room([&] { return append_once(batches); }));
  co_await renew_headroom();
  co_return Result<>{};
}

/// What came before is flushed first: so a power loss takes of one write at most, and whatever is
/// named after an offset (segments, producer snapshots) stands for what is durable.
runtime::Task<Result<>> MetadataLog::append_once(BytesView batches) {
  CO_TRY(co_await log_->flush());
  const auto appended = co_await log_->append_as_follower(batches);
  if (!appended) co_return std::unexpected(appended.error());
  co_return Result<>{};
}

runtime::Task<Result<>> MetadataLog::flush() {
  co_return co_await once_there_is_room([this] { return log_->flush(); });
}

runtime::Task<Result<>> MetadataLog::truncate(Offset end) {
  co_return co_await once_there_is_room([this, end] { return log_->truncate_to(end); });
}

runtime::Task<Result<std::vector<MetadataLog::ReadBatch>>> MetadataLog::read(Offset from,
                                                                             Offset end,
                                                                             Decode what) {
  std::vector<ReadBatch> found;
  CO_TRY(const protocol::Records records, co_await read_verified(from, read_portion));
  record::BatchIterator batches(records.view());
  while (const auto batch = batches.next()) {
    if (batch->last_offset() < from) continue;
    if (batch->next_offset() > end) break;
    metadata::DecodedBatch decoded;
    if (what == Decode::all || batch->is_control()) {
      CO_TRY(decoded, metadata::decode_batch(*batch));
    }
    found.push_back({std::move(decoded), batch->base_offset(), batch->next_offset(),
                     batch->leader_epoch(), batch->max_timestamp()});
  }
  co_return found;
}

runtime::Task<Result<protocol::Records>> MetadataLog::read_verified(Offset from,
                                                                    std::size_t max_bytes) {
  if (from >= log_->log_end()) co_return protocol::Records{};
  storage::LogRead request{from, max_bytes, storage::ReadBound::log_end,
                           storage::FirstBatch::always};
  auto slice = co_await log_->read(request);
  if (!slice && slice.error().code != ErrorCode::corrupt_message) {
    co_return std::unexpected(slice.error());
  }
  if (slice && (continues_log(slice->records.view(), from, log_->epochs()) || MUTANT("D12"))) {
    co_return std::move(slice->records);
  }
  logging::error("the metadata log in {} is corrupt at or after offset {}", directory_, from);
  // A start takes a corrupt last batch for a torn write, and would not recover without the marker.
  CO_TRY(co_await recovery_.mark_corruption());
  co_return fail(ErrorCode::corrupt_message, "the metadata log contains a corrupt batch");
}

/// Writes `path`.part, syncs it, renames it: a snapshot exists whole or not at all.
runtime::Task<Result<>> MetadataLog::write_new(std::string target, Bytes content) {
  const std::string part = target + ".part";
  CO_TRY(std::unique_ptr<runtime::File> file,
         co_await environment_.disk.open(part, runtime::OpenMode::create));
  CO_TRY(co_await file->truncate(0));
  const BytesView whole = content;
  CO_TRY(co_await file->write_at(0, std::span(&whole, 1)));
  CO_TRY(co_await file->sync());
  file.reset();
  CO_TRY(co_await environment_.disk.rename(part, target));
  co_return co_await environment_.disk.sync_directory(runtime::parent_directory(target));
}

runtime::Task<Result<raft::SnapshotId>> MetadataLog::write_snapshot(
    std::shared_ptr<const metadata::Image> image, raft::VoterSet voters,
    std::int16_t kraft_version) {
  const raft::SnapshotId id{image->offset + 1, image->epoch};
  auto written = co_await write_snapshot_as(id, std::move(image), std::move(voters), kraft_version);
  if (written) co_return id;
  // On a full disk what there is of it would take the room of what must be written.
  std::string part = path(log::snapshot_file_name(id)) + ".part";
  (void)co_await environment_.disk.remove(std::move(part));
  co_return std::unexpected(written.error());
}

runtime::Task<Result<>> MetadataLog::write_snapshot_as(raft::SnapshotId id,
                                                       std::shared_ptr<const metadata::Image> image,
                                                       raft::VoterSet voters,
                                                       std::int16_t kraft_version) {
  metadata::SnapshotContent content{image->timestamp, kraft_version, std::move(voters), id.epoch,
                                    environment_.now_ms()};
  metadata::SnapshotWriter writer(std::move(content), std::move(image));
  const std::string target = path(log::snapshot_file_name(id));
  const std::string part = target + ".part";
  CO_TRY(std::unique_ptr<runtime::File> file,
         co_await environment_.disk.open(part, runtime::OpenMode::create));
  CO_TRY(co_await file->truncate(0));
  std::uint64_t position = 0;
  for (Bytes bytes = writer.next(); !bytes.empty(); bytes = writer.next()) {
    const BytesView portion = bytes;
    CO_TRY(co_await file->write_at(position, std::span(&portion, 1)));
    position += bytes.size();
    co_await environment_.clock.sleep_for(Duration(0));  // let decisions in between
  }
  CO_TRY(co_await file->sync());
  file.reset();
  CO_TRY(co_await environment_.disk.rename(part, target));
  CO_TRY(co_await environment_.disk.sync_directory(directory_));
  remember_snapshot(id);
  logging::info("wrote metadata snapshot end_offset={} epoch={} bytes={}", id.end_offset, id.epoch,
                position);
  co_return Result<>{};
}

/// Kafka's rule: while log and snapshots are too large, or the oldest too old, the oldest snapshot
/// goes, and the log then begins where the next one ends. The newest always stays.
runtime::Task<Result<Offset>> MetadataLog::clean() {
  const std::int64_t now = environment_.now_ms();
  while (snapshots_.size() >= 2) {
    std::uint64_t total = log_->size();
    for (const raft::SnapshotId& id : snapshots_) {
      CO_TRY(const auto status, co_await environment_.disk.stat(path(log::snapshot_file_name(id))));
      total += status.size;
    }
    const std::string oldest = path(log::snapshot_file_name(snapshots_.front()));
    CO_TRY(const auto status, co_await environment_.disk.stat(oldest));
    const bool too_large =
        config_.retention_bytes >= 0 && total > static_cast<std::uint64_t>(config_.retention_bytes);
    const bool too_old = config_.retention.count() >= 0 &&
                         now - to_timestamp(status.modified) > config_.retention.count();
    if (!too_large && !too_old) break;
    const Offset start = snapshots_[1].end_offset;
    CO_TRY(co_await log_->advance_log_start(start));
    CO_TRY(co_await log_->delete_old_segments());
    CO_TRY(co_await environment_.disk.remove(oldest));
    snapshots_.erase(snapshots_.begin());
  }
  co_return log_->log_start();
}

}  // namespace cairn::controller
