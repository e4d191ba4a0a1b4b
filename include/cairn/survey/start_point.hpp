// SPDX-License-Identifier: Apache-2.0
// Where to begin reading a partition, or where to move a group's offset. A value.
// Owner: the caller.
#pragma once

#include <cstdint>

namespace cairn::survey {

struct StartPoint {
  enum class Kind : std::uint8_t { beginning, end, offset, before_end, time };
  Kind kind = Kind::beginning;
  std::int64_t number = 0;  // offset, records before the end, or ms
};

}  // namespace cairn::survey
