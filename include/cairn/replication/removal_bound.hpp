// SPDX-License-Identifier: Apache-2.0
// The tagged field in which a leader tells a follower of a compacted log its removal bound: the
// offset from which on it has removed no tombstone or transaction marker (EXTENSIONS.md). Pure.
#pragma once

#include <optional>

#include <cairn/base/ids.hpp>
#include <cairn/protocol/messages/fetch.hpp>

namespace cairn::replication {

void set_removal_bound(protocol::FetchResponse::PartitionData& partition, Offset bound);
/// Nothing if the field is missing or malformed.
std::optional<Offset> removal_bound_of(const protocol::FetchResponse::PartitionData& partition);

}  // namespace cairn::replication
