// SPDX-License-Identifier: Apache-2.0
// Placeholders in configuration values. Config provider references, ${PROVIDER:PATH:KEY}, resolve
// to an environment variable, a file or a directory of files (KIP-297, KIP-421, KIP-887). Any other
// placeholder is an unexpanded template variable. Pure: the caller reads the files that
// files_referred_to() names.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/config/option.hpp>
#include <cairn/config/settings.hpp>

namespace cairn::config {

/// What values may refer to.
struct Surroundings {
  std::span<const std::pair<std::string, std::string>> environment;
  /// By path: the bytes, or why they cannot be read.
  std::map<std::string, Result<std::string>, std::less<>> files;
};

/// The files that the effective values refer to.
std::vector<std::string> files_referred_to(const StaticConfig& settings);

/// Resolves provider references. A value with an unresolvable one is reported as a problem and
/// removed from the settings.
void replace_placeholders(StaticConfig& settings, const Surroundings& surroundings,
                          Problems& problems);

/// The same two functions for client properties, which hold their own config.providers. An
/// unresolvable reference is a problem in security settings, and is kept as text in others.
std::vector<std::string> files_referred_to(const Overrides& properties);
void replace_placeholders(Overrides& properties, const Surroundings& surroundings,
                          Problems& problems);

/// The file whose whole content is the value of this key, by DirectoryConfigProvider. Empty if the
/// value has another source.
std::string source_file(const StaticConfig& settings, std::string_view key);

/// The first part of a value that looks like a template's placeholder: ${X}, $(X), $X, {{X}}, @X@,
/// %X% or <X>. Empty if there is none.
std::string_view find_placeholder(std::string_view value);

/// config.providers, or a key below it.
bool is_provider_key(std::string_view key);

}  // namespace cairn::config
