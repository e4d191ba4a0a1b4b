// SPDX-License-Identifier: Apache-2.0
// Start-up of the metadata log: format what is empty, read what is there.
#include <algorithm>
#include <functional>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/names.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/metadata/snapshot_file.hpp>
#include <cairn/raft/quorum_state.hpp>
#include <cairn/runtime/disk.hpp>

#include "metadata_log.hpp"

namespace cairn::controller {
namespace {

constexpr raft::SnapshotId bootstrap_id{Offset(0), Epoch(0)};

Bytes whole_file(metadata::SnapshotWriter writer) {
  Bytes file;
  for (Bytes bytes = writer.next(); !bytes.empty(); bytes = writer.next()) append(file, bytes);
  return file;
}

/// Takes the records of a snapshot as they come.
std::function<Result<>(std::vector<metadata::Record>)> into(std::vector<metadata::Record>& all) {
  return [&all](std::vector<metadata::Record> records) -> Result<> {
    std::ranges::move(records, std::back_inserter(all));
    return {};
  };
}

storage::LogOptions metadata_log_options(const config::MetadataLogConfig& config) {
  storage::LogOptions options;
  options.roll.segment_bytes = config.segment_bytes;
  options.roll.segment_ms = config.segment_age.count();
  options.retention.retention_ms = -1;  // only clean() moves the log's start
  options.retention.retention_bytes = -1;
  options.file_delete_delay = std::chrono::milliseconds(0);
  options.rules.max_message_bytes = std::size_t{8} << 20;
  options.rules.segment_bytes = static_cast<std::size_t>(config.segment_bytes);
  return options;
}

std::string sole_voter_remedy(const Membership& who) {
  return ". Rebuild the metadata from the remaining data: " + who.rescue;
}

/// No checksum covers a batch's epoch, and a raised one would win an election for an outdated log.
/// A node saves an epoch in quorum-state before it appends a batch of it.
runtime::Task<Result<>> check_last_epoch(runtime::Disk& disk, std::string state_file,
                                         const storage::PartitionLog& log) {
  const std::optional<log::EpochEntry> last = log.epochs().latest();
  const Result<Bytes> file = co_await runtime::read_file(disk, std::move(state_file));
  if (!file && !runtime::is_not_found(file.error())) co_return std::unexpected(file.error());
  if (!last || !file) co_return Result<>{};  // load_election() judges the file itself
  const auto election = raft::decode_quorum_state(as_text(*file));
  if (!election || election->epoch >= last->epoch) co_return Result<>{};
  co_return fail(ErrorCode::corrupt_message, "the log has a later epoch than quorum-state");
}

}  // namespace

runtime::Task<Result<LoadedMetadata>> MetadataLog::open(std::optional<NewQuorum> quorum,
                                                        Membership who) {
  CO_TRY(const bool empty, co_await is_empty());
  if (empty && quorum) {
    CO_TRY(co_await format(*std::move(quorum)));
  }
  CO_TRY(co_await environment_.disk.create_directory(directory_));
  CO_TRY(co_await recovery_.load());
  Result<LoadedMetadata> loaded = co_await load(who);
  const bool corrupt = !loaded && (loaded.error().code == ErrorCode::corrupt_message ||
                                   loaded.error().code == ErrorCode::inconsistent_topic_id);
  if (corrupt && !is_sole_voter(who)) {
    std::string cause = std::exchange(refusal_, {});
    if (cause.empty()) cause = fmt::format("{}: {}", directory_, loaded.error().message());
    CO_TRY(co_await discard_corrupt_log(who, std::move(cause)));
    loaded = co_await load(who);
  }
  if (!loaded) {
    if (!refusal_.empty()) refusal_ += sole_voter_remedy(who);
    co_return loaded;
  }
  CO_TRY(co_await recovery_.clear_corruption());
  who.voters = loaded->startup.voters.back().second;
  CO_TRY(co_await load_election(*loaded, who));
  if (loaded->replay.image()->metadata_version() == 0) {
    CO_TRY(co_await load_bootstrap(*loaded));
  }
  co_return loaded;
}

/// A crash at any point leaves the corruption marked, so the next start finishes the work.
runtime::Task<Result<>> MetadataLog::discard_corrupt_log(const Membership& who, std::string cause) {
  if (who.may_vote) {
    CO_TRY(co_await recovery_.begin());
  }
  CO_TRY(co_await recovery_.mark_corruption());
  if (log_) {
    CO_TRY(co_await log_->close());
    log_.reset();
  }
  snapshots_.clear();
  const std::string checkpoint = log::snapshot_file_name(bootstrap_id);
  CO_TRY(co_await recovery_.move_aside(checkpoint));
  // The last known voters tell where to fetch from. Those of a static quorum are configured.
  const auto is_static = [](const raft::Voter& voter) { return voter.key.directory.is_zero(); };
  if (!who.voters.empty() && std::ranges::none_of(who.voters.voters(), is_static)) {
    NewQuorum known{who.voters, environment_.now_ms()};
    CO_TRY(co_await format(std::move(known)));
  }
  CO_TRY(const auto entries, co_await environment_.disk.list(directory_));
  for (const runtime::DirectoryEntry& entry : entries) {
    if (entry.name == checkpoint || entry.name == raft::quorum_state_file) continue;
    CO_TRY(co_await recovery_.move_aside(entry.name));
  }
  CO_TRY(co_await recovery_.finish_moving(std::move(cause)));
  co_return co_await recovery_.clear_corruption();
}

/// The snapshot and the log. Updates `who` with the voters that the snapshots name.
runtime::Task<Result<LoadedMetadata>> MetadataLog::load(Membership& who) {
  CO_TRY(co_await find_snapshots());
  const Offset snapshot_end = snapshots_.empty() ? Offset(0) : snapshots_.back().end_offset;

  LoadedMetadata loaded;
  CO_TRY(co_await load_first_checkpoint(loaded));
  CO_TRY(std::vector<std::string> damaged, co_await load_newest_snapshot(loaded));
  if (!loaded.startup.voters.empty()) who.voters = loaded.startup.voters.back().second;
  if (recovery_.is_marked_corrupt() && !is_sole_voter(who)) {
    co_return fail(ErrorCode::corrupt_message, "the previous process found corruption");
  }
  CO_TRY(co_await open_log(who, snapshot_end));
  if (who.may_vote && !is_sole_voter(who)) {
    CO_TRY(co_await check_last_epoch(environment_.disk, path(raft::quorum_state_file), *log_));
  }
  CO_TRY(co_await pass_over(std::move(damaged)));
  co_await set_headroom();
  // After a kill the end may not be on disk, and the next fetch vouches for it. A full disk refuses
  // only the checkpoints that follow the flush.
  const Result<> flushed = co_await log_->flush();
  if (!flushed && !runtime::is_no_space(flushed.error())) {
    co_return std::unexpected(flushed.error());
  }

  Offset scan_from = log_->log_start();
  if (!snapshots_.empty()) {
    const raft::SnapshotId latest = snapshots_.back();
    CO_TRY(co_await finish_installation(latest));
    log_->set_high_watermark(latest.end_offset);  // what a snapshot holds is committed
    loaded.startup.latest_snapshot = latest;
    // A crash may have left snapshots below the log start, whose epochs say nothing about the log.
    loaded.startup.earliest_snapshot =
        *std::ranges::lower_bound(snapshots_, log_->log_start(), {}, &raft::SnapshotId::end_offset);
    scan_from = std::max(scan_from, std::min(latest.end_offset, log_->log_end()));
  }
  CO_TRY(co_await scan_control_records(scan_from, loaded));
  if (loaded.startup.voters.empty()) {
    if (!refusal_.empty()) co_return fail(ErrorCode::corrupt_message, "no voter set found");
    loaded.startup.voters = {{no_offset, who.voters}};
  }
  refusal_.clear();
  loaded.startup.log_start = log_->log_start();
  loaded.startup.log_end = log_->log_end();
  loaded.startup.epochs = log_->epochs();
  co_return loaded;
}

/// A log that lacks the snapshot's last record is the one that a leader's snapshot was to replace.
/// It is either shorter, or ends with records of an earlier epoch that were never committed.
runtime::Task<Result<>> MetadataLog::finish_installation(raft::SnapshotId latest) {
  const Offset end = log_->log_end();
  if (latest.end_offset <= end) {
    const std::optional<Epoch> last_epoch = log_->epochs().epoch_of(end - 1);
    if (log_->log_start() == end || last_epoch.value_or(latest.epoch) >= latest.epoch)
      co_return Result<>{};
    // The leader epoch checkpoint has no checksum, so the last batch must confirm it.
    CO_TRY(co_await read_verified(end - 1, 1));
  }
  co_return co_await log_->truncate_fully_and_start_at(latest.end_offset);
}

runtime::Task<Result<bool>> MetadataLog::is_empty() {
  CO_TRY(const runtime::FileStatus status, co_await environment_.disk.stat(directory_));
  if (!status.exists) co_return true;
  CO_TRY(const auto entries, co_await environment_.disk.list(directory_));
  co_return std::ranges::all_of(entries, [](const runtime::DirectoryEntry& entry) {
    return entry.name.ends_with(".part");  // what a crash while formatting leaves
  });
}

runtime::Task<Result<>> MetadataLog::format(NewQuorum quorum) {
  runtime::Disk& disk = environment_.disk;
  CO_TRY(const runtime::FileStatus known, co_await disk.stat(old_bootstrap_file()));
  CO_TRY(co_await disk.create_directory(directory_));
  metadata::SnapshotContent content{quorum.timestamp, 1, std::move(quorum.voters), Epoch(0),
                                    quorum.timestamp};
  std::vector<metadata::Record> first;
  if (!known.exists) first = metadata::bootstrap_records(metadata::latest_metadata_version);
  metadata::SnapshotWriter writer(std::move(content), std::move(first));
  CO_TRY(co_await write_new(path(log::snapshot_file_name(bootstrap_id)),
                            whole_file(std::move(writer))));
  co_return co_await disk.sync_directory(metadata_directory_);
}

runtime::Task<Result<>> MetadataLog::find_snapshots() {
  CO_TRY(const auto entries, co_await environment_.disk.list(directory_));
  for (const runtime::DirectoryEntry& entry : entries) {
    const bool leftover = entry.name.ends_with(".checkpoint.part") ||
                          entry.name.ends_with(".checkpoint.deleted") ||
                          entry.name.ends_with(".checkpoint.part.tmp");
    if (leftover) {
      CO_TRY(co_await environment_.disk.remove(path(entry.name)));
    }
    const auto id = log::parse_snapshot_file_name(entry.name);
    if (id && *id != bootstrap_id) snapshots_.push_back(*id);  // names sort as their ids
  }
  co_return Result<>{};
}

/// The newest that is whole. Returns the files of those that are not.
runtime::Task<Result<std::vector<std::string>>> MetadataLog::load_newest_snapshot(
    LoadedMetadata& loaded) {
  std::vector<std::string> damaged;
  for (; !snapshots_.empty() && !MUTANT("L36"); snapshots_.pop_back()) {
    const Result<> read = co_await load_snapshot(snapshots_.back(), loaded);
    if (read) break;
    if (read.error().code != ErrorCode::corrupt_message) co_return std::unexpected(read.error());
    damaged.push_back(path(log::snapshot_file_name(snapshots_.back())));
  }
  co_return damaged;
}

/// A recovering node had other voters, whatever the files that are left say.
bool MetadataLog::is_sole_voter(const Membership& who) const {
  return who.voters.is_only(who.self) && !recovery_.is_recovering();
}

/// Fails at corruption of flushed records, without truncating them. The only voter has no leader
/// that supplies missing records, so it also checks the log end.
runtime::Task<Result<>> MetadataLog::open_log(Membership who, Offset snapshot_end) {
  std::string loss;
  const bool alone = is_sole_voter(who);
  storage::OpenLog request;
  request.directory = directory_;
  request.partition = {std::string(log::metadata_topic_name), PartitionIndex(0)};
  request.topic_id = log::metadata_topic_id;
  request.options = metadata_log_options(config_);
  request.only_copy = alone;
  if (alone) request.high_watermark = snapshot_end;
  request.loss = &loss;
  auto opened = co_await storage::PartitionLog::open(environment_, health_, std::move(request));
  if (opened) {
    log_ = *std::move(opened);
    co_return Result<>{};
  }
  if (!loss.empty()) refusal_ = loss;
  co_return std::unexpected(opened.error());
}

/// The log makes up for damaged snapshots if it reaches back to the one that was loaded, or to the
/// beginning.
runtime::Task<Result<>> MetadataLog::pass_over(std::vector<std::string> damaged) {
  const Offset held = snapshots_.empty() ? Offset(0) : snapshots_.back().end_offset;
  if (log_->log_start() > held) {
    const std::string what =
        damaged.empty() ? directory_ + " has no snapshot" : damaged.front() + " is corrupt";
    refusal_ = fmt::format("{}, and the metadata log starts at offset {}", what, log_->log_start());
    co_return fail(ErrorCode::corrupt_message, "a snapshot is missing");
  }
  for (const std::string& file : damaged) {
    const std::string aside = file + ".damaged";
    CO_TRY(co_await environment_.disk.rename(file, aside));
    logging::error("renamed a corrupt metadata snapshot; recovering from the metadata log: file={}",
                   aside);
  }
  co_return Result<>{};
}

runtime::Task<Result<>> MetadataLog::load_snapshot(raft::SnapshotId id, LoadedMetadata& loaded) {
  CO_TRY(const Bytes file,
         co_await runtime::read_file(environment_.disk, path(log::snapshot_file_name(id))));
  metadata::Image image;
  const auto take = [&image](std::vector<metadata::Record> records) -> Result<> {
    for (const metadata::Record& record : records) {
      TRY(metadata::apply(image, record));
    }
    return {};
  };
  CO_TRY(metadata::SnapshotRecords read, metadata::read_snapshot(file, take));
  image.offset = id.end_offset - 1;
  image.epoch = id.epoch;
  image.timestamp = read.last_timestamp;
  loaded.replay = metadata::Replay(std::make_shared<const metadata::Image>(std::move(image)));
  if (read.kraft_version) loaded.startup.kraft_versions = {{no_offset, *read.kraft_version}};
  if (read.voters) loaded.startup.voters = {{no_offset, *std::move(read.voters)}};
  co_return Result<>{};
}

/// The voters and first records in the 0-0 checkpoint. Before Kafka 4.4 a static quorum had none.
runtime::Task<Result<>> MetadataLog::load_first_checkpoint(LoadedMetadata& loaded) {
  runtime::Disk& disk = environment_.disk;
  loaded.startup.kraft_versions = {{no_offset, 0}};
  const std::string checkpoint = path(log::snapshot_file_name(bootstrap_id));
  CO_TRY(const runtime::FileStatus has_checkpoint, co_await disk.stat(checkpoint));
  if (has_checkpoint.exists) {
    CO_TRY(const Bytes file, co_await runtime::read_file(disk, checkpoint));
    auto read = metadata::read_snapshot(file, into(loaded.bootstrap));
    if (!read) {  // no harm once the log names the voters
      loaded.bootstrap.clear();
      refusal_ = fmt::format("{} is corrupt", checkpoint);
    } else {
      loaded.startup.kraft_versions = {{no_offset, read->kraft_version.value_or(0)}};
      loaded.startup.voters_from_bootstrap = read->voters.has_value();
      if (read->voters) loaded.startup.voters = {{no_offset, *std::move(read->voters)}};
    }
  }
  co_return Result<>{};
}

/// Before the first election there is no quorum-state.
runtime::Task<Result<>> MetadataLog::load_election(LoadedMetadata& loaded, const Membership& who) {
  const std::string state = path(raft::quorum_state_file);
  CO_TRY(const runtime::FileStatus status, co_await environment_.disk.stat(state));
  if (!status.exists) co_return Result<>{};
  CO_TRY(const Bytes file, co_await runtime::read_file(environment_.disk, state));
  const auto election = raft::decode_quorum_state(as_text(file));
  if (election) {
    // The file has no checksum. No leader accepts a later epoch than its own, and only a voter can
    // force an election. Other nodes have no vote to remember.
    const std::optional<log::EpochEntry> last = loaded.startup.epochs.latest();
    const bool is_confirmed = last && election->epoch <= last->epoch;
    if (is_confirmed || who.may_vote || who.voters.contains(who.self)) {
      loaded.startup.election = *election;
    }
    co_return Result<>{};
  }
  std::string cause = fmt::format("{} is corrupt: {}", state, election.error().message());
  if (is_sole_voter(who)) {
    refusal_ = cause + sole_voter_remedy(who);
    co_return std::unexpected(election.error());
  }
  if (who.may_vote) {
    CO_TRY(co_await recovery_.begin());
  }
  CO_TRY(co_await recovery_.move_aside(std::string(raft::quorum_state_file)));
  co_return co_await recovery_.finish_moving(std::move(cause));
}

/// Voters and kraft.version rule from when they are appended, committed or not.
runtime::Task<Result<>> MetadataLog::scan_control_records(Offset from, LoadedMetadata& loaded) {
  while (from < log_->log_end()) {
    CO_TRY(const auto batches, co_await read(from, log_->log_end(), Decode::control));
    if (batches.empty()) break;
    for (const ReadBatch& batch : batches) {
      for (const raft::ControlRecord& control : batch.decoded.control) {
        if (const auto* version = std::get_if<raft::KRaftVersion>(&control)) {
          loaded.startup.kraft_versions.push_back({batch.base_offset, version->level});
        } else if (const auto* voters = std::get_if<raft::VoterSet>(&control)) {
          loaded.startup.voters.push_back({batch.base_offset, *voters});
          loaded.startup.voters_from_bootstrap = false;
        }
      }
      from = batch.next_offset;
    }
  }
  if (!snapshots_.empty()) loaded.startup.voters_from_bootstrap = false;
  co_return Result<>{};
}

/// Only where the 0-0 checkpoint has no records.
runtime::Task<Result<>> MetadataLog::load_bootstrap(LoadedMetadata& loaded) {
  if (!loaded.bootstrap.empty()) co_return Result<>{};
  CO_TRY(const runtime::FileStatus status, co_await environment_.disk.stat(old_bootstrap_file()));
  if (!status.exists) {
    loaded.bootstrap = metadata::bootstrap_records(metadata::latest_metadata_version);
    co_return Result<>{};
  }
  CO_TRY(const Bytes file, co_await runtime::read_file(environment_.disk, old_bootstrap_file()));
  CO_TRY(metadata::read_snapshot(file, into(loaded.bootstrap)));
  co_return Result<>{};
}

}  // namespace cairn::controller
