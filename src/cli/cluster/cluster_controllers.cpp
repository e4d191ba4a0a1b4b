// SPDX-License-Identifier: Apache-2.0
// cairn cluster add-controller ID, cairn cluster remove-controller ID
#include <algorithm>

#include <fmt/format.h>

#include <cairn/client/admin.hpp>

#include "cluster_commands.hpp"
#include "core/diagnosis.hpp"
#include "core/output.hpp"
#include "voter_probe.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using client::QuorumDescription;
using client::QuorumReplica;
using runtime::Task;

struct ControllerArguments {
  std::int32_t id = 0;
  std::string directory;  // empty: the node must have only one directory ID
  std::string listener = "CONTROLLER";
  std::string address;  // empty: the address known to the quorum
};

/// Finds the replica that the arguments select. A node whose disk was replaced is listed once for
/// each directory ID.
Result<QuorumReplica> find_replica(const std::vector<QuorumReplica>& replicas,
                                   const ControllerArguments& arguments, const char* none) {
  std::vector<QuorumReplica> found;
  std::ranges::copy_if(replicas, std::back_inserter(found), [&](const QuorumReplica& replica) {
    return replica.id == BrokerId(arguments.id) &&
           (arguments.directory.empty() || replica.directory.text() == arguments.directory);
  });
  if (found.empty()) return invalid(fmt::format("controller {} {}", arguments.id, none));
  if (found.size() == 1) return found.front();
  std::string directories;
  for (const auto& replica : found) directories += "\n  --directory " + replica.directory.text();
  return invalid(fmt::format("controller {} has several directory IDs; specify one of them:{}",
                             arguments.id, directories));
}

/// Describes the quorum. If that fails or there is no leader, prints the reason and returns exit
/// code 1.
Task<std::expected<QuorumDescription, int>> find_quorum(Admin& admin, const Globals& globals,
                                                        const std::string& doing) {
  auto quorum = co_await admin.describe_quorum_as_known();
  if (!quorum) co_return std::unexpected(report(globals, doing, quorum.error()));
  if (quorum->why_leaderless.empty()) co_return *std::move(quorum);
  co_return std::unexpected(
      report(doing, ErrorCode::not_leader_or_follower, quorum->why_leaderless));
}

int conclude_change(const std::string& doing, const std::string& done,
                    const client::Answered& result) {
  if (result.error != ErrorCode::none) return report(doing, result.error, result.message);
  say("{}\n", done);
  return 0;
}

Task<int> remove(Session& /*session*/, Globals globals, ControllerArguments arguments,
                 Admin& admin) {
  const std::string doing = fmt::format("remove controller {}", arguments.id);
  const auto quorum = co_await find_quorum(admin, globals, doing);
  if (!quorum) co_return quorum.error();
  const auto voter =
      find_replica(quorum->voters, arguments, "is not a voter: see `cairn cluster quorum`");
  if (!voter) co_return refuse(voter.error().message());
  const std::string why = co_await why_voter_is_needed(admin, *quorum, voter->id);
  if (!why.empty()) co_return report(doing, ErrorCode::invalid_request, why);
  const auto result = co_await admin.remove_voter(voter->id, voter->directory);
  if (!result) co_return report(globals, doing, result.error());
  co_return conclude_change(
      doing, fmt::format("removed controller {} from the voters", arguments.id), *result);
}

/// The controller's listeners: --address if it is given, otherwise those known to the quorum.
std::vector<client::ControllerListener> listeners_of(const QuorumDescription& quorum,
                                                     const ControllerArguments& arguments) {
  if (!arguments.address.empty()) {
    const auto addresses = client::parse_bootstrap(arguments.address);
    return {{arguments.listener, addresses->front()}};
  }
  const auto known = quorum.listeners.find(BrokerId(arguments.id));
  return known == quorum.listeners.end() ? std::vector<client::ControllerListener>()
                                         : known->second;
}

Task<int> add(Session& /*session*/, Globals globals, ControllerArguments arguments, Admin& admin) {
  const std::string doing = fmt::format("add controller {}", arguments.id);
  const auto quorum = co_await find_quorum(admin, globals, doing);
  if (!quorum) co_return quorum.error();
  const auto observer =
      find_replica(quorum->observers, arguments,
                   "is not an observer of the quorum: start it, then check `cairn cluster quorum`");
  if (!observer) co_return refuse(observer.error().message());
  auto at = listeners_of(*quorum, arguments);
  if (at.empty()) {
    co_return refuse(fmt::format(
        "the quorum has no address for controller {}: specify --address HOST:PORT", arguments.id));
  }
  const auto result = co_await admin.add_voter(observer->id, observer->directory, std::move(at));
  if (!result) co_return report(globals, doing, result.error());
  co_return conclude_change(doing, fmt::format("added controller {} to the voters", arguments.id),
                            *result);
}

std::string host_and_port(const std::string& text) {
  const auto addresses = client::parse_bootstrap(text);
  const bool one = addresses && addresses->size() == 1;
  return one ? "" : fmt::format("expected HOST:PORT, found '{}'", text);
}

std::shared_ptr<ControllerArguments> add_arguments(CLI::App& command) {
  auto arguments = std::make_shared<ControllerArguments>();
  command.add_option("ID", arguments->id, "The node.id of the controller")
      ->required()
      ->check(not_negative);
  command.add_option("--directory", arguments->directory,
                     "The directory.id of the controller; required only if the quorum lists "
                     "several for this node");
  return arguments;
}

}  // namespace

void add_cluster_controllers(CLI::App& cluster, Program& program) {
  auto* adding =
      add_command(cluster, "add-controller",
                  "Add a running controller, currently an observer, to the voters of the quorum",
                  "cairn cluster add-controller 4");
  auto added = add_arguments(*adding);
  adding
      ->add_option("--address", added->address,
                   "Address of the controller listener, as host:port; default: the address known "
                   "to the quorum")
      ->check(host_and_port);
  adding
      ->add_option("--listener", added->listener,
                   "Name of the controller listener; used only with --address")
      ->capture_default_str();
  choose(*adding, program, added, add);
  auto* removing =
      add_command(cluster, "remove-controller",
                  "Remove a permanently stopped controller from the voters of the quorum",
                  "cairn cluster remove-controller 3");
  choose(*removing, program, add_arguments(*removing), remove);
}

}  // namespace cairn::cli
