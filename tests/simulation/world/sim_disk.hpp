// SPDX-License-Identifier: Apache-2.0
// A simulated machine's disk. Writes land in a page cache; a sync makes a file's bytes durable, a
// directory sync the names in it. At power loss each sector (512 bytes) written since, each change
// of size and each change of a name is kept or dropped as the seed says: lost, torn and reordered
// writes. Faults (no space, failing reads, writes and syncs) are switched on by the test: a failing
// write has written a part, a failing sync leaves pages that are called clean and are not. Owner:
// the World; it outlives the processes that use it.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <cairn/base/random.hpp>
#include <cairn/runtime/clock.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/waiter.hpp>

namespace cairn::world {

/// An unreadable sector fails every read until it is written again.
enum class SectorFault : std::uint8_t { zeroed, garbage, unreadable };

const char* to_string(SectorFault fault);
SectorFault draw_sector_fault(Random& random);

/// A file's bytes: as the page cache has them, and as the platter is known to.
struct Inode {
  static constexpr std::size_t sector = 512;

  struct Change {  // since the last sync; a write, or a truncation if `bytes` is empty
    std::uint64_t at = 0;
    Bytes bytes;
  };

  Bytes cached;
  Bytes durable;
  std::vector<Change> changes;
  std::uint64_t allocated = 0;
  WallTime modified;
  std::set<std::uint64_t> flipped;     // positions that count as evicted from the page cache
  std::set<std::uint64_t> unreadable;  // numbers of sectors

  void write(std::uint64_t offset, BytesView bytes);
  void truncate(std::uint64_t size);
  void sync();
  /// Ends one durable write. Other changes stay as they are.
  void sync_write(std::uint64_t offset, BytesView bytes);
  /// A sync that failed: some of it reached the platter, and the rest never will unless it is
  /// written again (Rebello et al., ATC 2020); the page cache of the file is dropped.
  void fail_sync(Random& random);
  /// What is left after power loss; becomes cached and durable.
  void lose_power(Random& random);
  void flip(std::uint64_t position, unsigned bit);
  /// Changes a byte on the platter and in every copy of it.
  void replace(std::uint64_t position, std::byte value);
  bool is_readable(std::uint64_t offset, std::size_t size) const;

 private:
  void keep_some(Random& random, double kept);
};

/// The outcome of one call. A short write stores the first half, and then finds the disk full.
enum class CallFault : std::uint8_t { none, io_error, no_space, short_write };

struct DiskFaults {
  std::optional<std::uint64_t> space;  // bytes in all; none: unlimited
  /// Space can be reserved; where it cannot, a full disk is found by a write that ends half-way.
  bool reserves = true;
  bool opens = true;  // false: the process has as many files open as it may
  /// Asked for each operation ("read", "write", "sync", …) and path: true makes it fail.
  std::function<bool(std::string_view operation, const std::string& path)> fails;
  /// Decides before `fails` does, and sees every call that can fail, such as "stat" and "create".
  std::function<CallFault(std::string_view operation, const std::string& path)> intercepts;
  /// No file grows, and space that is freed does not become available.
  bool stays_full = false;
  /// A full disk refuses even an empty file, as XFS does.
  bool new_files_need_space = false;
  /// Each flush takes this much longer.
  Duration flush_delay{0};
  /// The share of durable writes that reach the disk up to a thousand times later than others.
  double late_writes = 0;
  /// Each computation of a kind of work takes this much longer.
  std::array<Duration, runtime::kinds_of_work> work_delays{};
  /// `stays_full`, `flush_delay` and a hang affect only the paths that begin with this.
  std::string device;
};

/// The operations that do not complete.
enum class Hang : std::uint8_t { none, flushes, everything };

/// What a disk would hold after a power loss, by path. A directory has no inode.
using DiskSnapshot = std::map<std::string, std::optional<Inode>>;

class SimMachine {
 public:
  SimMachine(std::string host, Random random) : host_(std::move(host)), random_(random) {}

  const std::string& host() const { return host_; }
  DiskFaults& faults() { return faults_; }
  Duration& slowest_operation() { return slowest_; }

  std::unique_ptr<runtime::Disk> make_disk(runtime::Clock& clock, Random random);
  /// For the process that is started now.
  void begin_life() { has_dropped_ = false; }
  void release_locks() { locks_.clear(); }
  void lose_power();
  /// A sync has failed since a process was started: what was written and not synced may be gone
  /// although the power did not fail.
  bool has_dropped() const { return has_dropped_; }
  /// A new disk. REQUIRES: nothing runs here.
  void wipe();

  std::uint64_t used() const;  // bytes, allocated ones too
  std::size_t open_files() const { return open_files_; }
  /// For checkers: what a file holds now; nothing if it is missing.
  std::optional<Bytes> content(const std::string& path) const;
  /// The same, as far as it outlives any power loss.
  BytesView durable_content(const std::string& path) const;
  /// The files whose paths begin so.
  std::vector<std::string> files_below(const std::string& prefix) const;
  /// While no process runs: a file loses its name, or gets other content, for good.
  void damage(const std::string& path, std::optional<Bytes> content);
  /// Inverts one bit of a file on the platter, also while a process runs. The next read sees it,
  /// and the modification time does not change. REQUIRES: the file has that position.
  void flip_bit(const std::string& path, std::uint64_t position, unsigned bit);
  /// The same for the sectors of [from, to), as far as the file reaches.
  void corrupt_sectors(const std::string& path, std::uint64_t from, std::uint64_t to,
                       SectorFault fault);
  bool has_unreadable_sector(const std::string& path) const;
  bool is_readable(const std::string& path, std::uint64_t offset, std::size_t size) const;
  /// A crash-consistent copy, as a volume snapshot is. The disk itself does not change.
  DiskSnapshot snapshot();
  /// Rolls back the paths that `chosen` accepts. REQUIRES: nothing runs here.
  void restore(const DiskSnapshot& snapshot, const std::function<bool(const std::string&)>& chosen);
  /// The operations that are no longer affected continue. A hang outlasts the process.
  void set_hang(Hang hang);
  Hang hang() const { return hang_; }

 private:
  friend class SimDisk;
  friend class SimFile;
  friend class SimLock;

  struct Node {  // a name: of a file, or of a directory (no inode)
    std::shared_ptr<Inode> inode;
  };
  using Names = std::map<std::string, Node>;
  struct NameChange {  // of one entry of a directory, since that was synced
    std::string path;
    std::optional<Node> now;
    std::string moved_from;  // a rename is one change of two names
  };

  bool fails(std::string_view operation, const std::string& path) const {
    return faults_.fails && faults_.fails(operation, path);
  }
  CallFault intercept(std::string_view operation, const std::string& path) const {
    return faults_.intercepts ? faults_.intercepts(operation, path) : CallFault::none;
  }
  /// The outcome that `intercepts` or `fails` chooses.
  CallFault fault_of(std::string_view operation, const std::string& path) const;
  bool is_on_faulty_device(const std::string& path) const {
    return path.starts_with(faults_.device);
  }
  bool is_full(const std::string& path) const {
    return faults_.stays_full && is_on_faulty_device(path);
  }
  bool hangs(const std::string& path) const {
    return hang_ == Hang::everything && is_on_faulty_device(path);
  }
  bool delays_flush(const std::string& path) const {
    const bool delays = hang_ != Hang::none || faults_.flush_delay > Duration::zero();
    return delays && is_on_faulty_device(path);
  }
  /// Returns when the hang is milder than `least`.
  runtime::Task<> outlast_hang(Hang least = Hang::everything);
  runtime::Task<> delay_flush(runtime::Clock& clock);
  void change(NameChange change);
  static void apply(Names& names, const NameChange& change);
  void sync_names(const std::string& directory);
  void sync_below(const std::string& directory);

  std::string host_;
  Random random_;
  DiskFaults faults_;
  Duration slowest_ = std::chrono::milliseconds(2);
  Names names_;    // as the running system sees them
  Names durable_;  // as they are known to survive
  std::vector<NameChange> pending_;
  std::set<std::string> locks_;
  bool has_dropped_ = false;
  std::size_t open_files_ = 0;
  Hang hang_ = Hang::none;
  runtime::List<runtime::Waiter, runtime::Hook<runtime::InEvent>> hung_;
};

}  // namespace cairn::world
