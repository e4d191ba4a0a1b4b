// SPDX-License-Identifier: Apache-2.0
// A follower whose leader or controller rejects its requests, or contradicts its log.
#include "replicas_stage.hpp"
#include "scripted_broker.hpp"

namespace cairn::partition::faulty_leader_test {

using namespace testing;

/// Has no record for the follower. A comparison of a removed range shows that it has more.
struct Leader : ScriptedBroker {
  protocol::FetchResponse fetch(const protocol::FetchRequest& request) override {
    protocol::FetchResponse response;
    const bool compares = request.replica_id == debugging_replica_id;
    fetches += compares ? 0 : 1;
    response.error_code = request.session_epoch > 0 ? session_error : ErrorCode::none;
    if (error != ErrorCode::none) response.error_code = error;
    if (response.error_code != ErrorCode::none) return response;
    response.session_id = session_id;
    if (is_silent && request.session_epoch > 0) return response;
    if (request.topics.empty()) return response;
    const auto& wanted = request.topics.at(0);
    auto& topic = response.responses.emplace_back();
    topic.topic_id = wanted.topic_id;
    auto& served = topic.partitions.emplace_back();
    const std::int64_t offset = wanted.partitions.at(0).fetch_offset;
    // An error makes the follower back off, as a request that waits for records would.
    served.error_code = compares       ? ErrorCode::offset_moved_to_tiered_storage
                        : offset > end ? ErrorCode::offset_out_of_range
                                       : ErrorCode::replica_not_available;
    return response;
  }
  protocol::ListOffsetsResponse list_offsets(const protocol::ListOffsetsRequest& request) override {
    const std::int64_t mark = request.topics.at(0).partitions.at(0).timestamp;
    protocol::ListOffsetsResponse response;
    if (mark == ignored_mark) return response;
    response.topics.emplace_back().partitions.emplace_back().offset = mark == latest ? end : 0;
    return response;
  }

  static constexpr std::int64_t latest = -1, earliest = -2;
  std::int64_t end = 4, ignored_mark = 0;
  ErrorCode error = ErrorCode::none;
  ErrorCode session_error = ErrorCode::none;  // of incremental requests
  std::int32_t session_id = 0;
  bool is_silent = false;  // as for a partition that has not changed within a session
  int fetches = 0;
};

struct OutlivesWorld {
  Leader leader;
};

/// Broker 1 has the committed offsets 0 to 3, and follows broker 2 as a member of the ISR.
class FaultyLeader : protected OutlivesWorld, public ReplicasTest {
 protected:
  void SetUp() override {
    ReplicasTest::SetUp();
    lead(4, {self});
    ASSERT_TRUE(append());
    ASSERT_TRUE(append());
    stage.world().run_for(1s);
    leader.start(stage.world(), "b2");
    config.replica.socket_timeout = 30s;
    state.replicas = state.isr = {other, self};
    state.leader = other;
    state.leader_epoch = Epoch(5);
    publish();
  }
  void publish() {
    auto image = std::make_shared<metadata::Image>();
    for (const BrokerId id : {self, other}) {
      metadata::Broker broker;
      broker.id = id;
      broker.fenced = false;
      broker.endpoints = {{.listener = "", .host = "b2", .port = ScriptedBroker::port}};
      image->brokers.set(id, broker);
    }
    auto topic = std::make_shared<metadata::Topic>();
    topic->partitions.set(PartitionIndex(0), state);
    image->topics.set(partition->topic_id(), topic);
    replication->adopt(image);
    partition->follow(state.leader, state.leader_epoch);
  }
  Offset end_after(Duration time) {
    stage.world().run_for(time);
    return stage.log()->log_end();
  }
  void need_rebuild() {
    stage.log()->damage().removed().ranges.insert({Offset(2), Offset(4)});
    replication->repairs().submit(partition);
  }

  metadata::Partition state;
};

TEST_F(FaultyLeader, that_is_shorter_makes_the_follower_save_its_committed_records_and_truncate) {
  leader.end = 2;
  for (const std::int64_t mark : {Leader::latest, Leader::earliest}) {
    leader.ignored_mark = mark;
    EXPECT_EQ(end_after(5s), Offset(4));
  }
  leader.ignored_mark = 0;
  EXPECT_EQ(end_after(5s), Offset(2));
  EXPECT_EQ(metric("cairn_replica_committed_truncations_total"), 1);
}

TEST_F(FaultyLeader, that_does_not_know_its_end_causes_no_truncation_and_no_busy_loop) {
  leader.end = -1;
  EXPECT_EQ(end_after(10s), Offset(4));
  EXPECT_LT(leader.fetches, 40);
}

TEST_F(FaultyLeader, that_rejects_whole_requests_is_reported_and_asked_less_often) {
  leader.error = ErrorCode::cluster_authorization_failed;
  stage.world().run_for(10s);
  EXPECT_LT(leader.fetches, 40);
  const auto failing = replication->fetchers().failing_fetches();
  ASSERT_EQ(failing.size(), 1U);
  EXPECT_EQ(failing.front().leader, other);
  EXPECT_EQ(failing.front().error, to_string(leader.error));
}

TEST_F(FaultyLeader, that_omits_an_idle_partition_after_an_error_is_no_longer_reported) {
  leader.session_id = 7;
  stage.world().run_for(5s);
  ASSERT_EQ(replication->fetchers().failing_fetches().size(), 1U);
  leader.is_silent = true;
  const int fetches = leader.fetches;
  ASSERT_TRUE(stage.world().run_until([&] { return leader.fetches > fetches + 1; }));
  for (const status::FailingFetch& one : replication->fetchers().failing_fetches())
    ADD_FAILURE() << one.error;
}

TEST_F(FaultyLeader, a_rebuild_discards_nothing_until_the_replica_cannot_be_elected) {
  controller->lost = 3;
  need_rebuild();
  EXPECT_EQ(end_after(20s), Offset(4)) << "the controller has not removed it";
  const int fetches = leader.fetches;
  stage.world().run_for(10s);
  EXPECT_GT(leader.fetches, fetches) << "it replicates between the attempts";
  controller->reports.clear();
  ASSERT_TRUE(stage.world().run_until([&reports = controller->reports] {
    return !reports.empty() && reports.back().evidence == metadata::LogEvidence::loss;
  }));
  state.leader_epoch = Epoch(6);
  publish();
  EXPECT_EQ(end_after(100ms), Offset(4)) << "it is still in the ISR";
  state.isr = {other};
  state.elr = {self};
  publish();
  EXPECT_EQ(end_after(100ms), Offset(4)) << "it is an eligible leader replica";
  state.elr.clear();
  publish();
  EXPECT_EQ(end_after(500ms), Offset(2));
}

TEST_F(FaultyLeader, a_rebuild_does_not_take_the_isr_below_its_minimum) {
  partition->configure(stage.options, 2);
  need_rebuild();
  EXPECT_EQ(end_after(10s), Offset(4));
  ASSERT_FALSE(controller->reports.empty());
  for (const metadata::LogReport& report : controller->reports)
    EXPECT_NE(report.evidence, metadata::LogEvidence::loss);
}

TEST_F(FaultyLeader, that_has_lost_the_fetch_session_gets_a_new_one_and_is_not_reported_for_it) {
  leader.session_id = 7;
  for (const ErrorCode code :
       {ErrorCode::invalid_fetch_session_epoch, ErrorCode::fetch_session_topic_id_error}) {
    leader.session_error = code;
    const int fetches = leader.fetches;
    for (int second = 0; second < 10; ++second) {
      stage.world().run_for(1s);
      for (const status::FailingFetch& one : replication->fetchers().failing_fetches())
        EXPECT_NE(one.error, to_string(code));
    }
    EXPECT_GT(leader.fetches, fetches + 2);
  }
}

TEST_F(FaultyLeader, a_rebuild_discards_nothing_if_the_others_leave_the_isr_meanwhile) {
  need_rebuild();
  ASSERT_TRUE(stage.world().run_until([&reports = controller->reports] {
    return !reports.empty() && reports.back().evidence == metadata::LogEvidence::loss;
  }));
  state.leader_epoch = Epoch(6);
  state.leader = no_broker;
  state.isr.clear();
  publish();
  EXPECT_EQ(end_after(60s), Offset(4));
}

TEST_F(FaultyLeader, that_is_shorter_causes_no_truncation_while_the_log_cannot_be_read) {
  leader.end = 2;
  stage.machine().faults().fails = [](std::string_view operation, const std::string& path) {
    return operation == "read" && path.ends_with(".log");
  };
  EXPECT_EQ(end_after(10s), Offset(4));
  stage.machine().faults() = {};
}

}  // namespace cairn::partition::faulty_leader_test
