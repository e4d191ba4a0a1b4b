// SPDX-License-Identifier: Apache-2.0
#include <array>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cairn/runtime/watched_disk.hpp>

#include "backends.hpp"

namespace cairn::runtime {
namespace watched_disk_test {

using namespace std::chrono_literals;

template <class Backend>
class WatchedDisks : public ::testing::Test {};
TYPED_TEST_SUITE(WatchedDisks, testing::Backends, testing::BackendNames);

using Activities = std::vector<std::unique_ptr<DiskActivity>>;

/// The third lies inside the first, and the first's name begins the second's.
Task<Activities> three_directories(testing::Seams& s) {
  Activities all;
  for (const char* name : {"/a", "/ab", "/a/inner"}) {
    all.push_back(std::make_unique<DiskActivity>(s.directory + name, 2));
    EXPECT_TRUE(co_await s.disk.create_directory(all.back()->path()));
  }
  co_return all;
}

Task<> count_by_directory(testing::Seams& s) {
  const Activities all = co_await three_directories(s);
  WatchedDisk disk(s.disk, s.shard.clock(), all, 0, InlineOperations::never);
  EXPECT_TRUE(co_await write_file(disk, s.directory + "/a/f", Bytes(10), Durability::written));
  EXPECT_TRUE(co_await write_file(disk, s.directory + "/ab/f", Bytes(20), Durability::synced));
  EXPECT_TRUE(co_await replace_file(disk, s.directory + "/a/inner/f", Bytes(30)));
  EXPECT_TRUE(co_await replace_file(disk, s.directory + "/elsewhere", Bytes(40)));
  EXPECT_EQ(*co_await read_file(disk, s.directory + "/a/inner/f"), Bytes(30));
  for (std::size_t i = 0; i < all.size(); ++i) {
    const DiskActivity::Reading reading = all[i]->take_reading({});
    EXPECT_EQ(reading.written_bytes, 10 * (i + 1));
    EXPECT_EQ(reading.unflushed_bytes, i == 0 ? 10U : 0U);
    EXPECT_EQ(reading.flushes.count(), static_cast<std::int64_t>(i));
    EXPECT_FALSE(reading.oldest_pending);
    EXPECT_EQ(all[i]->take_reading({}).flushes.count(), 0);
  }
  const auto lock = *co_await disk.lock(s.directory + "/a/.lock");
  if (!lock->can_sync_all()) co_return;
  EXPECT_TRUE(co_await lock->sync_all());
  EXPECT_EQ(all[0]->take_reading({}).unflushed_bytes, 0U);
}
TYPED_TEST(WatchedDisks, count_writes_and_flushes_for_the_directory_of_the_path) {
  TypeParam::run(count_by_directory);
}

TEST(DiskActivity, forgets_the_bytes_that_sync_all_has_flushed) {
  DiskActivity activity("/data", 1);
  activity.slot(0).note_written(1000);
  activity.note_all_flushed(activity.written_bytes());
  EXPECT_EQ(activity.take_reading({}).unflushed_bytes, 0U);
  activity.slot(0).note_written(5000);
  activity.slot(0).note_flushed(4990);
  EXPECT_EQ(activity.take_reading({}).unflushed_bytes, 10U);
}

TEST(DiskActivity, forgets_the_bytes_that_the_kernel_has_written_back) {
  DiskActivity activity("/data", 1);
  activity.slot(0).note_written(1000);
  EXPECT_EQ(activity.take_reading(Instant(1s)).unflushed_bytes, 1000U);
  EXPECT_EQ(activity.take_reading(Instant(36s)).unflushed_bytes, 1000U);
  EXPECT_EQ(activity.take_reading(Instant(37s)).unflushed_bytes, 0U);
  activity.slot(0).note_written(5000);
  activity.slot(0).note_flushed(5000);
  EXPECT_EQ(activity.take_reading(Instant(38s)).unflushed_bytes, 0U);
  activity.slot(0).note_flushed(1000);
  EXPECT_EQ(activity.take_reading(Instant(39s)).unflushed_bytes, 0U);
}

Task<> open_pipe(Disk& disk, std::string path) {
  EXPECT_TRUE(co_await disk.open(std::move(path), OpenMode::read));
}

/// Opening a pipe without a writer blocks a thread in the kernel, as a hung device does.
Task<> hang_one_directory(testing::Seams& s) {
  const Activities all = co_await three_directories(s);
  WatchedDisk data(s.disk, s.shard.clock(), all, 0, InlineOperations::while_responsive);
  WatchedDisk control(s.disk, s.shard.clock(), all, 1, InlineOperations::never);
  const std::string pipe = s.directory + "/a/pipe";
  EXPECT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  const Instant before = s.shard.clock().now();
  TaskGroup group(s.shard.context());
  group.start(open_pipe(control, pipe));
  const Instant after = s.shard.clock().now();
  co_await s.shard.clock().sleep_for(all[0]->responsive_within());
  for (int i = 0; i < 20; ++i) group.start(open_pipe(data, pipe));  // more than a pool's threads
  const Instant oldest = all[0]->oldest_pending().value_or(Instant());
  EXPECT_TRUE(before <= oldest && oldest <= after);
  EXPECT_TRUE(co_await replace_file(control, s.directory + "/ab/f", Bytes(1)));
  EXPECT_TRUE(co_await data.remove(s.directory + "/ab/f"));
  co_await data.compute([] {});
  EXPECT_FALSE(all[1]->oldest_pending());
  EXPECT_EQ(group.size(), 21U);
  const int writer = ::open(pipe.c_str(), O_RDWR | O_CLOEXEC);
  co_await group.join();
  ::close(writer);
  EXPECT_FALSE(all[0]->oldest_pending());
}
TEST(WatchedDisk, a_hung_directory_blocks_neither_the_shard_nor_another_directory) {
  testing::RealBackend::run(hang_one_directory);
}

Task<> stat_of(Disk& disk, std::string path) { EXPECT_TRUE(co_await disk.stat(std::move(path))); }

Task<> run_inline(testing::Seams& s) {
  const Activities all = co_await three_directories(s);
  WatchedDisk data(s.disk, s.shard.clock(), all, 0, InlineOperations::while_responsive);
  // Another shard's flush is pending for no longer than is usual on this disk.
  all[0]->set_usual_flush_time(250ms);
  all[0]->slot(1).set_oldest_pending(s.shard.clock().now() - 100ms);
  TaskGroup group(s.shard.context());
  group.start(stat_of(data, s.directory + "/a"));
  EXPECT_EQ(group.size(), 0U);
  co_await group.join();
}
TEST(WatchedDisk, runs_fast_operations_inline_on_a_responsive_directory) {
  testing::RealBackend::run(run_inline);
}

Task<> run_out_of_space(world::Process& process, DiskActivity::Reading& after_allocation,
                        DiskActivity::Reading& after_write) {
  Activities all;
  all.push_back(std::make_unique<DiskActivity>("/data", 1));
  WatchedDisk disk(process.disk(), process.clock(), all, 0, InlineOperations::never);
  EXPECT_TRUE(co_await disk.create_directory("/data"));
  const auto file = *co_await disk.open("/data/f", OpenMode::create);
  EXPECT_FALSE(co_await file->allocate(0, 1 << 20));
  after_allocation = all[0]->take_reading({});
  EXPECT_FALSE(co_await write_file(disk, "/data/g", Bytes(1 << 20), Durability::written));
  after_write = all[0]->take_reading({});
}
TEST(WatchedDisk, a_write_that_lacks_space_is_recorded_but_an_allocation_is_not) {
  world::World world(1);
  world.machine("host").faults().space = 1000;
  world::Process& process = world.start("host");
  DiskActivity::Reading after_allocation, after_write;
  process.shard().tasks().spawn(run_out_of_space(process, after_allocation, after_write));
  world.run_for(1min);
  EXPECT_FALSE(after_allocation.ran_out_of_space);
  EXPECT_TRUE(after_write.ran_out_of_space);
}

Task<> read_into(File& file, MutableBytes into, std::size_t& read) {
  read = (co_await file.read_at(0, into)).value_or(0);
}

/// procfs stands in for FUSE: it rejects RWF_NOWAIT and is not known to be in memory.
Task<> read_without_nowait(testing::Seams& s) {
  const auto file = *co_await s.disk.open("/proc/self/stat", OpenMode::read);
  std::array<std::byte, 4> buffer{};
  for (int i = 0; i < 2; ++i) {  // before and after the file system is identified
    std::size_t read = 0;
    TaskGroup group(s.shard.context());
    group.start(read_into(*file, buffer, read));
    EXPECT_EQ(group.size(), 1U);
    co_await group.join();
    EXPECT_EQ(read, buffer.size());
  }
}
TEST(SystemFile, reads_on_the_pool_where_the_file_system_cannot_read_without_waiting) {
  testing::RealBackend::run(read_without_nowait);
}

}  // namespace watched_disk_test
}  // namespace cairn::runtime
