// SPDX-License-Identifier: Apache-2.0
// The measurements of `cairn perf`, shared with the commands that print them in Kafka's format.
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
  std::vector<std::string> payloads;  // values to choose from at random, instead of `size`
  double rate = 0;
  double seconds = 10;
  std::string group;
  ProducerArguments producer;
};

struct Measured {
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  Duration took{};
  Duration joined{};  // time until the consumer was assigned partitions
  Histogram latencies;
  std::uint64_t failed = 0;
  std::optional<Error> why;  // the error of the first failed record
};

/// Sends the requested number of records, at the given rate or as fast as possible.
runtime::Task<Result<Measured>> measure_producing(Session& session, Globals globals,
                                                  PerfArguments arguments,
                                                  client::ClientOptions client_options,
                                                  client::ProducerOptions options);
/// Reads the requested number of records, or all that existed at the start.
runtime::Task<Result<Measured>> measure_consuming(Session& session, PerfArguments arguments,
                                                  client::ClientOptions client_options,
                                                  client::ConsumerOptions options);

}  // namespace cairn::cli
