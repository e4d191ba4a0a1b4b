// SPDX-License-Identifier: Apache-2.0
// Disk::prefetch(): the pool reads directories and inodes, and has the kernel read the files.
#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cairn/runtime/task_group.hpp>

#include "pool.hpp"

namespace cairn::runtime::asio {
namespace {

constexpr off_t largest_file = off_t{64} << 10;
constexpr int most_files_of_directory = 16;

/// Returns the descriptor of a directory, and -1 for anything else.
int prefetch_file(int parent, const char* name) {
  const int descriptor = ::openat(parent, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (descriptor < 0) return -1;
  struct stat status{};
  if (::fstat(descriptor, &status) == 0 && S_ISDIR(status.st_mode)) return descriptor;
  if (status.st_size > 0 && status.st_size <= largest_file) {
    ::posix_fadvise(descriptor, 0, status.st_size, POSIX_FADV_WILLNEED);
  }
  ::close(descriptor);
  return -1;
}

void prefetch_path(const std::string& path, bool (*wanted)(std::string_view)) {
  const int descriptor = prefetch_file(AT_FDCWD, path.c_str());
  if (descriptor < 0) return;
  DIR* const directory = wanted != nullptr ? ::fdopendir(descriptor) : nullptr;
  if (directory == nullptr) {
    ::close(descriptor);
    return;
  }
  for (int files = 0; files < most_files_of_directory;) {
    const dirent* entry = ::readdir(directory);
    if (entry == nullptr) break;
    if (entry->d_type == DT_DIR || !wanted(entry->d_name)) continue;
    if (const int nested = prefetch_file(descriptor, entry->d_name); nested >= 0) ::close(nested);
    ++files;
  }
  ::closedir(directory);
}

}  // namespace

/// In two halves, because the pool has two threads for such reads.
Task<> Disk::prefetch(std::vector<std::string> paths, bool (*wanted)(std::string_view)) {
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): awaited below
  auto prefetch_part = [&](std::span<const std::string> part) -> Task<> {
    auto call = [&] {
      for (const std::string& path : part) prefetch_path(path, wanted);
      return 0;
    };
    co_await run_on_pool(context_, placement_->pool, JobKind::bulk, call);
  };
  std::vector<Task<>> halves;
  halves.push_back(prefetch_part(std::span(paths).first(paths.size() / 2)));
  halves.push_back(prefetch_part(std::span(paths).subspan(paths.size() / 2)));
  co_await do_all(context_, std::move(halves));
}

}  // namespace cairn::runtime::asio
