// SPDX-License-Identifier: Apache-2.0
// The start of log directories: what stands in them, against what the metadata knows.
#include <algorithm>
#include <unordered_set>

#include <fmt/ranges.h>

#include <cairn/base/event_codes.hpp>
#include <cairn/base/log.hpp>
#include <cairn/log/journal_format.hpp>
#include <cairn/log/names.hpp>
#include <cairn/storage/log_directories.hpp>

#include "ballast.hpp"
#include "directory_roots.hpp"
#include "log_directories_recovery.hpp"
#include "log_directory.hpp"
#include "parallel.hpp"

namespace cairn::storage {

namespace {

constexpr std::string_view remote_cache = "remote-log-index-cache";

/// The diagnosis of an only copy names this cause, because the saved files may have its records.
HistoryEvent journal_loss(const TopicPartition& partition) {
  return {.kind = EventKind::replication,
          .code = event_code::records_lost,
          .topic = partition.topic,
          .partition = partition.partition.value(),
          .detail = "the journal of its log directory was corrupt"};
}

/// The files that have overruled the checkpoint can disagree after the next crash.
runtime::Task<Result<>> save_corrected_start(LogDirectory& directory, const PartitionLog& log) {
  const Offset checkpointed =
      directory.checkpointed(log::Checkpoint::log_start, log.partition()).value_or(Offset(0));
  if (log.log_start() <= std::max(checkpointed, log.files().first_base())) co_return Result<>();
  directory.offsets(log::Checkpoint::log_start)[log.partition()] = log.log_start();
  const Result<> saved = co_await directory.health.save_log_starts();
  co_return saved || runtime::is_no_space(saved.error()) ? Result<>() : saved;
}

}  // namespace

runtime::Task<StartResult<>> LogDirectories::lock() {
  auto locked = co_await roots_->lock();
  note_ids();
  co_return locked;
}

runtime::Task<StartResult<>> LogDirectories::format(std::string cluster_id, BrokerId node_id) {
  auto formatted = co_await roots_->format(std::move(cluster_id), node_id);
  note_ids();
  co_return formatted;
}

void LogDirectories::note_ids() {
  for (LogDirectory* directory : all()) {
    const auto& meta = (*roots_)[directory->index].meta();
    if (meta) directory->id = meta->directory_id;
  }
}

std::optional<MetaProperties> LogDirectories::found() const { return roots_->found(); }
BrokerEpoch LogDirectories::previous_broker_epoch() const {
  return roots_->previous_broker_epoch();
}

// ---- load ----

void LogDirectories::read_ahead() {
  const auto read = [](LogDirectory& directory) -> runtime::Task<> { co_await directory.read(); };
  for (const auto& directory : directories_) {
    if (directory->health.online()) tasks_.spawn(read(*directory));
  }
}

runtime::Task<StartResult<>> LogDirectories::load(KnownLogs known,
                                                  std::shared_ptr<const metadata::Image> image) {
  std::string metadata_log =
      options_.metadata_path + "/" + std::string(log::metadata_log_directory);
  DeletedTopics deleted(environment_, {std::move(metadata_log), std::move(image)});
  std::vector<StartResult<>> results(directories_.size());
  auto load_one = [&](std::size_t index) {
    return load_directory(*directories_[index], known, deleted, results[index]);
  };
  co_await for_each_in_parallel(shard_.context(), directories_.size(), directories_.size(),
                                load_one);
  for (auto& result : results) {
    if (!result) co_return result;
  }
  if (online_count() == 0) {
    co_return cannot_start("log.dirs: none of these directories can be used: {}",
                           fmt::join(options_.paths, ", "));
  }
  listed_ = true;
  co_await resume_moves();
  // A namesake of what went while this node was down must not begin where that was.
  co_await forget_removed();
  loaded_ = true;
  start_background();
  co_return StartResult<>();
}

runtime::Task<> LogDirectories::load_directory(LogDirectory& directory, const KnownLogs& known,
                                               DeletedTopics& deleted, StartResult<>& result) {
  co_await load_start_state(directory, deleted);
  if (!directory.health.online()) co_return;
  if (!co_await directory.read()) {
    result = cannot_start("loading {} was interrupted: the node is shutting down", directory.path);
    co_return;
  }
  auto found = co_await find_logs(directory, known, deleted);
  if (!found) {
    result = std::unexpected(std::move(found.error()));
    co_return;
  }
  if (!directory.health.online()) {
    for (const Found& one : *found) lost_.insert(one.key);
    co_return;
  }
  if (co_await directory.health.is_full(environment_.disk)) {  // recovery needs the space
    environment_.deletes.hasten(directory.path, Duration::zero());
    co_await environment_.deletes.remove_due();
  }
  // What is withheld stays as it is: closed, or to be recovered yet.
  directory.loaded = directory.clean || directory.withheld.empty();
  note_forgotten(directory, *found);
  if (!directory.clean || found->size() > options_.opened_at_start) {
    start_recovery(directory, *std::move(found));
    co_return;
  }
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): awaited below
  auto load_one = [&](std::size_t index) -> runtime::Task<> {
    (void)co_await load_log(directory, (*found)[index], nullptr);
  };
  const auto width =
      static_cast<std::size_t>(std::max(options_.config.recovery_threads_per_dir, std::int32_t{1}));
  co_await for_each_in_parallel(shard_.context(), found->size(), width, load_one);
  end_recovery(directory);
}

/// The directory's logs that the metadata knows. Others become strays, half-deleted ones go.
runtime::Task<StartResult<std::vector<LogDirectories::Found>>> LogDirectories::find_logs(
    LogDirectory& directory, const KnownLogs& known, DeletedTopics& deleted) {
  std::vector<Found> logs;
  for (const LogDirectory::Listed& entry : std::exchange(directory.listed, {})) {
    if (entry.name == remote_cache || entry.name == "lost+found" ||
        entry.name == log::journal_marker) {
      continue;
    }
    const std::string path = directory.file(entry.name);
    if (entry.name == log::metadata_log_directory) {
      if (directory.path == options_.metadata_path) continue;
      co_return cannot_start("{} is outside metadata.log.dir, which is {}", path,
                             options_.metadata_path);
    }
    const auto name = log::parse_directory_name(entry.name);
    if (!name) co_return cannot_start("log.dirs: {} is not a partition directory", path);
    if (name->state == log::DirectoryState::deleted) {
      directory.disposal.remove_later(path);
      continue;
    }
    const bool copy = name->state == log::DirectoryState::future;
    const bool stray = name->state == log::DirectoryState::stray;
    const Result<Bytes>& content = entry.partition_metadata;
    if (!stray && !content && !runtime::is_not_found(content.error())) {
      directory.health.fail(content.error(), "partition.metadata");  // whose it is, nobody knows
      continue;
    }
    const auto id = content ? log::decode_partition_metadata(*content)
                            : Result<TopicId>(std::unexpected(content.error()));
    const auto match = id && !stray ? known(name->partition, *id) : std::nullopt;
    if (match) {
      Found log{{*id, name->partition.partition},
                name->partition,
                match->options,
                path,
                match->directory,
                match->only_copy};
      if (copy) {
        found_copies_.push_back({&directory, std::move(log)});
      } else {
        logs.push_back(std::move(log));
      }
      continue;
    }
    if (name->partition.topic == log::metadata_topic_name && stray) continue;
    ReplicaDisposal::Unknown unknown{.name = *name, .path = path, .id = id};
    co_await directory.dispose_of(std::move(unknown), deleted);
  }
  co_return logs;
}

/// Checkpoints that speak of what is not there (deleted before a crash, or while this node was
/// down) are written anew before a namesake can find them.
void LogDirectories::note_forgotten(LogDirectory& directory, const std::vector<Found>& found) {
  std::unordered_set<TopicPartition> here(directory.withheld.begin(), directory.withheld.end());
  for (const Found& one : found) here.insert(one.partition);
  for (const FoundCopy& copy : found_copies_) {
    if (copy.directory == &directory) here.insert(copy.found.partition);
  }
  for (const Checkpoint kind : log::checkpoints) {
    for (const auto& [partition, offset] : directory.offsets(kind)) {
      if (here.contains(partition)) continue;
      removed_since_checkpoint_ = true;
      if (offset <= Offset(0)) continue;
      // The recovery point also shows that records are gone, but not that they were committed.
      if (kind == Checkpoint::recovery_point) directory.vanished.try_emplace(partition, Offset(0));
      if (kind == Checkpoint::high_watermark) directory.vanished[partition] = offset;
    }
  }
}

runtime::Task<Result<>> LogDirectories::load_log(LogDirectory& directory, Found& found,
                                                 std::shared_ptr<RecoveryProgress> progress) {
  if (!directory.health.online()) {
    co_await lose(found.key);
    co_return fail(ErrorCode::kafka_storage_error, "the log directory is offline");
  }
  if (lost_.contains(found.key)) {  // which of the two is whole cannot be seen
    directory.loaded = false;
    co_return fail(ErrorCode::kafka_storage_error, "its other directory could not be opened");
  }
  const auto offset_of = [&](Checkpoint kind) {
    return directory.checkpointed(kind, found.partition).value_or(Offset(0));
  };
  const auto clean_point = directory.checkpointed(Checkpoint::clean_point, found.partition);
  OpenLog request{.directory = found.path,
                  .partition = found.partition,
                  .topic_id = found.key.topic,
                  .identified = true,
                  .options = found.options,
                  .recovery_point = offset_of(Checkpoint::recovery_point),
                  .log_start = offset_of(Checkpoint::log_start),
                  .high_watermark = offset_of(Checkpoint::high_watermark),
                  .only_copy = found.only_copy,
                  .clean_point = clean_point,
                  .clean_shutdown = directory.clean,
                  .progress = progress};
  request.journal_corrupt = directory.journal_corrupt;
  const Offset point = request.recovery_point;
  auto opened = co_await PartitionLog::open(environment_, directory.health, request);
  if (!opened && has_cause(opened.error(), Cause::no_space)) {
    co_await release_ballast(environment_, directory.health);
    opened = co_await PartitionLog::open(environment_, directory.health, std::move(request));
  }
  if (opened && (*opened)->flushed() < point) {
    // Not all was there: what is appended from here on must not be believed by the old point.
    directory.offsets(Checkpoint::recovery_point)[found.partition] = (*opened)->flushed();
    const Result<> lowered = co_await write_checkpoint_of(directory, Checkpoint::recovery_point);
    if (!lowered) opened = std::unexpected(lowered.error());
  }
  if (opened) {
    const Result<> saved = co_await save_corrected_start(directory, **opened);
    if (!saved) opened = std::unexpected(saved.error());
  }
  if (!opened) {
    if (progress && progress->abandoned) co_return std::unexpected(opened.error());
    directory.loaded = false;
    directory.health.fail(opened.error(), "loading a partition");
    co_await lose(found.key);
    co_return std::unexpected(opened.error());
  }
  if (const auto present = logs_.find(found.key); present != logs_.end()) {
    const std::shared_ptr<PartitionLog> other = present->second;
    if (!co_await replaces(other, *opened, found.assigned)) co_return Result<>();
    --directory_of(*other)->log_count;
  }
  if (directory.journal_corrupt && found.only_copy) shard_.record(journal_loss(found.partition));
  (*opened)->journal().allow();
  (*opened)->set_high_watermark(offset_of(Checkpoint::high_watermark));
  if (clean_point) (*opened)->set_clean_point(*clean_point);
  const bool void_point = clean_point > (*opened)->log_end();
  ++directory.log_count;
  if (directory.id != found.assigned && !found.assigned.is_zero()) report_later(found.key);
  logs_[found.key] = std::move(*opened);
  ++logs_changed_;
  if (void_point && listed_) {  // once the log has grown past it, it would be believed
    (void)co_await write_checkpoint_of(directory, Checkpoint::clean_point);
  } else if (void_point) {
    removed_since_checkpoint_ = true;  // load() writes them when all logs are found
  }
  co_return Result<>();
}

/// It is there and could not be opened. Nor may another directory of it serve, for that may be the
/// older one.
runtime::Task<> LogDirectories::lose(LogKey key) {
  lost_.insert(key);
  const auto at = logs_.find(key);
  if (at == logs_.end()) co_return;
  const std::shared_ptr<PartitionLog> other = at->second;
  logs_.erase(at);
  ++logs_changed_;
  LogDirectory* directory = directory_of(*other);
  --directory->log_count;
  directory->loaded = false;
  co_await other->abandon();
}

}  // namespace cairn::storage
