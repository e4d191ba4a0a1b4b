// SPDX-License-Identifier: Apache-2.0
// Placeholders in values. Those of Kafka's config providers, ${PROVIDER:PATH:KEY}, stand for what
// is in the environment, in a file or in a directory of files (KIP-297, KIP-421, KIP-887); every
// other one is a template's that was not filled in. Pure: the caller reads the files that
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

/// The files behind the values in force.
std::vector<std::string> files_referred_to(const StaticConfig& settings);

/// Replaces the placeholders of providers. A value with one that stands for nothing is a problem,
/// and leaves the settings.
void replace_placeholders(StaticConfig& settings, const Surroundings& surroundings,
                          Problems& problems);

/// The same two for client properties, which hold their config.providers themselves. A placeholder
/// that stands for nothing is a problem in security settings, and stays as text in others.
std::vector<std::string> files_referred_to(const Overrides& properties);
void replace_placeholders(Overrides& properties, const Surroundings& surroundings,
                          Problems& problems);

/// The first part of a value that looks like a template's placeholder: ${X}, $(X), $X, {{X}}, @X@,
/// %X% or <X>. Empty if there is none.
std::string_view find_placeholder(std::string_view value);

/// config.providers, or a key below it.
bool is_provider_key(std::string_view key);

}  // namespace cairn::config
