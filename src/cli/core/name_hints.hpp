// SPDX-License-Identifier: Apache-2.0
// Tells a user who has mistyped the name of a topic or group which one exists. A hint is optional,
// so each lookup waits only briefly and ignores failures. Owner: the command.
#pragma once

#include <cairn/client/admin.hpp>

namespace cairn::cli {

/// Does not create the topic.
runtime::Task<bool> is_missing_topic(client::Cluster& cluster, std::string name);
/// "; did you mean orders?", or nothing.
runtime::Task<std::string> hint_at_topic(client::Cluster& cluster, std::string name);
/// The same for a group. Nothing at all unless the group is known not to exist.
runtime::Task<std::optional<std::string>> hint_at_missing_group(client::Cluster& cluster,
                                                                std::string id);

}  // namespace cairn::cli
