// SPDX-License-Identifier: Apache-2.0
// The threads of the kinds of Work.
#include <atomic>
#include <set>
#include <thread>

#include <cairn/runtime/task_group.hpp>

#include "backends.hpp"

namespace cairn::runtime {
namespace compute_thread_test {

/// Each thread that had computed would keep the memory that malloc gave it, such as a cleaner's
/// map.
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

/// Each function waits for all others, so a shared thread would let it time out.
Task<> compute_all_kinds_at_once(testing::Seams& s) {
  std::atomic<std::size_t> begun = 0, met = 0;
  const std::function<void()> meet = [&] {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    for (++begun; begun < kinds_of_work && std::chrono::steady_clock::now() < deadline;) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    met += begun == kinds_of_work ? 1 : 0;
  };
  std::vector<Task<>> all;
  all.reserve(kinds_of_work);
  for (std::size_t kind = 0; kind < kinds_of_work; ++kind) {
    all.push_back(s.disk.compute_for(static_cast<Work>(kind), meet));
  }
  co_await do_all(s.shard.context(), std::move(all));
  EXPECT_EQ(met, kinds_of_work);
}
TEST(Pool, lets_no_kind_of_work_wait_for_another) {
  testing::RealBackend::run(compute_all_kinds_at_once);
}

}  // namespace compute_thread_test
}  // namespace cairn::runtime
