// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <mutex>
#include <set>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cairn/runtime/file_fingerprint.hpp>

#include "block_release.hpp"
#include "clock.hpp"
#include "file.hpp"

namespace cairn::runtime::asio {
namespace {

int flags_of(OpenMode mode) {
  switch (mode) {
    case OpenMode::read:
      return O_RDONLY;
    case OpenMode::write:
      return O_RDWR;
    case OpenMode::create:
      return O_RDWR | O_CREAT;
    case OpenMode::create_new:
    case OpenMode::create_private:
      return O_RDWR | O_CREAT | O_EXCL;
  }
  return O_RDONLY;
}

using FileIdentity = std::pair<dev_t, ino_t>;

/// A POSIX lock is the process's: it neither excludes a second holder in this process nor survives
/// the closing of another descriptor of the file. So this process keeps count of what it holds.
struct {
  std::mutex mutex;
  std::set<FileIdentity> held;
} locks_of_process;

/// Whether syncfs says that something could not be written. Before Linux 5.8 it keeps that to
/// itself, and always on a file system that lies on another: overlayfs, FUSE.
bool syncfs_tells_errors(int descriptor) {
  static const bool linux_tells = [] {
    utsname system{};
    int major = 0, minor = 0;
    return ::uname(&system) == 0 && std::sscanf(system.release, "%d.%d", &major, &minor) == 2 &&
           std::pair(major, minor) >= std::pair(5, 8);
  }();
  return linux_tells && is_common_local_file_system(descriptor);
}

class PosixLock : public DirectoryLock {
 public:
  PosixLock(Context& context, Pool::State& pool, int descriptor, FileIdentity identity)
      : context_(context), pool_(pool), descriptor_(descriptor), identity_(identity) {}
  ~PosixLock() override {
    ::close(descriptor_);
    const std::lock_guard guard(locks_of_process.mutex);
    locks_of_process.held.erase(identity_);
  }

  Task<Result<>> sync_all() override {
    auto sync = [this] { return ::syncfs(descriptor_) == 0 ? 0 : errno; };
    const int error = co_await run_on_pool(context_, pool_, JobKind::flush, sync);
    if (error != 0) co_return disk_fault("syncfs", "a log directory's file system", error);
    co_return Result<>{};
  }
  bool can_sync_all() const override { return syncfs_tells_errors(descriptor_); }

 private:
  Context& context_;
  Pool::State& pool_;
  int descriptor_;
  FileIdentity identity_;
};

/// Why a permission is missing: volumes and mounted directories often belong to somebody else.
void tell_owner(std::filesystem::path path) {
  struct stat status{};
  while (::stat(path.c_str(), &status) != 0 && path.has_relative_path()) path = path.parent_path();
  if (status.st_uid == ::geteuid()) return;
  if (!path.has_relative_path()) {
    logging::error("user {} may not create a directory in /: choose another path", ::geteuid());
    return;
  }
  logging::error(
      "{} is owned by user {}, but this process runs as user {}: change the owner (chown -R), or "
      "run the process as the owner",
      path.string(), status.st_uid, ::geteuid());
}

/// Of a directory that a person chose. Whoever asked names the path: the log has no line, but for
/// whose it is.
std::unexpected<Error> refusal(const char* operation, const std::string& path, int error) {
  switch (error) {
    case ENOTDIR:
    case EEXIST:
      return fail(ErrorCode::kafka_storage_error, "a file exists where a directory is expected");
    case EACCES:
    case EPERM:
      tell_owner(path);
      return fail(ErrorCode::kafka_storage_error, "permission denied");
    case EROFS:
      return fail(ErrorCode::kafka_storage_error,
                  "the file system is read-only; mount it writable, or add it to ReadWritePaths= "
                  "of the systemd service");
    default:
      return disk_fault(operation, path, error);
  }
}

Result<std::unique_ptr<DirectoryLock>> take_lock(Context& context, Pool::State& pool,
                                                 const std::string& path) {
  struct stat status{};
  const std::lock_guard guard(locks_of_process.mutex);
  if (::stat(path.c_str(), &status) == 0 &&
      locks_of_process.held.contains({status.st_dev, status.st_ino})) {
    return fail(ErrorCode::kafka_storage_error, Cause::locked);  // opening it would free the lock
  }
  const int descriptor = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  if (descriptor < 0) return refusal("open", path, errno);
  struct flock whole{};
  whole.l_type = F_WRLCK;
  whole.l_whence = SEEK_SET;
  if (::fcntl(descriptor, F_SETLK, &whole) != 0 || ::fstat(descriptor, &status) != 0) {
    const int error = errno;
    ::close(descriptor);
    if (error == EAGAIN || error == EACCES) {
      return fail(ErrorCode::kafka_storage_error, Cause::locked);
    }
    return disk_fault("lock", path, error);
  }
  const FileIdentity identity{status.st_dev, status.st_ino};
  locks_of_process.held.insert(identity);
  return std::make_unique<PosixLock>(context, pool, descriptor, identity);
}

/// Unlike a lock of the process, it ends only when this descriptor is closed.
bool lock_descriptor(int descriptor, short type) {
  struct flock whole{};
  whole.l_type = type;
  whole.l_whence = SEEK_SET;
  return ::fcntl(descriptor, F_OFD_SETLK, &whole) == 0;
}

/// Returns an errno; EAGAIN if the lock is held. NFS has only the second way, and some FUSE and SMB
/// mounts only the third.
int rename_if_absent_now(const char* from, const char* to, int lock) {
  const auto lock_error = [] { return errno == EACCES ? EAGAIN : errno; };
  const auto is_final = [] { return errno == EEXIST || errno == ENOENT; };
  if (!lock_descriptor(lock, F_RDLCK)) return lock_error();
  if (::renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0) return 0;
  if (is_final()) return errno;
  if (::linkat(AT_FDCWD, from, AT_FDCWD, to, 0) == 0)
    return ::unlink(from) == 0 || errno == ENOENT ? 0 : errno;
  if (is_final()) return errno;
  if (!lock_descriptor(lock, F_WRLCK)) return lock_error();
  struct stat status{};
  if (::lstat(to, &status) == 0) return EEXIST;
  if (errno != ENOENT) return errno;
  return ::rename(from, to) == 0 ? 0 : errno;
}

bool is_directory(const std::string& parent, const dirent& entry) {
  if (entry.d_type != DT_UNKNOWN && entry.d_type != DT_LNK) return entry.d_type == DT_DIR;
  struct stat status{};
  const std::string path = parent + "/" + entry.d_name;
  return ::stat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode);
}

/// Until then no operation is given up: amid a change that would take a log directory offline.
std::atomic<bool> stopping = false;

/// Since when no operation has found a descriptor while the process stops; the epoch: the last one
/// did. Of all shards: were each operation to wait on its own, a node could take hours to stop.
std::atomic<std::chrono::steady_clock::time_point> no_descriptor_since;

/// False: the process is to end, and there has been none for too long.
bool worth_waiting(const std::string& path, Duration patience) {
  using Clock = std::chrono::steady_clock;
  static std::atomic<Clock::time_point> next_report;
  const Clock::time_point now = Clock::now();
  if (now >= next_report.load()) {
    next_report = now + std::chrono::seconds(10);
    logging::warn("waiting for a file descriptor: path={}; raise the open file limit (ulimit -n)",
                  path);
  }
  if (!stopping) return true;
  Clock::time_point since;
  if (no_descriptor_since.compare_exchange_strong(since, now)) since = now;
  return now - since < patience;
}

/// Awaits `attempt`, whose result is an errno, until it does not fail for want of a descriptor: no
/// fault of the disk. Others get a moment to close theirs, also before it is given up, or whoever
/// tries again would keep them from it.
template <class Attempt>
Task<int> with_descriptor(Clock& clock, Duration patience, const std::string& path,
                          Attempt attempt) {
  for (;;) {
    const int error = co_await attempt();
    if (error != EMFILE && error != ENFILE) {
      no_descriptor_since = std::chrono::steady_clock::time_point();
      co_return error;
    }
    const bool again = worth_waiting(path, patience);
    Waiter waiter;
    const Timer pause(clock, waiter, clock.now() + std::chrono::milliseconds(10));
    co_await waiter.suspend(Cancellation::ignored);
    if (!again) co_return error;
  }
}

int sync_directory_now(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return errno;
  const int error = ::fsync(descriptor) == 0 ? 0 : errno;
  ::close(descriptor);
  return error;
}

int list_now(const std::string& directory, std::vector<DirectoryEntry>& entries) {
  DIR* const stream = ::opendir(directory.c_str());
  if (stream == nullptr) return errno;
  entries.clear();
  errno = 0;
  while (const dirent* entry = ::readdir(stream)) {
    const std::string_view name = entry->d_name;
    if (name == "." || name == "..") continue;
    entries.push_back({std::string(name), is_directory(directory, *entry)});
    errno = 0;
  }
  const int error = errno;
  ::closedir(stream);
  return error;
}

Task<> remove_large_files(Context& context, Pool::State& pool, const std::string& path) {
  auto find = [&path] { return large_files_below(path); };
  const auto files = co_await run_on_pool(context, pool, JobKind::prompt, find);
  for (const std::string& file : files) {
    if (co_await cancelled()) co_return;
    auto remove = [&file, &pool] {
      remove_in_pieces(file, pool);
      return 0;
    };
    co_await run_on_pool(context, pool, JobKind::release, remove);
  }
}

}  // namespace

void note_stop() { stopping = true; }

Disk::Disk(Context& context, Pool& pool, Duration patience)
    : context_(context),
      clock_(clock_of(context)),
      pool_(pool),
      patience_(patience),
      placement_(std::make_shared<const Placement>(Placement{context, pool.state()})) {}
Disk::~Disk() = default;

std::unique_ptr<runtime::Disk> Disk::isolate(const Isolation& isolation) {
  auto disk = std::make_unique<Disk>(context_, pool_, patience_);
  disk->placement_ = std::make_shared<const Placement>(
      Placement{context_, pool_.state().sibling(isolation.pool), isolation.needs_pool});
  return disk;
}

Task<Result<std::unique_ptr<File>>> Disk::open(std::string path, OpenMode mode) {
  int descriptor = -1;
  auto call = [&] {
    const mode_t rights = mode == OpenMode::create_private ? 0600 : 0644;
    const int flags = flags_of(mode) | O_CLOEXEC;
    // Without O_NOATIME, the first read after an append changes the inode. Only the owner may use
    // it.
    descriptor = ::open(path.c_str(), flags | O_NOATIME, rights);
    if (descriptor < 0 && errno == EPERM) descriptor = ::open(path.c_str(), flags, rights);
    return descriptor < 0 ? errno : 0;
  };
  const auto attempt = [&] { return run_promptly(*placement_, call); };
  const int error = co_await with_descriptor(clock_, patience_, path, attempt);
  if (error != 0) co_return disk_fault("open", path, error);
  co_return std::make_unique<SystemFile>(placement_, std::move(path), descriptor);
}

Task<Result<std::vector<DirectoryEntry>>> Disk::list(std::string directory) {
  std::vector<DirectoryEntry> entries;
  auto call = [&] { return list_now(directory, entries); };
  const auto attempt = [&] { return run_promptly(*placement_, call); };
  const int error = co_await with_descriptor(clock_, patience_, directory, attempt);
  if (error != 0) co_return disk_fault("list", directory, error);
  std::ranges::sort(entries);
  co_return entries;
}

Task<Result<>> Disk::rename(std::string from, std::string to) {
  auto call = [&] {
    const int replaced = ::open(to.c_str(), O_PATH | O_CLOEXEC);
    const int error = ::rename(from.c_str(), to.c_str()) == 0 ? 0 : errno;
    if (replaced >= 0) close_descriptor(replaced, placement_->pool);
    return error;
  };
  const int error = co_await run_promptly(*placement_, call);
  if (error != 0) co_return disk_fault("rename", from, error);
  co_return Result<>{};
}

Task<Result<>> Disk::rename_if_absent(std::string from, std::string to, std::string lock_path) {
  auto call = [&] {
    const int lock = ::open(lock_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (lock < 0) return errno;
    const int error = rename_if_absent_now(from.c_str(), to.c_str(), lock);
    ::close(lock);
    return error;
  };
  const auto attempt = [&] { return run_promptly(*placement_, call); };
  const int error = co_await with_descriptor(clock_, patience_, lock_path, attempt);
  if (error == EAGAIN) co_return fail(ErrorCode::kafka_storage_error, Cause::locked);
  if (error != 0) co_return disk_fault("rename", from, error);
  co_return Result<>{};
}

Task<Result<>> Disk::remove(std::string path) {
  // Freeing the blocks of a large file takes milliseconds.
  auto unlink = [&path] { return ::remove(path.c_str()) == 0 ? 0 : errno; };
  const int error = co_await run_on_pool(context_, placement_->pool, JobKind::prompt, unlink);
  if (error != 0) co_return disk_fault("remove", path, error);
  co_return Result<>{};
}

Task<Result<>> Disk::remove_all(std::string path) {
  if (placement_->pool.has_flushed_recently()) {
    co_await remove_large_files(context_, placement_->pool, path);
  }
  auto remove = [&path] {
    std::error_code error;
    do {  // an entry is missing if another task has removed it since it was listed
      std::filesystem::remove_all(path, error);
    } while (error.value() == ENOENT && ::access(path.c_str(), F_OK) == 0);
    return error.value() == ENOENT ? 0 : error.value();
  };
  const auto attempt = [&] {
    return run_on_pool(context_, placement_->pool, JobKind::prompt, remove);
  };
  const int error = co_await with_descriptor(clock_, patience_, path, attempt);
  if (error != 0) co_return disk_fault("remove_all", path, error);
  co_return Result<>{};
}

Task<Result<>> Disk::create_directory(std::string path) {
  auto call = [&path]() -> Result<> {
    std::error_code error;
    std::filesystem::create_directories(path, error);
    if (error) return refusal("mkdir", path, error.value());
    return {};
  };
  co_return co_await run_promptly(*placement_, call);
}

Task<Result<>> Disk::sync_directory(std::string path) {
  auto sync = [&path] { return sync_directory_now(path); };
  const auto attempt = [&] {
    return run_on_pool(context_, placement_->pool, JobKind::flush, sync);
  };
  const int error = co_await with_descriptor(clock_, patience_, path, attempt);
  if (error != 0) co_return disk_fault("fsync", path, error);
  co_return Result<>{};
}

Task<Result<FileStatus>> Disk::stat(std::string path) {
  struct stat status{};
  auto call = [&] { return ::stat(path.c_str(), &status) == 0 ? 0 : errno; };
  const int error = co_await run_promptly(*placement_, call);
  if (error == ENOENT || error == ENOTDIR) co_return FileStatus{};
  if (error != 0) co_return disk_fault("stat", path, error);
  const std::int64_t modified_ms =
      static_cast<std::int64_t>(status.st_mtim.tv_sec) * 1000 + status.st_mtim.tv_nsec / 1'000'000;
  co_return FileStatus{.exists = true,
                       .is_directory = S_ISDIR(status.st_mode),
                       .size = static_cast<std::uint64_t>(status.st_size),
                       .modified = from_timestamp(modified_ms)};
}

Task<Result<>> Disk::set_modified(std::string path, WallTime time) {
  const std::int64_t ms = to_timestamp(time);
  timespec times[2] = {};
  times[0].tv_nsec = UTIME_OMIT;
  times[1].tv_sec = ms / 1000;
  times[1].tv_nsec = (ms % 1000) * 1'000'000;
  auto call = [&] { return ::utimensat(AT_FDCWD, path.c_str(), times, 0) == 0 ? 0 : errno; };
  const int error = co_await run_promptly(*placement_, call);
  if (error != 0) co_return disk_fault("utimensat", path, error);
  co_return Result<>{};
}

Task<Result<std::unique_ptr<DirectoryLock>>> Disk::lock(std::string path) {
  auto call = [&] { return take_lock(context_, placement_->pool, path); };
  co_return co_await run_promptly(*placement_, call);
}

Task<Result<Space>> Disk::free_space(std::string path) {
  struct statvfs status{};
  std::uint64_t volume = 0;
  auto call = [&] {
    volume = volume_of(path);
    return ::statvfs(path.c_str(), &status) == 0 ? 0 : errno;
  };
  const int error = co_await run_promptly(*placement_, call);
  if (error != 0) co_return disk_fault("statvfs", path, error);
  // A tmpfs without a limit and many a FUSE file system know no sizes, and say 0.
  if (status.f_blocks == 0) co_return Space{.free = unknown_space, .total = unknown_space};
  co_return Space{.free = status.f_bavail * status.f_frsize,
                  .total = status.f_blocks * status.f_frsize,
                  .free_inodes = status.f_files == 0 ? unknown_space : status.f_favail,
                  .volume = volume};
}

Task<> Disk::compute_for(Work work, std::function<void()> function) {
  auto call = [&function] {
    function();
    return 0;
  };
  co_await run_on_pool(context_, placement_->pool, work, call);
}

}  // namespace cairn::runtime::asio
