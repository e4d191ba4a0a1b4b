// SPDX-License-Identifier: Apache-2.0
// The part of the ApiVersions handler that a session calls itself, because it must also respond to
// a version that it cannot parse. Pure.
#pragma once

#include "apis.hpp"

namespace cairn::broker {

/// What is answered, in version 0, to an ApiVersions request of a version we do not know: the range
/// of ApiVersions itself (KIP-511).
protocol::ApiVersionsResponse unsupported_api_versions();

}  // namespace cairn::broker
