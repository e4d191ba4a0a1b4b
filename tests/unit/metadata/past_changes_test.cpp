// SPDX-License-Identifier: Apache-2.0
#include <cairn/metadata/past_changes.hpp>

#include "cluster.hpp"

namespace cairn::metadata::past_changes_test {

using log::Elections;
using Change = protocol::PartitionChangeRecord;
using Numbers = std::vector<std::int32_t>;

/// A partition on brokers 1 and 2, in leader epoch 0.
class PastElections : public ::testing::Test {
 protected:
  PastElections() {
    cluster.create_one(testing::Cluster::assigned("orders", {{1, 2}}));
    topic = cluster.image.topic("orders")->id;
  }

  void apply(Change change) {
    change.topic_id = topic;
    change.partition_id = 0;
    const Record record{std::move(change), 2};
    cluster.apply_all({record});
    past.add(record);
  }
  void elect(std::int32_t leader, std::int8_t recovery = -1) {
    Change change;
    change.leader = leader;
    change.isr = Numbers{leader};
    change.leader_recovery_state = recovery;
    apply(std::move(change));
  }
  void recover() {
    Change change;
    change.leader_recovery_state = 0;
    apply(std::move(change));
  }
  void assign(Numbers replicas, Numbers adding, std::optional<std::int32_t> leader = {}) {
    Change change;
    change.replicas = std::move(replicas);
    change.adding_replicas = std::move(adding);
    if (leader) {
      change.leader = *leader;
      change.isr = Numbers{*leader};
    }
    apply(std::move(change));
  }
  Elections since(std::int32_t epoch) const {
    return past.elections_since(cluster.image, topic, PartitionIndex(0), Epoch(epoch));
  }

  testing::Cluster cluster{3};
  TopicId topic;
  PastChanges past;
};

TEST_F(PastElections, are_unclean_only_for_the_records_before_an_unclean_one) {
  elect(1);
  EXPECT_EQ(since(0), Elections::clean);
  elect(2, 1);
  EXPECT_EQ(since(1), Elections::unclean);
  recover();
  elect(2);
  EXPECT_EQ(since(0), Elections::unclean);
  EXPECT_EQ(since(1), Elections::unclean);
  EXPECT_EQ(since(2), Elections::clean);
}

TEST_F(PastElections, include_an_unclean_one_during_a_recovery) {
  elect(2, 1);
  elect(1);
  EXPECT_EQ(since(1), Elections::unclean);
  recover();
  EXPECT_EQ(since(1), Elections::unclean);
}

TEST_F(PastElections, are_unknown_before_a_gap_STRAY7) {
  elect(1);
  past.note_gap();
  EXPECT_EQ(since(0), Elections::unknown);
  elect(1);
  EXPECT_EQ(since(0), Elections::unknown);
  EXPECT_EQ(since(1), Elections::clean);
  EXPECT_EQ(since(3), Elections::unknown) << "the metadata is older than the log";
}

TEST_F(PastElections, include_a_cancellation_that_drops_all_in_sync_replicas_STRAY8) {
  assign({3, 1, 2}, {3});
  elect(3);
  assign({1, 2}, {}, 1);
  EXPECT_EQ(since(1), Elections::unclean);
}

TEST_F(PastElections, are_clean_after_other_ends_of_a_reassignment) {
  assign({3, 1, 2}, {3});
  elect(1);
  assign({1, 2}, {}, 1);
  assign({3, 1, 2}, {3});
  assign({3}, {}, 3);
  EXPECT_EQ(since(0), Elections::clean);
}

}  // namespace cairn::metadata::past_changes_test
