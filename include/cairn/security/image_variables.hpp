// SPDX-License-Identifier: Apache-2.0
// Translates the security variables of the container images of Apache, Confluent and Bitnami, and
// CAIRN_ADMIN_PASSWORD, into Kafka's keys. A variable that concerns security is applied or becomes
// a problem. Pure: the caller reads the files.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <cairn/config/settings.hpp>
#include <cairn/security/java_properties.hpp>

namespace cairn::security {

struct Container {
  Environment environment;
  std::map<std::string, std::string> files;  // those of files_of_image() that could be read
};

/// The files that these variables name, and the places where the images look for others.
std::vector<std::string> files_of_image(const Environment& environment);
/// The variables that name keys directly: all but those that apply_image_variables() reads.
Environment without_image_variables(Environment environment);
/// Bitnami's kafka_jaas.conf; empty if none is mounted.
std::string mounted_jaas_file(const Container& container);

/// REQUIRES: `settings` has all other layers, with their placeholders replaced.
void apply_image_variables(const Container& container, config::StaticConfig& settings,
                           config::Problems& problems);

}  // namespace cairn::security
