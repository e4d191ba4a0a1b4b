// SPDX-License-Identifier: Apache-2.0
#include "cluster_choice.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/display.hpp>

#include "local/local_nodes.hpp"
#include "profiles.hpp"

namespace cairn::cli {
namespace {

using runtime::Task;

Task<Result<std::string>> implied_profile(Session& session, const Globals& globals) {
  const bool names_cluster =
      globals.has_bootstrap_option || globals.has_properties_option ||
      kafka::read_properties(globals.more_properties).contains("bootstrap.servers");
  if (names_cluster) co_return "";
  const bool has_variable = globals.has_bootstrap_variable || !globals.client_properties.empty();
  const std::string name = variable_of(session, "CAIRN_PROFILE");
  if (!name.empty() && has_variable) {
    co_return invalid(
        "CAIRN_PROFILE is set together with CAIRN_BOOTSTRAP or CAIRN_COMMAND_CONFIG; unset one, or "
        "choose with --profile or --bootstrap");
  }
  if (!name.empty() || has_variable) co_return name;
  Profiles profiles(session);
  co_return co_await profiles.current();
}

Task<std::optional<LocalCluster>> usual_local_cluster(Session& session) {
  const LocalCluster place{
      .directory = session.processes.absolute(usual_local_directory(
          variable_of(session, "XDG_DATA_HOME"), variable_of(session, "HOME")))};
  if (!session.processes.owns(place.description_file())) co_return std::nullopt;
  const auto content = co_await runtime::read_file(session.disk, place.description_file());
  if (!content) co_return std::nullopt;
  const auto cluster = LocalCluster::parse(place.directory, as_text(*content));
  co_return cluster ? std::optional(*cluster) : std::nullopt;
}

}  // namespace

Task<Result<>> choose_profile(Session& session, Globals& globals) {
  if (globals.profile.empty()) {
    CO_TRY(globals.profile, co_await implied_profile(session, globals));
  }
  if (globals.profile.empty()) co_return Result<>();
  Profiles profiles(session);
  CO_TRY(globals.client_properties, co_await profiles.existing_file(globals.profile));
  globals.has_bootstrap_variable = false;
  co_return Result<>();
}

Task<Result<>> choose_local_cluster(Session& session, Globals& globals,
                                    kafka::Properties& properties) {
  // The user may believe that the file adds to the profile.
  Profiles profiles(session);
  CO_TRY(std::string profile, co_await profiles.current());
  if (const std::string named = variable_of(session, "CAIRN_PROFILE"); !named.empty())
    profile = named;
  if (!profile.empty()) {
    co_return invalid(fmt::format(
        "{} replaces the profile {}, but has no bootstrap.servers; add --bootstrap, or use -X to "
        "set properties on top of the profile",
        globals.client_properties, printable(profile)));
  }
  const std::optional<LocalCluster> cluster = co_await usual_local_cluster(session);
  if (!cluster) co_return Result<>();
  LocalNodes nodes(session, *cluster);
  const std::vector<LocalNode> seen = co_await nodes.look_at_all();
  std::vector<std::string> addresses;
  const bool has_running = std::ranges::any_of(seen, &LocalNode::is_running);
  for (const LocalNode& node : seen) {
    if (node.is_running() || (node.process && !has_running))
      addresses.push_back(fmt::format("127.0.0.1:{}", cluster->broker_port(node.id)));
  }
  if (addresses.empty()) co_return Result<>();
  const auto has_usual_port = [&](const LocalNode& node) {
    return node.process &&
           fmt::format("127.0.0.1:{}", cluster->broker_port(node.id)) == globals.bootstrap;
  };
  if (std::ranges::none_of(seen, has_usual_port)) {
    const runtime::Endpoint usual{"127.0.0.1", LocalCluster::usual_port};
    const auto other = co_await session.network.connect(usual);
    if (other) co_return Result<>();
  }
  globals.bootstrap = fmt::to_string(fmt::join(addresses, ","));
  if (!cluster->secure || properties.contains("security.protocol")) co_return Result<>();
  CO_TRY(properties,
         co_await kafka::load_properties(session, cluster->client_file(), std::move(properties)));
  properties.erase("bootstrap.servers");
  co_return Result<>();
}

}  // namespace cairn::cli
