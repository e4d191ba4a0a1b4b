// SPDX-License-Identifier: Apache-2.0
// What the handlers of the administrative APIs share. The handlers themselves are declared in the
// generated apis.hpp. Constants.
#pragma once

#include "apis.hpp"

namespace cairn::broker {

inline constexpr const char* no_authorizer = "No Authorizer is configured.";

}  // namespace cairn::broker
