// SPDX-License-Identifier: Apache-2.0
// The log directories of a node (log.dirs) and all partitions' logs in them: lock, identity, load,
// create, delete, move, checkpoints, retention. Invariants: one owner of every checkpoint file; a
// clean marker is believed once and only for what was loaded whole; a partition has a directory
// once it was written to, synced before what is in it counts as flushed. __cluster_metadata-0 is
// the controller's: skipped here, an error where it does not belong. Owner: the node, on its data
// shard.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/storage/cleaner.hpp>
#include <cairn/storage/log_places.hpp>
#include <cairn/storage/meta_properties.hpp>
#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

class DeletedTopics;
class DirectoryRoots;
class LogDirectory;

class LogDirectories : private Cleaner::Logs {
 public:
  LogDirectories(Environment& environment, runtime::Shard& shard, LogDirectoriesOptions options);
  /// The logs of a node's directories are shared out to several of these, each on a shard of its
  /// own. `all` of them, in the order of their shares; the first is locked, formatted and stopped
  /// for the others, too. Before load().
  void share_with(std::vector<LogDirectories*> all);
  const ShardSlot& share() const { return options_.share; }
  runtime::Shard& shard() { return shard_; }
  Environment& environment() { return environment_; }
  ~LogDirectories() override;

  // --- start, in this order ---

  /// Makes missing directories, locks all, reads every meta.properties; they must agree. One that
  /// cannot be used is offline from here on, unless it is the metadata's or none is left.
  runtime::Task<StartResult<>> lock();
  /// Cluster id and node id as found; nothing if no directory was formatted before. A node that has
  /// not found its cluster yet has an empty cluster id.
  std::optional<MetaProperties> found() const;
  /// Checks what was found against these, and writes meta.properties where one (or its directory
  /// id, or its cluster id) is missing. An empty cluster id gives the directories their own ids, so
  /// that they are the same directories after a crash, and leaves the cluster open where it is.
  runtime::Task<StartResult<>> format(std::string cluster_id, BrokerId node_id);
  /// Begins to read what load() needs to know, while the metadata is on its way.
  void read_ahead();
  /// Finds every partition's log, directories in parallel. A log the metadata does not know becomes
  /// a stray; half-deleted ones go. On return the background work runs, and the logs of directories
  /// that were stopped cleanly are open unless there are many. The others recover: they are opened
  /// meanwhile. With the committed `image`, the logs and strays of deleted topics are deleted.
  runtime::Task<StartResult<>> load(KnownLogs known,
                                    std::shared_ptr<const metadata::Image> image = nullptr);
  /// Told of each log whose recovery has ended, well (find() has it) or not (create() refuses).
  /// Before load().
  void on_recovered(std::function<void(const LogKey&)> tell) { tell_recovered_ = std::move(tell); }
  /// Told of each log whose start retention has moved. Before load().
  void on_retained(std::function<void(const PartitionLog&)> tell) { tell_retained_ = tell; }
  /// Whether the log was found and is not ready yet.
  bool recovering(const LogKey& key) const { return recovering_.contains(key); }
  /// A request waits for this log: if it recovers, it is the next to do so.
  void prioritize_recovery(const LogKey& key);
  std::size_t recovering_count() const { return recovering_.size(); }
  /// Until all have recovered. False: the task was cancelled.
  runtime::Task<bool> wait_recovered();

  // --- partitions ---

  std::shared_ptr<PartitionLog> find(const LogKey& key) const;
  /// Finds or makes the log of a partition: in directory `wanted` if that is one of ours, else in
  /// the one with the fewest, of those that are not cordoned if there are any. What it makes is
  /// unwritten: no I/O. kafka_storage_error if `wanted` is a directory that may be one of those
  /// offline, or the log was there at the start and could not be opened; not_leader_or_follower
  /// while it recovers.
  Result<std::shared_ptr<PartitionLog>> create(LogKey key, TopicPartition partition,
                                               SharedLogOptions options, DirectoryId wanted = {});
  /// Renames the directory at once. Unless it is a stray, it is deleted after file.delete.delay.ms.
  runtime::Task<Result<>> remove(LogKey key, Removal why = Removal::topic_deleted);
  /// After removals, before a namesake is made: no checkpoint speaks of what is gone.
  runtime::Task<> forget_removed();
  /// Starts moving a log into the directory `path` while it serves, in place of a move elsewhere;
  /// into its own directory: ends such a move. Errors: as admits(), not_leader_or_follower.
  runtime::Task<Result<>> move(LogKey key, std::string path);
  /// Whether replicas may move into the directory: log_dir_not_found, kafka_storage_error,
  /// invalid_replica_assignment if it is cordoned.
  Result<> admits(std::string_view path) const;
  std::vector<std::shared_ptr<PartitionLog>> logs() const;

  // --- the node ---

  std::vector<DirectoryId> directory_ids() const;  // online ones, in order of log.dirs
  std::vector<DirectoryId> cordoned_ids() const;
  DirectoryId directory_id_of(const PartitionLog& log) const;
  std::size_t online_count() const;
  std::vector<std::string> full_paths() const;  // where this shard rejects clients' records
  /// Told of each write that a directory of this shard rejects for lack of space.
  void on_full(std::function<void(const std::string& path)> tell);
  /// These directories get no new logs while another one can. Replaces the previous set.
  void avoid(std::vector<DirectoryId> unhealthy);
  bool metadata_directory_online() const;
  const std::string& metadata_path() const { return options_.metadata_path; }
  /// The broker epoch that clean markers held at start; -1 if any was missing or they differ. Known
  /// once the directories are locked: a broker registers before it loads its logs.
  BrokerEpoch previous_broker_epoch() const;
  /// Woken whenever a directory goes offline: look at online_count().
  runtime::Event& directory_failed() { return directory_failed_; }
  runtime::Task<std::vector<DirectoryReport>> describe();
  /// Logs that may not lie where the metadata says; woken when there are some.
  using Place = LogPlace;
  std::vector<Place> take_misplaced(std::size_t most);
  bool any_misplaced() const { return !misplaced_.empty(); }
  void report_later(const LogKey& key);
  runtime::Event& placement_changed() { return placement_changed_; }

  runtime::Task<> write_checkpoints();  // as the background work does, but now: for tests
  runtime::Task<> write_log_starts();   // so that DeleteRecords outlives a crash
  runtime::Task<> apply_retention();    // now, to all logs
  Cleaner& cleaner() { return cleaner_; }
  /// Takes over what may change at run time: the delay of deletions, the cleaner's limits, which
  /// directories are cordoned, and the threads of recovery for a load to come.
  void configure(const config::ServerConfig& config);
  /// Ends background work, closes every log, writes the checkpoints and, if the load had finished,
  /// the clean markers.
  runtime::Task<> stop(BrokerEpoch broker_epoch);

 private:
  using Checkpoint = log::Checkpoint;
  struct Found;
  struct FoundCopy;
  struct Recovering;
  struct Move;
  /// Those on disk, when `as_of` were the comings and goings.
  struct Row {
    LogRow logs;
    std::uint64_t as_of = 0;
  };
  struct Closed;

  // log_directories_shares.cpp
  runtime::Task<> load_start_state(LogDirectory& directory, const DeletedTopics& deleted);
  runtime::Task<> take_offline_everywhere(std::size_t index);
  runtime::Task<log::OffsetLines> lines_of_all(std::size_t index, Checkpoint kind);
  runtime::Task<Result<>> write_checkpoint_of(LogDirectory& directory, Checkpoint kind);
  runtime::Task<Result<>> flush_together(LogDirectory& directory);
  runtime::Task<> close_log(std::shared_ptr<PartitionLog> log);
  runtime::Task<Closed> close();

  std::vector<LogDirectory*> all() const;
  LogRow logs_on_disk() override;
  runtime::Task<LogRow> find_logs_on_disk() override;
  std::uint64_t comings_and_goings() const { return logs_changed_ + environment_.first_writes; }
  LogDirectory* directory_for_new(DirectoryId wanted) const;
  LogDirectory* directory_of(const PartitionLog& log) const;

  void note_ids();
  runtime::Task<> load_directory(LogDirectory& directory, const KnownLogs& known,
                                 DeletedTopics& deleted, StartResult<>& result);
  runtime::Task<StartResult<std::vector<Found>>> find_logs(LogDirectory& directory,
                                                           const KnownLogs& known,
                                                           DeletedTopics& deleted);
  runtime::Task<Result<>> load_log(LogDirectory& directory, Found& found,
                                   std::shared_ptr<RecoveryProgress> progress);
  void start_recovery(LogDirectory& directory, std::vector<Found> found);
  runtime::Task<> recover_logs(LogDirectory& directory, std::size_t thread);
  runtime::Task<> recover_next(LogDirectory& directory, std::size_t thread);
  void end_recovery(LogDirectory& directory);
  runtime::Task<bool> recover_log(Recovering& recovering);
  void count_recovered(LogDirectory& directory);
  runtime::Task<> give_up_recovery(LogKey key, Removal why);
  runtime::Task<> stop_recovery();
  void add_recovering(const LogDirectory& directory, Checkpoint kind,
                      log::OffsetLines& lines) const;
  runtime::Task<> lose(LogKey key);
  void note_forgotten(LogDirectory& directory, const std::vector<Found>& found);

  LogDirectory* directory_at(std::string_view path) const;
  std::shared_ptr<Move> begin_move(const LogKey& key, std::shared_ptr<PartitionLog> log,
                                   LogDirectory& to, std::string path, bool clean);
  runtime::Task<> give_up_move(LogKey key);
  runtime::Task<> run_move(LogKey key, std::shared_ptr<Move> move, OpenLog request);
  runtime::Task<bool> copy_and_swap(LogKey key, std::shared_ptr<Move> move);
  runtime::Task<Result<>> write_move_checkpoints(LogDirectory& to);
  void note_moved(const LogKey& key, LogDirectory& from, LogDirectory& to);
  runtime::Task<> drop_copy(std::shared_ptr<Move> move);
  runtime::Task<> resume_moves();
  runtime::Task<> drop_found_copies(LogKey key, Removal why);
  runtime::Task<> adopt_orphan(FoundCopy& copy);
  runtime::Task<bool> replaces(std::shared_ptr<PartitionLog> present,
                               std::shared_ptr<PartitionLog> other, DirectoryId assigned);
  runtime::Task<> close_copies();
  std::vector<DirectoryReport::Copy> copies_in(const LogDirectory& directory) const;

  void start_background();
  runtime::Task<> watch(LogDirectory& directory);
  runtime::Task<> scrub(std::size_t index);
  runtime::Task<> spill_indexes();
  runtime::Task<> write_recovery_points();
  runtime::Task<> write_high_watermarks();
  runtime::Task<> expire_producers();
  runtime::Task<> check_directories();
  runtime::Task<> write_checkpoint(Checkpoint kind);
  runtime::Task<Result<>> write_checkpoint_here(std::size_t index, Checkpoint kind);
  runtime::Task<log::OffsetLines> lines_of_share(std::size_t index, Checkpoint kind);
  runtime::Task<> save_clean_points() override;
  runtime::Task<> apply_retention_to(LogRow logs) override;

  Environment& environment_;
  runtime::Shard& shard_;
  LogDirectoriesOptions options_;
  IoThrottle moves_throttle_;
  std::vector<LogDirectories*> sharers_{this};
  std::unique_ptr<DirectoryRoots> roots_;                   // of all(), in their order
  std::vector<std::unique_ptr<LogDirectory>> directories_;  // order of log.dirs
  std::unique_ptr<LogDirectory> metadata_only_;             // metadata.log.dir outside log.dirs
  std::map<LogKey, std::shared_ptr<PartitionLog>> logs_;
  std::uint64_t logs_changed_ = 0;  // one on disk came or went
  Row row_;
  std::map<LogKey, std::unique_ptr<Recovering>> recovering_;
  std::set<LogKey> lost_;  // were there at the start and could not be opened
  std::function<void(const LogKey&)> tell_recovered_;
  std::function<void(const PartitionLog&)> tell_retained_;
  runtime::Event recovered_;
  bool listed_ = false;  // it is known which logs and copies there are
  bool loaded_ = false;
  bool stopping_ = false;
  std::uint64_t checkpointed_moves_ = 0;
  std::map<LogKey, std::shared_ptr<Move>> moves_;
  std::vector<FoundCopy> found_copies_;  // whose log is not ready yet
  std::set<LogKey> misplaced_;
  bool removed_since_checkpoint_ = false;
  runtime::Event placement_changed_;
  runtime::Event directory_failed_;
  Cleaner cleaner_;
  runtime::TaskGroup recoveries_;  // not cancelled: they are told to give up, and end in order
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::storage
