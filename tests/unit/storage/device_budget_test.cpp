// SPDX-License-Identifier: Apache-2.0
// How background steps share a device with each other and with clients.
#include "journal/device_budget.hpp"

#include "journal_stage.hpp"

namespace cairn::storage::device_budget_test {

using namespace std::chrono_literals;

class DeviceBudgetTest : public ::testing::Test {
 protected:
  runtime::Task<> step(char name) {
    order += name;
    co_await shard.clock().sleep_for(10ms);
  }
  runtime::Task<> work(char name) {
    const DeviceBudget::Step one = [this, name] { return step(name); };
    for (int i = 0; i < 3; ++i) co_await budget.spend(shard, one);
  }
  Duration time_of_two_workers() {
    std::vector<runtime::Task<>> works;
    works.push_back(work('a'));
    works.push_back(work('b'));
    const Instant began = shard.clock().now();
    stage.run(runtime::do_all(shard.context(), std::move(works)));
    return shard.clock().now() - began;
  }

  testing::Stage stage;
  runtime::Shard& shard = stage.process().shard();
  DeviceBudget budget{shard};
  std::string order;
};

TEST_F(DeviceBudgetTest, workers_take_turns_and_use_an_idle_device_fully) {
  EXPECT_LT(time_of_two_workers(), 65ms);
  EXPECT_EQ(order, "ababab");
}

TEST_F(DeviceBudgetTest, all_workers_together_leave_half_of_the_time_to_clients) {
  budget.note_client_writes();
  EXPECT_GE(time_of_two_workers(), 110ms);
  EXPECT_EQ(order, "ababab");
}

}  // namespace cairn::storage::device_budget_test
