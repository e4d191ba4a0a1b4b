// SPDX-License-Identifier: Apache-2.0
#include "block_release.hpp"

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <optional>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "file_system.hpp"

namespace cairn::runtime::asio {
namespace {

constexpr std::chrono::milliseconds longest_release_pause{20};

/// The size of a huge page, 2 MiB on most machines, which is the largest unit of the page cache. A
/// truncation inside such a unit would zero bytes that sendfile has queued on a socket.
off_t smallest_release() {
  const off_t page_bytes = ::sysconf(_SC_PAGESIZE);
  return page_bytes * (page_bytes / 8);
}

/// The kernel grants a write lease only on the one open description of a file.
bool is_only_descriptor(int descriptor) {
  // If the lease is broken before it is returned, the default signal would end the process.
  if (::fcntl(descriptor, F_SETSIG, SIGURG) != 0) return false;
  return ::fcntl(descriptor, F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(descriptor, F_SETLEASE, F_UNLCK) == 0;
}

/// Empty if less than a tenth is free: then space matters more than latency.
std::optional<fsblkcnt_t> spare_blocks(int descriptor) {
  struct statvfs status{};
  if (::fstatvfs(descriptor, &status) != 0 || status.f_bavail < status.f_blocks / 10) return {};
  return status.f_bavail;
}

/// The pieces grow while the free space does not, so that deletion keeps up with any write rate.
void shorten_in_pieces(int descriptor, Pool::State& pool) {
  struct stat status{};
  if (::fstat(descriptor, &status) != 0 || status.st_nlink > 0) return;
  if (!is_only_descriptor(descriptor)) return;
  const off_t unit = smallest_release();
  const std::optional<fsblkcnt_t> spare_at_first = spare_blocks(descriptor);
  if (!spare_at_first) return;
  for (off_t size = status.st_size, piece = unit; size > 0 && pool.has_flushed_recently();) {
    size = std::max<off_t>(0, (size + unit - 1) / unit * unit - piece);
    const auto began = std::chrono::steady_clock::now();
    if (::ftruncate(descriptor, size) != 0) return;
    const Duration taken = std::chrono::steady_clock::now() - began;
    std::this_thread::sleep_for(std::min<Duration>(taken, longest_release_pause));
    const std::optional<fsblkcnt_t> spare = spare_blocks(descriptor);
    if (!spare) return;
    piece = *spare > *spare_at_first ? std::max(unit, piece / 2) : 2 * piece;
  }
}

}  // namespace

bool is_large_and_removed(int descriptor) {
  struct stat status{};
  return ::fstat(descriptor, &status) == 0 && status.st_nlink == 0 &&
         status.st_size > smallest_release() && is_common_local_file_system(descriptor);
}

std::vector<std::string> large_files_below(const std::string& path) {
  std::vector<std::string> files;
  const auto add_if_large = [&files](const std::string& name) {
    struct stat status{};
    if (::lstat(name.c_str(), &status) != 0) return false;
    if (S_ISREG(status.st_mode) && status.st_size > smallest_release()) files.push_back(name);
    return S_ISDIR(status.st_mode);
  };
  const bool is_folder = add_if_large(path);
  if (!is_folder) return files;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(path, error), end; !error && at != end;
       at.increment(error)) {
    add_if_large(at->path().string());
  }
  return files;
}

/// The descriptor may be read-only, or share its open description with a duplicate that is in use.
void close_in_pieces(int descriptor, Pool::State& pool) {
  const std::string link = "/proc/self/fd/" + std::to_string(descriptor);
  const int own = ::open(link.c_str(), O_WRONLY | O_CLOEXEC);
  ::close(descriptor);
  if (own < 0) return;
  shorten_in_pieces(own, pool);
  ::close(own);
}

/// NFS and FUSE keep a name for a removed file that is open, so its directory could not be removed.
void remove_in_pieces(const std::string& path, Pool::State& pool) {
  const int descriptor = ::open(path.c_str(), O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
  if (descriptor < 0) return;
  if (is_common_local_file_system(descriptor) && ::unlink(path.c_str()) == 0) {
    shorten_in_pieces(descriptor, pool);
  }
  ::close(descriptor);
}

}  // namespace cairn::runtime::asio
