// SPDX-License-Identifier: Apache-2.0
// `cairn group reset`, which moves the offsets of groups without members. Invariant: it prints
// every offset that it has changed, also after a failure. Owner: add_group().
#pragma once

#include "core/program.hpp"

namespace cairn::cli {

void add_group_reset(CLI::App& group, Program& program);

}  // namespace cairn::cli
