// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include <cairn/security/java_properties.hpp>

#include "letter_case.hpp"

namespace cairn::security {
namespace {

/// In the order of Java's command line.
constexpr std::string_view option_variables[] = {"KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS",
                                                 "KAFKA_JMX_OPTS", "KAFKA_OPTS", "EXTRA_ARGS"};

/// Unsupported TLS properties, each with its remedy.
constexpr std::pair<std::string_view, std::string_view> tls_properties[] = {
    {"com.sun.net.ssl.checkRevocation",
     "revocation is not checked; deny the principal with an ACL"},
    {"java.security.properties", "set ssl.enabled.protocols and ssl.cipher.suites instead"},
    {"javax.net.ssl.trustStore",
     "set ssl.truststore.location instead (for an identity provider, in sasl.jaas.config)"},
    {"jdk.tls.server.cipherSuites", "set ssl.cipher.suites instead"},
    {"jdk.tls.server.protocols", "set ssl.enabled.protocols instead"},
    {"jdk.tls.namedGroups", "set Groups in OpenSSL's configuration file instead"}};

/// Splits at whitespace outside quotes, and removes the quotes.
std::vector<std::string> words_of(std::string_view options) {
  std::vector<std::string> words(1);
  char quote = 0;
  for (const char c : options) {
    if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : 0;
    } else if (quote == 0 && std::string_view(" \t\r\n").contains(c)) {
      words.emplace_back();
    } else {
      words.back() += c;
    }
  }
  return words;
}

std::string property(const JavaProperties& properties, std::string_view name) {
  const auto found = properties.find(name);
  return found == properties.end() ? "" : found->second;
}

}  // namespace

JavaProperties java_properties(const Environment& environment) {
  JavaProperties properties{{"/", "/"}, {"file.separator", "/"}};
  for (const auto& [name, value] : environment) {
    if (name == "HOME") properties["user.home"] = value;
    if (name == "PWD") properties["user.dir"] = value;
  }
  for (const std::string_view variable : option_variables) {
    const auto options = std::ranges::find(environment, variable, &Environment::value_type::first);
    if (options == environment.end()) continue;
    for (const std::string& word : words_of(options->second)) {
      if (!word.starts_with("-D")) continue;
      const auto equals = std::min(word.find('='), word.size());
      properties[word.substr(2, equals - 2)] = word.substr(std::min(equals + 1, word.size()));
    }
  }
  return properties;
}

/// Java also accepts a second "=", which excludes other files, and a file: URL.
std::string jaas_file_of(const JavaProperties& properties) {
  std::string file = property(properties, "java.security.auth.login.config");
  for (const std::string_view prefix : {"=", "file://", "file:"}) {
    if (file.starts_with(prefix)) file.erase(0, prefix.size());
  }
  return expand_properties(file, properties).value_or(file);
}

Result<std::string> expand_properties(std::string_view text, const JavaProperties& properties) {
  std::string expanded;
  for (auto at = text.find("${"); at != text.npos; at = text.find("${")) {
    const bool is_literal = text.substr(at).starts_with("${{");
    const auto end = text.find(is_literal ? "}}" : "}", at);
    if (end == text.npos) break;
    const std::string_view name = text.substr(at + 2, end - at - 2);
    const auto found = properties.find(name);
    if (is_literal) {
      expanded += text.substr(0, end + 1);
    } else if (found != properties.end()) {
      expanded.append(text.substr(0, at)).append(found->second);
    } else {
      return invalid(
          fmt::format("the property {0} is not set; add -D{0}=VALUE to KAFKA_OPTS", name));
    }
    text.remove_prefix(end + 1);
  }
  return expanded.append(text);
}

std::vector<std::string> unsupported_properties(const JavaProperties& properties) {
  std::vector<std::string> lines;
  for (const auto& [name, remedy] : tls_properties) {
    const std::string value = property(properties, name);
    if (value.empty() || ascii_lower(value) == "false") continue;
    lines.push_back(fmt::format("KAFKA_OPTS: -D{} cannot be applied: remove it; {}", name, remedy));
  }
  return lines;
}

Environment library_variables(const JavaProperties& properties) {
  Environment variables;
  if (auto file = property(properties, "java.security.krb5.conf"); !file.empty()) {
    variables.emplace_back("KRB5_CONFIG", std::move(file));
  }
  for (const std::string scheme : {"http", "https"}) {
    const std::string host = property(properties, scheme + ".proxyHost");
    std::string port = property(properties, scheme + ".proxyPort");
    if (port.empty()) port = scheme == "http" ? "80" : "443";
    if (host.empty()) continue;
    variables.emplace_back(scheme + "_proxy", fmt::format("http://{}:{}", host, port));
  }
  if (std::string hosts = property(properties, "http.nonProxyHosts"); !hosts.empty()) {
    std::ranges::replace(hosts, '|', ',');
    for (auto at = hosts.find("*."); at != hosts.npos; at = hosts.find("*.")) hosts.erase(at, 1);
    variables.emplace_back("no_proxy", std::move(hosts));
  }
  return variables;
}

}  // namespace cairn::security
