// SPDX-License-Identifier: Apache-2.0
// A group's committed offsets, and the identity of the member that commits them. A consumer commits
// its own offsets, or a transactional producer commits them together with its output. Value types.
#pragma once

#include <map>
#include <optional>
#include <string>

#include <cairn/base/ids.hpp>

namespace cairn::client {

struct CommittedOffset {
  Offset offset = no_offset;
  Epoch leader_epoch = no_epoch;
  std::string metadata;
};

using CommittedOffsets = std::map<TopicPartition, CommittedOffset>;

/// Identifies the group, and the committing member and its generation. The default is no member, as
/// for an empty group. The coordinator rejects a member of an earlier generation (KIP-447).
struct GroupMetadata {
  std::string group_id;
  std::int32_t generation = -1;
  std::string member_id;
  std::optional<std::string> group_instance_id;
};

}  // namespace cairn::client
