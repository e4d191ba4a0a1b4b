// SPDX-License-Identifier: Apache-2.0
#include "local_security.hpp"

#include <algorithm>

#include <fmt/format.h>

#include <cairn/security/jaas.hpp>
#include <cairn/security/scram_keys.hpp>

#include "core/text_file.hpp"
#include "kafka/clients.hpp"
#include "local_nodes.hpp"
#include "security/certificate_files.hpp"

namespace cairn::cli {

using runtime::Task;

namespace {

constexpr std::string_view administrator = "admin";
constexpr std::string_view node_user = "cairn-node";
constexpr std::string_view node_name = "node";
constexpr std::string_view scram_line =
    "org.apache.kafka.common.security.scram.ScramLoginModule required";

std::string login_of(std::string_view user, std::string_view password) {
  return fmt::format(R"(username="{}" password="{}")", user, password);
}

std::string jaas_line(std::string_view user, std::string_view password) {
  return fmt::format("{} {};", scram_line, login_of(user, password));
}

std::string administrator_key(std::string_view password) {
  return fmt::format("cairn.scram.initial.users: '{} user_{}=\"{}\";'\n", scram_line, administrator,
                     password);
}

std::string node_password_file(const LocalCluster& cluster) {
  return cluster.directory + "/node-password";
}

Task<bool> is_there(Session& session, std::string path) {
  const auto status = co_await session.disk.stat(std::move(path));
  co_return status && status->exists;
}

Task<Result<>> write_secret(Session& session, std::string path, std::string text) {
  auto written = co_await write_secret_file(session.disk, path + ".new", text);
  if (written) written = co_await session.disk.rename(path + ".new", path);
  if (written) co_return Result<>{};
  co_return invalid(fmt::format("cannot write {}: {}", path, written.error().why));
}

Task<Result<std::string>> node_password_of(Session& session, const LocalCluster& cluster) {
  auto text = co_await read_text_file(session, node_password_file(cluster));
  if (text) text->erase(text->find_last_not_of("\r\n") + 1);
  co_return text;
}

/// Reads the administrator's password from client.properties.
Task<Result<std::string>> password_of(Session& session, const LocalCluster& cluster) {
  const std::string file = cluster.client_file();
  CO_TRY(const auto properties, co_await kafka::load_properties(session, file, {}));
  const auto line = properties.find("sasl.jaas.config");
  const auto entries = security::parse_jaas(line == properties.end() ? "" : line->second);
  if (!entries) {
    co_return invalid(fmt::format("{}: sasl.jaas.config: {}", file, entries.error()));
  }
  co_return std::string(entries->front().option("password"));
}

/// Hexadecimal, so that the password needs no escaping in YAML, properties files or shells.
std::string new_password() {
  std::string password;
  for (const std::byte each : security::random_bytes(16)) {
    password += fmt::format("{:02x}", static_cast<unsigned>(each));
  }
  return password;
}

Task<Result<>> create_secrets(Session& session, const LocalCluster& cluster,
                              CertificateFiles& files) {
  CO_TRY(co_await files.issue({.name = std::string(node_name),
                               .hosts = {"localhost", "127.0.0.1"},
                               .from = session.shard.clock().wall(),
                               .valid_for = std::chrono::days(3650)}));
  co_return co_await write_secret(
      session, cluster.client_file(),
      fmt::format("# Client properties for this cluster.\n"
                  "bootstrap.servers={}\nsecurity.protocol=SASL_SSL\nssl.truststore.type=PEM\n"
                  "ssl.truststore.location={}\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config={}\n",
                  cluster.bootstrap(), path_property(files.trust_store()),
                  jaas_line(administrator, new_password())));
}

/// Upgrades a node's configuration from an earlier release, in which nodes authenticated as the
/// administrator, to the nodes' own login. The administrator keeps its password.
std::string with_node_login(std::string text, std::string_view node_password) {
  const std::string shared = fmt::format(R"(username="{}" password=")", administrator);
  std::string admin_password;
  for (auto at = text.find(shared); at != text.npos; at = text.find(shared)) {
    const auto end = text.find('"', at + shared.size());
    if (end == text.npos) break;
    admin_password = text.substr(at + shared.size(), end - at - shared.size());
    text.replace(at, end + 1 - at, login_of(node_user, node_password));
  }
  if (admin_password.empty()) return text;
  const std::string super_user = fmt::format("User:{}", administrator);
  if (const auto at = text.find(super_user, text.find("\nsuper.users:")); at != text.npos) {
    text.insert(at, fmt::format("User:{};", node_user));
  }
  return text + (text.ends_with('\n') ? "" : "\n") + administrator_key(admin_password);
}

/// REQUIRES: no node is running, because all nodes must change their login together.
Task<Result<>> give_nodes_their_login(Session& session, const LocalCluster& cluster) {
  if (!co_await is_there(session, node_password_file(cluster))) {
    auto made = co_await write_secret(session, node_password_file(cluster), new_password() + "\n");
    if (!made) co_return made;
  }
  CO_TRY(const auto password, co_await node_password_of(session, cluster));
  for (int id = 1; id <= cluster.brokers; ++id) {
    const auto before = co_await read_text_file(session, cluster.config_file(id));
    if (!before) continue;
    const std::string after = with_node_login(*before, password);
    if (after == *before) continue;
    auto written = co_await write_secret(session, cluster.config_file(id), after);
    if (!written) co_return written;
  }
  co_return Result<>{};
}

std::string security_keys(const CertificateFiles& files, std::string_view node_login) {
  return fmt::format(
      "listener.security.protocol.map: SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL\n"
      "inter.broker.listener.name: SASL_SSL\n"
      "ssl.keystore.location: {0}\n"
      "ssl.truststore.location: {1}\n"
      "sasl.enabled.mechanisms: SCRAM-SHA-512\n"
      "sasl.mechanism.inter.broker.protocol: SCRAM-SHA-512\n"
      "sasl.mechanism.controller.protocol: SCRAM-SHA-512\n"
      "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config: '{2}'\n"
      "listener.name.controller.scram-sha-512.sasl.jaas.config: '{2}'\n"
      "listener.name.controller.cairn.scram.allowed.users: {3}\n"
      "authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
      "super.users: User:{4};User:{3}\n",
      yaml_string(files.key_store(node_name)), yaml_string(files.trust_store()), node_login,
      administrator, node_user);
}

}  // namespace

Task<Result<std::string>> protect_local_cluster(Session& session, const LocalCluster& cluster) {
  CertificateFiles files(session, cluster.directory + "/certificates");
  Result<> done;
  if (!co_await is_there(session, cluster.client_file())) {
    done = co_await create_secrets(session, cluster, files);
  }
  LocalNodes nodes(session, cluster);
  const auto found = co_await nodes.look_at_all();
  const bool any_runs =
      std::ranges::any_of(found, [](const LocalNode& node) { return node.process.has_value(); });
  if (done && !any_runs) done = co_await give_nodes_their_login(session, cluster);
  if (!done) co_return std::unexpected(done.error());
  CO_TRY(const auto password, co_await password_of(session, cluster));
  done = co_await write_secret(
      session, cluster.directory + "/librdkafka.properties",
      fmt::format("bootstrap.servers={}\nsecurity.protocol=SASL_SSL\nssl.ca.location={}\n"
                  "sasl.mechanism=SCRAM-SHA-512\nsasl.username={}\nsasl.password={}\n",
                  cluster.bootstrap(), files.trust_store(), administrator, password));
  if (!done) co_return std::unexpected(done.error());
  const auto of_nodes = co_await node_password_of(session, cluster);
  if (!of_nodes) co_return security_keys(files, jaas_line(administrator, password));
  co_return security_keys(files, jaas_line(node_user, *of_nodes)) + administrator_key(password);
}

Task<Result<Globals>> globals_of(Session& session, Globals globals, const LocalCluster& cluster) {
  globals.bootstrap = cluster.bootstrap();
  if (!cluster.secure) co_return globals;
  CO_TRY(auto properties, co_await kafka::load_properties(session, cluster.client_file(), {}));
  if (const auto password = co_await node_password_of(session, cluster)) {
    properties["sasl.jaas.config"] = jaas_line(node_user, *password);
  }
  auto security = co_await kafka::take_security(session, properties);
  if (!security) {
    co_return invalid(fmt::format("{}: {}", cluster.client_file(), security.error().message()));
  }
  globals.security = *std::move(security);
  co_return globals;
}

}  // namespace cairn::cli
