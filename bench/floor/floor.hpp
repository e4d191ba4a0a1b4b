// SPDX-License-Identifier: Apache-2.0
// The floors: what this machine can do with nothing of Cairn in the way. Each function prints JSON
// lines; results of Cairn stand beside them as a fraction (docs/BENCHMARKS_FLOORS.md).
#pragma once

#include <cstdint>
#include <string>

#include "flusher.hpp"

namespace cairn::bench {

struct FloorOptions {
  std::string directory = "/tmp";                     // where files are written
  std::uint64_t bytes = std::uint64_t{1} << 30;       // moved by each bulk measurement
  std::uint64_t warm_bytes = std::uint64_t{2} << 30;  // touched before disk work
  double seconds = 5;                                 // of each paced measurement
  std::size_t size = 0;       // of the requests or answers of the ideal servers; 0: their own
  std::size_t files = 12;     // that the ideal produce server appends to in turn
  std::size_t in_flight = 4;  // of its client

  bool wants(std::size_t one) const { return size == 0 || size == one; }
};

/// Request in, 64 bytes out; 64 bytes in, n out; over loopback TCP, a thread a side.
void measure_network(const FloorOptions& options);
/// The ideal fetch server: bytes of a file that the page cache holds, read and sent.
void measure_file_out(const FloorOptions& options);
/// Appends to the page cache, plain and into space allocated ahead; fdatasync.
void measure_disk(const FloorOptions& options);
/// CRC-32C and memcpy from memory.
void measure_memory(const FloorOptions& options);
/// The ideal produce server: receive, CRC, append into allocated space, reply. Appends of whole
/// pages cost much less than those of a batch's odd size: the page cache takes larger pieces.
void measure_produce_server(const FloorOptions& options);
/// A broker's system calls for one message each millisecond, and nothing else.
void measure_paced_server(const FloorOptions& options);
/// The same of a leader and two followers together.
void measure_paced_cluster(const FloorOptions& options);
/// The same with a flush by each of them; prints nothing where the machine has no such way.
void measure_paced_flushes(const FloorOptions& options, Flush how);

}  // namespace cairn::bench
