// SPDX-License-Identifier: Apache-2.0
// The tagged fields with which a follower fetches while it flushes (ADR 0020, EXTENSIONS.md). In an
// early fetch, the leader reads from the fetch offset, but counts only the durable offset. A flush
// report is an early fetch that reads nothing. Pure.
#pragma once

#include <cairn/base/ids.hpp>
#include <cairn/protocol/messages/fetch.hpp>

namespace cairn::replication {

void set_durable_offset(protocol::FetchRequest::FetchPartition& partition, Offset durable);
/// At most the fetch offset. no_offset: the fetch is not early, and its fetch offset counts.
Offset durable_offset_of(const protocol::FetchRequest::FetchPartition& partition);

void mark_as_flush_report(protocol::FetchRequest& request);
bool is_flush_report(const protocol::FetchRequest& request);

}  // namespace cairn::replication
