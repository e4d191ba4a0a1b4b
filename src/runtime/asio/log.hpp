// SPDX-License-Identifier: Apache-2.0
// The counts of the background logs, for the metrics. Each only grows, and is 0 without such a log.
// Private to this module. Any thread.
#pragma once

#include <cstdint>

namespace cairn::runtime::asio {

std::uint64_t dropped_log_lines();
std::uint64_t dropped_audit_entries();

}  // namespace cairn::runtime::asio
