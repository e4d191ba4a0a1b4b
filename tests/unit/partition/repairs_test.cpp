// SPDX-License-Identifier: Apache-2.0
// A replica repairs its log from other brokers, which the test plays on the simulated network.
#include <set>

#include <cairn/partition/repairs.hpp>

#include "../storage/corruption_stage.hpp"
#include "scripted_broker.hpp"

namespace cairn::partition::repairs_test {

using namespace std::chrono_literals;
using storage::testing::CorruptibleLog;

/// Serves one batch of a CorruptibleLog for each Fetch.
struct OtherReplica : testing::ScriptedBroker {
  protocol::FetchResponse fetch(const protocol::FetchRequest& request) override {
    ++fetches;
    EXPECT_EQ(request.replica_id, debugging_replica_id);
    auto number = static_cast<int>(request.topics.at(0).partitions.at(0).fetch_offset / 2);
    while (missing.contains(number)) ++number;
    protocol::FetchResponse response;
    if (omits_partition) return response;
    auto& served = response.responses.emplace_back().partitions.emplace_back();
    if (error != ErrorCode::none) {
      served.error_code = error;
    } else if (corrupt.contains(number)) {
      served.error_code = ErrorCode::kafka_storage_error;
    } else if (number < begin || number > end) {
      served.error_code = ErrorCode::offset_out_of_range;
    } else if (number == end) {
      served.records.emplace();
    } else {
      const char value = different.contains(number) ? 'x' : fill;
      served.records = protocol::Records::owning(CorruptibleLog::batch(number, value));
    }
    return response;
  }

  std::set<int> corrupt, missing, different;  // numbers of batches
  int begin = 0;                              // the first batch of its log
  int end = 12;                               // the number of batches in its log
  char fill = 'v';
  ErrorCode error = ErrorCode::none;  // of every fetch
  bool omits_partition = false;
  int fetches = 0;
};

/// The other replicas outlive the simulated world, whose tasks refer to them.
struct OtherReplicas {
  OtherReplica leader, follower;
};

class RepairsTest : public ::testing::Test, protected OtherReplicas, protected CorruptibleLog {
 protected:
  void TearDown() override {
    if (!repairs) return;
    stage.run(repairs->stop());
    stage.run(partition->stop());
  }

  /// This is broker 1, and broker 2 leads.
  void start(std::vector<BrokerId> replicas = {BrokerId(1), BrokerId(2), BrokerId(3)}) {
    config.node_id = BrokerId(1);
    partition = std::make_shared<Partition>(stage.process().shard(), Uuid{77, 78}, stage.log());
    repairs =
        std::make_unique<Repairs>(stage.process().shard(), stage.process().network(), config,
                                  [this](const std::shared_ptr<Partition>& which, Offset from) {
                                    rebuilt_from.push_back(from);
                                    return which->log().discard_from(from);
                                  });
    stage.environment().on_corruption = [this](storage::PartitionLog&) {
      repairs->submit(partition);
    };
    for (const auto& [host, replica] : {std::pair("b2", &leader), std::pair("b3", &follower)}) {
      replica->start(stage.world(), host);
    }
    assign(std::move(replicas));
  }
  void assign(std::vector<BrokerId> replicas) {
    auto image = std::make_shared<metadata::Image>();
    for (const BrokerId id : replicas) {
      metadata::Broker broker;
      broker.id = id;
      broker.endpoints = {{.listener = config.inter_broker_listener_name,
                           .host = fmt::format("b{}", id),
                           .port = 9092}};
      image->brokers.set(id, broker);
    }
    metadata::Partition state;
    state.replicas = state.isr = std::move(replicas);
    if (is_only_in_sync) state.isr = {BrokerId(1)};
    state.leader = BrokerId(is_only_in_sync ? 1 : 2);
    state.leader_epoch = Epoch(5);
    auto topic = std::make_shared<metadata::Topic>();
    topic->partitions.set(PartitionIndex(0), state);
    image->topics.set(partition->topic_id(), topic);
    repairs->adopt(image);
  }
  void scrub_and_wait() {
    scrub();
    stage.world().run_for(30s);
  }
  double metric(std::string_view name, const Labels& labels = {}) {
    for (const Sample& sample : stage.process().shard().metrics().samples()) {
      if (sample.name == name && sample.labels == labels) return sample.value;
    }
    return -1;
  }
  double counted(const char* result) {
    return metric("cairn_log_repairs_total", {{"result", result}});
  }

  config::ServerConfig config{};
  std::shared_ptr<Partition> partition;
  std::unique_ptr<Repairs> repairs;
  std::vector<Offset> rebuilt_from;
  bool is_only_in_sync = false;  // broker 1 leads, and the ISR has no other
};

TEST_F(RepairsTest, patches_from_replicas_that_have_other_corrupt_batches) {
  fill();
  start();
  leader.corrupt = {2};
  follower.corrupt = {1, 9};
  for (const int number : {1, 2, 9}) flip(number);
  scrub_and_wait();
  EXPECT_EQ(served(), batches(0, 12));
  EXPECT_TRUE(rebuilt_from.empty());
  EXPECT_EQ(follower.fetches, 1) << "the leader is asked first";
  EXPECT_EQ(metric("cairn_log_corrupt_batches_total"), 2);
  EXPECT_EQ(counted("patched"), 2);
  EXPECT_EQ(metric("cairn_log_corrupt_replicas"), 0);
}

TEST_F(RepairsTest, discards_nothing_and_retries_while_no_replica_has_the_batch) {
  fill();
  start();
  leader.corrupt = follower.corrupt = {5};
  flip(5);
  scrub_and_wait();
  EXPECT_TRUE(rebuilt_from.empty());
  EXPECT_GT(counted("failed"), 1);
  EXPECT_LT(leader.fetches, 15);
  EXPECT_EQ(metric("cairn_log_corrupt_replicas"), 1);
  follower.corrupt.clear();
  stage.world().run_for(30s);
  EXPECT_EQ(served(), batches(0, 12));
}

TEST_F(RepairsTest, rebuilds_a_differently_compacted_log_from_its_start_D7) {
  stage.options.cleaning.compact = true;
  fill();
  start();
  leader.fill = follower.fill = 'x';
  flip(5);
  scrub_and_wait();
  EXPECT_EQ(rebuilt_from, std::vector{Offset(0)});
  EXPECT_EQ(counted("rebuilt"), 1);
}

TEST_F(RepairsTest, rebuilds_from_missing_offsets_that_an_in_sync_replica_has) {
  fill();
  shorten_first_segment();
  start();
  leader.missing = {3};
  scrub_and_wait();
  EXPECT_EQ(rebuilt_from, std::vector{Offset(6)});
}

TEST_F(RepairsTest, rebuilds_a_lost_segment_whose_first_records_the_others_have_compacted_SEG11) {
  stage.options.cleaning.compact = true;
  fill();
  restart_with(file_of(4), {});
  start();
  leader.missing = follower.missing = {4, 5, 6};
  repairs->submit(partition);
  scrub_and_wait();
  EXPECT_EQ(rebuilt_from, std::vector{Offset(0)});
}

TEST_F(RepairsTest, accepts_a_lost_segment_that_the_others_have_deleted_or_compacted) {
  stage.options.cleaning.compact = true;
  fill();
  restart_with(file_of(4), {});
  start();
  leader.begin = 8;
  follower.missing = {4, 5, 6, 7};
  ASSERT_TRUE(log().damage().has_lost_segment());
  repairs->submit(partition);
  scrub_and_wait();
  EXPECT_TRUE(rebuilt_from.empty());
  EXPECT_TRUE(scrub().empty());
}

TEST_F(RepairsTest, accepts_a_gap_that_all_replicas_have) {
  fill();
  shorten_first_segment();
  start();
  leader.missing = follower.missing = {3};
  scrub_and_wait();
  EXPECT_TRUE(rebuilt_from.empty());
  EXPECT_TRUE(scrub().empty());
}

TEST_F(RepairsTest, the_only_in_sync_replica_accepts_a_gap_once_no_other_can_have_it) {
  fill();
  shorten_first_segment();
  is_only_in_sync = true;
  start();
  leader.end = 3;
  follower.corrupt = {3};
  scrub_and_wait();
  EXPECT_EQ(log().damage().first_corrupt(), Offset(6));
  follower.corrupt.clear();
  follower.end = 1;
  stage.world().run_for(30s);
  EXPECT_TRUE(scrub().empty());
  EXPECT_TRUE(rebuilt_from.empty());
  const std::vector<HistoryEvent> events = stage.process().shard().history().events();
  EXPECT_EQ(std::ranges::count(events, event_code::records_lost, &HistoryEvent::code), 1);
  EXPECT_EQ(std::ranges::count(events, event_code::replica_repaired, &HistoryEvent::code), 0);
}

TEST_F(RepairsTest, keeps_a_gap_while_an_in_sync_replica_ends_before_it) {
  fill();
  shorten_first_segment();
  start();
  leader.end = follower.end = 3;
  scrub_and_wait();
  EXPECT_EQ(log().damage().first_corrupt(), Offset(6));
}

TEST_F(RepairsTest, does_not_leave_the_isr_without_room_for_the_rebuild) {
  fill();
  shorten_first_segment();
  start();
  stage.machine().faults().space = stage.machine().used() + 7 * batch_size();
  scrub_and_wait();
  EXPECT_TRUE(rebuilt_from.empty());
  EXPECT_GT(counted("failed"), 0);
  stage.machine().faults() = {};
  stage.world().run_for(30s);
  EXPECT_EQ(rebuilt_from, std::vector{Offset(6)});
}

TEST_F(RepairsTest, distrusts_the_epochs_if_the_others_reject_the_batch_or_have_the_same) {
  fill();
  shift_epoch_checkpoint();
  start();
  leader.corrupt = {6};
  scrub_and_wait();
  EXPECT_EQ(metric("cairn_log_corrupt_batches_total"), 1);
  EXPECT_EQ(metric("cairn_log_corrupt_replicas"), 0);
  EXPECT_TRUE(rebuilt_from.empty());
  EXPECT_EQ(served(), batches(0, 12));
}

TEST_F(RepairsTest, an_only_replica_distrusts_the_epochs) {
  fill();
  shift_epoch_checkpoint();
  is_only_in_sync = true;
  start({BrokerId(1)});
  scrub_and_wait();
  EXPECT_EQ(metric("cairn_log_corrupt_replicas"), 0);
  EXPECT_EQ(served(), batches(0, 12));
}

TEST_F(RepairsTest, patches_a_corrupt_epoch_while_another_replica_has_the_right_one) {
  fill();
  start();
  leader.corrupt = {2};
  flip(2, record::layout::leader_epoch + 2);
  scrub_and_wait();
  EXPECT_EQ(served(), batches(0, 12));
  EXPECT_FALSE(log().damage().distrusts_epochs());
}

TEST_F(RepairsTest, an_only_replica_is_repaired_once_it_has_others) {
  fill();
  start({BrokerId(1)});
  flip(5);
  scrub_and_wait();
  EXPECT_EQ(counted("failed"), 0);
  EXPECT_EQ(metric("cairn_log_corrupt_replicas"), 1);
  assign({BrokerId(1), BrokerId(2)});
  stage.world().run_for(30s);
  EXPECT_EQ(served(), batches(0, 12));
}

TEST_F(RepairsTest, clients_get_a_retriable_error_unless_the_replica_is_the_only_one) {
  fill();
  start();
  const Error corrupt{ErrorCode::corrupt_message, "corrupt"};
  const BrokerId self(1);
  ASSERT_TRUE(stage.run(partition->lead({.self = self,
                                         .leader_epoch = Epoch(5),
                                         .partition_epoch = 1,
                                         .replicas = {self},
                                         .isr = {self}})));
  EXPECT_EQ(read_error_for_client(*partition, corrupt).code, ErrorCode::corrupt_message);
  EXPECT_EQ(missing_offsets_for_client(*partition), storage::MissingOffsets::skip);
  ASSERT_TRUE(stage.run(partition->lead({.self = self,
                                         .leader_epoch = Epoch(6),
                                         .partition_epoch = 2,
                                         .replicas = {self, BrokerId(2)},
                                         .isr = {self}})));
  EXPECT_EQ(read_error_for_client(*partition, corrupt).code, ErrorCode::kafka_storage_error);
  EXPECT_EQ(missing_offsets_for_client(*partition), storage::MissingOffsets::fail);
}

TEST_F(RepairsTest, finishes_a_patch_after_a_response_without_the_partition) {
  fill();
  start();
  leader.omits_partition = follower.omits_partition = true;
  flip(5);
  scrub_and_wait();
  EXPECT_EQ(metric("cairn_log_corrupt_replicas"), 1);
  leader.omits_partition = false;
  stage.world().run_for(30s);
  EXPECT_EQ(served(), batches(0, 12));
  EXPECT_TRUE(rebuilt_from.empty());
}

TEST_F(RepairsTest, keeps_a_lost_segment_open_while_an_in_sync_replica_cannot_read_its_end) {
  stage.options.cleaning.compact = true;
  fill();
  restart_with(file_of(4), {});
  start();
  leader.begin = follower.begin = 6;
  follower.corrupt = leader.corrupt = {7};
  repairs->submit(partition);
  scrub_and_wait();
  EXPECT_TRUE(log().damage().has_lost_segment());
  EXPECT_TRUE(rebuilt_from.empty());
  leader.corrupt.clear();
  stage.world().run_for(30s);
  EXPECT_EQ(rebuilt_from, std::vector{Offset(0)});
}

/// One run of a sweep. Its call to the disk fails once, which may take the log directory offline.
class RepairWithFailingCall : public RepairsTest {
 public:
  /// Returns whether the repair made that many calls.
  bool run(int failing, bool has_wrong_epochs) {
    fill();
    has_wrong_epochs ? shift_epoch_checkpoint() : flip(5);
    scrub();
    start();
    if (has_wrong_epochs) leader.corrupt = {6};
    int calls = 0;
    stage.machine().faults().fails = [&](std::string_view, const std::string&) {
      return calls++ == failing;
    };
    repairs->submit(partition);
    stage.world().run_for(60s);
    stage.machine().faults() = {};
    // A batch in doubt that cannot be read may be on a bad sector, so it is fetched again.
    const bool is_rebuilt = !rebuilt_from.empty();
    EXPECT_TRUE(!is_rebuilt || (has_wrong_epochs && rebuilt_from == std::vector{Offset(12)}));
    if (log().healthy()) {
      EXPECT_EQ(served(), batches(0, is_rebuilt ? 6 : 12));
    }
    TearDown();
    return calls > failing;
  }

 private:
  void TestBody() override {}
};

TEST(RepairFaults, end_with_the_right_batches_or_an_offline_directory) {
  for (const bool has_wrong_epochs : {false, true}) {
    int failing = 0;
    for (; !HasFailure(); ++failing) {
      SCOPED_TRACE(fmt::format("call {}, wrong epochs: {}", failing, has_wrong_epochs));
      if (!RepairWithFailingCall().run(failing, has_wrong_epochs)) break;
    }
    EXPECT_GT(failing, 2);
  }
}

/// `cairn log repair` has left a marker for the batches 2 to 7. A batch that another replica has
/// with the same bytes stands for a transaction marker, which that command keeps.
class RemovedRangeTest : public RepairsTest {
 protected:
  void SetUp() override {
    fill();
    start();
    partition->follow(BrokerId(2), Epoch(5));
    log().damage().removed().ranges.insert({Offset(4), Offset(16)});
  }
  void compare() {
    repairs->submit(partition);
    stage.world().run_for(1s);
  }
  bool is_forgotten() { return log().damage().removed().ranges.empty(); }
};

TEST_F(RemovedRangeTest, is_forgotten_if_the_other_logs_begin_or_end_without_its_records) {
  leader.begin = 8;
  follower.end = 4;
  compare();
  EXPECT_TRUE(is_forgotten());
  EXPECT_TRUE(rebuilt_from.empty());
}

TEST_F(RemovedRangeTest, is_forgotten_if_a_log_that_begins_inside_has_the_same_batches) {
  leader.begin = 4;
  follower.begin = 7;
  compare();
  EXPECT_TRUE(is_forgotten());
  EXPECT_TRUE(rebuilt_from.empty());
}

TEST_F(RemovedRangeTest, is_rebuilt_if_a_log_that_begins_inside_has_more_before_its_last_batch) {
  leader.begin = follower.begin = 4;
  leader.different = follower.different = {4};
  compare();
  EXPECT_EQ(rebuilt_from, std::vector{Offset(4)});
}

TEST_F(RemovedRangeTest, is_rebuilt_if_the_leader_has_moved_it_to_remote_storage) {
  leader.error = ErrorCode::offset_moved_to_tiered_storage;
  compare();
  EXPECT_EQ(rebuilt_from, std::vector{Offset(4)});
}

TEST_F(RemovedRangeTest, stays_while_an_in_sync_replica_gives_no_evidence) {
  follower.error = ErrorCode::not_leader_or_follower;
  compare();
  EXPECT_FALSE(is_forgotten());
  EXPECT_FALSE(log().damage().removed().unavailable_in) << "the replica must not join the ISR";
  follower.error = ErrorCode::corrupt_message;
  compare();
  EXPECT_FALSE(is_forgotten());
  EXPECT_EQ(log().damage().removed().unavailable_in, Epoch(5));
  EXPECT_TRUE(rebuilt_from.empty());
}

TEST_F(RemovedRangeTest, stays_while_the_start_of_another_log_cannot_be_found) {
  log().damage().removed().ranges.insert({Offset(12), Offset(16)});
  leader.begin = follower.begin = 7;
  follower.corrupt = {7};
  compare();
  EXPECT_EQ(log().damage().removed().ranges.size(), 2U);
  EXPECT_TRUE(rebuilt_from.empty());
}

TEST_F(RemovedRangeTest, is_forgotten_if_it_lies_beyond_the_log_end) {
  log().damage().removed().ranges = {{Offset(24), Offset(30)}};
  compare();
  EXPECT_TRUE(is_forgotten());
  EXPECT_EQ(leader.fetches, 0) << "replication fetches those offsets";
}

TEST_F(RemovedRangeTest, stays_if_the_leader_has_changed_or_its_marker_cannot_be_deleted) {
  partition->follow(BrokerId(3), Epoch(6));
  compare();
  EXPECT_FALSE(is_forgotten());
  partition->follow(BrokerId(2), Epoch(5));
  auto& fails = stage.machine().faults().fails;
  fails = [](std::string_view, const std::string& path) { return path.ends_with(".removed"); };
  compare();
  EXPECT_FALSE(is_forgotten());
  fails = nullptr;
  compare();
  EXPECT_TRUE(is_forgotten());
}

}  // namespace cairn::partition::repairs_test
