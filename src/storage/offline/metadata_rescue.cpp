// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>
#include <cairn/metadata/snapshot_file.hpp>
#include <cairn/raft/quorum_state.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/storage/metadata_rescue.hpp>

namespace cairn::storage {

using runtime::Task;

namespace {

/// Other copies of the log may be longer, and voters without a majority have raised their epochs.
/// The rescued log must be ahead of all of them.
constexpr std::int64_t offsets_ahead = 1'000'000'000;
constexpr std::int32_t quorum_epochs_ahead = 1'000'000;

constexpr std::int16_t kraft_version = 1;  // the voter set is stored in the log

/// Adds what the log's leader epochs show. They are absent if it was never written to.
Task<Result<>> read_epochs_of(runtime::Disk& disk, std::string directory,
                              metadata::PartitionOnDisk& partition,
                              std::vector<std::string>& lines) {
  const std::string name = directory + "/" + std::string(log::file_names::leader_epochs);
  const auto file = co_await runtime::read_file(disk, name);
  const auto epochs = file ? log::decode_epoch_checkpoint(*file)
                           : Result<std::vector<log::EpochEntry>>(std::unexpected(file.error()));
  if (!epochs && !runtime::is_not_found(epochs.error())) {
    lines.push_back(fmt::format(
        "{}: is corrupt or unreadable, so it cannot show whether the topic is tiered; if it is, "
        "name it with --tiered",
        name));
  }
  if (!epochs || epochs->empty()) co_return Result<>();
  partition.last_epoch = epochs->back().epoch;
  CO_TRY(const auto entries, co_await disk.list(directory));
  Offset first_segment(INT64_MAX);
  for (const runtime::DirectoryEntry& entry : entries) {
    const auto parsed = log::parse_file_name(entry.name);
    if (parsed && parsed->kind == log::FileKind::segment && parsed->state == log::FileState::live)
      first_segment = std::min(first_segment, parsed->offset);
  }
  partition.has_earlier_records =
      first_segment != Offset(INT64_MAX) && epochs->front().start_offset < first_segment;
  co_return Result<>();
}

raft::Voter only_voter(const RescuedDirectory& at, const SalvagedMetadata& salvaged,
                       const metadata::Image& image) {
  raft::Voter voter;
  voter.key = {at.meta.node_id, at.meta.directory_id.value_or(DirectoryId{})};
  if (const raft::Voter* before = salvaged.voters.find(voter.key.id)) {
    voter.endpoints = before->endpoints;
  } else if (const auto* registered = image.controllers.find(voter.key.id)) {
    for (const auto& end : registered->end_points) {
      voter.endpoints.push_back({end.name, end.host, end.port});
    }
  }
  if (voter.endpoints.empty()) voter.endpoints.push_back({"CONTROLLER", "localhost", 9093});
  return voter;  // its first start corrects the endpoints
}

/// Writes a complete metadata log that starts with this snapshot.
Task<Result<>> write_log(Environment& environment, const std::string& directory,
                         raft::SnapshotId id, raft::VoterSet voters,
                         std::shared_ptr<const metadata::Image> image) {
  runtime::Disk& disk = environment.disk;
  CO_TRY(co_await disk.create_directory(directory));
  metadata::SnapshotContent content{image->timestamp, kraft_version, voters, id.epoch,
                                    environment.now_ms()};
  metadata::SnapshotWriter writer(std::move(content), std::move(image));
  Bytes snapshot;
  for (Bytes bytes = writer.next(); !bytes.empty(); bytes = writer.next()) append(snapshot, bytes);
  CO_TRY(co_await runtime::write_file(disk, directory + "/" + log::snapshot_file_name(id),
                                      std::move(snapshot), runtime::Durability::synced));
  CO_TRY(co_await runtime::write_file(
      disk, directory + "/" + log::file_name(id.end_offset, log::FileKind::segment), {},
      runtime::Durability::synced));
  const std::string state =
      raft::encode_quorum_state({id.epoch, std::nullopt, std::nullopt}, kraft_version, voters);
  const BytesView text = as_bytes(state);
  CO_TRY(co_await runtime::write_file(disk, directory + "/" + std::string(raft::quorum_state_file),
                                      Bytes(text.begin(), text.end()),
                                      runtime::Durability::synced));
  co_return co_await disk.sync_directory(directory);
}

}  // namespace

Task<Result<std::vector<metadata::PartitionOnDisk>>> find_partitions(
    Environment& environment, const std::vector<RescuedDirectory>& directories,
    std::vector<std::string>& lines) {
  std::vector<metadata::PartitionOnDisk> found;
  for (const RescuedDirectory& directory : directories) {
    CO_TRY(const auto entries, co_await environment.disk.list(directory.path));
    for (const runtime::DirectoryEntry& entry : entries) {
      if (!entry.is_directory || entry.name == log::metadata_log_directory) continue;
      const auto name = log::parse_directory_name(entry.name);
      if (!name || name->state != log::DirectoryState::live) continue;
      const std::string path = directory.path + "/" + entry.name;
      const auto file = co_await runtime::read_file(
          environment.disk, path + "/" + std::string(log::file_names::partition_metadata));
      const auto id = file ? log::decode_partition_metadata(*file)
                           : Result<TopicId>(std::unexpected(file.error()));
      if (!id) {
        lines.push_back(fmt::format(
            "{}: skipped: partition.metadata is missing or unreadable, so the topic ID is unknown",
            path));
        continue;
      }
      found.push_back({name->partition, *id, directory.meta.directory_id.value_or(DirectoryId{})});
      CO_TRY(co_await read_epochs_of(environment.disk, path, found.back(), lines));
    }
  }
  co_return found;
}

/// The new log is complete before it replaces the old one. A crash between the two renames leaves
/// both as stray directories.
Task<Result<std::string>> write_rescued(Environment& environment, RescuedDirectory at,
                                        SalvagedMetadata salvaged,
                                        std::shared_ptr<const metadata::Image> image) {
  runtime::Disk& disk = environment.disk;
  const auto stray = [&] {
    const TopicPartition log{std::string(log::metadata_topic_name), PartitionIndex(0)};
    return at.path + "/" +
           log::directory_name(log, log::DirectoryState::stray, Uuid::random(environment.random));
  };
  const raft::SnapshotId id{salvaged.end + offsets_ahead, salvaged.epoch + quorum_epochs_ahead};
  raft::VoterSet voters({only_voter(at, salvaged, *image)});
  const std::string fresh = stray();
  CO_TRY(co_await write_log(environment, fresh, id, std::move(voters), std::move(image)));
  Bytes meta = encode_meta_properties(at.meta);
  const std::string meta_path = at.path + "/" + std::string(log::file_names::meta_properties);
  // A new file would make the node look like a copy to the remote store.
  const Result<Bytes> old_meta = co_await runtime::read_file(disk, meta_path);
  const auto known =
      old_meta ? decode_meta_properties(*old_meta) : std::unexpected(old_meta.error());
  if (!known || encode_meta_properties(*known) != meta) {
    CO_TRY(co_await runtime::replace_file(disk, meta_path, std::move(meta)));
  }
  const std::string live = at.path + "/" + std::string(log::metadata_log_directory);
  CO_TRY(const runtime::FileStatus status, co_await disk.stat(live));
  std::string kept;
  if (status.exists) {
    kept = stray();
    CO_TRY(co_await disk.rename(live, kept));
  }
  CO_TRY(co_await disk.rename(fresh, live));
  CO_TRY(co_await disk.sync_directory(at.path));
  co_return kept;
}

}  // namespace cairn::storage
