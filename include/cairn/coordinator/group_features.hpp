// SPDX-License-Identifier: Apache-2.0
// Which group protocols a broker serves, given its configuration and the finalized features.
// ApiVersions and the coordinator both decide here, so a broker advertises only what it serves.
// Pure functions.
#pragma once

#include <cairn/config/consumer_group_config.hpp>
#include <cairn/metadata/features.hpp>

namespace cairn::coordinator {

inline bool has_consumer_groups(const config::ConsumerGroupConfig& settings,
                                const metadata::Image& image) {
  // Before the first image, clients must get a retriable error: UNSUPPORTED_VERSION is fatal.
  const bool is_unknown = image.metadata_version() == 0;
  return settings.enabled && (is_unknown || image.feature(metadata::group_version_feature) > 0);
}

}  // namespace cairn::coordinator
