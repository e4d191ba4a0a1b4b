// SPDX-License-Identifier: Apache-2.0
// Each thread that had computed would keep the memory that malloc gave it, such as a cleaner's map.
#include <set>
#include <thread>

#include "backends.hpp"

namespace cairn::runtime {
namespace compute_thread_test {

Task<> compute_between_flushes(testing::Seams& s) {
  std::set<std::thread::id> threads;
  const std::function<void()> note_thread = [&] { threads.insert(std::this_thread::get_id()); };
  for (int i = 0; i < 20; ++i) {
    co_await s.disk.compute(note_thread);
    EXPECT_TRUE(co_await s.disk.sync_directory(s.directory));
  }
  EXPECT_EQ(threads.size(), 1U);
  EXPECT_FALSE(threads.contains(std::this_thread::get_id()));
}
TEST(Pool, computes_on_one_thread) { testing::RealBackend::run(compute_between_flushes); }

}  // namespace compute_thread_test
}  // namespace cairn::runtime
