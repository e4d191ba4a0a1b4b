// SPDX-License-Identifier: Apache-2.0
// Names by which DescribeConfigs reports a node's state to the `cairn` command. They are not
// settings. A request that names one gets an entry NAME.0, NAME.1, ... for each item.
#pragma once

#include <string_view>

namespace cairn::config {

/// Items: "LISTENER MECHANISM USER", for each user whose password is in the node's configuration.
inline constexpr std::string_view status_users_key = "cairn.status.users";
/// Items: a certificate or security setting that is not in force, with the cause.
inline constexpr std::string_view status_problems_key = "cairn.status.security.problems";
/// One item: Cairn's version. A Kafka node returns none.
inline constexpr std::string_view status_version_key = "cairn.status.version";

}  // namespace cairn::config
