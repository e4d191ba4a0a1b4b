// SPDX-License-Identifier: Apache-2.0
// cairn tiering, and what its commands share.
#include <cairn/config/status_keys.hpp>
#include <cairn/survey/surveyor.hpp>

#include "tiering_commands.hpp"

namespace cairn::cli {

runtime::Task<Result<>> set_tiering_order(client::Admin& admin, std::string_view key,
                                          std::optional<std::string> value) {
  client::Configs change;
  change[std::string(key)] = std::move(value);
  CO_TRY(const auto result,
         co_await admin.alter_configs(client::ResourceKind::broker, "", std::move(change)));
  if (result.error == ErrorCode::none) co_return Result<>();
  co_return fail(result.error, "the request was rejected", result.message);
}

runtime::Task<Result<StoreReports>> query_stores(client::Admin& admin) {
  CO_TRY(const auto cluster, co_await admin.describe_cluster());
  CO_TRY(co_await admin.cluster().refresh(admin.cluster().api_deadline()));  // for the addresses
  StoreReports reports;
  for (const client::BrokerNode& broker : cluster.brokers) {
    std::vector<std::string> keys(1, std::string(config::status_node_key));
    const auto report = co_await survey::query_report(admin.cluster(), broker.id, std::move(keys));
    if (!report) {
      reports.failed_queries.emplace(broker.id, report.error());
    } else if (!report->remote_stores.empty()) {
      reports.stores[broker.id] = report->remote_stores.front();
    }
  }
  if (!reports.stores.empty()) co_return reports;
  if (!reports.failed_queries.empty())
    co_return std::unexpected(reports.failed_queries.begin()->second);
  co_return invalid(
      "no broker reports a remote store; the command needs Cairn brokers with "
      "cairn.remote.storage.url, and the DescribeConfigs permission on the cluster");
}

void add_tiering(CLI::App& app, Program& program) {
  CLI::App* tiering = add_command(
      app, "tiering", "Recover tiered storage after a loss or a restore", "cairn tiering rebuild");
  tiering->require_subcommand(1);
  add_tiering_rebuild(*tiering, program);
  add_tiering_claim(*tiering, program);
}

}  // namespace cairn::cli
