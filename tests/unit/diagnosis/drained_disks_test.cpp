// SPDX-License-Identifier: Apache-2.0
#include <cairn/diagnosis/drained_disks.hpp>

#include "scene.hpp"

namespace cairn::diagnosis {
namespace {

class DrainedDisk : public Scene {
 protected:
  using State = DrainedDisks::State;

  DrainedDisk() { broker(1).directories = {{"/a"}, {"/a/b"}}; }
  State state(std::string_view directory = "") const {
    return check_drained_disks(facts, BrokerId(1), directory).state;
  }
};

TEST_F(DrainedDisk, is_needed_while_it_has_a_stray_STRAY6) {
  EXPECT_EQ(state(), State::empty);
  report(1).nodes[0].first_stray = "/a/b/orders-0.0-stray";
  EXPECT_EQ(state("/a"), State::needed) << "an earlier release may have others";
  report(1).strays = {{"/a/b/orders-0.0-stray"}};
  EXPECT_EQ(state(), State::needed);
  EXPECT_EQ(state("/a/b"), State::needed);
  EXPECT_EQ(state("/a"), State::empty);
}

TEST_F(DrainedDisk, is_needed_until_the_broker_has_removed_its_replicas) {
  broker(1).directories[0].logs = 1;
  EXPECT_EQ(state(), State::needed);
  EXPECT_EQ(state("/a/b"), State::empty);
  broker(1).directories.clear();
  EXPECT_EQ(state(), State::needed);
}

TEST_F(DrainedDisk, is_unchecked_if_the_broker_cannot_report_it) {
  broker(1).directories[0].is_online = false;
  EXPECT_EQ(state(), State::unchecked);
  report(1).nodes.clear();
  EXPECT_EQ(state("/a/b"), State::unchecked);
  facts.brokers.erase(BrokerId(1));
  EXPECT_EQ(state(), State::unchecked);
}

}  // namespace
}  // namespace cairn::diagnosis
