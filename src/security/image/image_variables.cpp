// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/security/image_variables.hpp>

#include "image_translation.hpp"
#include "letter_case.hpp"

namespace cairn::security {
namespace {

constexpr std::string_view admin_variable = "CAIRN_ADMIN_PASSWORD";

bool is_translated(std::string_view name) {
  return is_store_variable(name) || is_login_variable(name);
}

/// Whether a variable's name says that it protects the server. Those for the clients of other
/// programs in the container (KAFKA_SECURITY_PROTOCOL, KAFKA_ZOOKEEPER_SSL_...) do not.
bool concerns_security(std::string_view name) {
  constexpr std::array<std::string_view, 14> prefixes = {"SSL_",
                                                         "TLS_",
                                                         "SASL_",
                                                         "AUTHORIZER_",
                                                         "SUPER_USER",
                                                         "PRINCIPAL_",
                                                         "ALLOW_EVERYONE",
                                                         "LDAP_",
                                                         "CONFLUENT_AUTHORIZER_",
                                                         "CONFLUENT_SECURITY_",
                                                         "CLIENT_USER",
                                                         "CLIENT_PASSWORD",
                                                         "CERTIFICATE_",
                                                         "CONFLUENT_METADATA_SERVER_"};
  name.remove_prefix(
      std::string_view(name.starts_with("KAFKA_CFG_") ? "KAFKA_CFG_" : "KAFKA_").size());
  if (name == "SASL_MECHANISM") return false;
  if (name.starts_with("LISTENER_")) {
    return name.contains("SSL") || name.contains("SASL") || name.contains("SECURITY");
  }
  return std::ranges::any_of(prefixes, [name](auto prefix) { return name.starts_with(prefix); });
}

/// Ignoring a misspelt or unsupported variable would leave the requested protection disabled.
void refuse_unknown_variables(ImageTranslation& image) {
  const Environment direct = without_image_variables(image.container.environment);
  for (const config::Setting& setting : config::parse_environment(direct)) {
    const auto unknown = image.settings.passed_over().find(setting.key);
    if (unknown == image.settings.passed_over().end() || setting.value.empty()) continue;
    const bool fills_placeholder = std::ranges::any_of(image.settings.all(), [&](const auto& one) {
      return one.second.as_written.contains(setting.where);
    });
    if (fills_placeholder || !concerns_security(setting.where)) continue;
    image.problems.push_back(
        fmt::format("{}. The node does not ignore unknown security settings: correct or remove {}",
                    unknown->second, setting.where));
  }
}

/// A mounted Kubernetes Secret of type kubernetes.io/tls, or else what docker/run has issued.
void use_certificates_folder(ImageTranslation& image) {
  const std::string folder = certificates_folder(image.container.environment);
  if (image.container.files.contains(folder + "/tls.crt")) {
    image.force("ssl.keystore.location", folder + "/tls.crt", admin_variable);
    image.force("cairn.ssl.keystore.key.location", folder + "/tls.key", admin_variable);
    image.force("ssl.truststore.location", folder + "/ca.crt", admin_variable);
    return;
  }
  const std::string_view node = variable_in(image.container.environment, "CAIRN_CERTIFICATE_NAME");
  image.force("ssl.keystore.location", fmt::format("{}/{}.pem", folder, node), admin_variable);
  image.force("ssl.truststore.location", folder + "/authority.pem", admin_variable);
}

/// TLS, SASL and ACLs on every listener.
void protect_everything(ImageTranslation& image) {
  use_certificates_folder(image);
  std::vector<std::string> protocols;
  for (const ImageListener& listener : image.listeners()) {
    protocols.push_back(listener.name + ":SASL_SSL");
    if (listener.for_brokers && !image.settings.contains("security.inter.broker.protocol")) {
      image.set_default("inter.broker.listener.name", listener.name, admin_variable);
    }
  }
  std::string super_users = "User:admin;User:cairn-node";
  if (const std::string others = image.value("super.users"); !others.empty()) {
    super_users += ";" + others;
  }
  const std::pair<std::string, std::string> keys[] = {
      {"listener.security.protocol.map", fmt::format("{}", fmt::join(protocols, ","))},
      {"sasl.enabled.mechanisms", "SCRAM-SHA-512,PLAIN"},
      {"sasl.mechanism.inter.broker.protocol", "SCRAM-SHA-512"},
      {"sasl.mechanism.controller.protocol", "SCRAM-SHA-512"},
      {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
      {"super.users", super_users}};
  for (const auto& [key, value] : keys) image.force(key, value, admin_variable);
  // Metrics name all topics and groups, and have no login.
  const config::Setting* http = image.settings.find("cairn.http.listener");
  if (http != nullptr && http->where.starts_with(image_defaults_file)) {
    image.force("cairn.http.listener", "127.0.0.1:9404", admin_variable);
  }
}

void refuse_plain_text(ImageTranslation& image) {
  const std::string allowed = ascii_lower(image.variable("ALLOW_PLAINTEXT_LISTENER"));
  if (allowed != "no" && allowed != "false" && allowed != "0") return;
  for (const ImageListener& listener : image.listeners()) {
    if (listener.for_controllers || listener.protocol != "PLAINTEXT") continue;
    image.problems.push_back(fmt::format(
        "ALLOW_PLAINTEXT_LISTENER is {}, but listener {} is PLAINTEXT; map it to SSL, SASL_SSL or "
        "SASL_PLAINTEXT in listener.security.protocol.map",
        allowed, listener.name));
  }
}

}  // namespace

std::vector<std::string> files_of_image(const Environment& environment) {
  std::vector<std::string> files;
  for (const auto& [name, path] : environment) {
    if (name.ends_with("_FILE") && is_translated(name) && !path.empty()) files.push_back(path);
  }
  files.push_back(certificates_folder(environment) + "/tls.crt");
  add_store_files(environment, files);
  add_login_files(environment, files);
  return files;
}

Environment without_image_variables(Environment environment) {
  std::erase_if(environment, [](const auto& variable) { return is_translated(variable.first); });
  return environment;
}

void apply_image_variables(const Container& container, config::StaticConfig& settings,
                           config::Problems& problems) {
  ImageTranslation image(container, settings, problems);
  refuse_unknown_variables(image);
  if (!image.variable(admin_variable).empty()) protect_everything(image);
  translate_stores(image);
  translate_logins(image);
  refuse_plain_text(image);
}

}  // namespace cairn::security
