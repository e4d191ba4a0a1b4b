// SPDX-License-Identifier: Apache-2.0
// Decides what happens to the files of a replica that a new image no longer assigns to this broker.
// Invariant: they are deleted only if a committed metadata record deleted their topic, or ended a
// move that has just copied them. Used by PartitionTable.
#pragma once

#include <cairn/partition/partition_table.hpp>

namespace cairn::partition {

/// Whether the topic is gone, or `self` no longer has one of its replicas.
bool drops_replica(const metadata::TopicChange& change, BrokerId self);
/// The origin of the image that follows the one at offset `previous`.
runtime::Task<ImageOrigin> origin_after(Offset previous, storage::LogDirectories& directories);
storage::Removal removal_of_topic(ImageOrigin origin);
/// `before` is null if unknown, and `agreed_in` is Partition::last_agreed_epoch().
storage::Removal removal_of_replica(BrokerId self, const metadata::Partition* before,
                                    const metadata::Partition& after,
                                    std::optional<Epoch> agreed_in, ImageOrigin origin);

/// Logs an error for each retention or compaction setting whose stored value is invalid.
void log_invalid_deletion_settings(const metadata::Image& image,
                                   const metadata::ConfigResource& resource);

}  // namespace cairn::partition
