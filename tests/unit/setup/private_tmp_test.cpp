// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>

#include <cairn/setup/private_tmp.hpp>

#include "tests/unit/config/testing.hpp"

namespace cairn::setup::private_tmp_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

enum class StartedBy : std::uint8_t { systemd, another_program };

LocateFile within(std::string_view unit, StartedBy parent = StartedBy::another_program) {
  const std::string root = fmt::format("/tmp/systemd-private-0f1e2d-{}-Ab12Cd/tmp", unit);
  return [root, parent](const std::string& path) {
    const std::string real = path == "/link" ? "/tmp/target" : path;
    return runtime::FileLocation{real, real.starts_with("/tmp/") ? root : "/",
                                 parent == StartedBy::systemd};
  };
}

TEST(PrivateTmp, holds_no_data_of_a_node) {
  const auto server = config::testing::server({{"log.dirs", "/data,/tmp/logs"},
                                               {"metadata.log.dir", "/link"},
                                               {"cairn.remote.storage.url", "file:///tmp/tier"},
                                               {"cairn.audit.log", "/tmp/audit"}});
  EXPECT_THAT(find_data_in_private_tmp(server, within("cairnd.service")),
              ElementsAre(StartsWith("log.dirs: /tmp/logs"), HasSubstr("BindPaths=/tmp/target"),
                          StartsWith("cairn.remote.storage.url: /tmp/tier"),
                          StartsWith("cairn.audit.log: /tmp/audit")));
  EXPECT_THAT(find_data_in_private_tmp(config::testing::server(), within("cairnd.service")),
              IsEmpty());
}

TEST(PrivateTmp, is_refused_only_to_the_service_itself) {
  EXPECT_FALSE(check_outside_private_tmp("/tmp/a", within("cairn-backup.service")));
  EXPECT_FALSE(check_outside_private_tmp("/tmp/a", within("kafka.service", StartedBy::systemd)));
  EXPECT_TRUE(check_outside_private_tmp("/tmp/a", within("ci-agent.service")));
}

}  // namespace
}  // namespace cairn::setup::private_tmp_test
