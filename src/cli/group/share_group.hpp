// SPDX-License-Identifier: Apache-2.0
// What `cairn group` does for a share group (KIP-932), which has start offsets instead of committed
// offsets, and partitions with several members.
#pragma once

#include <cairn/client/share_admin.hpp>

#include "core/output.hpp"

namespace cairn::cli {

using ShareOffsets = std::map<TopicPartition, client::ShareOffset>;

inline bool is_share_group(const client::GroupDescription& group) {
  return group.epoch && group.protocol_type == "share";
}

std::string share_group_as_text(const client::GroupDescription& group, const ShareOffsets& offsets);
void add_share_group(Json& json, const client::GroupDescription& group,
                     const ShareOffsets& offsets);

/// The partitions of the group, with no_offset where it has not fetched yet.
runtime::Task<Result<client::CommittedOffsets>> start_offsets(client::ShareAdmin& admin,
                                                              std::string group);

}  // namespace cairn::cli
