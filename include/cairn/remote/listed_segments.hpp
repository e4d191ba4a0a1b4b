// SPDX-License-Identifier: Apache-2.0
// Whether __remote_log_metadata still lists a segment. It needs no store, and runs on any shard on
// which the MetadataTopic may be called. Owner: the caller.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <cairn/metadata/image.hpp>
#include <cairn/remote/metadata_topic.hpp>
#include <cairn/runtime/clock.hpp>

namespace cairn::remote {

/// The name of a topic, existing or deleted, that has a segment whose deletion has not finished.
/// It replays the metadata from the beginning, and fails unless it can read all that it needs.
runtime::Task<Result<std::optional<std::string>>> find_listed_topic(
    runtime::Clock& clock, MetadataTopic& topic, std::shared_ptr<const metadata::Image> image);

}  // namespace cairn::remote
