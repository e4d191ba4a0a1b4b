// SPDX-License-Identifier: Apache-2.0
// Pins EXTENSIONS.md. Released nodes read and write these literals, so they must not change.
#include <gmock/gmock.h>

#include <cairn/base/version.hpp>
#include <cairn/protocol/clock_tag.hpp>

#include "data_stage.hpp"
#include "handlers/security/security_configs.hpp"
#include "status/status_report.hpp"

namespace cairn::broker::extensions_test {
namespace {

using ::testing::ElementsAre;
using ::testing::StartsWith;

struct Extensions : testing::DataStage {
  Extensions() {
    node.create_topic("orders", {1});
    start();
    broker->publish(std::make_shared<const metadata::Image>(node.metadata().image),
                    broker->effective_config());
  }

  /// "NAME=VALUE" of each entry.
  std::vector<std::string> texts_of(runtime::Task<std::vector<config::Entry>> task) {
    std::vector<std::string> texts;
    for (const config::Entry& entry : response_to(node.stage().start(std::move(task)))) {
      EXPECT_TRUE(entry.read_only);
      texts.push_back(fmt::format("{}={}", entry.name, entry.value.value_or("null")));
    }
    return texts;
  }
};

TEST_F(Extensions, a_clock_is_a_big_endian_time_in_tag_10000) {
  protocol::UnknownTags tags, expected;
  EXPECT_EQ(protocol::clock_of(tags), std::nullopt);
  Bytes data(8);
  data[6] = std::byte{1};
  expected.push_back({10000, data});
  protocol::set_clock(tags, from_timestamp(256));
  EXPECT_EQ(tags, expected);
  EXPECT_EQ(protocol::clock_of(tags), from_timestamp(256));
}

TEST_F(Extensions, invalid_deletion_settings_are_items_of_the_node) {
  auto image = std::make_shared<metadata::Image>(node.metadata().image);
  const config::Overrides overrides{{"retention.bytes", "1"}, {"retention.ms", "7d"}};
  image->configs.set({config::ResourceType::topic, "orders"},
                     std::make_shared<const config::Overrides>(overrides));
  broker->publish(image, broker->effective_config());
  const std::vector<std::string> keys{"cairn.status.node"};
  EXPECT_THAT(texts_of(describe_status(*broker, context, keys)),
              ::testing::Contains(::testing::EndsWith(
                  R"("topic":"orders","broker":-1,"key":"retention.ms","value":"7d"})")));
}

TEST_F(Extensions, invalid_settings_omit_topics_that_the_caller_may_not_describe) {
  node.metadata().server.authorizer.enabled = true;
  context.caller.principal = "User:operator";
  auto image = std::make_shared<metadata::Image>(node.metadata().image);
  image->configs.set(
      {config::ResourceType::topic, "orders"},
      std::make_shared<const config::Overrides>(config::Overrides{{"retention.ms", "7d"}}));
  image->configs.set(
      {config::ResourceType::broker, ""},
      std::make_shared<const config::Overrides>(config::Overrides{{"log.retention.ms", "8d"}}));
  broker->publish(image, broker->effective_config());
  const std::vector<std::string> keys{"cairn.status.node"};
  const std::vector<std::string> texts = texts_of(describe_status(*broker, context, keys));
  EXPECT_THAT(texts, ::testing::Contains(::testing::HasSubstr(R"("value":"8d")")));
  EXPECT_THAT(texts, ::testing::Each(::testing::Not(::testing::HasSubstr("orders"))));
}

TEST_F(Extensions, a_status_key_returns_numbered_entries) {
  const std::vector<std::string> keys{"cairn.status.version"};
  EXPECT_THAT(texts_of(describe_security(*broker, keys)),
              ElementsAre(fmt::format("cairn.status.version.0={}", version())));
}

TEST_F(Extensions, the_items_of_a_status_report_are_numbered_entries) {
  const std::vector<std::string> keys{"cairn.status.topic.orders"};
  EXPECT_THAT(
      texts_of(describe_status(*broker, context, keys)),
      ElementsAre(StartsWith(R"(cairn.status.report.0={"type":"replica","topic":"orders")")));
}

}  // namespace
}  // namespace cairn::broker::extensions_test
