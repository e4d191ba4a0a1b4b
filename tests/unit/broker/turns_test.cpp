// SPDX-License-Identifier: Apache-2.0
// What asks about thousands of topics is answered in turns: who asks for little does not wait.
#include "data_stage.hpp"
#include "src/broker/handlers/admin/admin.hpp"

namespace cairn::broker {
namespace turns_test {

using protocol::DescribeConfigsRequest;

class TurnsTest : public testing::DataStage {};

TEST_F(TurnsTest, are_taken_in_describing_configurations) {
  start();
  const auto wanted = metadata::testing::Cluster::wanted("a", 1, 1);
  ASSERT_EQ(node.metadata().create_one(wanted).error_code, ErrorCode::none);
  broker->publish(std::make_shared<const metadata::Image>(node.metadata().image),
                  broker->effective_config());
  context.version = 4;
  DescribeConfigsRequest small;
  auto& resource = small.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(config::ResourceType::topic);
  resource.resource_name = "a";
  DescribeConfigsRequest large = small;
  large.resources.resize(1000, small.resources.front());
  const auto slow = ask(std::move(large));
  const auto quick = ask(std::move(small));
  ASSERT_TRUE(node.stage().world().run_until([&] { return quick->has_value(); }));
  EXPECT_FALSE(slow->has_value());
  response_to(slow);
}

}  // namespace turns_test
}  // namespace cairn::broker
