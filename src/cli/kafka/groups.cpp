// SPDX-License-Identifier: Apache-2.0
// kafka-groups
#include <algorithm>

#include <fmt/format.h>

#include "clients.hpp"
#include "columns.hpp"
#include "core/output.hpp"
#include "exceptions.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using runtime::Task;

namespace {

constexpr Option groups_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"command-config", Takes::text, "Client properties file"},
    {"list", Takes::nothing, "List groups of all types"},
    {"group-type", Takes::text, "Filter by type: classic, consumer, share or streams"},
    {"protocol", Takes::text, "Filter by protocol, such as consumer or connect"},
    {"consumer", Takes::nothing, "List only consumer groups, of either protocol"},
    {"share", Takes::nothing, "List only share groups"},
    {"streams", Takes::nothing, "List only streams groups"},
};

std::string check_groups(const Given& given) {
  Rules rules(given);
  rules.needs("bootstrap-server").needs("list");
  const std::string type = given.text("group-type", "classic");
  rules.demand(type == "classic" || type == "consumer" || type == "share" || type == "streams",
               fmt::format("'{}' is no type of groups: classic, consumer, share, streams", type));
  return rules.complaint();
}

bool is_listed(const Given& given, const client::GroupListing& group) {
  const std::string type = group.type.empty() ? "classic" : group.type;
  if (given.has("group-type") && type != given.text("group-type")) return false;
  if (given.has("protocol") && group.protocol_type != given.text("protocol")) return false;
  if (given.has("share") && type != "share") return false;
  if (given.has("streams") && type != "streams") return false;
  const bool of_consumers =
      type == "consumer" ||
      (type == "classic" && (group.protocol_type == "consumer" || group.protocol_type.empty()));
  return !given.has("consumer") || of_consumers;
}

Task<int> run_groups_tool(Session&, client::Admin& admin, Given given) {
  const auto groups = co_await admin.list_groups();
  if (!groups) {
    say("Error while executing groups command : {}\n", message_of(groups.error().code));
    co_return 1;
  }
  std::size_t width = 15;
  for (const auto& group : *groups) {
    if (is_listed(given, group)) width = std::max(width, group.id.size());
  }
  Columns table({{"GROUP", width}, {"TYPE", width}, {"PROTOCOL", width}});
  for (const auto& group : *groups) {
    if (!is_listed(given, group)) continue;
    std::string type = group.type.empty() ? "classic" : group.type;
    type.front() = static_cast<char>(type.front() & ~32);
    table.add({group.id, type, group.protocol_type});
  }
  say("{}", table.text());
  co_return 0;
}

}  // namespace

const Tool groups_tool{.name = "kafka-groups",
                       .what = "lists groups of all types",
                       .instead = "cairn group list",
                       .options = groups_options,
                       .main_class = "GroupsCommand",
                       .check = check_groups,
                       .run_with_admin = run_groups_tool};

}  // namespace cairn::cli::kafka
