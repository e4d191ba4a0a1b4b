// SPDX-License-Identifier: Apache-2.0
// What the command line of cairn_bench says, and the measurements there are. Each prints one JSON
// line with the CPU seconds of the server (--pid) beside what the client saw.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "frames.hpp"

namespace cairn::bench {

struct Options {
  std::string bootstrap = "127.0.0.1:9092";
  std::string tls;  // host:port of a listener with TLS, for the load of produce and fetch
  std::vector<std::string> properties;  // key=value of a client, for connect
  std::vector<pid_t> pids;              // of the server, or of all its nodes; none: not measured
  std::string topic = "bench";
  bool keep_topic = false;  // produce appends to an existing topic and does not replace it
  std::int32_t partitions = 12;
  bool own_partition = false;        // each connection writes to one of them alone
  std::vector<std::string> configs;  // key=value, of the topic
  Cluster::Replicas replicas;        // of each partition, its leader first; none: one anywhere
  std::size_t connections = 1;
  std::size_t in_flight = 4;
  std::int16_t acks = 1;
  BatchShape shape;
  bool idempotent = false;
  std::uint64_t bytes = std::uint64_t{1} << 30;  // of values, in all
  double seconds = 10;                           // produce and fetch end earlier at `bytes`
  double warm_up_seconds = 1;
  double interval_seconds = 0;  // an open loop also reports the latency of each; 0: it does not
  double rate = 1000;           // records a second
  std::size_t consumers = 3;
  std::string cold_topic = "cold";  // what readers far behind read, a partition each
  std::uint64_t warm_bytes = 0;
  int records = 1;                      // of a transaction
  std::size_t resources = 200'000;      // that have rules
  int brokers = 200;                    // of the cluster that is planned
  double transaction_ms = 0;            // instead: as many records as go into this time
  std::string data_directory = "/tmp";  // of the server
};

/// Closed loop: sends as fast as the window allows, up to `bytes` of values or `seconds`.
void measure_produce(const Options& options);
/// Reads the topic repeatedly, up to `bytes` or `seconds`.
void measure_fetch(const Options& options);
/// Reads a partition per connection once.
void measure_drain(const Options& options);
/// Open loop: `rate` records a second on a fixed schedule, and one consumer.
void measure_latency(const Options& options);
/// The same with `rate` batches a second, and without spinning, for runs of minutes.
void measure_steady(const Options& options);
/// An open loop of `rate` records a second, alone and beside `consumers` far behind.
void measure_beside(const Options& options);
/// `connections` producers, each with one transaction after another.
void measure_transactions(const Options& options);
/// `connections` clients, each with one new connection after another, as far as its first answer.
void measure_connect(const Options& options);
/// Whether a user may read a topic, over and over, with rules for as many `resources`.
void measure_checks(const Options& options);
/// One plan of the balancer for `brokers` and `partitions`.
void measure_plan(const Options& options);

/// CPU seconds of the server and of this process since construction.
class CpuWatch {
 public:
  explicit CpuWatch(std::span<const pid_t> pids);
  double server() const;
  double own() const;

 private:
  std::span<const pid_t> pids_;
  double server_;
  double own_;
};

Cluster::Configs configs_of(const Options& options);
Cluster::Configs keys_and_values(const std::vector<std::string>& pairs);

}  // namespace cairn::bench
