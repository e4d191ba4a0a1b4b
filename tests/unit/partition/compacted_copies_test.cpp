// SPDX-License-Identifier: Apache-2.0
#include "../record/batches.hpp"
#include "replicas_stage.hpp"

namespace cairn::partition::compacted_copies_test {

using namespace testing;

/// This broker has copied two records of a compacted log from `other`, and is not in sync yet.
class CompactedCopy : public ReplicasTest {
 protected:
  void SetUp() override {
    ReplicasTest::SetUp();
    storage::LogOptions options = partition->options();
    options.cleaning.compact = true;
    partition->configure(options, 1);
    follow(other, 5);
    Bytes batch = make_batch({.records = 2});
    record::stamp_base_offset(batch, Offset(0));
    record::stamp_leader_epoch(batch, Epoch(5));
    ASSERT_TRUE(take(batch, 0, 100));
  }

  void follow(BrokerId leader, int epoch) {
    state.leader = leader;
    state.leader_epoch = Epoch(epoch);
    stage.run(replication->compacted_copies().review(*partition, state));
    partition->follow(leader, Epoch(epoch));
  }

  metadata::Partition state = [] {
    metadata::Partition initial;
    initial.replicas = {self, other, third};
    initial.isr = {other, third};
    return initial;
  }();
};

TEST_F(CompactedCopy, starts_again_with_another_leader) {
  follow(third, 6);
  EXPECT_EQ(partition->log().log_end(), Offset(0));
}

TEST_F(CompactedCopy, continues_when_its_leader_returns) {
  follow(no_broker, 6);
  follow(other, 7);
  EXPECT_EQ(partition->log().log_end(), Offset(2));
}

TEST_F(CompactedCopy, is_kept_once_it_has_been_in_sync) {
  state.isr.push_back(self);
  follow(other, 5);
  state.isr.pop_back();
  follow(third, 6);
  EXPECT_EQ(partition->log().log_end(), Offset(2));
}

}  // namespace cairn::partition::compacted_copies_test
