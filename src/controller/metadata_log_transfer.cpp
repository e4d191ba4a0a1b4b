// SPDX-License-Identifier: Apache-2.0
// What goes to followers and comes from a leader: stretches of the log as they lie on disk, and
// whole snapshots in pieces (KIP-630).
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/runtime/disk.hpp>

#include "metadata_log.hpp"

namespace cairn::controller {
namespace {

/// Checks a whole snapshot: its pieces do not end at batch boundaries, so they cannot be checked.
runtime::Task<Result<>> verify_snapshot(runtime::Disk& disk, std::string path) {
  CO_TRY(const Bytes file, co_await runtime::read_file(disk, path));
  bool valid = false;
  std::function<void()> check = [&file, &valid] {
    record::BatchIterator batches(file, record::BatchIterator::Check::crc);
    while (const auto batch = batches.next()) valid = batch->is_control();  // the footer is last
    valid = valid && batches.fault() == record::BatchFault::none;
  };
  co_await disk.compute_for(runtime::Work::request, std::move(check));
  if (valid) co_return Result<>{};
  logging::error("a metadata snapshot is corrupt: file={}", path);
  co_return fail(ErrorCode::corrupt_message, "a metadata snapshot is corrupt");
}

}  // namespace

runtime::Task<Result<protocol::Records>> MetadataLog::read_raw(Offset from, std::size_t max_bytes) {
  return read_verified(from, max_bytes);
}

runtime::Task<Result<>> MetadataLog::store_chunk(raft::SnapshotId id, std::int64_t position,
                                                 BytesView bytes) {
  const std::string part = path(log::snapshot_file_name(id)) + ".part";
  const auto at = static_cast<std::uint64_t>(position);
  co_return co_await once_there_is_room([&] { return write_chunk(part, at, bytes); });
}

runtime::Task<Result<>> MetadataLog::write_chunk(std::string part, std::uint64_t position,
                                                 BytesView bytes) {
  CO_TRY(std::unique_ptr<runtime::File> file,
         co_await environment_.disk.open(std::move(part), runtime::OpenMode::create));
  if (position == 0) {
    CO_TRY(co_await file->truncate(0));
  }
  co_return co_await file->write_at(position, std::span(&bytes, 1));
}

/// The snapshot is durable under its name before the log that it stands for goes; a crash in
/// between leaves the old log, which open() then discards.
runtime::Task<Result<LoadedMetadata>> MetadataLog::install(raft::SnapshotId id) {
  const std::string target = path(log::snapshot_file_name(id));
  const std::string part = target + ".part";
  {
    CO_TRY(std::unique_ptr<runtime::File> file,
           co_await environment_.disk.open(part, runtime::OpenMode::create));
    CO_TRY(co_await file->sync());
  }
  CO_TRY(co_await environment_.disk.rename(part, target));
  CO_TRY(co_await environment_.disk.sync_directory(directory_));
  LoadedMetadata loaded;
  loaded.startup.kraft_versions = {{no_offset, 0}};  // of which no snapshot has a record
  CO_TRY(co_await load_snapshot(id, loaded));
  CO_TRY(co_await once_there_is_room(
      [&] { return log_->truncate_fully_and_start_at(id.end_offset); }));
  for (const raft::SnapshotId& older : std::exchange(snapshots_, {})) {
    if (older == id) continue;
    CO_TRY(co_await environment_.disk.remove(path(log::snapshot_file_name(older))));
  }
  remember_snapshot(id);
  logging::info("installed metadata snapshot from the leader end_offset={} epoch={}", id.end_offset,
                id.epoch);
  co_return loaded;
}

runtime::Task<Result<SnapshotPart>> MetadataLog::read_part(raft::SnapshotId id,
                                                           std::int64_t position,
                                                           std::size_t max_bytes) {
  if (std::ranges::find(snapshots_, id) == snapshots_.end()) {
    co_return fail(ErrorCode::snapshot_not_found, "snapshot not found");
  }
  if (position == 0 && !MUTANT("D12")) {
    CO_TRY(co_await verify_snapshot(environment_.disk, path(log::snapshot_file_name(id))));
  }
  CO_TRY(
      std::unique_ptr<runtime::File> file,
      co_await environment_.disk.open(path(log::snapshot_file_name(id)), runtime::OpenMode::read));
  CO_TRY(const std::uint64_t size, co_await file->size());
  if (position < 0 || static_cast<std::uint64_t>(position) >= size) {
    co_return fail(ErrorCode::position_out_of_range,
                   "the position is beyond the end of the snapshot");
  }
  const auto at = static_cast<std::uint64_t>(position);
  SnapshotPart part{static_cast<std::int64_t>(size),
                    Bytes(std::min<std::uint64_t>(max_bytes, size - at))};
  CO_TRY(const std::size_t read, co_await file->read_at(at, part.bytes));
  part.bytes.resize(read);
  co_return part;
}

/// Kept in order: one that was written while another came from a leader may be the older.
void MetadataLog::remember_snapshot(raft::SnapshotId id) {
  if (std::ranges::find(snapshots_, id) != snapshots_.end()) return;
  snapshots_.insert(std::ranges::upper_bound(snapshots_, id), id);
}

}  // namespace cairn::controller
