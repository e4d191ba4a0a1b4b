// SPDX-License-Identifier: Apache-2.0
// kafka-broker-api-versions
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/protocol/api_table.hpp>

#include "clients.hpp"
#include "core/output.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using runtime::Task;

namespace {

constexpr Option api_versions_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"command-config", Takes::text, "Client properties file"},
};

std::string check_api_versions(const Given& given) {
  return Rules(given).needs("bootstrap-server").complaint();
}

std::string versions_line(const protocol::ApiVersionsResponse::ApiVersion& api) {
  const auto key = static_cast<std::int16_t>(api.api_key);
  const auto* ours = protocol::find_api(key);
  std::string out = ours ? fmt::format("{}({}): {}", ours->name, key, api.min_version)
                         : fmt::format("UNKNOWN({}): {}", key, api.min_version);
  if (api.max_version != api.min_version) out += fmt::format(" to {}", api.max_version);
  if (!ours) return out;
  if (ours->supported.max < api.min_version) return out + " [unusable: node too new]";
  if (api.max_version < ours->supported.min) return out + " [unusable: node too old]";
  return out + fmt::format(" [usable: {}]", std::min(ours->supported.max, api.max_version));
}

/// Lists the APIs by key, including those that the client knows and the broker does not support.
std::string versions_text(const protocol::ApiVersionsResponse& response) {
  std::map<std::int16_t, std::string> lines;
  for (const auto& ours : protocol::api_table()) {
    const auto key = static_cast<std::int16_t>(ours.key);
    if (ours.on_broker) lines[key] = fmt::format("{}({}): UNSUPPORTED", ours.name, key);
  }
  for (const auto& api : response.api_keys)
    lines[static_cast<std::int16_t>(api.api_key)] = versions_line(api);
  std::string out = "(";
  for (const auto& [key, line] : lines) out += (out.size() == 1 ? "\n\t" : ",\n\t") + line;
  return out + "\n)";
}

Task<int> run_api_versions_tool(Session&, client::Admin& admin, Given) {
  auto& cluster = admin.cluster();
  const auto refreshed = co_await cluster.refresh(cluster.api_deadline());
  if (!refreshed) co_return complain(refreshed.error().message());
  const auto brokers = cluster.metadata().brokers();
  Printer out;
  for (const auto& [id, node] : brokers) {
    const auto peer = co_await cluster.reach(id, client::Channel::control, cluster.call_deadline());
    out.line(fmt::format("{} (id: {} rack: {} isFenced: false) -> {}", to_string(node.endpoint), id,
                         node.rack.value_or("null"),
                         peer ? versions_text((*peer)->api_versions())
                              : fmt::format("ERROR: {}", peer.error().message())));
  }
  co_return 0;
}

}  // namespace

const Tool broker_api_versions_tool{.name = "kafka-broker-api-versions",
                                    .what = "lists the API versions that each broker supports",
                                    .instead = "cairn cluster info",
                                    .options = api_versions_options,
                                    .main_class = "BrokerApiVersionsCommand",
                                    .check = check_api_versions,
                                    .run_with_admin = run_api_versions_tool,
                                    .awaits_broker = false};

}  // namespace cairn::cli::kafka
