// SPDX-License-Identifier: Apache-2.0
// Pins EXTENSIONS.md. Released nodes read and write these literals, so they must not change.
#include <gmock/gmock.h>

#include <cairn/base/version.hpp>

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
