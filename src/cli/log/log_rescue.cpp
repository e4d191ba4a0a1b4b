// SPDX-License-Identifier: Apache-2.0
// cairn log rescue DIRECTORY...: the last resort for a cluster whose metadata is corrupt or lost.
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>
#include <cairn/protocol/messages/describe_quorum.hpp>
#include <cairn/storage/metadata_rescue.hpp>
#include <cairn/transport/peer.hpp>

#include "core/diagnosis.hpp"
#include "core/output.hpp"
#include "log_commands.hpp"
#include "log_paths.hpp"
#include "voter_probe.hpp"

namespace cairn::cli {

namespace {

using runtime::Task;
using storage::RescuedDirectory;
using storage::SalvagedMetadata;

struct RescueArguments {
  std::vector<std::string> directories;
  std::string from;
  std::vector<std::string> partitions;  // TOPIC=COUNT
  std::vector<std::string> tiered;
  bool keeps_records = false;
  bool is_confirmed = false;
  bool dry_run = false;
};

/// The directories of one node, and their locks.
struct Node {
  std::vector<RescuedDirectory> directories;
  std::vector<std::unique_ptr<runtime::DirectoryLock>> locks;
  std::size_t metadata = 0;  // index of the directory for the metadata log
  bool has_metadata = false;
};

/// Locks the directory and adds it to `node`. On failure, prints the reason and returns the exit
/// code.
Task<std::expected<void, int>> take(Session& session, std::string given, Node& node) {
  const std::string path = co_await place_of(session, std::move(given));
  const auto file = co_await runtime::read_file(
      session.disk, path + "/" + std::string(log::file_names::meta_properties));
  const auto meta = file ? storage::decode_meta_properties(*file)
                         : Result<storage::MetaProperties>(
                               fail(file.error().code, "meta.properties is missing or unreadable"));
  if (!meta) {
    co_return std::unexpected(
        refuse(fmt::format("{} is not a log directory: {}", path, meta.error().why)));
  }
  if (!is_own(session, PathKind::log_directory, path)) {
    co_return std::unexpected(refuse(fmt::format(
        "{} is owned by another user: run this command as the user that runs the node", path)));
  }
  auto lock = co_await lock_for(session.disk, PathKind::log_directory, path);
  if (!lock) co_return std::unexpected(in_use(path, lock.error()));
  if (!node.directories.empty()) {
    const auto& first = node.directories.front();
    if (first.meta.cluster_id != meta->cluster_id || first.meta.node_id != meta->node_id) {
      co_return std::unexpected(
          refuse(fmt::format("{} and {} belong to different nodes", first.path, path)));
    }
  }
  const auto log =
      co_await session.disk.stat(path + "/" + std::string(log::metadata_log_directory));
  if (log && log->exists) {
    node.metadata = node.directories.size();
    node.has_metadata = true;
  }
  node.directories.push_back({path, *meta});
  node.locks.push_back(*std::move(lock));
  co_return std::expected<void, int>();
}

/// Finds a metadata log that an earlier run set aside, or left when it was interrupted between its
/// last two steps.
Task<std::string> find_stray_log(runtime::Disk& disk, const std::string& directory) {
  const auto entries = co_await disk.list(directory);
  if (!entries) co_return std::string();
  for (const runtime::DirectoryEntry& entry : *entries) {
    const auto name = log::parse_directory_name(entry.name);
    if (name && name->state == log::DirectoryState::stray &&
        name->partition.topic == log::metadata_topic_name) {
      co_return directory + "/" + entry.name;
    }
  }
  co_return std::string();
}

Task<VoterProbe> probe_voter(Session& session, const raft::Voter& voter) {
  if (voter.endpoints.empty()) {
    co_return VoterProbe{VoterProbe::Role::unknown, "the metadata has no address for it"};
  }
  const raft::Endpoint& at = voter.endpoints.front();
  transport::Peer peer(session.shard, session.network, {at.host, at.port}, {});
  protocol::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = log::metadata_topic_name;
  topic.partitions.emplace_back();
  const Instant deadline = session.shard.clock().now() + std::chrono::seconds(3);
  const auto result = co_await peer.call_by(std::move(request), std::nullopt, deadline);
  co_await peer.stop();
  co_return read_voter_probe(result);
}

/// Returns the reason why a new quorum must not replace the existing one, or an empty string.
Task<std::string> find_objection(Session& session, const RescuedDirectory& at,
                                 const raft::VoterSet& voters, const RescueArguments& arguments) {
  std::vector<BrokerId> ids;
  for (const raft::Voter& voter : voters.voters()) ids.push_back(voter.key.id);
  if (!ids.empty() && voters.find(at.meta.node_id) == nullptr) {
    co_return fmt::format(
        "node {} was not a controller: the voters were {}. Run the rescue for one of them, with "
        "its node.id and an empty directory, and pass this copy of the metadata with --from",
        at.meta.node_id, name_all("controller", ids));
  }
  std::vector<BrokerId> unknown;
  for (const raft::Voter& voter : voters.voters()) {
    if (voter.key.id == at.meta.node_id) continue;
    const VoterProbe probe = co_await probe_voter(session, voter);
    if (probe.role == VoterProbe::Role::unknown) {
      say("cannot tell whether controller {} leads a quorum: {}\n", voter.key.id, probe.reason);
      unknown.push_back(voter.key.id);
    }
    if (probe.role != VoterProbe::Role::leader) continue;
    co_return fmt::format(
        "the cluster still has a quorum, led by controller {}: empty {}/{} and start this node, "
        "which then fetches the metadata from the leader",
        voter.key.id, at.path, log::metadata_log_directory);
  }
  if (unknown.empty() || arguments.is_confirmed) co_return std::string();
  std::string objection = fmt::format(
      "the cluster may still have a quorum, whose later metadata a rescue would discard: make sure "
      "that {} cannot be running, and then add --yes",
      name_all("controller", unknown));
  if (!arguments.dry_run) co_return objection;
  say("{}\n", objection);
  co_return std::string();
}

std::map<std::string, std::int32_t> read_counts(const std::vector<std::string>& texts) {
  std::map<std::string, std::int32_t> counts;
  for (const std::string& text : texts) {
    const auto equals = text.find('=');
    counts[text.substr(0, equals)] =
        text::number<std::int32_t>(text.substr(equals + 1)).value_or(0);
  }
  return counts;
}

std::string topic_count(const std::string& text) {
  const auto equals = text.find('=');
  const bool good = equals != std::string::npos && equals > 0 &&
                    text::number<std::int32_t>(text.substr(equals + 1)) > 0;
  return good ? "" : fmt::format("expected TOPIC=NUMBER, found '{}'", text);
}

void print_found(const RescuedDirectory& at, const SalvagedMetadata& salvaged) {
  const metadata::Image& image = *salvaged.image;
  say("metadata of cluster {} up to offset {}: {} topics, {} brokers\n", at.meta.cluster_id,
      salvaged.end, image.topics.size(), image.brokers.size());
  if (salvaged.damaged_places == 0 && salvaged.unusable_records == 0) return;
  say("{} regions of the metadata are corrupt, and {} later records could not be applied\n",
      salvaged.damaged_places, salvaged.unusable_records);
}

void print_votes(const RescuedDirectory& at, const raft::VoterSet& before) {
  std::vector<BrokerId> others;
  for (const raft::Voter& voter : before.voters()) {
    if (voter.key.id != at.meta.node_id) others.push_back(voter.key.id);
  }
  if (others.empty()) return;
  say("node {} is now the only voter. {} will replicate its metadata, whatever their own logs "
      "contain: do not run this command on any other node\n",
      at.meta.node_id, name_all("Controller", others));
}

Task<Result<SalvagedMetadata>> salvage(storage::Environment& environment, const std::string& from) {
  if (from.empty()) {
    SalvagedMetadata nothing;
    nothing.image = std::make_shared<const metadata::Image>();
    co_return nothing;
  }
  co_return co_await storage::salvage_metadata(environment, from);
}

Task<int> rescue_node(Session& session, Node& node, std::string from,
                      const RescueArguments& arguments) {
  storage::Environment environment(session.disk, session.shard.clock(),
                                   session.shard.random().fork());
  auto salvaged = co_await salvage(environment, from);
  if (!salvaged) {
    co_return refuse(fmt::format("{} cannot be read: {}", from, salvaged.error().why));
  }
  RescuedDirectory& at = node.directories[node.metadata];
  const std::string objection = co_await find_objection(session, at, salvaged->voters, arguments);
  if (!objection.empty()) co_return refuse(objection);
  // Brokers identify the quorum by its voters' directory IDs, so reuse the ID of the lost disk.
  const raft::Voter* const before = salvaged->voters.find(at.meta.node_id);
  if (before != nullptr && !before->key.directory.is_zero()) {
    at.meta.directory_id = before->key.directory;
  }
  std::vector<std::string> lines;
  auto found = co_await storage::find_partitions(environment, node.directories, lines);
  if (!found) co_return refuse(fmt::format("cannot read a log directory: {}", found.error().why));
  const metadata::Rebuilt rebuilt =
      metadata::rebuild(*salvaged->image, *std::move(found),
                        {at.meta.node_id, read_counts(arguments.partitions), arguments.tiered,
                         arguments.keeps_records});
  print_found(at, *salvaged);
  std::ranges::copy(rebuilt.lines, std::back_inserter(lines));
  for (const std::string& line : lines) say("{}\n", line);
  if (arguments.dry_run) {
    say("nothing was changed\n");
    co_return 0;
  }
  const raft::VoterSet voters = salvaged->voters;
  const auto kept =
      co_await storage::write_rescued(environment, at, *std::move(salvaged), rebuilt.image);
  if (!kept) {
    fmt::print(stderr, "cairn: cannot write the metadata: {}\n", kept.error().why);
    co_return 1;
  }
  print_votes(at, voters);
  if (!kept->empty()) say("the old metadata log is kept as {}\n", *kept);
  say("start the node now\n");
  co_return 0;
}

Task<int> rescue(Session& session, Globals, RescueArguments arguments) {
  Node node;
  for (const std::string& given : arguments.directories) {
    const auto taken = co_await take(session, given, node);
    if (!taken) co_return taken.error();
  }
  const std::string& path = node.directories[node.metadata].path;
  std::string from = arguments.from;
  if (from.empty() && node.has_metadata) {
    from = path + "/" + std::string(log::metadata_log_directory);
  } else if (from.empty()) {
    const std::string stray = co_await find_stray_log(session.disk, path);
    if (!stray.empty()) {
      co_return refuse(
          fmt::format("{} has no metadata log, but a stray copy exists at {}: use it with --from, "
                      "or move it elsewhere",
                      path, stray));
    }
  }
  co_return co_await rescue_node(session, node, std::move(from), arguments);
}

}  // namespace

void add_log_rescue(CLI::App& log, Program& program) {
  auto arguments = std::make_shared<RescueArguments>();
  auto* command = add_command(
      log, "rescue",
      "Last resort, on a stopped node: rebuild the cluster metadata from the remains of the "
      "metadata log and the partitions on disk, with this node as the only voter",
      "cairn log rescue --dry-run /data/a /data/b");
  command
      ->add_option("DIRECTORY", arguments->directories,
                   "All of the node's log.dirs, and its metadata.log.dir if that is set")
      ->required();
  command->add_option(
      "--from", arguments->from,
      "Read the metadata from this copy of __cluster_metadata-0; default: the node's own");
  command
      ->add_option("--partitions", arguments->partitions,
                   "Partition count of a topic that must be recreated, as TOPIC=NUMBER, because "
                   "partitions that never held a record are not found on disk; repeatable")
      ->check(topic_count);
  command
      ->add_option("--tiered", arguments->tiered,
                   "A topic that uses tiered storage, if neither the metadata nor this node's "
                   "partitions show that; repeatable")
      ->allow_extra_args(false);
  command->add_flag("--keep-records", arguments->keeps_records,
                    "Make the retention of all topics unlimited, because the metadata may lack "
                    "later changes of it");
  command->add_flag("-y,--yes", arguments->is_confirmed,
                    "Confirm that the controllers that cannot be reached are stopped or destroyed");
  command->add_flag("-n,--dry-run", arguments->dry_run,
                    "Print what would be rebuilt without changing anything");
  choose(*command, program, arguments, rescue);
}

}  // namespace cairn::cli
