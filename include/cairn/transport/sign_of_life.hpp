// SPDX-License-Identifier: Apache-2.0
// The released path of liveness_probe.hpp.
// Programs that include it keep compiling.
#pragma once

#include <cairn/transport/liveness_probe.hpp>
