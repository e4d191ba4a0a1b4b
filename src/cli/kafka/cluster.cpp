// SPDX-License-Identifier: Apache-2.0
// kafka-cluster
#include <fmt/format.h>

#include <cairn/base/required.hpp>

#include "clients.hpp"
#include "columns.hpp"
#include "core/output.hpp"
#include "exceptions.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using runtime::Task;

namespace {

constexpr Option cluster_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port", 'b'},
    {"command-config", Takes::text, "Client properties file", 'c'},
    other_name("config", "command-config"),
    {"id", Takes::integer, "unregister: ID of the broker to unregister", 'i'},
    {"include-fenced-brokers", Takes::nothing, "list-endpoints: include fenced brokers"},
};

std::string check_cluster(const Given& given) {
  Rules rules(given);
  rules.needs("bootstrap-server");
  if (given.words().front() == "unregister") rules.needs("id");
  return rules.complaint();
}

Task<int> unregister(Admin& admin, BrokerId id) {
  const auto result = co_await admin.unregister_broker(id);
  if (!result) co_return complain(exception_text(result.error().code));
  if (result->error != ErrorCode::none) {
    co_return complain(exception_text(result->error, result->message));
  }
  say("Broker {} is no longer registered.\n", id);
  co_return 0;
}

void print_endpoints(const client::ClusterDescription& cluster, bool with_fenced) {
  Columns table({{"ID", 10},
                 {"HOST", 0, true},
                 {"PORT", 10},
                 {"RACK", 10, true},
                 {"STATE", 10},
                 {"ENDPOINT_TYPE", 15}});
  const auto add = [&](const std::vector<client::BrokerNode>& brokers, const char* state) {
    for (const auto& broker : brokers) {
      table.add({fmt::to_string(broker.id.value()), broker.endpoint.host,
                 fmt::to_string(broker.endpoint.port), broker.rack.value_or("null"), state,
                 "broker"});
    }
  };
  add(cluster.brokers, "unfenced");
  if (with_fenced) add(cluster.fenced, "fenced");
  say("{}", table.text());
}

Task<int> run_cluster_tool(Session& session, Admin& admin, Given given) {
  const std::string command = given.words().front();
  if (command == "api-versions") {
    co_return co_await broker_api_versions_tool.run_with_admin(session, admin, given);
  }
  if (command == "unregister") {
    co_return co_await unregister(
        admin, BrokerId(static_cast<std::int32_t>(required(given.number("id")))));
  }
  const auto cluster = co_await admin.describe_cluster();
  if (!cluster) co_return complain(exception_text(cluster.error().code));
  if (command == "cluster-id") {
    say("Cluster ID: {}\n", cluster->cluster_id);
  } else {
    print_endpoints(*cluster, given.has("include-fenced-brokers"));
  }
  co_return 0;
}

}  // namespace

const Tool cluster_tool{.name = "kafka-cluster",
                        .what = "shows the cluster ID and brokers, or unregisters a broker",
                        .instead = "cairn cluster info, cairn cluster unregister",
                        .commands = "cluster-id|list-endpoints|unregister|api-versions",
                        .options = cluster_options,
                        .main_class = "ClusterTool",
                        .check = check_cluster,
                        .run_with_admin = run_cluster_tool};

}  // namespace cairn::cli::kafka
