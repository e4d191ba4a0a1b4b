// SPDX-License-Identifier: Apache-2.0
// Which group protocols a broker serves, given its configuration and the finalized features.
// ApiVersions and the handlers both decide here, so a broker advertises only what it serves.
// Pure functions.
#pragma once

#include <cairn/config/group_settings.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/metadata/features.hpp>

namespace cairn::coordinator {

inline bool may_have_feature(const metadata::Image& image, std::string_view feature) {
  // Before the first image, clients must get a retriable error: UNSUPPORTED_VERSION is fatal.
  return image.metadata_version() == 0 || image.feature(feature) > 0;
}

inline bool has_consumer_groups(const config::ServerConfig& config, const metadata::Image& image) {
  return config.group.consumer.enabled && may_have_feature(image, metadata::group_version_feature);
}

inline bool has_share_groups(const metadata::Image& image) {
  return may_have_feature(image, metadata::share_version_feature);
}

inline bool has_dead_letters(const metadata::Image& image) {
  return image.feature(metadata::share_version_feature) >= 2;
}

inline bool has_streams_groups(const config::ServerConfig& config, const metadata::Image& image) {
  return may_have_feature(image, metadata::streams_version_feature) &&
         config::has_streams_protocol(config);
}

}  // namespace cairn::coordinator
