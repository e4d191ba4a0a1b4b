// SPDX-License-Identifier: Apache-2.0
// The requests that a follower sends to its leader, and their versions. These functions only read
// the image.
#pragma once

#include <cairn/metadata/image.hpp>
#include <cairn/protocol/messages/fetch.hpp>
#include <cairn/replication/fetcher_session.hpp>

namespace cairn::partition {

/// The versions that a metadata.version fixes; brokers do not ask for them.
std::int16_t fetch_version(std::int16_t metadata_version);
std::int16_t list_offsets_version(std::int16_t metadata_version);

/// The Fetch of broker `self`, without a wait and limits.
protocol::FetchRequest replica_fetch_request(const metadata::Image& image, BrokerId self,
                                             const replication::FetcherSession::Request& asked);
/// A Fetch that any replica serves, and that does not count as a follower's progress.
protocol::FetchRequest comparing_fetch_request(const replication::ReplicaKey& key, Offset offset,
                                               std::int16_t version);
/// Any other leader would take the fetch offset of an early fetch for durable. The request must
/// also have a broker epoch, by which the leader tells a restarted follower.
bool accepts_early_fetches(const metadata::Image& image, BrokerId leader);

}  // namespace cairn::partition
