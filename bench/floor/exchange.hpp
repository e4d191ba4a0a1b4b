// SPDX-License-Identifier: Apache-2.0
// The limit for one pipelined producer: a server that makes only the system calls of a durable
// append. It reads the requests that have arrived, appends them to a segment, writes them to a
// journal, and responds. It parses and checks nothing, and has no second thread on that path.
#pragma once

#include <cstddef>
#include <string>

#include "common/descriptor.hpp"

namespace cairn::bench {

struct ExchangeOptions {
  std::string directory = "/tmp";
  double seconds = 0;
  std::size_t batch_bytes = 16384;
  std::size_t in_flight = 5;
};

/// The file is deleted when it is closed.
Descriptor create_unnamed_file(const std::string& directory);
/// Prints the throughput, the server's CPU time, and the mean time of each step of a request.
void measure_exchange(const ExchangeOptions& options);

}  // namespace cairn::bench
