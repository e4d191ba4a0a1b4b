// SPDX-License-Identifier: Apache-2.0
// Finds the nodes that follow the metadata log. A node that has just stopped still looks in sync,
// so each must prove it with a new fetch, which takes about a second. Owner: the caller.
#pragma once

#include <cairn/diagnosis/stop_check.hpp>

namespace cairn::survey {

/// Fails if the quorum has no leader, or elects another one meanwhile.
runtime::Task<Result<diagnosis::MetadataFollowers>> find_metadata_followers(client::Admin& admin);

}  // namespace cairn::survey
