// SPDX-License-Identifier: Apache-2.0
// The tagged field in which a replica tells a broker that compares logs where its own is known to
// be corrupt (EXTENSIONS.md). Pure.
#pragma once

#include <optional>

#include <cairn/base/ids.hpp>
#include <cairn/protocol/messages/fetch.hpp>

namespace cairn::replication {

void set_first_corrupt(protocol::FetchResponse::PartitionData& partition, Offset offset);
/// Nothing if the field is missing, and offset 0 if it is malformed.
std::optional<Offset> first_corrupt_of(const protocol::FetchResponse::PartitionData& partition);

}  // namespace cairn::replication
