// SPDX-License-Identifier: Apache-2.0
// What the handlers of groups add to their coordinator: whom they let go first, and how long they
// wait.
#include <cairn/protocol/messages/offset_fetch.hpp>

#include "src/broker/handlers/group/group.hpp"
#include "unit/client/fake_cluster.hpp"
#include "unit/coordinator/group_stage.hpp"

namespace cairn::broker {
namespace group_apis_test {

using namespace std::chrono_literals;
using client::testing::Asked;

class GroupApisTest : public coordinator::testing::GroupStage {
 protected:
  void start(std::vector<std::int32_t> replicas = {1}) {
    GroupStage::start(std::move(replicas));
    others.emplace(node.shard(), 0);
    broker.emplace(Broker::Parts{
        .config = node.config(),
        .shard = node.shard(),
        .network = *others,
        .controller_shard = node.shard(),
        .partitions = node.table(),
        .groups = *groups,
        .transactions = *reinterpret_cast<coordinator::TransactionCoordinator*>(nowhere),
        .markers = *reinterpret_cast<coordinator::MarkerWriter*>(nowhere),
        .controller = *reinterpret_cast<controller::Controller*>(nowhere),
        .cluster_id = "c"});
    broker->publish(image(), broker->effective_config());
    context.caller.listener = "PLAINTEXT";
  }
  void TearDown() override {
    node.stage().run(broker->other_coordinators.stop());
    node.stage().run(others->stop());
    GroupStage::TearDown();
  }

  template <class Request>
  auto ask(Request request, std::int16_t version) {
    context.version = version;
    return node.stage().start(handle(*broker, context, std::move(request)));
  }

  alignas(64) std::byte nowhere[64] = {};
  std::optional<client::testing::FakeCluster> others;
  std::optional<Broker> broker;
  RequestContext context;
};

TEST_F(GroupApisTest, members_hold_no_request_memory_while_they_wait_for_each_other) {
  start();
  int released = 0;
  transport::Frame frame;
  frame.on_release = [&released] { ++released; };
  context.resources.release = [&frame] { frame.release(); };
  protocol::JoinGroupRequest join;
  join.group_id = "g";
  join.group_instance_id = "i";
  join.session_timeout_ms = join.rebalance_timeout_ms = 10'000;
  join.protocol_type = "consumer";
  join.protocols.emplace_back().name = "range";
  const auto joined = ask(join, 9);
  world().run_for(100ms);
  EXPECT_FALSE(joined->has_value());
  EXPECT_EQ(released, 1);
  protocol::SyncGroupRequest sync;
  sync.group_id = "g";
  const auto synced = ask(sync, 4);
  world().run_for(100ms);
  EXPECT_EQ(released, 2);
}

TEST_F(GroupApisTest, deletions_of_one_request_wait_together) {
  start({1, 2});
  const std::vector<std::string> names{"g", "h", "i"};
  for (const std::string& name : names) commit_offset(name);
  protocol::DeleteGroupsRequest request;
  request.groups_names = names;
  const Instant asked = now();
  const auto deleted = ask(request, 2);
  ASSERT_TRUE(world().run_until([&] { return deleted->has_value(); }));
  EXPECT_LT(now() - asked, 2 * node.config().offsets.commit_timeout);
  ASSERT_EQ((*deleted)->results.size(), names.size());
  for (std::size_t i = 0; i < names.size(); ++i) {
    EXPECT_EQ((*deleted)->results[i].group_id, names[i]);
    EXPECT_EQ((*deleted)->results[i].error_code, ErrorCode::coordinator_not_available);
  }
}

TEST_F(GroupApisTest, a_coordinator_that_loads_is_asked_less_and_less_often) {
  start({2});
  others->script = [](const Asked& asked) {
    protocol::OffsetFetchResponse loading;
    loading.groups.emplace_back().error_code = ErrorCode::coordinator_load_in_progress;
    return std::optional(client::testing::answer(loading, asked.version));
  };
  protocol::FindCoordinatorRequest request;
  request.coordinator_keys = {"g"};
  const auto found = ask(request, 6);
  ASSERT_TRUE(world().run_until([&] { return found->has_value(); }));
  EXPECT_EQ((*found)->coordinators.at(0).error_code, ErrorCode::coordinator_not_available);
  EXPECT_LT(others->count(protocol::ApiKey::offset_fetch), 50);
}

}  // namespace group_apis_test
}  // namespace cairn::broker
