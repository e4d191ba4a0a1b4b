// SPDX-License-Identifier: Apache-2.0
// Regions of real files, sent over a real socket.
#include <fcntl.h>
#include <unistd.h>

#include "backends.hpp"

namespace cairn::runtime::sendfile_test {

constexpr std::size_t file_size = std::size_t{24} << 20;  // more than socket buffers take

struct Scene {
  Task<> set_up(testing::Seams& s) {
    for (std::size_t i = 0; i < content.size(); ++i) content[i] = std::byte(i % 251);
    path = s.directory + "/file";
    EXPECT_TRUE(co_await write_file(s.disk, path, content, Durability::synced));
    file = *co_await s.disk.open(path, OpenMode::write);
    const auto listener = co_await s.network.listen({"127.0.0.1", 0});
    client = *co_await s.network.connect((*listener)->local());
    server = *co_await (*listener)->accept();
  }

  Task<> send(std::shared_ptr<const FileRegion> region) {
    const BytesView before[] = {as_bytes("head")};
    sent = (co_await server->write_cached(before, *region)).value();
    server->close();
  }

  Task<> receive() {
    Bytes buffer(1 << 16);
    while (const std::size_t got = (co_await client->read_some(buffer)).value()) {
      append(received, BytesView(buffer).first(got));
    }
  }

  Task<> transfer(testing::Seams& s, std::shared_ptr<const FileRegion> region) {
    std::vector<Task<>> both;
    both.push_back(send(std::move(region)));
    both.push_back(receive());
    co_await do_all(s.shard.context(), std::move(both));
    EXPECT_EQ(as_text(BytesView(received).first(4)), "head");
  }

  Bytes content = Bytes(file_size);
  Bytes received;
  std::string path;
  std::unique_ptr<File> file;
  std::unique_ptr<Stream> client, server;
  std::size_t sent = 0;
};

Task<> send_after_removal(testing::Seams& s) {
  Scene scene;
  co_await scene.set_up(s);
  auto region = scene.file->region(77, file_size - 100);
  scene.file.reset();
  EXPECT_TRUE(co_await s.disk.remove(scene.path));
  co_await scene.transfer(s, std::move(region));
  EXPECT_GT(scene.sent, 0U);
  EXPECT_TRUE(std::ranges::equal(BytesView(scene.received).subspan(4),
                                 BytesView(scene.content).subspan(77, scene.sent)));
}
TEST(Sendfile, a_region_outlives_its_file) { testing::RealBackend::run(send_after_removal); }

Task<> send_after_eviction(testing::Seams& s) {
  Scene scene;
  co_await scene.set_up(s);
  const auto region = scene.file->region(0, file_size);
  const int descriptor = ::open(scene.path.c_str(), O_RDONLY | O_CLOEXEC);
  ::posix_fadvise(descriptor, file_size / 2, 0, POSIX_FADV_DONTNEED);
  ::close(descriptor);
  if (scene.file->is_cached(0, file_size)) co_return;  // the file system is in memory
  co_await scene.transfer(s, region);
  EXPECT_LE(scene.sent, file_size / 2);
  EXPECT_EQ(scene.received.size(), 4 + scene.sent);
  EXPECT_FALSE(scene.file->is_cached(file_size - 1, 1)) << "the shard has read from the disk";
  EXPECT_TRUE(co_await region->read(s.shard.context()) == scene.content);
}
TEST(Sendfile, stops_before_bytes_that_left_the_page_cache) {
  testing::RealBackend::run(send_after_eviction);
}

Task<> hold_many_files(testing::Seams& s) {
  std::vector<std::shared_ptr<const FileRegion>> held;
  std::unique_ptr<File> file;
  do {
    file = *co_await s.disk.open(fmt::format("{}/{}", s.directory, held.size()), OpenMode::create);
    held.push_back(file->region(0, 0));
  } while (held.back() != nullptr && held.size() < 1'000);
  EXPECT_LE(held.size(), 129U);
  held.clear();
  EXPECT_NE(file->region(0, 0), nullptr);
}
TEST(Sendfile, regions_hold_a_bounded_number_of_descriptors) {
  testing::RealBackend::run(hold_many_files);
}

}  // namespace cairn::runtime::sendfile_test
