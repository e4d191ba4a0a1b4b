// SPDX-License-Identifier: Apache-2.0
// What `cairn perf` measures, for commands that print it in other words.
// Owner: none.
#pragma once

#include "core/program.hpp"
#include "histogram.hpp"
#include "producer_arguments.hpp"

namespace cairn::cli {

struct PerfArguments {
  std::string topic;
  std::uint64_t records = 1000000;
  std::size_t size = 100;
  double rate = 0;
  double seconds = 10;
  std::string group;
  ProducerArguments producer;
};

struct Measured {
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  Duration took{};
  Duration joined{};  // until a consumer had partitions
  Histogram latencies;
  std::uint64_t failed = 0;
  std::optional<Error> why;  // the first of them did
};

/// Sends as many records as are asked for, as fast as it goes or at a rate.
runtime::Task<Result<Measured>> measure_producing(Session& session, Globals globals,
                                                  PerfArguments arguments,
                                                  client::ClientOptions client_options,
                                                  client::ProducerOptions options);
/// Reads as many as are asked for, or all that there were when it began.
runtime::Task<Result<Measured>> measure_consuming(Session& session, PerfArguments arguments,
                                                  client::ClientOptions client_options,
                                                  client::ConsumerOptions options);

}  // namespace cairn::cli
