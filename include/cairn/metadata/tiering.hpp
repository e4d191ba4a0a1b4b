// SPDX-License-Identifier: Apache-2.0
// Topics with tiered storage (KIP-405), which Cairn does not have. Their log starts in remote
// storage, below the first local segment. A replica that takes that segment for the log start makes
// Kafka delete the remote segments, so Cairn neither leads nor follows such a partition. Pure.
#pragma once

#include <string_view>

#include <cairn/metadata/image.hpp>

namespace cairn::metadata {

/// Whether a topic with these overrides has remote.storage.enable=true.
bool is_tiered(const Overrides& topic);
inline bool is_tiered(const Image& image, std::string_view topic) {
  return is_tiered(*image.overrides(ResourceType::topic, topic));
}

/// Whether the change turns tiered storage off without remote.log.delete.on.disable=true, by which
/// the operator agrees to lose the remote records.
bool abandons_remote_log(const Overrides& before, const Overrides& after);

}  // namespace cairn::metadata
