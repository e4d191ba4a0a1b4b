// SPDX-License-Identifier: Apache-2.0
// The simulated disk's flipped bits, bad sectors, snapshots, hangs, slow flushes and lack of space.
#include <gtest/gtest.h>

#include "world/world.hpp"

namespace cairn::simulation {
namespace faulty_disk_test {

using namespace std::chrono_literals;

class FaultyDisk : public ::testing::Test {
 protected:
  using Written = std::shared_ptr<std::optional<bool>>;  // empty while the write is pending

  /// Replaces the file durably, as far as that is possible within `limit`.
  Written write(std::string path, std::string_view text, Duration limit = 100ms) {
    const auto replace = [](runtime::Disk& disk, std::string to, Bytes content,
                            Written written) -> runtime::Task<> {
      const auto replaced = co_await runtime::replace_file(disk, std::move(to), std::move(content));
      *written = replaced.has_value();
    };
    if (world_.process("node") == nullptr) world_.start("node");
    world::Process& process = *world_.process("node");
    auto written = std::make_shared<std::optional<bool>>();
    process.shard().tasks().spawn(
        replace(process.disk(), std::move(path), to_bytes(text), written));
    world_.run_for(limit);
    return written;
  }
  std::string text_of(const std::string& path) {
    return std::string(as_text(machine_.content(path).value_or(to_bytes("missing"))));
  }

  world::World world_{1};
  world::SimMachine& machine_ = world_.machine("node");
};

TEST_F(FaultyDisk, keeps_a_flipped_bit_across_a_power_loss) {
  write("/a", "abc");
  machine_.flip_bit("/a", 1, 0);
  EXPECT_EQ(text_of("/a"), "acc");
  world_.crash("node");
  EXPECT_EQ(text_of("/a"), "acc");
}

TEST_F(FaultyDisk, corrupts_whole_sectors_for_good) {
  constexpr std::size_t sector = world::Inode::sector;
  const std::string intact(sector, 'x');
  write("/a", intact + intact + intact + "end");
  machine_.corrupt_sectors("/a", 1, 2, world::SectorFault::garbage);
  machine_.corrupt_sectors("/a", 2 * sector, 9 * sector, world::SectorFault::zeroed);
  world_.crash("node");
  EXPECT_NE(text_of("/a").substr(0, sector), intact);
  EXPECT_EQ(text_of("/a").substr(sector), intact + std::string(sector + 3, '\0'));
}

TEST(SimulatedFile, has_an_unreadable_sector_until_it_is_written) {
  constexpr std::size_t sector = world::Inode::sector;
  world::Inode inode;
  inode.write(0, Bytes(3 * sector));
  inode.unreadable.insert(1);
  EXPECT_TRUE(inode.is_readable(0, sector) && inode.is_readable(2 * sector, sector));
  EXPECT_FALSE(inode.is_readable(0, sector + 1) || inode.is_readable(2 * sector - 1, 2));
  inode.write(sector, Bytes(sector));
  EXPECT_TRUE(inode.is_readable(0, 3 * sector));
}

TEST_F(FaultyDisk, rolls_back_only_the_chosen_paths) {
  for (const char* path : {"/a", "/kept"}) write(path, "old");
  const world::DiskSnapshot snapshot = machine_.snapshot();
  machine_.flip_bit("/a", 0, 0);
  for (const char* path : {"/a", "/b", "/kept"}) write(path, "new");
  world_.kill("node");
  machine_.restore(snapshot, [](const std::string& path) { return path != "/kept"; });
  EXPECT_EQ(text_of("/a"), "old");
  EXPECT_EQ(text_of("/b"), "missing");
  EXPECT_EQ(text_of("/kept"), "new");
}

TEST_F(FaultyDisk, completes_the_operations_of_a_hung_device_when_it_is_released) {
  machine_.faults().device = "/a";
  machine_.set_hang(world::Hang::everything);
  const Written hung = write("/a", "new", 1min);
  EXPECT_EQ(*write("/b", "new"), true);
  EXPECT_EQ(text_of("/a.tmp"), "missing");
  machine_.set_hang(world::Hang::flushes);
  world_.run_for(1min);
  EXPECT_EQ(text_of("/a.tmp"), "new");
  EXPECT_FALSE(hung->has_value());
  machine_.set_hang(world::Hang::none);
  world_.run_for(100ms);
  EXPECT_EQ(*hung, true);
}

TEST_F(FaultyDisk, can_hang_while_the_process_is_killed) {
  machine_.set_hang(world::Hang::flushes);
  const Written hung = write("/a", "old");
  world_.kill("node");
  machine_.set_hang(world::Hang::none);
  EXPECT_EQ(*write("/a", "new"), true);
  EXPECT_FALSE(hung->has_value());
}

TEST_F(FaultyDisk, delays_each_flush_of_a_slow_device) {
  machine_.faults().flush_delay = 300ms;
  const Written slow = write("/a", "new", 590ms);  // the file and its directory are flushed
  EXPECT_FALSE(slow->has_value());
  world_.run_for(30ms);
  EXPECT_EQ(*slow, true);
}

TEST_F(FaultyDisk, stays_full_although_files_are_deleted) {
  write("/a", "a long text");
  machine_.faults().stays_full = true;
  machine_.damage("/a", std::nullopt);
  EXPECT_EQ(*write("/b", "b"), false);
}

}  // namespace faulty_disk_test
}  // namespace cairn::simulation
