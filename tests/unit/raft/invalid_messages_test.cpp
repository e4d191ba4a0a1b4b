// SPDX-License-Identifier: Apache-2.0
// Malformed, stale and old messages change neither the log nor the election state.
#include <gtest/gtest.h>

#include <cairn/raft/quorum_state.hpp>
#include <cairn/raft/wire.hpp>
#include <cairn/record/builder.hpp>

#include "member.hpp"

namespace cairn::raft::invalid_messages_test {

constexpr Instant began{std::chrono::hours(1)};
constexpr Epoch present(5);

ReplicaKey key_of(int id) { return {BrokerId(id), Uuid{1, static_cast<std::uint64_t>(id)}}; }

/// Voter 1 of 3 follows voter 2 in epoch 5, and has ten records of epoch 4.
class ScriptedLeader : public ::testing::Test {
 protected:
  static Startup stored() {
    Startup startup;
    startup.election = {present, BrokerId(2), std::nullopt};
    startup.epochs.assign(Epoch(4), Offset(0));
    startup.log_end = Offset(10);
    startup.voters = {
        {no_offset, VoterSet({Voter{key_of(1), {}}, Voter{key_of(2), {}}, Voter{key_of(3), {}}})}};
    return startup;
  }
  /// Responds to the last request, and lets the backoff pass.
  template <class Body>
  Output respond(Body body) {
    body.leader = {BrokerId(2), present, {}};
    const Output output = node.answered(sent.number, body, now);
    now += std::chrono::milliseconds(50);
    sent = output.sends.empty() ? node.tick(now).sends.at(0) : output.sends.front();
    return output;
  }
  /// The pre-votes after the fetch timeout.
  std::vector<Send> campaign() { return node.tick(now += std::chrono::seconds(10)).sends; }
  template <class Body>
  ErrorCode error_of(const Request& request) {
    const Output output = node.step(1, request, now);
    EXPECT_FALSE(output.election);
    return std::get<Body>(output.replies.at(0).response).error;
  }

  Instant now = began;
  Node node{testing::settings_of(key_of(1)), stored(), Random(3), began};
  Send sent = node.start(began).sends.at(0);
};

TEST_F(ScriptedLeader, batches_that_do_not_continue_the_log_are_not_appended) {
  const auto batch = [](int base, int epoch) {
    return FetchedBatch{Offset(base), Offset(base + 1), Epoch(epoch), {}, {}};
  };
  FetchResponse response;
  response.high_watermark = Offset(20);
  for (const FetchedBatch& wrong : {batch(12, 5), batch(10, 5), batch(11, 3), batch(11, 6)}) {
    response.batches = {batch(10, 5), wrong};
    EXPECT_TRUE(respond(response).log.empty());
    EXPECT_EQ(node.log_end(), Offset(10));
    EXPECT_EQ(node.high_watermark(), Offset(10));
  }
  response.batches = {batch(10, 5), batch(11, 5)};
  respond(response);
  EXPECT_EQ(node.log_end(), Offset(12));
}

TEST_F(ScriptedLeader, a_snapshot_is_assembled_only_from_the_requested_chunks) {
  const SnapshotId id{Offset(30), present};
  const Bytes bytes(4);
  FetchResponse offer;
  offer.snapshot = id;
  respond(offer);
  const FetchSnapshotResponse first{ErrorCode::none, {}, id, 8, 0, bytes};
  ASSERT_EQ(respond(first).log.size(), 1U);
  const std::vector<FetchSnapshotResponse> wrong{
      first,
      {ErrorCode::none, {}, {Offset(31), present}, 8, 4, bytes},
      {ErrorCode::kafka_storage_error, {}, id, 8, 4, bytes}};
  for (const FetchSnapshotResponse& response : wrong) {
    EXPECT_TRUE(respond(response).log.empty());
    EXPECT_EQ(std::get<FetchSnapshotRequest>(sent.request).position, 4);
  }
  respond(FetchSnapshotResponse{ErrorCode::position_out_of_range, {}, id, 0, 4, {}});
  ASSERT_TRUE(std::holds_alternative<FetchRequest>(sent.request));
  respond(offer);
  respond(first);
  const Output last = respond(FetchSnapshotResponse{ErrorCode::none, {}, id, 8, 4, bytes});
  EXPECT_TRUE(std::holds_alternative<InstallSnapshot>(last.log.at(1)));
  EXPECT_EQ(node.log_end(), id.end_offset);
}

TEST_F(ScriptedLeader, the_last_chunk_of_a_snapshot_is_dropped_if_the_epoch_has_changed) {
  FetchResponse offer;
  const SnapshotId id{Offset(30), present};
  offer.snapshot = id;
  respond(offer);
  const Bytes bytes(4);
  const FetchSnapshotResponse late{ErrorCode::none, {BrokerId(3), Epoch(6), {}}, id, 4, 0, bytes};
  EXPECT_TRUE(node.answered(sent.number, late, now).log.empty());
  EXPECT_EQ(node.leader(), BrokerId(3));
  EXPECT_EQ(node.log_end(), Offset(10));
}

TEST_F(ScriptedLeader, requests_with_negative_or_stale_fields_are_rejected) {
  constexpr ErrorCode invalid = ErrorCode::invalid_request;
  const auto vote = [](int candidate, int last_epoch, int last_offset) {
    return VoteRequest{"cluster",
                       key_of(1),
                       key_of(candidate),
                       Epoch(9),
                       {Epoch(last_epoch), Offset(last_offset)}};
  };
  for (const VoteRequest& request : {vote(-1, 8, 20), vote(3, -1, 20), vote(3, 8, -1)})
    EXPECT_EQ(error_of<VoteResponse>(request), invalid);
  for (const auto& [leader, epoch] : {std::pair(-1, 9), std::pair(3, -1)}) {
    const BeginQuorumEpochRequest begin{"cluster", key_of(1), BrokerId(leader), Epoch(epoch), {}};
    EXPECT_EQ(error_of<BeginQuorumEpochResponse>(begin), invalid);
  }
  const auto fetch = [](int epoch, int offset, int last_epoch) {
    return FetchRequest{"cluster", key_of(3), Epoch(epoch), Offset(offset), Epoch(last_epoch)};
  };
  for (const auto& request : {fetch(5, -1, 4), fetch(5, 1, -1), fetch(-1, 1, 0), fetch(5, 1, 6)})
    EXPECT_EQ(error_of<FetchResponse>(request), invalid);
  EXPECT_EQ(error_of<EndQuorumEpochResponse>(
                EndQuorumEpochRequest{"other", BrokerId(3), Epoch(9), {}, {}}),
            ErrorCode::inconsistent_cluster_id);
  EXPECT_EQ(error_of<FetchSnapshotResponse>(FetchSnapshotRequest{"other", key_of(3), present, {}}),
            ErrorCode::inconsistent_cluster_id);
  EXPECT_EQ(error_of<FetchSnapshotResponse>(FetchSnapshotRequest{{}, key_of(3), present, {}}),
            ErrorCode::not_leader_or_follower);
  EXPECT_EQ(node.leader(), BrokerId(2));
}

TEST_F(ScriptedLeader, a_voter_without_pre_votes_is_asked_for_its_vote) {
  const VoteResponse unsupported{ErrorCode::unsupported_version, {}, false};
  const Output candidacy = node.answered(campaign().at(0).number, unsupported, now);
  EXPECT_FALSE(std::get<VoteRequest>(candidacy.sends.at(0).request).pre_vote);
  EXPECT_EQ(node.epoch(), Epoch(6));
  const VoteResponse granted{ErrorCode::none, {no_broker, Epoch(6), {}}, true};
  node.answered(candidacy.sends.at(0).number, granted, now);
  ASSERT_TRUE(node.is_leader());
  const FetchSnapshotRequest negative{"cluster", key_of(3), Epoch(6), {}, -1};
  EXPECT_EQ(error_of<FetchSnapshotResponse>(negative), ErrorCode::position_out_of_range);
}

/// Breaks the single partition of a message in each way.
template <class Wire, class Topics, class Decode>
void expect_one_partition(const Wire& valid, Topics Wire::* topics, Decode decode) {
  EXPECT_TRUE(decode(valid));
  Wire wire = valid;
  (wire.*topics).front().partitions.emplace_back();
  EXPECT_EQ(code_of(decode(wire)), ErrorCode::invalid_request);
  (wire.*topics).clear();
  EXPECT_EQ(code_of(decode(wire)), ErrorCode::invalid_request);
}

TEST(InvalidQuorumWire, a_message_needs_exactly_one_partition) {
  const auto decode = [](const auto& wire) { return from_wire(wire); };
  expect_one_partition(to_wire(BeginQuorumEpochRequest{}, 1),
                       &protocol::BeginQuorumEpochRequest::topics, decode);
  expect_one_partition(to_wire(EndQuorumEpochRequest{}, 1),
                       &protocol::EndQuorumEpochRequest::topics, decode);
  expect_one_partition(to_wire(FetchSnapshotRequest{}, 0), &protocol::FetchSnapshotRequest::topics,
                       decode);
  expect_one_partition(to_wire(FetchRequest{}, 17), &protocol::FetchRequest::topics,
                       [](const auto& wire) { return from_wire(wire, 17); });
  expect_one_partition(to_wire(VoteResponse{}, 2), &protocol::VoteResponse::topics, decode);
  expect_one_partition(to_wire(FetchResponse{}, {}, 17), &protocol::FetchResponse::responses,
                       decode);
  expect_one_partition(to_wire(FetchSnapshotResponse{}, {}, 0),
                       &protocol::FetchSnapshotResponse::topics, decode);
}

TEST(InvalidQuorumWire, only_the_metadata_log_has_snapshots_and_votes) {
  constexpr ErrorCode unknown = ErrorCode::unknown_topic_or_partition;
  auto snapshot = to_wire(FetchSnapshotRequest{}, 1);
  snapshot.topics.front().partitions.front().partition = 1;
  EXPECT_EQ(code_of(from_wire(snapshot)), unknown);
  snapshot = to_wire(FetchSnapshotRequest{}, 1);
  snapshot.topics.front().name = "orders";
  EXPECT_EQ(code_of(from_wire(snapshot)), unknown);
  auto vote = to_wire(VoteRequest{}, 2);
  vote.topics.front().partitions.front().partition_index = 1;
  EXPECT_EQ(code_of(from_wire(vote)), unknown);
}

TEST(InvalidQuorumWire, an_error_of_the_whole_request_has_no_partition) {
  for (const ErrorCode error : {ErrorCode::inconsistent_cluster_id, ErrorCode::unsupported_version,
                                ErrorCode::cluster_authorization_failed}) {
    FetchSnapshotResponse response;
    response.error = error;
    const auto wire = to_wire(response, {}, 1);
    EXPECT_TRUE(wire.topics.empty());
    EXPECT_EQ(from_wire(wire).value().error, error);
  }
}

TEST(OldQuorumWire, a_fetch_of_version_12_names_the_topic_and_has_the_replica_id_on_top) {
  const auto wire = to_wire(FetchRequest{"cluster", key_of(3), present, Offset(7), present}, 12);
  EXPECT_EQ(wire.replica_id, 3);
  EXPECT_EQ(wire.topics.at(0).topic, metadata_topic_name);
  EXPECT_EQ(from_wire(wire, 12).value().replica, (ReplicaKey{BrokerId(3), {}}));
  EXPECT_EQ(to_wire(FetchResponse{}, {}, 12).responses.at(0).topic, metadata_topic_name);
}

TEST(InvalidControlRecords, make_the_fetch_response_fail) {
  record::BatchOptions options;
  options.control = true;
  const Bytes short_value(1);
  for (int type = 0; type < 8; ++type) {
    const Bytes key{std::byte{0}, std::byte{0}, std::byte{0}, std::byte(type)};
    record::BatchBuilder builder(options);
    builder.append(0, BytesView(key), BytesView(short_value));
    EXPECT_FALSE(
        from_wire(to_wire(FetchResponse{}, protocol::Records::owning(builder.build()), 17)))
        << type;
  }
}

TEST(InvalidQuorumState, is_never_read_as_a_state_without_a_vote) {
  const ElectionState state{present, std::nullopt, key_of(3)};
  for (const std::int16_t level : {0, 1}) {
    const std::string text = encode_quorum_state(state, level, VoterSet({Voter{key_of(3), {}}}));
    for (std::size_t size = 0; size < text.size(); ++size)
      EXPECT_FALSE(decode_quorum_state(text.substr(0, size))) << text.substr(0, size);
  }
  for (const char* text : {R"({"leaderId":1,"leaderEpoch":2,"data_version":1})",
                           R"({"leaderId":1,"leaderEpoch":2,"votedId":3})",
                           R"({"leaderId":1,"leaderEpoch":2,"votedId":3,"data_version":-1})",
                           R"({"leaderId":1,"leaderEpoch":2,"votedId":x,"data_version":1})",
                           R"({"leaderId":1,"leaderEpoch":2,"voted\Id":3,"data_version":1})"}) {
    EXPECT_FALSE(decode_quorum_state(text)) << text;
  }
}

}  // namespace cairn::raft::invalid_messages_test
