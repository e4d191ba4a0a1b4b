// SPDX-License-Identifier: Apache-2.0
// Describes consumer, share and streams groups, each of which has its own API. Used by Admin for a
// group that DescribeGroups does not know.
#pragma once

#include <cairn/protocol/messages/describe_groups.hpp>

#include "admin_state.hpp"

namespace cairn::client {

/// Nothing if the group has none of these types, or the broker supports none of their APIs.
runtime::Task<std::optional<GroupDescription>> describe_newer_type(AdminState& admin,
                                                                   std::string group);

GroupDescription classic_description(const protocol::DescribeGroupsResponse::DescribedGroup& group);

}  // namespace cairn::client
