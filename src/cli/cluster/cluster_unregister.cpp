// SPDX-License-Identifier: Apache-2.0
// cairn cluster unregister ID
#include <algorithm>

#include <fmt/format.h>

#include <cairn/client/admin.hpp>

#include "cluster_commands.hpp"
#include "core/output.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using runtime::Task;

Task<int> unregister(Session& /*session*/, Globals globals, BrokerId id, Admin& admin) {
  const auto cluster = co_await admin.describe_cluster();
  // One that runs would go on without serving anybody until it is started anew.
  const bool serves = cluster && std::ranges::find(cluster->brokers, id, &client::BrokerNode::id) !=
                                     cluster->brokers.end();
  const std::string doing = fmt::format("unregister broker {}", id);
  if (!cluster) co_return report(globals, doing, cluster.error());
  if (serves) {
    co_return refuse(
        fmt::format("broker {} serves clients: stop it first, then wait until `cairn cluster info` "
                    "shows it as fenced",
                    id));
  }
  const auto answer = co_await admin.unregister_broker(id);
  if (!answer) co_return report(globals, doing, answer.error());
  if (answer->error != ErrorCode::none) co_return report(doing, answer->error, answer->message);
  say("unregistered broker {}\n", id);
  co_return 0;
}

}  // namespace

void add_cluster_unregister(CLI::App& cluster, Program& program) {
  auto id = std::make_shared<std::int32_t>();
  auto* command =
      add_command(cluster, "unregister", "Unregister a broker that has been permanently shut down",
                  "cairn cluster unregister 4");
  command->add_option("ID", *id, "The node.id of the broker")->required()->check(not_negative);
  command->callback([&program, id] {
    program.chosen = [&program, id](Session& session) {
      return run_action(session, program.globals, BrokerId(*id), std::function(unregister));
    };
  });
}

}  // namespace cairn::cli
