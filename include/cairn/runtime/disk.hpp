// SPDX-License-Identifier: Apache-2.0
// The seam to files. Every function is a Task so that the simulator can delay it; the asio
// implementation does what is fast inline and the rest on a small pool. Paths are absolute or
// relative to the working directory, with '/'. A fault is logged with errno where it happens and
// comes back as KAFKA_STORAGE_ERROR with its cause. Files of one path opened twice
// are two Files. Operations on a file end by themselves: cancelling the task does not cut them
// short.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <cairn/base/bytes.hpp>
#include <cairn/base/result.hpp>
#include <cairn/base/time.hpp>
#include <cairn/runtime/file_region.hpp>
#include <cairn/runtime/task.hpp>
#include <cairn/runtime/work.hpp>

namespace cairn::runtime {

using cairn::exists_reason;
using cairn::locked_reason;
using cairn::no_descriptor_reason;
using cairn::no_space_reason;
using cairn::not_found_reason;

/// The text of an error with Cause::no_space on a disk that has free bytes.
inline constexpr const char* no_inodes_reason = "the file system has no free inodes";

// Causes that callers treat differently from a broken disk.
inline bool is_no_descriptor(const Error& error) { return has_cause(error, Cause::no_descriptor); }
/// The disk is full, or no file can be opened for now: refuse the write, go on otherwise.
inline bool is_no_space(const Error& error) {
  return has_cause(error, Cause::no_space) || is_no_descriptor(error);
}
inline bool is_not_found(const Error& error) { return has_cause(error, Cause::not_found); }
inline bool is_already_there(const Error& error) { return has_cause(error, Cause::exists); }
inline bool is_locked(const Error& error) { return has_cause(error, Cause::locked); }

class File {
 public:
  virtual ~File() = default;

  /// Fills `into` from `offset`; fewer bytes only at the end of the file.
  virtual Task<Result<std::size_t>> read_at(std::uint64_t offset, MutableBytes into) = 0;
  /// The same for readers that are far behind: of what was not cached nothing stays cached (unless
  /// several read it at about the same time), and between two pieces flushes go first.
  virtual Task<Result<std::size_t>> read_once(std::uint64_t offset, MutableBytes into) {
    return read_at(offset, into);
  }
  /// Writes all parts one after another from `offset`, or fails. Any number of parts.
  virtual Task<Result<>> write_at(std::uint64_t offset, std::span<const BytesView> parts) = 0;
  /// What was written before the call survives a crash once this returns (fdatasync). If it fails,
  /// what the page cache holds of the file is dropped: reads, also those of a later process, get
  /// what the disk has, and not what the kernel now calls clean (L31).
  virtual Task<Result<>> sync() = 0;
  /// The same for who is in no hurry: others go first, and nothing of the file stays cached.
  virtual Task<Result<>> sync_behind() { return sync(); }
  /// Writes a range to the device, so that the next sync() has less to do. Nothing becomes durable.
  /// A failure is that of a sync(), which would not report it again.
  /// REQUIRES: no sync() of the file runs meanwhile.
  virtual Task<Result<>> write_back(std::uint64_t /*offset*/, std::uint64_t /*size*/) {
    co_return Result<>();
  }
  /// A write and its sync in one step, past the page cache where the file system allows it.
  /// REQUIRES: the file is written in no other way, and the address and size of `bytes` and
  /// `offset` are multiples of 4096. Writes that overlap in time need a File each, because the
  /// kernel reports a failure once to each.
  virtual Task<Result<>> write_durably(std::uint64_t offset, BytesView bytes);
  virtual Task<Result<>> truncate(std::uint64_t size) = 0;
  virtual Task<Result<std::uint64_t>> size() = 0;
  /// Reserves space for [from, from + length) without changing the size. A device or file system
  /// that cannot do so succeeds; a full one fails with is_no_space.
  virtual Task<Result<>> allocate(std::uint64_t from, std::uint64_t length) = 0;

  /// Whether the page cache holds all of the range. Starts no read.
  virtual bool is_cached(std::uint64_t /*offset*/, std::size_t /*size*/) { return false; }
  /// When any process last changed the file; the epoch if that is unknown.
  virtual WallTime modified() { return {}; }
  /// Null if no further file can be held open for regions now.
  virtual std::shared_ptr<const FileRegion> region(std::uint64_t /*offset*/, std::size_t /*size*/) {
    return nullptr;
  }
};

enum class OpenMode {
  read,            // must exist
  write,           // must exist; read and write
  create,          // read and write; made when missing
  create_new,      // read and write; fails with is_already_there
  create_private,  // the same; other users of the machine cannot read it
};

struct DirectoryEntry {
  std::string name;
  bool is_directory = false;

  auto operator<=>(const DirectoryEntry&) const = default;
};

struct FileStatus {
  bool exists = false;
  bool is_directory = false;
  std::uint64_t size = 0;
  WallTime modified;
};

/// Of a file system that does not tell: as good as without end, and -1 to those who ask over the
/// network, as Kafka has it.
inline constexpr std::uint64_t unknown_space = UINT64_MAX;

struct Space {
  std::uint64_t free = 0;
  std::uint64_t total = 0;
  std::uint64_t free_inodes = unknown_space;  // also where they are not limited, as on Btrfs
  /// Equal for all paths of one file system on one machine. 0: unknown.
  std::uint64_t volume = 0;
};

/// Held as long as it lives; the operating system frees it when the process dies.
class DirectoryLock {
 public:
  virtual ~DirectoryLock() = default;

  /// All that was written in the directory and below it survives a crash once this returns: one
  /// flush instead of one for each of very many files. Fails if any of it was lost since the lock
  /// was taken. REQUIRES: can_sync_all().
  virtual Task<Result<>> sync_all() = 0;
  /// Whether the file system would tell what was lost.
  virtual bool can_sync_all() const = 0;
};

/// Keeps a device that hangs from blocking a shard, or the operations on other devices.
struct Isolation {
  /// Disks with the same number share their threads. 0: the threads of the original Disk.
  std::size_t pool = 0;
  /// Called before each operation that would run inline. True: it runs on the pool.
  std::function<bool()> needs_pool = {};
};

class Disk {
 public:
  virtual ~Disk() = default;

  virtual Task<Result<std::unique_ptr<File>>> open(std::string path, OpenMode mode) = 0;
  /// What a directory holds, sorted by name, without "." and "..".
  virtual Task<Result<std::vector<DirectoryEntry>>> list(std::string directory) = 0;
  /// Replaces `to` if it exists. Durable after sync_directory of the parent (of both parents).
  virtual Task<Result<>> rename(std::string from, std::string to) = 0;
  /// The same, but fails with is_already_there if `to` exists. Fails with is_locked while a process
  /// holds lock(`lock_path`), under which it may check the name and rename in two steps. A caller
  /// that is suspended delays other callers only if the file system has no such atomic operation.
  virtual Task<Result<>> rename_if_absent(std::string from, std::string to, std::string lock_path);
  /// Removes a file or an empty directory.
  virtual Task<Result<>> remove(std::string path) = 0;
  /// Removes a directory and all below it. Succeeds if it is missing, or removed meanwhile.
  virtual Task<Result<>> remove_all(std::string path) = 0;
  /// Makes it and its missing parents; succeeds if it exists.
  virtual Task<Result<>> create_directory(std::string path) = 0;
  /// Makes creations, renames and removals in a directory survive a crash.
  virtual Task<Result<>> sync_directory(std::string path) = 0;
  /// A missing path is not an error: `exists` is false.
  virtual Task<Result<FileStatus>> stat(std::string path) = 0;
  virtual Task<Result<>> set_modified(std::string path, WallTime time) = 0;
  /// Locks the file at `path` (made when missing) as Java's FileChannel.tryLock does, so that Kafka
  /// and Cairn exclude each other. Fails with is_locked.
  virtual Task<Result<std::unique_ptr<DirectoryLock>>> lock(std::string path) = 0;
  virtual Task<Result<Space>> free_space(std::string path) = 0;
  /// Runs `function` beside the shard, after earlier functions of the same kind. It must touch
  /// nothing that others use meanwhile.
  virtual Task<> compute_for(Work work, std::function<void()> function);
  /// The same as background work.
  virtual Task<> compute(std::function<void()> function);
  /// A hint: the small files at these paths, or in these directories, will be read soon. The disk
  /// gets many reads at once instead of one after another. `wanted` chooses a directory's files by
  /// their names. It may be null if all paths are expected to be files.
  virtual Task<> prefetch(std::vector<std::string> /*paths*/,
                          bool (* /*wanted*/)(std::string_view)) {
    co_return;
  }
  /// Another Disk on the same shard, for one directory. This Disk outlives it, and it outlives its
  /// files. Null if operations never block a thread.
  virtual std::unique_ptr<Disk> isolate(const Isolation& /*isolation*/) { return nullptr; }
};

/// written: it survives the process, and a crash only where all of the file system is flushed
/// afterwards.
enum class Durability : std::uint8_t { written, synced };

/// All of a file.
Task<Result<Bytes>> read_file(Disk& disk, std::string path);
/// Writes all of a file in its place: a crash meanwhile may leave any part of it, or none. Its name
/// is not synced.
Task<Result<>> write_file(Disk& disk, std::string path, Bytes content, Durability durability);
/// Replaces a file so that it is the old or the new one, whenever the process ends: writes
/// `path`.tmp and renames it. Synced, with its directory, that holds for a crash too.
Task<Result<>> replace_file(Disk& disk, std::string path, Bytes content,
                            Durability durability = Durability::synced);
/// "/a/b" of "/a/b/c"; "." of "c".
std::string parent_directory(std::string_view path);

}  // namespace cairn::runtime
