// SPDX-License-Identifier: Apache-2.0
// Describes many groups of one coordinator with one request, for callers that have listed them and
// so know their coordinator and type. Admin::describe_groups finds both out, one group at a time.
#pragma once

#include <cairn/client/admin.hpp>

namespace cairn::client {

/// `type` is that of a GroupListing, in lower case. Each description has its own error; nothing is
/// retried.
runtime::Task<Result<std::vector<GroupDescription>>> describe_groups_at(
    Cluster& cluster, BrokerId coordinator, std::string_view type, std::vector<std::string> groups,
    Instant deadline);

}  // namespace cairn::client
