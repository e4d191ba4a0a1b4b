// SPDX-License-Identifier: Apache-2.0
#include "file.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <optional>

#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include "block_release.hpp"

namespace cairn::runtime::asio {
namespace {

// The pieces of read_once(): others have their turn in between.
constexpr std::size_t first_look = std::size_t{64} << 10;  // into the cache
constexpr std::size_t largest_piece = std::size_t{512} << 10;
constexpr std::size_t between_flushes = std::size_t{64} << 10;

/// One gathered write a turn of the loop, continued where the system stopped.
int write_fully(int descriptor, std::uint64_t offset, std::span<const BytesView> parts,
                int flags = 0) {
  std::array<iovec, IOV_MAX> batch;
  std::size_t next = 0;  // the first part not written whole
  std::size_t skip = 0;  // bytes of it that are written
  while (next < parts.size()) {
    const std::size_t count = std::min(parts.size() - next, batch.size());
    for (std::size_t i = 0; i < count; ++i) {
      const BytesView part = parts[next + i].subspan(i == 0 ? skip : 0);
      batch[i] = {const_cast<std::byte*>(part.data()), part.size()};
    }
    ssize_t n = ::pwritev2(descriptor, batch.data(), static_cast<int>(count),
                           static_cast<off_t>(offset), flags);
    if (n < 0) {
      if (errno == EINTR) continue;
      return errno;
    }
    offset += static_cast<std::uint64_t>(n);
    auto left = static_cast<std::size_t>(n);
    while (next < parts.size() && left >= parts[next].size() - skip) {
      left -= parts[next].size() - skip;
      skip = 0;
      ++next;
    }
    skip += left;
  }
  return 0;
}

void close_on_pool(int descriptor, Pool::State& pool) {
  run_detached(pool, JobKind::prompt, [descriptor, &pool] {
    if (is_large_and_removed(descriptor) && pool.has_flushed_recently()) {
      run_detached(pool, JobKind::release,
                   [descriptor, &pool] { close_in_pieces(descriptor, pool); });
    } else {
      ::close(descriptor);
    }
  });
}

/// XFS also reports no free inodes when it has no free blocks to make them of.
bool lacks_only_inodes(std::string path) {
  constexpr std::uint64_t some_bytes = std::uint64_t{1} << 20;
  struct statvfs status{};
  while (::statvfs(path.c_str(), &status) != 0) {  // the path is that of a file to be created
    std::string parent = parent_directory(path);
    if (parent == path) return false;
    path = std::move(parent);
  }
  return status.f_files > 0 && status.f_favail == 0 &&
         status.f_bavail * status.f_frsize >= some_bytes;
}

}  // namespace

Done read_fully(int descriptor, std::uint64_t offset, MutableBytes into, int flags) {
  Done done;
  while (done.bytes < into.size()) {
    const iovec part{into.data() + done.bytes, into.size() - done.bytes};
    const ssize_t n =
        ::preadv2(descriptor, &part, 1, static_cast<off_t>(offset + done.bytes), flags);
    if (n == 0) break;
    if (n > 0) {
      done.bytes += static_cast<std::size_t>(n);
    } else if (errno != EINTR) {
      done.error = errno;
      break;
    }
  }
  return done;
}

std::unexpected<Error> disk_fault(const char* operation, const std::string& path, int error) {
  if (error == ENOENT || error == ENOTDIR) {
    return fail(ErrorCode::kafka_storage_error, Cause::not_found);
  }
  if (error == EEXIST) return fail(ErrorCode::kafka_storage_error, Cause::exists);
  if (error == EMFILE || error == ENFILE) {
    return fail(ErrorCode::kafka_storage_error, Cause::no_descriptor);
  }
  // Each retry of a client fails here, so the disk monitor logs it once instead.
  if (error == ENOSPC && lacks_only_inodes(path)) {
    return std::unexpected(
        Error{ErrorCode::kafka_storage_error, no_inodes_reason, Cause::no_space});
  }
  logging::error("disk operation={} path={} errno={} ({})", operation, path, error,
                 std::strerror(error));
  if (error == ENOSPC || error == EDQUOT) {
    return fail(ErrorCode::kafka_storage_error, Cause::no_space);
  }
  if (error == EACCES || error == EPERM || error == EROFS) {
    return fail(ErrorCode::kafka_storage_error, "permission denied");
  }
  return fail(ErrorCode::kafka_storage_error, "disk I/O error; see the node's log for details");
}

void close_descriptor(int descriptor, Pool::State& pool) {
  struct stat status{};
  if (::fstat(descriptor, &status) != 0 || status.st_nlink > 0) {
    ::close(descriptor);
  } else {
    close_on_pool(descriptor, pool);
  }
}

SystemFile::SystemFile(std::shared_ptr<const Placement> placement, std::string path, int descriptor)
    : placement_(std::move(placement)),
      context_(placement_->context),
      pool_(placement_->pool),
      path_(std::move(path)),
      descriptor_(descriptor) {}

SystemFile::~SystemFile() {
  if (placement_->allows_inline()) {
    close_descriptor(descriptor_, pool_);
  } else {
    close_on_pool(descriptor_, pool_);
  }
}

/// On the pool.
FileSystem SystemFile::file_system() {
  if (file_system_ == FileSystem::unidentified) file_system_ = file_system_of(descriptor_);
  return file_system_;
}

/// What can be read on the shard; EAGAIN: the pool must read the rest.
Done SystemFile::read_without_waiting(std::uint64_t offset, MutableBytes into) {
  if (has_nowait_) {
    const Done done = read_fully(descriptor_, offset, into, RWF_NOWAIT);
    if (done.error != EOPNOTSUPP) return done;
    has_nowait_ = false;
  }
  if (!placement_->allows_inline()) return {.error = EAGAIN};
  const FileSystem kind = file_system_;
  const bool in_memory =
      kind == FileSystem::memory || (kind == FileSystem::overlay && is_cached(offset, into.size()));
  return in_memory ? read_fully(descriptor_, offset, into, 0) : Done{.error = EAGAIN};
}

Result<> SystemFile::checked(const char* operation, int error) const {
  if (error != 0) return disk_fault(operation, path_, error);
  return {};
}

Task<Result<std::size_t>> SystemFile::read_at(std::uint64_t offset, MutableBytes into) {
  Done done = read_without_waiting(offset, into);
  if (done.error == EAGAIN) {
    const std::size_t cached = done.bytes;
    auto read_rest = [this, offset, into, cached, identify = !has_nowait_] {
      if (identify) file_system();
      return read_fully(descriptor_, offset + cached, into.subspan(cached), 0);
    };
    done = co_await run_on_pool(context_, pool_, JobKind::prompt, read_rest);
    done.bytes += cached;
  }
  if (done.error != 0) co_return disk_fault("read", path_, done.error);
  co_return done.bytes;
}

Task<Result<std::size_t>> SystemFile::read_once(std::uint64_t offset, MutableBytes into) {
  Done done{.error = EAGAIN};
  if (!behind_.goes_on(descriptor_, offset, into.size())) done = co_await read_cached(offset, into);
  if (done.error == EAGAIN) {
    const std::size_t cached = done.bytes;
    behind_.note_read(offset, into.size());
    auto read_rest = [&, past_cache = !behind_.several(), identify = !has_nowait_] {
      if (identify) file_system();
      return read_between_flushes(offset + cached, into.subspan(cached), past_cache);
    };
    done = co_await run_on_pool(context_, pool_, JobKind::bulk, read_rest);
    done.bytes += cached;
    if (done.bytes == into.size()) behind_.expect(offset + done.bytes);
  }
  if (done.error != 0) co_return disk_fault("read", path_, done.error);
  co_return done.bytes;
}

/// What the page cache has from `offset` on; EAGAIN: the disk has more.
Task<Done> SystemFile::read_cached(std::uint64_t offset, MutableBytes into) {
  Done done;
  std::size_t most = first_look;
  while (done.bytes < into.size()) {
    const MutableBytes part = into.subspan(done.bytes, std::min(into.size() - done.bytes, most));
    const Done piece = read_without_waiting(offset + done.bytes, part);
    done.bytes += piece.bytes;
    done.error = piece.error;
    if (piece.error != 0 || piece.bytes < part.size()) break;
    if (most == largest_piece && done.bytes < into.size()) co_await let_others();
    most = largest_piece;
  }
  co_return done;
}

/// On the pool: a flush that comes waits for one piece at most, not for the whole read.
Done SystemFile::read_between_flushes(std::uint64_t offset, MutableBytes into, bool past_cache) {
  const std::size_t most = pool_.flushes_often() ? between_flushes : largest_piece;
  std::optional<DirectFile> direct;
  if (past_cache) direct.emplace(descriptor_, most);
  Done done;
  while (done.bytes < into.size()) {
    if (done.bytes > 0) pool_.let_flushes_pass();
    const std::uint64_t at = offset + done.bytes;
    const MutableBytes part =
        into.subspan(done.bytes, std::min(into.size() - done.bytes, most - at % page));
    const std::size_t past = direct ? direct->read(at, part) : 0;
    const Done rest = read_fully(descriptor_, at + past, part.subspan(past), 0);
    done.bytes += past + rest.bytes;
    done.error = rest.error;
    if (past + rest.bytes < part.size()) break;
  }
  return done;
}

Task<Result<>> SystemFile::write_at(std::uint64_t offset, std::span<const BytesView> parts) {
  auto write = [this, offset, parts] { return write_fully(descriptor_, offset, parts); };
  // The kernel makes a write to pages under write-back wait: not on the shard.
  const int error =
      writes_inline() ? write() : co_await run_on_pool(context_, pool_, JobKind::prompt, write);
  co_return checked("write", error);
}

int SystemFile::flush() { return ::fdatasync(descriptor_) == 0 ? 0 : drop_unwritten(errno); }

/// Linux marks the pages that it failed to write as clean.
int SystemFile::drop_unwritten(int error) {
  ::posix_fadvise(descriptor_, 0, 0, POSIX_FADV_DONTNEED);
  return error;
}

Task<Result<>> SystemFile::sync() {
  auto call = [this] { return flush(); };
  ++flushing_;
  const int error = co_await run_on_pool(context_, pool_, JobKind::flush, call);
  --flushing_;
  co_return checked("fdatasync", error);
}

Task<Result<>> SystemFile::sync_behind() {
  auto call = [this] {
    const int error = flush();
    if (error == 0) ::posix_fadvise(descriptor_, 0, 0, POSIX_FADV_DONTNEED);
    return error;
  };
  ++flushing_;
  const int error = co_await run_on_pool(context_, pool_, JobKind::bulk, call);
  --flushing_;
  co_return checked("fdatasync", error);
}

Task<Result<>> SystemFile::write_back(std::uint64_t offset, std::uint64_t size) {
  auto call = [this, offset, size] {
    constexpr unsigned flags =
        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    const auto from = static_cast<off_t>(offset);
    if (::sync_file_range(descriptor_, from, static_cast<off_t>(size), flags) == 0) return 0;
    // A sandbox may lack or forbid the call. The sync then writes everything.
    return errno == ENOSYS || errno == EPERM || errno == EOPNOTSUPP ? 0 : drop_unwritten(errno);
  };
  const int error = co_await run_on_pool(context_, pool_, JobKind::flush, call);
  co_return checked("sync_file_range", error);
}

/// On the pool. A file system may refuse O_DIRECT when it is set, or at the first write.
int SystemFile::write_through(std::uint64_t offset, BytesView bytes) {
  if (direct_ == Direct::untried) {
    writes_may_overlap_ = prepare_for_overlapping_writes(descriptor_);
    direct_ = ::fcntl(descriptor_, F_SETFL, O_DIRECT) == 0 ? Direct::on : Direct::off;
  }
  static std::mutex one_at_a_time;
  std::unique_lock turn(one_at_a_time, std::defer_lock);
  if (!writes_may_overlap_) turn.lock();
  if (direct_ == Direct::on) {
    const int error = write_fully(descriptor_, offset, {&bytes, 1}, RWF_DSYNC);
    if (error == 0 && file_system() == FileSystem::other) return flush();
    if (error != EINVAL && error != EOPNOTSUPP) return error;
    ::fcntl(descriptor_, F_SETFL, 0);
    direct_ = Direct::off;
  }
  const int error = write_fully(descriptor_, offset, {&bytes, 1});
  return error != 0 ? error : flush();
}

Task<Result<>> SystemFile::write_durably(std::uint64_t offset, BytesView bytes) {
  auto call = [this, offset, bytes] { return write_through(offset, bytes); };
  co_return checked("write", co_await run_on_pool(context_, pool_, JobKind::commit, call));
}

Task<Result<>> SystemFile::truncate(std::uint64_t size) {
  auto call = [this, size] {
    struct stat now{};
    if (::fstat(descriptor_, &now) == 0 && static_cast<std::uint64_t>(now.st_size) == size &&
        static_cast<std::uint64_t>(now.st_blocks) * 512 < size + page) {
      return 0;  // nothing to cut or to free, and the file system would journal it
    }
    return ::ftruncate(descriptor_, static_cast<off_t>(size)) == 0 ? 0 : errno;
  };
  co_return checked("truncate", co_await run_promptly(*placement_, call));
}

Task<Result<std::uint64_t>> SystemFile::size() {
  struct stat status{};
  auto call = [&] { return ::fstat(descriptor_, &status) == 0 ? 0 : errno; };
  const int error = co_await run_promptly(*placement_, call);
  if (error != 0) co_return disk_fault("fstat", path_, error);
  co_return static_cast<std::uint64_t>(status.st_size);
}

Task<Result<>> SystemFile::allocate(std::uint64_t from, std::uint64_t length) {
  auto reserve = [this, from, length] {
    int failed = 0;
    do {  // tmpfs gives up for any signal before Linux 6.10
      failed = ::fallocate(descriptor_, FALLOC_FL_KEEP_SIZE, static_cast<off_t>(from),
                           static_cast<off_t>(length));
    } while (failed != 0 && errno == EINTR);
    return failed == 0 || errno == EOPNOTSUPP ? 0 : errno;
  };
  const int error =
      writes_inline() ? reserve() : co_await run_on_pool(context_, pool_, JobKind::prompt, reserve);
  co_return checked("fallocate", error);
}

bool SystemFile::is_cached(std::uint64_t offset, std::size_t size) {
  return is_in_page_cache(descriptor_, offset, size);
}

WallTime SystemFile::modified() {
  struct stat status{};
  if (::fstat(descriptor_, &status) != 0) return {};
  const auto since_epoch = std::chrono::seconds(status.st_mtim.tv_sec) +
                           std::chrono::nanoseconds(status.st_mtim.tv_nsec);
  return WallTime(std::chrono::duration_cast<WallTime::duration>(since_epoch));
}

std::shared_ptr<const FileRegion> SystemFile::region(std::uint64_t offset, std::size_t size) {
  std::shared_ptr<RegionDescriptor> shared = of_regions_.lock();
  if (!shared) of_regions_ = shared = RegionDescriptor::duplicate(descriptor_, pool_, path_);
  return shared ? std::make_shared<SystemRegion>(std::move(shared), offset, size) : nullptr;
}

}  // namespace cairn::runtime::asio
