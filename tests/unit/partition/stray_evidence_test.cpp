// SPDX-License-Identifier: Apache-2.0
// A stray is deleted on this evidence, so no faulty response may count as a confirmation.
#include "stray_evidence.hpp"

#include "../storage/corruption_stage.hpp"
#include "scripted_broker.hpp"

namespace cairn::partition::stray_evidence_test {

using storage::testing::CorruptibleLog;

/// Has the offsets 0 to 11 in epoch 2. `spoil` changes the response to the fetch `spoiled`.
struct InSyncReplica : testing::ScriptedBroker {
  protocol::FetchResponse fetch(const protocol::FetchRequest& request) override {
    const std::int64_t offset = request.topics.at(0).partitions.at(0).fetch_offset;
    protocol::FetchResponse response;
    auto& served = response.responses.emplace_back().partitions.emplace_back();
    served.log_start_offset = 0;
    served.high_watermark = high_watermark;
    if (offset > 12) {
      served.diverging_epoch.epoch = 2;
      served.diverging_epoch.end_offset = 12;
    } else {
      served.records =
          protocol::Records::owning(CorruptibleLog::batch(static_cast<int>(offset / 2)));
    }
    if (fetches++ == spoiled) spoil(response);
    return response;
  }

  std::int64_t high_watermark = 12;
  int fetches = 0, spoiled = -1;
  std::function<void(protocol::FetchResponse&)> spoil;
};

auto& partition_in(protocol::FetchResponse& response) {
  return response.responses.at(0).partitions.at(0);
}

class StrayEvidence : public ::testing::Test {
 protected:
  StrayEvidence() { replica.start(stage.world(), "b2"); }
  ~StrayEvidence() override { stage.run(peer.stop()); }

  /// The stray ends at offset 10, and the replica was once corrupt at offset 4.
  Result<log::ReplicaEvidence> inquire() {
    replica.fetches = 0;
    return stage.run(
        fetch_stray_evidence(peer, {.key = {Uuid{77, 78}, PartitionIndex(0)},
                                    .leader_epoch = Epoch(3),
                                    .stray_end = {Epoch(2), Offset(10)},
                                    .version = 18,
                                    .deadline = stage.world().now() + std::chrono::seconds(10),
                                    .suspect = Offset(4)}));
  }
  void expect_failure_from(int first) {
    for (replica.spoiled = first; replica.spoiled < 3; ++replica.spoiled)
      EXPECT_FALSE(inquire()) << "fetch " << replica.spoiled;
  }

  InSyncReplica replica;
  storage::testing::Stage stage;
  transport::Peer peer{stage.process().shard(), stage.process().network(), {"b2", 9092}, {}};
};

TEST_F(StrayEvidence, is_the_batch_with_the_last_offset_once_that_is_committed) {
  const log::ReplicaEvidence evidence = inquire().value();
  EXPECT_EQ(evidence.epoch_end.end_offset, Offset(12));
  EXPECT_EQ(evidence.batch, (log::EpochEntry{Epoch(2), Offset(8)}));
  EXPECT_EQ(replica.fetches, 3) << "the suspect offset is read again";
  replica.high_watermark = 9;
  EXPECT_EQ(code_of(inquire()), ErrorCode::offset_not_available);
}

TEST_F(StrayEvidence, is_not_taken_from_an_error_or_a_response_without_the_partition) {
  using Response = protocol::FetchResponse;
  replica.spoil = [](Response& response) { response.responses.clear(); };
  expect_failure_from(0);
  replica.spoil = [](Response& response) { response.responses.at(0).partitions.clear(); };
  expect_failure_from(0);
  replica.spoil = [](Response& response) {
    partition_in(response).error_code = ErrorCode::kafka_storage_error;
  };
  expect_failure_from(0);
}

TEST_F(StrayEvidence, is_not_taken_from_a_missing_earlier_or_corrupt_batch) {
  using Response = protocol::FetchResponse;
  replica.spoil = [](Response& response) { partition_in(response).records.reset(); };
  expect_failure_from(1);
  replica.spoil = [](Response& response) {
    partition_in(response).records = protocol::Records::owning(CorruptibleLog::batch(0));
  };
  expect_failure_from(1);
  replica.spoil = [](Response& response) {
    Bytes batch = CorruptibleLog::batch(4);
    batch.back() ^= std::byte{1};
    partition_in(response).records = protocol::Records::owning(std::move(batch));
  };
  expect_failure_from(1);
}

TEST_F(StrayEvidence, of_a_replica_without_the_epoch_keeps_the_stray) {
  replica.spoiled = 0;
  replica.spoil = [](protocol::FetchResponse& response) {
    partition_in(response).error_code = ErrorCode::offset_out_of_range;
  };
  const std::vector evidence{inquire().value()};
  log::StrayLog stray;
  stray.content = log::StrayContent::records;
  stray.end = {Epoch(2), Offset(10)};
  EXPECT_EQ(log::judge_stray(stray, evidence, {log::Elections::clean, true}),
            log::StrayVerdict::differs);
}

}  // namespace cairn::partition::stray_evidence_test
