// SPDX-License-Identifier: Apache-2.0
// Salvages a metadata log: the newest intact snapshot, and every intact batch after it.
#include <algorithm>

#include <cairn/base/required.hpp>
#include <cairn/log/names.hpp>
#include <cairn/log/recovery.hpp>
#include <cairn/metadata/replay.hpp>
#include <cairn/metadata/snapshot_file.hpp>
#include <cairn/raft/quorum_state.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/storage/metadata_rescue.hpp>

#include "recovery/faulty_file.hpp"

namespace cairn::storage {

using runtime::Task;

namespace {

/// Applies records one by one, whereas a normal start applies whole batches or fails.
class Salvager {
 public:
  void take(const record::BatchView& batch, Offset next) {
    const auto decoded = metadata::decode_batch(batch);
    if (!decoded) {
      note_damage();
      return;
    }
    for (const raft::ControlRecord& control : decoded->control) {
      if (const auto* voters = std::get_if<raft::VoterSet>(&control)) found_.voters = *voters;
    }
    for (const metadata::Record& record : decoded->records) take(record);
    found_.end = std::max(found_.end, next);
    is_in_damage_ = false;
    note_epoch(batch.leader_epoch());
    image_.timestamp = std::max(image_.timestamp, batch.max_timestamp());
  }

  void begin_with(metadata::Image image, raft::SnapshotId id,
                  const metadata::SnapshotRecords& read) {
    image_ = std::move(image);
    image_.timestamp = read.last_timestamp;
    if (read.voters) found_.voters = *read.voters;
    found_.end = id.end_offset;
    found_.epoch = id.epoch;
    is_in_damage_ = false;
  }
  /// The lost records may have ended the open transaction, so a later abort is no proof against it.
  void note_damage() {
    found_.damaged_places++;
    is_in_damage_ = true;
    before_.reset();
  }
  /// A lost segment, or a lost end of one, leaves no corrupt bytes.
  void begin_segment(Offset base) {
    if (base > found_.end && !is_in_damage_) note_damage();
  }
  /// No checksum covers a batch's epoch: an implausible one is treated as corrupt.
  void note_epoch(Epoch epoch) {
    constexpr std::int32_t far_off = 100'000'000;
    if (epoch > found_.epoch && epoch.value() - found_.epoch.value() < far_off)
      found_.epoch = epoch;
  }
  Offset end() const { return found_.end; }

  SalvagedMetadata result() {
    found_.image = std::make_shared<const metadata::Image>(std::move(image_));
    return std::move(found_);
  }

 private:
  /// A transaction whose end is missing may have been committed, so its records are kept: the
  /// topics that it created may hold data.
  void take(const metadata::Record& record) {
    if (std::holds_alternative<protocol::BeginTransactionRecord>(record.body)) {
      before_ = image_;
    } else if (std::holds_alternative<protocol::EndTransactionRecord>(record.body)) {
      before_.reset();
    } else if (std::holds_alternative<protocol::AbortTransactionRecord>(record.body)) {
      if (before_) image_ = required(std::exchange(before_, std::nullopt));
    } else if (!metadata::apply(image_, record)) {
      found_.unusable_records++;
    }
  }

  SalvagedMetadata found_;
  metadata::Image image_;
  std::optional<metadata::Image> before_;  // the image before the open transaction
  bool is_in_damage_ = false;              // nothing was salvaged since the last corrupt region
};

bool is_unwritten(BytesView bytes) {
  return std::ranges::all_of(bytes, [](auto byte) { return byte == std::byte{0}; });
}

/// A segment from its base offset on.
void take_segment(BytesView file, Offset base, Salvager& salvager) {
  constexpr auto no_fault = log::ScanFault::none;
  salvager.begin_segment(base);
  const Offset known = salvager.end();
  Offset next = base;
  for (bool after_damage = false; !file.empty();) {
    record::BatchIterator batches(file, record::BatchIterator::Check::crc);
    while (const auto batch = batches.next()) {
      // No checksum covers a batch's offset, and this log has gaps only where it is corrupt.
      const bool follows = after_damage ? log::check_offsets(*batch, base, next) == no_fault
                                        : batch->base_offset() == next;
      if (!follows) salvager.note_damage();
      next = (follows ? batch->base_offset() : next) + batch->last_offset_delta() + 1;
      if (next > known) salvager.take(*batch, next);
      after_damage = false;
    }
    file = file.subspan(batches.position());
    if (is_unwritten(file)) return;  // preallocated space
    if (!std::exchange(after_damage, true)) salvager.note_damage();
    const auto front = log::find_batch_front(file.subspan(1), base, next);
    if (!front) return;
    file = file.subspan(1 + *front);
  }
}

/// Unreadable blocks become zeros, so that the batches around them are salvaged.
Task<Result<Bytes>> read_segment(runtime::Disk& disk, std::string path, Salvager& salvager) {
  FaultyFile file(disk, std::move(path));
  CO_TRY(const std::uint64_t size, co_await file.open());
  Bytes content(size);
  CO_TRY(const std::uint64_t unreadable, co_await file.read(0, content, log::smallest_sector));
  if (unreadable > 0) salvager.note_damage();
  co_return content;
}

Task<> begin_with_snapshot(runtime::Disk& disk, const std::string& directory,
                           std::vector<raft::SnapshotId> ids, Salvager& salvager) {
  std::ranges::sort(ids, std::greater());
  for (const raft::SnapshotId id : ids) {
    const auto file =
        co_await runtime::read_file(disk, directory + "/" + log::snapshot_file_name(id));
    metadata::Image image;
    const auto take = [&image](std::vector<metadata::Record> records) -> Result<> {
      for (const metadata::Record& record : records) {
        TRY(metadata::apply(image, record));
      }
      return {};
    };
    const auto read = file ? metadata::read_snapshot(*file, take) : std::unexpected(file.error());
    if (!read) {
      salvager.note_damage();
      continue;
    }
    salvager.begin_with(std::move(image), id, *read);
    co_return;
  }
}

}  // namespace

Task<Result<SalvagedMetadata>> salvage_metadata(Environment& environment, std::string directory) {
  runtime::Disk& disk = environment.disk;
  CO_TRY(const auto entries, co_await disk.list(directory));
  std::vector<raft::SnapshotId> snapshots;
  std::vector<Offset> segments;
  for (const runtime::DirectoryEntry& entry : entries) {
    if (const auto id = log::parse_snapshot_file_name(entry.name)) snapshots.push_back(*id);
    const auto file = log::parse_file_name(entry.name);
    const bool is_segment = file && file->kind == log::FileKind::segment;
    if (is_segment && file->state == log::FileState::live) segments.push_back(file->offset);
  }
  Salvager salvager;
  co_await begin_with_snapshot(disk, directory, std::move(snapshots), salvager);
  std::ranges::sort(segments);
  for (const Offset base : segments) {
    const std::string name = directory + "/" + log::file_name(base, log::FileKind::segment);
    const auto file = co_await read_segment(disk, name, salvager);
    if (file) {
      take_segment(*file, base, salvager);
    } else {
      salvager.note_damage();
    }
  }
  const std::string state = directory + "/" + std::string(raft::quorum_state_file);
  if (const auto file = co_await runtime::read_file(disk, state)) {
    if (const auto election = raft::decode_quorum_state(as_text(*file))) {
      salvager.note_epoch(election->epoch);
    }
  }
  co_return salvager.result();
}

}  // namespace cairn::storage
