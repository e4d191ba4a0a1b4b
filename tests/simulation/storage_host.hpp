// SPDX-License-Identifier: Apache-2.0
// Log directories of production code on a simulated machine, without a broker above them: started,
// stopped, killed, without power, damaged at rest. The partitions that the metadata would know are
// kept here. Invariant: at most one life at a time. Owner: the storage run.
#pragma once

#include <map>
#include <memory>

#include <cairn/base/assert.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/storage/log_directories.hpp>

#include "storage_operations.hpp"
#include "world/world.hpp"

namespace cairn::simulation {

/// A partition as the metadata knows it.
struct HostedLog {
  TopicPartition partition;
  TopicId topic;
  storage::LogOptions options;
  DirectoryId directory = metadata::unassigned_directory;  // until it is made
};

struct HostOptions {
  int directories = 1;
  int cleaner_keys = 0;  // that fit the cleaner's map; 0: all
  std::uint64_t reserved_space = 0;
  std::uint64_t scanned_whole = 4096;  // small, so that recovery begins in the middle of segments
  std::uint32_t journal_extent = 0;    // bytes; 0: no journal
  bool interleaves = false;            // other tasks run during operations on names
};

class StorageHost {
 public:
  StorageHost(world::World& world, HostOptions options);

  /// Starts a life; ready() once all is loaded, broken() if a directory failed in it.
  void begin();
  bool up() const { return life_ != nullptr; }
  bool ready() const;
  bool broken() const;
  /// Whether fail_some() or fail_journal() was called in this life.
  bool has_injected_errors() const { return has_injected_errors_; }
  /// The start ended with this line (not one of a log; of a directory that may not be used).
  std::string refused() const;

  /// The end of a life in good order. False: its power failed first, after so long.
  bool stop(Duration power);
  void kill();
  void crash();
  /// At rest: one file of a partition or of a directory is lost or spoilt, of those that recovery
  /// makes anew. What happened, in words.
  std::string damage(Random& random);
  /// Until the machine's faults are reset: one kind of operation fails, or all on journals do.
  std::string fail_some(Random& random);
  std::string fail_journal();
  /// With --log: what lies on the disk.
  void list_files();

  void spawn(runtime::Task<> task) { process().shard().tasks().spawn(std::move(task)); }
  /// Starts an operation of a round.
  void launch(Round& round, runtime::Task<> operation) {
    ++round.running;
    spawn(std::move(operation));
  }
  /// Runs a task to its end.
  template <class T>
  T run(runtime::Task<T> task) {
    auto out = std::make_shared<std::optional<T>>();
    auto store = [](runtime::Task<T> task,
                    std::shared_ptr<std::optional<T>> out) -> runtime::Task<> {
      out->emplace(co_await std::move(task));
    };
    spawn(store(std::move(task), out));
    ASSERT(world_.run_until([&] { return out->has_value(); }), "a task comes to its end");
    return std::move(**out);
  }

  std::map<storage::LogKey, HostedLog>& logs() { return known_; }
  storage::LogDirectories& directories();
  std::shared_ptr<storage::PartitionLog> log(const storage::LogKey& key);
  world::Process& process() { return *world_.process(host); }
  world::SimMachine& machine() { return world_.machine(host); }
  std::int64_t now_ms();
  /// The metadata hears where logs lie that were moved.
  void learn_places();
  /// How many directories have the partition's name.
  std::size_t places_of(const storage::LogKey& key);

  static constexpr const char* host = "node";

 private:
  struct Life;
  static runtime::Task<> load(std::shared_ptr<Life> life, StorageHost* self);

  world::World& world_;
  HostOptions options_;
  bool has_injected_errors_ = false;
  std::map<storage::LogKey, HostedLog> known_;
  std::shared_ptr<Life> life_;
};

}  // namespace cairn::simulation
