// SPDX-License-Identifier: Apache-2.0
// Where offsets near a log's end lie in its segments, so that reads at the tail need no index.
// Invariant: all are forgotten when a segment's file is cut or replaced. Owner: LogFiles.
#pragma once

#include <vector>

#include <cairn/base/ids.hpp>

namespace cairn::storage {

struct Position {
  Offset offset = no_offset;
  Offset segment = no_offset;
  std::uint64_t at = 0;
};

struct PositionCache {
  Position high_watermark;
  Position flushed;
  Position verified;            // where the last verification ended
  std::vector<Position> reads;  // where the last few ended
  std::uint8_t next_read = 0;

  const Position* of_read(Offset offset) const;
  void note_read(const Position& end);
  void forget() { *this = {}; }
};

}  // namespace cairn::storage
