// SPDX-License-Identifier: Apache-2.0
// Java's login configuration, in which Kafka's files name users and passwords:
//
//   org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";
//
// as the value of a sasl.jaas.config key, or in a file between "KafkaServer {" and "};". Pure; it
// takes any text.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/security/java_properties.hpp>

namespace cairn::security {

struct JaasEntry {
  std::string module;  // a Java class
  std::map<std::string, std::string, std::less<>> options;

  /// Empty if the option is not set.
  std::string_view option(std::string_view name) const;
};

/// Parses the value of a sasl.jaas.config key. Errors never quote an option's value.
std::expected<std::vector<JaasEntry>, std::string> parse_jaas(std::string_view text);

/// The inverse of parse_jaas().
std::string to_text(const std::vector<JaasEntry>& entries);

/// The sections of a file, by name.
using JaasFile = std::map<std::string, std::vector<JaasEntry>, std::less<>>;
std::expected<JaasFile, std::string> parse_jaas_file(std::string_view text);
/// The same with ${name} in values replaced by system properties, as Java does in files only. A
/// property that is not set is an error.
std::expected<JaasFile, std::string> parse_jaas_file(std::string_view text,
                                                     const JavaProperties& properties);

}  // namespace cairn::security
