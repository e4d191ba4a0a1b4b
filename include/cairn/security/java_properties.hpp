// SPDX-License-Identifier: Apache-2.0
// The system properties that Kafka's start scripts would pass to Java: -Dname=value in KAFKA_OPTS
// and the variables beside it. They name the JAAS file, fill its placeholders, and configure
// Kerberos and proxies. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <cairn/base/result.hpp>

namespace cairn::security {

using Environment = std::vector<std::pair<std::string, std::string>>;
using JavaProperties = std::map<std::string, std::string, std::less<>>;

/// If a property is set twice, the later value wins.
JavaProperties java_properties(const Environment& environment);

/// The file of java.security.auth.login.config; empty if it is not set.
std::string jaas_file_of(const JavaProperties& properties);

/// Replaces each ${name}. An error names the property that is not set.
Result<std::string> expand_properties(std::string_view text, const JavaProperties& properties);

/// One line for each property that would tighten Java's TLS and has no effect on OpenSSL.
std::vector<std::string> unsupported_properties(const JavaProperties& properties);

/// The equivalent environment variables for system libraries: KRB5_CONFIG, http_proxy, https_proxy
/// and no_proxy.
Environment library_variables(const JavaProperties& properties);

}  // namespace cairn::security
