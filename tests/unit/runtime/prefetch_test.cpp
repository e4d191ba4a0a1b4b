// SPDX-License-Identifier: Apache-2.0
// Disk::prefetch() is a hint: whatever is at its paths, it returns and leaves no descriptor open.
#include <filesystem>
#include <fstream>

#include <sys/stat.h>

#include "backends.hpp"

namespace cairn::runtime::prefetch_test {
namespace {

bool wants_all(std::string_view) { return true; }

Task<> prefetch_each_kind_of_path(testing::Seams& seams) {
  const std::string folder = seams.directory + "/folder";
  std::filesystem::create_directory(folder);
  std::ofstream(folder + "/file") << "content";
  std::filesystem::create_directory_symlink(seams.directory, folder + "/link");
  EXPECT_EQ(::mkfifo((folder + "/pipe").c_str(), 0600), 0);  // a plain open would block
  std::vector<std::string> paths(1, folder);
  for (const char* name : {"/file", "/link", "/pipe", "/missing"}) paths.push_back(folder + name);

  const double before = asio::process_usage().open_files;
  co_await seams.disk.prefetch(paths, nullptr);
  EXPECT_EQ(asio::process_usage().open_files, before);
  co_await seams.disk.prefetch(paths, wants_all);
  EXPECT_EQ(asio::process_usage().open_files, before);
}

}  // namespace

TEST(Prefetch, accepts_each_kind_of_path_with_and_without_a_filter) {
  testing::RealBackend::run(prefetch_each_kind_of_path);
}

}  // namespace cairn::runtime::prefetch_test
