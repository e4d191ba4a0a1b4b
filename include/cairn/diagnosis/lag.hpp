// SPDX-License-Identifier: Apache-2.0
// A group's lag in one partition, for the commands, the console and the metrics. Only the emulated
// kafka-consumer-groups also counts deleted records, as Kafka's does. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include <cairn/base/ids.hpp>

namespace cairn::diagnosis {

/// The offsets that the group has not committed and can still read.
inline std::int64_t lag_in_log(Offset committed, Offset log_start, Offset log_end) {
  return std::max<std::int64_t>(log_end - std::max(committed, log_start), 0);
}

}  // namespace cairn::diagnosis
