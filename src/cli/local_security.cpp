// SPDX-License-Identifier: Apache-2.0
#include "local_security.hpp"

#include <fmt/format.h>

#include <cairn/security/jaas.hpp>
#include <cairn/security/scram_keys.hpp>

#include "certificate_files.hpp"
#include "kafka/clients.hpp"

namespace cairn::cli {

using runtime::Task;

namespace {

constexpr std::string_view administrator = "admin";
constexpr std::string_view node_name = "node";

std::string jaas_line(std::string_view password) {
  return fmt::format(
      "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"{}\" "
      "password=\"{}\";",
      administrator, password);
}

/// As client.properties has it.
Task<std::expected<std::string, std::string>> password_of(Session& session,
                                                          const LocalCluster& cluster) {
  const std::string file = cluster.client_file();
  const auto properties = co_await kafka::load_properties(session, file, {});
  if (!properties) co_return std::unexpected(properties.error());
  const auto line = properties->find("sasl.jaas.config");
  const auto entries = security::parse_jaas(line == properties->end() ? "" : line->second);
  if (!entries) {
    co_return std::unexpected(fmt::format("{}: sasl.jaas.config: {}", file, entries.error()));
  }
  co_return std::string(entries->front().option("password"));
}

/// Of letters and digits: it stands in YAML, in properties and in shells.
std::string new_password() {
  std::string password;
  for (const std::byte each : security::random_bytes(16)) {
    password += fmt::format("{:02x}", static_cast<unsigned>(each));
  }
  return password;
}

}  // namespace

Task<std::expected<std::string, std::string>> protect_local_cluster(Session& session,
                                                                    const LocalCluster& cluster) {
  CertificateFiles files(session, cluster.directory + "/certificates");
  const auto status = co_await session.disk.stat(cluster.client_file());
  if (!status || !status->exists) {
    const auto made = co_await files.issue({.name = std::string(node_name),
                                            .hosts = {"localhost", "127.0.0.1"},
                                            .from = session.shard.clock().wall(),
                                            .valid_for = std::chrono::days(3650)});
    if (!made) co_return std::unexpected(made.error());
    const std::string properties = fmt::format(
        "# How clients reach and enter this cluster.\n"
        "bootstrap.servers={}\nsecurity.protocol=SASL_SSL\nssl.truststore.type=PEM\n"
        "ssl.truststore.location={}\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config={}\n",
        cluster.bootstrap(), files.trust_store(), jaas_line(new_password()));
    const auto written =
        co_await write_secret_file(session.disk, cluster.client_file(), properties);
    if (!written) {
      co_return std::unexpected(
          fmt::format("cannot write {}: {}", cluster.client_file(), written.error().why));
    }
  }
  const auto password = co_await password_of(session, cluster);
  if (!password) co_return std::unexpected(password.error());
  co_return fmt::format(
      "listener.security.protocol.map: SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL\n"
      "inter.broker.listener.name: SASL_SSL\n"
      "ssl.keystore.location: {0}\n"
      "ssl.truststore.location: {1}\n"
      "sasl.enabled.mechanisms: SCRAM-SHA-512\n"
      "sasl.mechanism.inter.broker.protocol: SCRAM-SHA-512\n"
      "sasl.mechanism.controller.protocol: SCRAM-SHA-512\n"
      "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config: '{2}'\n"
      "listener.name.controller.scram-sha-512.sasl.jaas.config: '{2}'\n"
      "authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
      "super.users: User:{3}\n",
      files.key_store(node_name), files.trust_store(), jaas_line(*password), administrator);
}

Task<std::expected<Globals, std::string>> globals_of(Session& session, Globals globals,
                                                     const LocalCluster& cluster) {
  globals.bootstrap = cluster.bootstrap();
  if (!cluster.secure) co_return globals;
  auto properties = co_await kafka::load_properties(session, cluster.client_file(), {});
  if (!properties) co_return std::unexpected(properties.error());
  auto security = co_await kafka::load_security(session, *std::move(properties));
  if (!security) {
    co_return std::unexpected(fmt::format("{}: {}", cluster.client_file(), security.error()));
  }
  globals.security = *std::move(security);
  co_return globals;
}

}  // namespace cairn::cli
