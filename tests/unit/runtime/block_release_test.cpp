// SPDX-License-Identifier: Apache-2.0
// Large removed files are shortened in pieces while the disk flushes, but never under a reader.
#include <array>
#include <fstream>

#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backends.hpp"
#include "src/runtime/asio/file_system.hpp"

namespace cairn::runtime {
namespace block_release_test {

constexpr off_t large = (off_t{9} << 20) + 100;

/// With O_PATH it shows a removed file's size without counting as a reader.
class Opened {
 public:
  Opened(const std::string& path, int flags) : number(::open(path.c_str(), flags | O_CLOEXEC)) {}
  ~Opened() { ::close(number); }
  Opened(const Opened&) = delete;
  Opened& operator=(const Opened&) = delete;

  off_t size() const {
    struct stat status{};
    return ::fstat(number, &status) == 0 ? status.st_size : -1;
  }

  const int number;
};

std::string write_large(const std::string& path) {
  std::filesystem::create_directories(parent_directory(path));
  std::ofstream(path) << std::string(large, 'x');
  return path;
}

Task<> remove_after_flush(testing::Seams& s, std::string path) {
  EXPECT_TRUE(co_await s.disk.sync_directory(s.directory));
  EXPECT_TRUE(co_await s.disk.remove_all(path));
  EXPECT_FALSE(std::filesystem::exists(path));
}

class BlockRelease : public ::testing::Test {
 protected:
  void SetUp() override {
    const std::filesystem::space_info space = std::filesystem::space("/tmp");
    if (!asio::is_common_local_file_system(Opened("/tmp", O_RDONLY).number) ||
        space.available < space.capacity / 9 || ::sysconf(_SC_PAGESIZE) != 4096) {
      GTEST_SKIP() << "files in /tmp are not freed in pieces on this machine";
    }
  }
};

Task<> remove_unused(testing::Seams& s) {
  const Opened when_idle(write_large(s.directory + "/idle"), O_PATH);
  EXPECT_TRUE(co_await s.disk.remove_all(s.directory + "/idle"));
  EXPECT_EQ(when_idle.size(), large);

  const Opened alone(write_large(s.directory + "/alone"), O_PATH);
  co_await remove_after_flush(s, s.directory + "/alone");
  EXPECT_LT(alone.size(), large);

  const Opened in_folder(write_large(s.directory + "/folder/segment"), O_PATH);
  co_await remove_after_flush(s, s.directory + "/folder");
  EXPECT_LT(in_folder.size(), large);
}
TEST_F(BlockRelease, shortens_removed_files_only_while_the_disk_flushes) {
  testing::RealBackend::run(remove_unused);
}

Task<> remove_used(testing::Seams& s) {
  const std::string folder = s.directory + "/folder";
  const Opened reader(write_large(folder + "/read"), O_RDONLY);
  std::filesystem::create_hard_link(write_large(folder + "/linked"), s.directory + "/backup");
  std::filesystem::create_symlink(write_large(s.directory + "/other/file"), folder + "/to-file");
  std::filesystem::create_directory_symlink(s.directory + "/other", folder + "/to-folder");
  co_await remove_after_flush(s, folder);
  EXPECT_EQ(reader.size(), large);
  EXPECT_EQ(Opened(s.directory + "/backup", O_PATH).size(), large);
  EXPECT_EQ(Opened(s.directory + "/other/file", O_PATH).size(), large);
}
TEST_F(BlockRelease, keeps_the_content_for_readers_and_links) {
  testing::RealBackend::run(remove_used);
}

Task<> close_last(testing::Seams& s) {
  const std::string path = write_large(s.directory + "/segment");
  const Opened watcher(path, O_PATH);
  auto file = co_await s.disk.open(path, OpenMode::read);
  auto region = (*file)->region(large - 3, 3);
  co_await remove_after_flush(s, path);
  file->reset();
  co_await s.shard.clock().sleep_for(std::chrono::milliseconds(50));
  EXPECT_EQ(as_text((co_await region->read(s.shard.context())).value_or(Bytes())), "xxx");

  EXPECT_TRUE(co_await s.disk.sync_directory(s.directory));
  region.reset();
  for (int i = 0; i < 1'000 && watcher.size() == large; ++i) {
    co_await s.shard.clock().sleep_for(std::chrono::milliseconds(10));
  }
  EXPECT_LT(watcher.size(), large);
}
TEST_F(BlockRelease, shortens_a_removed_file_when_its_last_reader_closes_it) {
  testing::RealBackend::run(close_last);
}

Task<> remove_while_queued(testing::Seams& s) {
  const std::string path = write_large(s.directory + "/segment");
  constexpr off_t step = off_t{1} << 20;
  constexpr std::size_t sample = 1'000;
  std::array<int, 2> ends{};
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
  std::string sent;
  for (off_t at = 0; at + step < large; at += step) {
    off_t from = at;
    EXPECT_EQ(::sendfile(ends[0], Opened(path, O_RDONLY).number, &from, sample), ssize_t{sample});
    sent.append(sample, 'x');
  }
  co_await remove_after_flush(s, path);
  std::string received(sent.size(), '-');
  ::close(ends[0]);
  EXPECT_EQ(::recv(ends[1], received.data(), received.size(), MSG_WAITALL), std::ssize(sent));
  EXPECT_TRUE(received == sent);
  ::close(ends[1]);
}
TEST_F(BlockRelease, does_not_change_bytes_that_are_queued_on_a_socket) {
  testing::RealBackend::run(remove_while_queued);
}

}  // namespace block_release_test
}  // namespace cairn::runtime
