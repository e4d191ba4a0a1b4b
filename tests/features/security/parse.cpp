// SPDX-License-Identifier: Apache-2.0
// Cairn's side of parsers_test.py, which describes the lines that this reads and prints.
#include <iostream>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include <fmt/format.h>

#include <cairn/config/settings.hpp>
#include <cairn/security/jaas.hpp>
#include <cairn/security/kerberos.hpp>
#include <cairn/security/principal_rules.hpp>

namespace cairn::security {
namespace {

using Fields = std::vector<std::string>;
using Outcome = std::optional<Fields>;  // none: the input is refused

void append(Fields& fields, const std::vector<JaasEntry>& entries) {
  for (const JaasEntry& entry : entries) {
    fields.push_back(entry.module);
    for (const auto& [name, value] : entry.options)
      fields.push_back(fmt::format("{}={}", name, value));
  }
}

Outcome read_line(const std::string& text) {
  const auto entries = parse_jaas(text);
  if (!entries) return std::nullopt;
  Fields fields;
  append(fields, *entries);
  return fields;
}

/// A section reaches listeners and clients as text, so it is written and parsed again here too.
Outcome read_section(const std::string& text, const std::string& options) {
  const auto sections = parse_jaas_file(text, java_properties({{"KAFKA_OPTS", options}}));
  if (!sections || !sections->contains("KafkaServer")) return std::nullopt;
  return read_line(to_text(sections->at("KafkaServer")));
}

Outcome read_properties(const std::string& text) {
  config::Problems problems;
  std::map<std::string, std::string> properties;
  for (const auto& each : config::parse_properties(text, "file", problems)) {
    if (!each.key.empty()) properties[each.key] = each.value;
  }
  if (!problems.empty()) return std::nullopt;
  Fields fields;
  for (const auto& [key, value] : properties) fields.insert(fields.end(), {key, value});
  return fields;
}

Outcome answer(const std::string& kind, const Fields& input) {
  if (kind == "line") return read_line(input.at(0));
  if (kind == "file") return read_section(input.at(0), input.at(1));
  if (kind == "properties") return read_properties(input.at(0));
  std::optional<std::string> name;
  if (kind == "ssl") {
    if (const auto rules = PrincipalRules::parse(input.at(0))) name = rules->name_of(input.at(1));
  } else if (const auto rules = KerberosNames::parse(input.at(0))) {
    name = rules->user_of(input.at(1), "HOME");
  }
  return name ? Outcome(Fields{*name}) : std::nullopt;
}

std::string decoded(const std::string& field) {
  std::string text;
  for (std::size_t at = 1; at < field.size(); at += 2) {
    text += static_cast<char>(std::stoi(field.substr(at, 2), nullptr, 16));
  }
  return text;
}

void serve(const std::string& line) {
  std::istringstream words(line);
  std::string kind;
  words >> kind;
  Fields input;
  for (std::string field; words >> field;) input.push_back(decoded(field));
  const Outcome outcome = answer(kind, input);
  std::cout << (outcome ? "read" : "refused");
  for (const std::string& field : outcome.value_or(Fields{})) {
    std::cout << " x";
    for (const char c : field) std::cout << fmt::format("{:02x}", static_cast<unsigned char>(c));
  }
  std::cout << '\n';
}

}  // namespace
}  // namespace cairn::security

int main() {
  for (std::string line; std::getline(std::cin, line);) cairn::security::serve(line);
}
