// SPDX-License-Identifier: Apache-2.0
// The periodic removal of expired delegation tokens. An expired token is rejected anyway, so the
// removal can wait. Invariant: it never follows a clock that has just stepped forward, or that the
// other voters contradict. Owner: Controller::Core, whose task group runs it.
#pragma once

#include <cairn/controller/controller.hpp>

namespace cairn::controller {

runtime::Task<> sweep_tokens(Controller::Core& core);

}  // namespace cairn::controller
