// SPDX-License-Identifier: Apache-2.0
// kafka-storage. cairnd needs no formatting, because it forms its cluster on first start. This tool
// writes the cluster ID to the log directories, and for a dynamic quorum also the initial voters.
// Both cairnd and Kafka can read the result.
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/cluster_id.hpp>
#include <cairn/base/random.hpp>
#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>
#include <cairn/log/names.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/metadata/snapshot_file.hpp>
#include <cairn/raft/control_records.hpp>
#include <cairn/security/sasl.hpp>

#include "clients.hpp"
#include "core/output.hpp"
#include "node_storage.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using runtime::Task;

namespace {

constexpr std::size_t salt_size = 20;

std::optional<std::int32_t> iterations_in(const std::string& text) {
  const auto number = text::parse_integer(text);
  if (!number || *number < security::least_scram_iterations ||
      *number > security::most_scram_iterations) {
    return std::nullopt;
  }
  return static_cast<std::int32_t>(*number);
}

/// "SCRAM-SHA-256=[name=alice,password=secret,iterations=8192]".
Result<protocol::UserScramCredentialRecord> read_scram_user(const std::string& text,
                                                            const Bytes& salt) {
  const auto equals = text.find("=[");
  const auto mechanism = security::mechanism_named(text.substr(0, equals));
  const bool is_scram = mechanism == security::Mechanism::scram_sha_256 ||
                        mechanism == security::Mechanism::scram_sha_512;
  if (equals == text.npos || !is_scram || !text.ends_with(']')) {
    return invalid("write SCRAM-SHA-512=[name=NAME,password=PASSWORD]");
  }
  const std::string fields = text.substr(equals + 2, text.size() - equals - 3);
  const Properties properties = read_properties(split(fields, ','));
  const auto field = [&](std::string_view name, std::string usual) {
    const auto found = properties.find(name);
    return found == properties.end() ? std::move(usual) : found->second;
  };
  const auto iterations =
      iterations_in(field("iterations", std::to_string(security::least_scram_iterations)));
  const security::Secret password{field("password", "")};
  protocol::UserScramCredentialRecord record;
  record.name = field("name", "");
  if (record.name.empty() || password.empty()) return invalid("name= and password= are needed");
  if (!iterations) return invalid("iterations must be from 4096 to 16384");
  security::ScramKeys keys =
      security::derive_scram_keys(security::digest_of(*mechanism), password, salt, *iterations);
  record.mechanism = *mechanism == security::Mechanism::scram_sha_256 ? 1 : 2;
  record.salt = std::move(keys.salt);
  record.stored_key = std::move(keys.stored_key);
  record.server_key = std::move(keys.server_key);
  record.iterations = *iterations;
  return record;
}

constexpr Option storage_options[] = {
    {"config", Takes::text, "The node's configuration file", 'c'},
    {"cluster-id", Takes::text, "Format: the cluster ID", 't'},
    {"ignore-formatted", Takes::nothing, "Format: skip directories that are already formatted",
     'g'},
    {"standalone", Takes::nothing, "Format: make this controller the only initial voter", 's'},
    {"initial-controllers", Takes::text,
     "Format: the initial voters, as id@host:port:directory,...", 'I'},
    {"no-initial-controllers", Takes::nothing,
     "Format: set no initial voters; the node joins an existing quorum", 'N'},
    {"release-version", Takes::text, "Ignored: a new cluster starts at the node's own level", 'r'},
    {"feature", Takes::texts, "Ignored, like --release-version", 'f'},
    {"add-scram", Takes::texts, "Format: an initial user, as SCRAM-SHA-512=[name=...,password=...]",
     'S'},
};

std::string check_storage(const Given& given) {
  const std::string& command = given.words().front();
  Rules rules(given);
  if (command != "random-uuid") {
    rules.demand(given.has("config"), "argument --config/-c is required");
  }
  if (command != "format") return rules.complaint();
  rules.demand(!given.text("cluster-id").empty(), "argument --cluster-id/-t is required");
  for (const std::string& user : given.texts("add-scram")) {
    const auto read = read_scram_user(user, {});
    rules.demand(read.has_value(),
                 read ? "" : fmt::format("--add-scram: {}", read.error().message()));
  }
  rules.demand(
      given.has("standalone") + given.has("initial-controllers") +
              given.has("no-initial-controllers") <
          2,
      "--standalone, --initial-controllers and --no-initial-controllers exclude each other");
  return rules.complaint();
}

std::vector<std::string> storage_problems(const std::vector<Storage>& all) {
  std::vector<std::string> problems;
  const storage::MetaProperties* first = nullptr;
  for (const Storage& found : all) {
    if (!found.meta) {
      problems.push_back(found.problem);
    } else if (first == nullptr) {
      first = &*found.meta;
    } else if (!is_same_cluster_id(found.meta->cluster_id, first->cluster_id)) {
      problems.emplace_back("Mismatched cluster IDs between storage directories.");
    } else if (found.meta->node_id != first->node_id) {
      problems.emplace_back("Mismatched node IDs between storage directories.");
    }
  }
  return problems;
}

int print_storage(const std::vector<Storage>& all) {
  const std::vector<std::string> problems = storage_problems(all);
  Printer out;
  out.line(all.size() == 1 ? "Found log directory:" : "Found log directories:");
  for (const Storage& found : all) out.line("  " + found.path);
  out.line("");
  const auto known =
      std::ranges::find_if(all, [](const Storage& one) { return one.meta.has_value(); });
  if (known != all.end()) {
    const auto& meta = required(known->meta);
    const std::string directory =
        meta.directory_id ? fmt::format("directory.id={}, ", *meta.directory_id) : "";
    out.line(fmt::format("Found metadata: {{cluster.id={}, {}node.id={}, version={}}}",
                         meta.cluster_id, directory, meta.node_id, meta.version));
    out.line("");
  }
  if (problems.empty()) return 0;
  out.line(problems.size() == 1 ? "Found problem:" : "Found problems:");
  for (const auto& problem : problems) out.line("  " + problem);
  out.line("");
  return 1;
}

/// "1@host:9093:DIRECTORY", where an IPv6 address is in brackets.
std::optional<raft::Voter> read_voter(std::string_view one, const std::string& listener) {
  const auto at = one.find('@');
  const auto directory = one.rfind(':');
  const auto port = directory == 0 ? one.npos : one.rfind(':', directory - 1);
  if (at == one.npos || directory == one.npos || port == one.npos || port < at) return std::nullopt;
  const auto id = text::number<std::int32_t>(one.substr(0, at));
  const auto number = text::number<std::uint16_t>(one.substr(port + 1, directory - port - 1));
  const auto uuid = Uuid::parse(one.substr(directory + 1));
  std::string_view host = one.substr(at + 1, port - at - 1);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (!id || *id < 0 || host.empty() || !number || !uuid) return std::nullopt;
  raft::Voter voter;
  voter.key = {BrokerId(*id), *uuid};
  voter.endpoints.push_back({listener, std::string(host), *number});
  return voter;
}

Result<raft::VoterSet> read_voters(const std::string& text, const std::string& listener) {
  std::vector<raft::Voter> voters;
  std::set<BrokerId> ids;
  for (const auto& one : split(text, ',')) {
    auto voter = read_voter(one, listener);
    if (!voter) return invalid(fmt::format("{}: expected id@host:port:directory", one));
    if (!ids.insert(voter->key.id).second) {
      return invalid(fmt::format("Node id {} was specified more than once.", voter->key.id));
    }
    voters.push_back(*std::move(voter));
  }
  if (voters.empty()) return invalid("No voters given in --initial-controllers.");
  return raft::VoterSet(std::move(voters));
}

/// The initial voters that the options specify. Empty if controller.quorum.voters is set.
Result<raft::VoterSet> first_voters(const Given& given, const config::ServerConfig& server,
                                    DirectoryId directory) {
  const bool named = given.has("standalone") || given.has("initial-controllers");
  if (!server.quorum.voters.empty()) {
    if (!named) return raft::VoterSet();
    return invalid(
        "You cannot specify controller.quorum.voters and format the node with "
        "--initial-controllers or --standalone.");
  }
  const bool must_tell = !server.quorum.standalone && server.controller_role;
  if (!named && must_tell && !given.has("no-initial-controllers")) {
    return invalid(
        "Because controller.quorum.voters is not set on this controller, you must specify one of "
        "the following: --standalone, --initial-controllers, or --no-initial-controllers.");
  }
  if (!named || server.controller_listener_names.empty()) return raft::VoterSet();
  const std::string& name = server.controller_listener_names.front();
  if (given.has("initial-controllers")) return read_voters(given.text("initial-controllers"), name);
  const auto listeners = controller_listeners(server);
  const auto own = std::ranges::find(listeners, name, &client::ControllerListener::name);
  if (!server.controller_role || own == listeners.end()) {
    return invalid("You can only use --standalone on a controller.");
  }
  raft::Voter self;
  self.key = {server.node_id, directory};
  self.endpoints.push_back({name, own->endpoint.host, own->endpoint.port});
  return raft::VoterSet({std::move(self)});
}

/// Writes the initial snapshot of the metadata log, which lists the voters.
Task<Result<>> write_voters(Session& session, std::string metadata_directory,
                            raft::VoterSet voters) {
  const std::string folder = fmt::format("{}/{}", metadata_directory, log::metadata_log_directory);
  const std::string file = log::snapshot_file_name({Offset(0), Epoch(0)});
  const std::int64_t now = to_timestamp(session.shard.clock().wall());
  const std::vector<raft::ControlRecord> head = {raft::SnapshotHeader{now}, raft::KRaftVersion{1},
                                                 std::move(voters)};
  const std::vector<raft::ControlRecord> foot = {raft::SnapshotFooter{}};
  const Offset after_head(static_cast<std::int64_t>(head.size()));
  Bytes content = raft::encode_control_batch(head, Offset(0), Epoch(0), now);
  append(content, raft::encode_control_batch(foot, after_head, Epoch(0), now));
  CO_TRY(co_await session.disk.create_directory(folder));
  co_return co_await runtime::replace_file(session.disk, fmt::format("{}/{}", folder, file),
                                           std::move(content));
}

/// Writes bootstrap.checkpoint if --add-scram specifies initial users.
Task<Result<>> write_first_users(Session& session, const Given& given, std::string directory) {
  const std::vector<std::string> users = given.texts("add-scram");
  if (users.empty()) co_return Result<>{};
  std::vector<metadata::Record> records =
      metadata::bootstrap_records(metadata::latest_metadata_version);
  for (const std::string& user : users) {
    records.push_back({*read_scram_user(user, security::random_bytes(salt_size))});
  }
  const std::int64_t now = to_timestamp(session.shard.clock().wall());
  metadata::SnapshotWriter writer({.last_timestamp = now, .voters = {}, .now = now},
                                  std::move(records));
  Bytes content;
  for (Bytes next = writer.next(); !next.empty(); next = writer.next()) append(content, next);
  co_return co_await runtime::replace_file(session.disk, directory + "/bootstrap.checkpoint",
                                           std::move(content));
}

/// The directory ID that --initial-controllers lists for this node, otherwise a random ID.
DirectoryId metadata_directory_id(Session& session, const Given& given, BrokerId self) {
  const auto named = read_voters(given.text("initial-controllers"), "");
  const raft::Voter* own = named ? named->find(self) : nullptr;
  return own ? own->key.directory : Uuid::random(session.shard.random());
}

Task<int> format_storage(Session& session, Given given, config::ServerConfig server) {
  const std::string cluster = given.text("cluster-id");
  auto all = co_await look_at_storage(session, server);
  for (const Storage& found : all) {
    if (!found.meta && !found.is_new) co_return complain(found.problem);
    if (!found.meta) continue;
    if (!is_same_cluster_id(found.meta->cluster_id, cluster)) {
      co_return complain(fmt::format("Invalid cluster.id in: {}. Expected {}, but read {}",
                                     found.file(), cluster, found.meta->cluster_id));
    }
    if (given.has("ignore-formatted")) continue;
    co_return complain(
        fmt::format("Log directory {} is already formatted. Use --ignore-formatted to ignore this "
                    "directory and format the others.",
                    found.path));
  }
  std::erase_if(all, [](const Storage& found) { return found.meta.has_value(); });
  if (all.empty()) {
    say("All of the log directories are already formatted.\n");
    co_return 0;
  }
  for (const Storage& found : all) {
    const bool of_metadata = found.path == server.metadata_log.dir;
    storage::MetaProperties meta;
    meta.cluster_id = cluster;
    meta.node_id = server.node_id;
    meta.directory_id = of_metadata ? metadata_directory_id(session, given, server.node_id)
                                    : Uuid::random(session.shard.random());
    const auto voters = first_voters(given, server, *meta.directory_id);
    if (!voters) co_return complain(voters.error());
    Result<> done = co_await session.disk.create_directory(found.path);
    if (done && of_metadata && !voters->empty()) {
      done = co_await write_voters(session, found.path, *voters);
    }
    if (done && of_metadata) done = co_await write_first_users(session, given, found.path);
    if (done) {  // written last, because it marks the directory as formatted
      done = co_await runtime::replace_file(session.disk, found.file(),
                                            storage::encode_meta_properties(meta));
    }
    if (!done) co_return complain(fmt::format("{}: {}", found.path, done.error().why));
    say("Formatting {} directory {} for cluster {}.\n", of_metadata ? "metadata" : "data",
        found.path, cluster);
  }
  co_return 0;
}

Task<int> run_storage(Session& session, Given given) {
  const std::string command = given.words().front();
  if (command == "random-uuid") {
    say("{}\n", Uuid::random(session.shard.random()));
    co_return 0;
  }
  const std::string file = given.text("config");
  const auto status = co_await session.disk.stat(file);
  const bool absent = status && !status->exists;
  if (absent && command == "format" && given.has("ignore-formatted")) {
    // Container scripts call this with a file that only Kafka's start script would have written.
    complain(fmt::format("{} is not there: nothing is formatted, cairnd does that when it starts",
                         file));
    co_return 0;
  }
  auto server = co_await load_server(session, file);
  if (!server) co_return complain(server.error());
  if (command == "info") co_return print_storage(co_await look_at_storage(session, *server));
  if (given.has("release-version") || given.has("feature")) {
    complain("WARN a new cluster begins at the node's own level: see kafka-features downgrade");
  }
  co_return co_await format_storage(session, std::move(given), *std::move(server));
}

}  // namespace

const Tool storage_tool{.name = "kafka-storage",
                        .what = "formats log directories and shows their cluster and node IDs",
                        .instead = "none is needed: cairnd formats its directories",
                        .commands = "info|format|random-uuid",
                        .options = storage_options,
                        .main_class = "StorageTool",
                        .check = check_storage,
                        .run = run_storage};

}  // namespace cairn::cli::kafka
