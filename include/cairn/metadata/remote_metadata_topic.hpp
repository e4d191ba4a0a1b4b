// SPDX-License-Identifier: Apache-2.0
// Protects __remote_log_metadata, the only list of the remote segments. It is in use while a topic
// is tiered, or has remote.log.delete.on.disable=true and so may have objects left to delete.
// Invariant: while it is in use, no request removes its records, changes the partition to which a
// segment maps, or lowers its replicas below what the cluster can hold. Afterwards it may still
// list segments of deleted topics. So while a broker has a store, the topic can only be deleted
// whole, and only once it lists nothing. Pure.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/metadata/image.hpp>
#include <cairn/metadata/topics.hpp>

namespace cairn::metadata {

/// An override without which the topic could lose records.
struct SafeSetting {
  std::string_view key, value;
  std::string_view risk;  // of another value
};
inline constexpr std::array<SafeSetting, 4> remote_metadata_settings{{
    {"cleanup.policy", "delete", "compaction"},
    {"retention.bytes", "-1", "retention"},
    {"retention.ms", "-1", "retention"},
    {"unclean.leader.election.enable", "false", "an unclean election"},
}};

/// The defaults of the rlmm.config.* keys for the replication factor and min.insync.replicas.
inline constexpr std::int16_t remote_metadata_replicas = 3;
constexpr std::int16_t remote_metadata_min_isr(std::int16_t replicas) {
  return replicas >= remote_metadata_replicas ? 2 : 1;
}

// Each check passes for all other topics.
ApiError check_remote_metadata_partitions(const Image& image, std::string_view topic);
ApiError check_remote_metadata_deletion(const Image& image, const Topic& topic);
/// The part of that check which a broker makes. `listed` is a topic of which it has found a segment
/// in the list, or why it could not read the list.
ApiError check_remote_metadata_unused(const Image& image,
                                      const Result<std::optional<std::string>>& listed);
/// Whether the operator has permitted the topic's deletion, whatever it lists.
bool is_remote_metadata_abandoned(const Image& image);
/// For DeleteRecords.
ApiError check_remote_metadata_truncation(const Image& image, std::string_view topic);
ApiError check_remote_metadata_replicas(const Image& image, const config::ServerConfig& server,
                                        const Topic& topic, const Partition& partition,
                                        std::size_t replicas);
/// Checks the overrides that a resource is to have: the topic itself, a broker whose defaults it
/// inherits, or a topic that becomes tiered. The resource may be a topic that is being created.
/// REQUIRES: `image` includes the earlier changes of the same request.
ApiError check_remote_metadata_configs(const Image& image, const config::ServerConfig& server,
                                       const ConfigResource& resource, const Overrides& overrides);

struct RemoteMetadataUpkeep {
  std::vector<Record> records;
  std::vector<std::string> notices;  // for the log
};

/// While the topic is in use: adds replicas as brokers join, and then raises min.insync.replicas.
/// It also adds the safe overrides that the topic lacks, because the controller cannot check the
/// defaults in other brokers' files.
RemoteMetadataUpkeep maintain_remote_metadata(const Image& image,
                                              const config::ServerConfig& server);

}  // namespace cairn::metadata
