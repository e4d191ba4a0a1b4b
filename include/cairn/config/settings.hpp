// SPDX-License-Identifier: Apache-2.0
// The static configuration before it is typed: parsers of the places it comes from, and the layers
// in which one place overrides another. Every value remembers where it stood. Problems are
// collected, all of them, so that a person fixes a file once. Pure: texts come in, nothing is
// opened.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace cairn::config {

/// Where a value came from, weakest first: a later one overrides an earlier one.
enum class Origin {
  default_value,  // Kafka's default, or Cairn's own (docs/CONFIGURATION.md lists the differences)
  derived,        // follows from other settings, such as replication factor 1 on a single node
  file,
  environment,
  command_line,
};

std::string_view to_string(Origin origin);

struct Setting {
  std::string key;
  std::string value;
  Origin origin = Origin::default_value;
  std::string where;  // "cairn.yaml:12", "KAFKA_NODE_ID", "--override", "single node"
  /// It stood where Kafka passes over keys it does not know: others leave theirs there, too.
  bool may_be_unknown = false;
  /// With the placeholders that `value` no longer has; empty if there were none.
  std::string as_written = {};

  bool operator==(const Setting&) const = default;
};

/// Lines for a person, each naming key, value, what was expected and what to do.
using Problems = std::vector<std::string>;

/// Flat Kafka keys: "log.retention.ms: 1000". Lists may be YAML sequences.
std::vector<Setting> parse_yaml(std::string_view text, std::string_view file_name,
                                Problems& problems);
/// Java's format: escapes, continued lines, '=' or ':' or blank between key and value.
std::vector<Setting> parse_properties(std::string_view text, std::string_view file_name,
                                      Problems& problems);
/// By the name: "*.properties" are properties, everything else YAML. Takes the bytes of a file, in
/// UTF-8 or UTF-16; one that holds no key is a problem.
std::vector<Setting> parse_file(std::string_view bytes, std::string_view file_name,
                                Problems& problems);
/// KAFKA_LOG_DIRS is log.dirs, as in Apache's container image: "_" is ".", "__" is "_", "___" is
/// "-". So is KAFKA_CFG_LOG_DIRS, as in Bitnami's, before the other name of the key. Variables of
/// Kafka's start scripts (KAFKA_HEAP_OPTS, KAFKA_OPTS, ...) and links to services are passed over,
/// and so are those without the prefix.
std::vector<Setting> parse_environment(
    std::span<const std::pair<std::string, std::string>> variables);
/// "key=value", as given to --override.
std::vector<Setting> parse_overrides(std::span<const std::string> arguments, Problems& problems);

/// The winner of each key over all layers. Its key is known; its value has its type and bounds once
/// check_values() finds nothing.
class StaticConfig {
 public:
  using Settings = std::map<std::string, Setting, std::less<>>;

  /// Adds a layer. The stronger origin wins; within one origin the later setting does.
  /// Unknown keys become problems and are left out; those that may be unknown are passed over.
  void add(std::vector<Setting> layer, Problems& problems);

  /// What is wrong with the values that won. What they replaced may be anything: the placeholder of
  /// a template, for example.
  Problems check_values() const;

  /// Puts what its placeholders stand for into a value. REQUIRES: the key was set.
  void fill_in(std::string_view key, std::string value);
  void remove(std::string_view key);
  /// Adds a line to passed_over().
  void pass_over(std::string name, std::string line) {
    passed_over_[std::move(name)] = std::move(line);
  }

  /// What was set for this key, without its default; null if nothing was.
  const Setting* find(std::string_view key) const;
  bool contains(std::string_view key) const { return find(key) != nullptr; }

  /// All that was set, by key.
  const Settings& all() const { return settings_; }

  /// config.providers and the keys below it, which say what placeholders in values stand for.
  const Settings& providers() const { return providers_; }

  /// Of each key and variable that was passed over, what is to be said of it.
  const std::map<std::string, std::string>& passed_over() const { return passed_over_; }

 private:
  Settings settings_;
  Settings providers_;
  std::map<std::string, std::string> passed_over_;
};

}  // namespace cairn::config
