// SPDX-License-Identifier: Apache-2.0
// One client's session over three data shards: what each of them is asked, and what the client is
// told. The shards are the test.
#include "src/broker/sharding/shared_fetch_session.hpp"

#include <algorithm>
#include <map>
#include <set>

#include <gtest/gtest.h>

#include "unit/metadata/cluster.hpp"

namespace cairn::broker {
namespace shared_fetch_session_test {

using protocol::FetchRequest;
using protocol::FetchResponse;

constexpr int shards = 3;
constexpr int here = 1;

class SharedFetchSessionTest : public ::testing::Test {
 protected:
  SharedFetchSessionTest() {
    cluster_.create_one({.name = "orders", .num_partitions = shards, .replication_factor = 1});
  }

  TopicId topic() const { return cluster_.image.topic("orders")->id; }

  /// The next request of the session, which names these partitions.
  FetchRequest request(std::vector<std::int32_t> partitions) {
    FetchRequest request{
        .max_wait_ms = 500, .min_bytes = 1, .session_id = id_, .session_epoch = epoch_};
    if (partitions.empty()) return request;
    auto& named = request.topics.emplace_back();
    named.topic_id = topic();
    for (const std::int32_t partition : partitions) {
      named.partitions.push_back({.partition = partition});
    }
    return request;
  }
  /// The shards that are asked, each answering with a session of its own.
  std::set<int> ask(FetchRequest request) {
    const auto parts = session_.begin(std::move(request),
                                      {{.index = here, .shards = shards},
                                       std::make_shared<const metadata::Image>(cluster_.image)});
    if (!parts) {
      answer_ = {.error_code = parts.error().code};
      return {};
    }
    std::set<int> asked;
    for (const auto& part : *parts) {
      EXPECT_TRUE(asked.insert(part.shard).second) << "one crossing for each shard";
      asked_[part.shard] = part.request;
      session_.hear(part.shard, answer_of(part.shard, part.request));
    }
    answer_ = {};
    session_.end(answer_);
    id_ = answer_.session_id;
    epoch_ = id_ == 0 ? 0 : epoch_ + 1;
    return asked;
  }
  FetchResponse answer_of(int shard, const FetchRequest& part) {
    if (lost_.contains(shard)) return {.error_code = ErrorCode::fetch_session_id_not_found};
    if (part.session_epoch < 0 || full_.contains(shard)) return {};
    if (part.session_epoch == 0) return {.session_id = ++last_id_ * 10 + shard};
    return {.session_id = part.session_id};
  }

  metadata::testing::Cluster cluster_{1};
  SharedFetchSession session_;
  std::int32_t id_ = 0;
  std::int32_t epoch_ = 0;
  std::int32_t last_id_ = 0;
  FetchResponse answer_;
  std::map<int, FetchRequest> asked_;  // last
  std::set<int> full_, lost_;          // have no room for a session; have lost theirs
};

using Shards = std::set<int>;

TEST_F(SharedFetchSessionTest, asks_all_that_share_in_it_whatever_is_named) {
  EXPECT_EQ(ask(request({0, 1, 2})), (Shards{0, 1, 2}));
  EXPECT_NE(id_, 0);
  EXPECT_EQ(ask(request({1})), (Shards{0, 1, 2}));
  EXPECT_EQ(ask(request({})), (Shards{0, 1, 2}));
  for (const auto& [shard, part] : asked_) {
    EXPECT_EQ(part.session_id % 10, shard);
    EXPECT_EQ(part.session_epoch, 2);
    EXPECT_EQ(part.max_wait_ms, 500);
    EXPECT_TRUE(part.topics.empty());
  }
}

TEST_F(SharedFetchSessionTest, of_one_shard_leaves_the_others_alone) {
  const Shards one = ask(request({2}));
  EXPECT_EQ(one.size(), 1u);
  EXPECT_EQ(ask(request({})), one);
  const Shards two = ask(request({0}));
  EXPECT_EQ(two.size(), 2u) << "the session grows with what is asked";
  EXPECT_EQ(ask(request({})), two);
}

TEST_F(SharedFetchSessionTest, refuses_an_unknown_id_and_a_wrong_epoch) {
  ask(request({0, 1}));
  FetchRequest other = request({});
  ++other.session_id;
  EXPECT_EQ(ask(other), Shards{});
  EXPECT_EQ(answer_.error_code, ErrorCode::fetch_session_id_not_found);
  FetchRequest late = request({});
  ++late.session_epoch;
  EXPECT_EQ(ask(late), Shards{});
  EXPECT_EQ(answer_.error_code, ErrorCode::invalid_fetch_session_epoch);
  EXPECT_EQ(ask(request({})).size(), 2u);
}

TEST_F(SharedFetchSessionTest, that_begins_anew_ends_what_shards_have_of_the_one_before) {
  ask(request({0, 1, 2}));
  const std::int32_t before = id_;
  epoch_ = 0;
  EXPECT_EQ(ask(request({0})).size(), 3u);
  EXPECT_NE(id_, before);
  const auto ended =
      std::ranges::count_if(asked_, [](const auto& one) { return one.second.session_epoch == -1; });
  EXPECT_EQ(ended, 2);
  EXPECT_EQ(ask(request({})).size(), 1u);
}

TEST_F(SharedFetchSessionTest, is_none_where_a_shard_has_no_room_for_it) {
  full_ = {0};
  ask(request({0, 1, 2}));
  EXPECT_EQ(id_, 0);
  EXPECT_EQ(ask(request({0, 1, 2})).size(), 3u);
  full_ = {};
  ask(request({0, 1, 2}));
  EXPECT_NE(id_, 0);
}

TEST_F(SharedFetchSessionTest, is_lost_as_a_whole) {
  ask(request({0, 1, 2}));
  lost_ = {2};
  ask(request({}));
  EXPECT_EQ(answer_.error_code, ErrorCode::fetch_session_id_not_found);
}

TEST_F(SharedFetchSessionTest, is_not_kept_with_a_topic_that_is_not_known_yet) {
  FetchRequest unknown = request({0, 1, 2});
  unknown.topics.emplace_back(unknown.topics.front()).topic_id = Uuid{1, 2};
  ask(unknown);
  EXPECT_EQ(id_, 0) << "its shard cannot be told";
}

TEST_F(SharedFetchSessionTest, closes_at_the_final_epoch) {
  ask(request({0, 1, 2}));
  epoch_ = -1;
  EXPECT_EQ(ask(request({})).size(), 3u);
  EXPECT_EQ(id_, 0);
  for (const auto& [shard, part] : asked_) EXPECT_EQ(part.max_wait_ms, 0) << shard;
  epoch_ = -1;
  EXPECT_EQ(ask(request({})), Shards{here});
}

}  // namespace shared_fetch_session_test
}  // namespace cairn::broker
