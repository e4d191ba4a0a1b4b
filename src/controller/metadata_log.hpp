// SPDX-License-Identifier: Apache-2.0
// The directory __cluster_metadata-0: the log, quorum-state and snapshots, in Kafka's layout.
// Formats it when it is empty. Knows nothing of leaders or decisions; its one user is the
// controller's driver, which calls one function at a time (snapshots are written beside that).
// A full disk is no fault of it: the log goes on in space that it has set aside (headroom), and
// where that is used up too a write waits for room instead of failing. Until then nothing is said
// that rests on it, as if the disk were slow: the other voters go on without this node.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <cairn/config/server_config.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/metadata/batches.hpp>
#include <cairn/metadata/replay.hpp>
#include <cairn/protocol/records.hpp>
#include <cairn/raft/output.hpp>
#include <cairn/storage/partition_log.hpp>

#include "metadata_recovery.hpp"

namespace cairn::controller {

/// What the directory held.
struct LoadedMetadata {
  raft::Startup startup;
  metadata::Replay replay;                  // of the latest snapshot; empty without one
  std::vector<metadata::Record> bootstrap;  // while the log has no metadata yet
};

/// For the formatting of an empty directory.
struct NewQuorum {
  raft::VoterSet voters;
  std::int64_t timestamp = 0;
};

/// Who this node is, and who votes as far as the configuration says.
struct Membership {
  raft::ReplicaKey self;
  raft::VoterSet voters;
  bool may_vote = false;    // it has the controller role
  std::string rescue = {};  // the command that makes the metadata anew from what is left of it
};

/// A stretch of a snapshot file.
struct SnapshotPart {
  std::int64_t size = 0;  // of the whole file
  Bytes bytes;
};

class MetadataLog {
 public:
  MetadataLog(storage::Environment& environment, storage::DirectoryHealth& health,
              std::string metadata_directory, const config::MetadataLogConfig& config);

  /// Formats an empty directory if voters are given, then loads. Corrupt files are moved aside, and
  /// a controller is then recovering. The only voter fails instead, and refusal() gives the cause
  /// and the remedy.
  runtime::Task<Result<LoadedMetadata>> open(std::optional<NewQuorum> quorum, Membership who);
  const std::string& refusal() const { return refusal_; }
  MetadataRecovery& recovery() { return recovery_; }
  const MetadataRecovery& recovery() const { return recovery_; }
  /// Writes the 0-0 checkpoint of a cluster that is being formed or joined, over what an attempt
  /// before may have left. Before open().
  runtime::Task<Result<>> format(NewQuorum quorum);
  runtime::Task<Result<>> close();

  runtime::Task<Result<>> write_election(raft::ElectionState state, std::int16_t kraft_version,
                                         raft::VoterSet voters);
  /// Batches with offsets and epochs in them, going on where the log ends.
  runtime::Task<Result<>> append(Bytes batches);
  runtime::Task<Result<>> flush();
  runtime::Task<Result<>> truncate(Offset end);

  /// Whether `bytes` of what makes the cluster grow fit in, and leave room for all that must go on.
  runtime::Task<bool> may_grow(std::uint64_t bytes);
  /// What was set aside is used up to where nothing may grow, and the disk has no room for more.
  bool is_short() const { return short_; }
  /// Sets space aside again where much of it is used up.
  runtime::Task<> renew_headroom();
  /// A write waits for room on the disk.
  bool waits_for_room() const { return waits_for_room_; }
  /// Called now and then while a write waits for room.
  std::function<void()> on_waiting;
  /// The node stops: what waits for room fails.
  void stop_waiting() { stopped_waiting_.set(); }

  struct ReadBatch {
    metadata::DecodedBatch decoded;
    Offset base_offset, next_offset;
    Epoch epoch;
    std::int64_t timestamp = 0;
  };
  enum class Decode { all, control };
  /// Whole batches from `from`, about 1 MiB at most, all below `end`. Those that are not to be
  /// decoded are empty.
  runtime::Task<Result<std::vector<ReadBatch>>> read(Offset from, Offset end,
                                                     Decode what = Decode::all);

  /// The same as they lie on disk, for a follower; to the end of the log. Both fail with
  /// corrupt_message at a corrupt batch.
  runtime::Task<Result<protocol::Records>> read_raw(Offset from, std::size_t max_bytes);

  /// A snapshot that a leader sends: its bytes one after another, then install(), after which the
  /// log is empty and begins at the snapshot's end.
  runtime::Task<Result<>> store_chunk(raft::SnapshotId id, std::int64_t position, BytesView bytes);
  runtime::Task<Result<LoadedMetadata>> install(raft::SnapshotId id);
  /// For a follower. snapshot_not_found, position_out_of_range; corrupt_message at position 0.
  runtime::Task<Result<SnapshotPart>> read_part(raft::SnapshotId id, std::int64_t position,
                                                std::size_t max_bytes);

  /// Writes a snapshot of the image beside everything else; durable when it returns.
  runtime::Task<Result<raft::SnapshotId>> write_snapshot(
      std::shared_ptr<const metadata::Image> image, raft::VoterSet voters,
      std::int16_t kraft_version);
  /// Drops snapshots, and the log before the oldest kept, beyond size and age. The new log start.
  runtime::Task<Result<Offset>> clean();

  Offset log_start() const { return log_->log_start(); }
  Offset log_end() const { return log_->log_end(); }
  void set_high_watermark(Offset offset) { log_->set_high_watermark(offset); }
  const std::vector<raft::SnapshotId>& snapshots() const { return snapshots_; }

 private:
  runtime::Task<Result<>> once_there_is_room(std::function<runtime::Task<Result<>>()> write);
  runtime::Task<bool> wait_for_room();
  runtime::Task<Result<>> append_once(BytesView batches);
  runtime::Task<Result<>> replace_election(Bytes content);
  runtime::Task<bool> set_aside(std::uint64_t bytes);
  runtime::Task<Result<>> write_chunk(std::string part, std::uint64_t position, BytesView bytes);
  runtime::Task<Result<>> write_snapshot_as(raft::SnapshotId id,
                                            std::shared_ptr<const metadata::Image> image,
                                            raft::VoterSet voters, std::int16_t kraft_version);
  runtime::Task<> set_headroom();
  enum class Room { enough, lacking };
  void note_room(Room room);
  runtime::Task<Result<bool>> is_empty();
  runtime::Task<Result<LoadedMetadata>> load(Membership& who);
  runtime::Task<Result<>> finish_installation(raft::SnapshotId latest);
  runtime::Task<Result<>> discard_corrupt_log(const Membership& who, std::string cause);
  runtime::Task<Result<protocol::Records>> read_verified(Offset from, std::size_t max_bytes);
  bool is_sole_voter(const Membership& who) const;
  runtime::Task<Result<>> find_snapshots();
  runtime::Task<Result<std::vector<std::string>>> load_newest_snapshot(LoadedMetadata& loaded);
  runtime::Task<Result<>> open_log(Membership who, Offset snapshot_end);
  runtime::Task<Result<>> pass_over(std::vector<std::string> damaged);
  runtime::Task<Result<>> load_snapshot(raft::SnapshotId id, LoadedMetadata& loaded);
  runtime::Task<Result<>> load_bootstrap(LoadedMetadata& loaded);
  runtime::Task<Result<>> load_first_checkpoint(LoadedMetadata& loaded);
  runtime::Task<Result<>> load_election(LoadedMetadata& loaded, const Membership& who);
  runtime::Task<Result<>> scan_control_records(Offset from, LoadedMetadata& loaded);
  runtime::Task<Result<>> write_new(std::string path, Bytes content);
  void remember_snapshot(raft::SnapshotId id);
  std::string path(std::string_view name) const { return directory_ + "/" + std::string(name); }
  /// Where the first records are in a directory that was formatted before Kafka 4.4 (KIP-1170).
  std::string old_bootstrap_file() const {
    return metadata_directory_ + "/" + std::string(log::file_names::bootstrap);
  }

  storage::Environment& environment_;
  storage::DirectoryHealth& health_;
  std::string metadata_directory_;
  std::string directory_;
  const config::MetadataLogConfig& config_;
  MetadataRecovery recovery_;
  std::shared_ptr<storage::PartitionLog> log_;
  std::vector<raft::SnapshotId> snapshots_;  // rising; without 0-0
  std::string refusal_;
  std::uint64_t headroom_ = 0;  // how much is set aside, where the disk has it
  bool short_ = false;
  bool waits_for_room_ = false;
  runtime::Latch stopped_waiting_;
};

}  // namespace cairn::controller
