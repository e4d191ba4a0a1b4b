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
  std::string tls;     // host:port of a listener with TLS, for the load of produce, acks and fetch
  std::string second;  // host:port of another server, for every other connection of produce
  std::vector<std::string> properties;  // key=value of a client, for connect
  std::string name;                     // of the row; the measurement's if empty
  std::vector<pid_t> pids;              // of the server, or of all its nodes; none: not measured
  std::string topic = "bench";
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
  double seconds = 10;                           // of measurements by time
  double warm_up_seconds = 1;
  double rate = 1000;  // records a second, or MB a second of tailing
  std::size_t consumers = 3;
  std::string cold_topic = "cold";  // what readers far behind read, a partition each
  std::uint64_t warm_bytes = 0;
  std::string warm_in;                  // where produce writes and removes a file first
  int records = 1;                      // of a transaction
  std::size_t resources = 200'000;      // that have rules
  double transaction_ms = 0;            // instead: as many records as go into this time
  std::vector<std::string> command;     // of the server, for measurements that start it
  std::string data_directory = "/tmp";  // of the probe, or of the server
};

/// Closed loop: frames as fast as the window allows, until `bytes` of values are acknowledged.
void measure_produce(const Options& options);
/// Closed loop for `seconds`: one record a request and connection, each waiting for its own answer.
void measure_acks(const Options& options);
/// Reads what is in the topic, over and over, until `bytes` arrived.
void measure_fetch(const Options& options);
/// `rate` MB a second in, `consumers` that follow.
void measure_tail(const Options& options);
/// Open loop: `rate` records a second on a fixed schedule, and one consumer.
void measure_latency(const Options& options);
/// An open loop of `rate` records a second, alone and beside `consumers` far behind.
void measure_beside(const Options& options);
/// From exec of `command` to the first record acknowledged with acks=all, then it is stopped.
void measure_start(const Options& options);
/// `connections` producers, each with one transaction after another.
void measure_transactions(const Options& options);
/// Resident memory as it is; and how it grows with `connections` idle connections.
void measure_memory(const Options& options);
/// 1,000 partitions: in 100 topics, a request each; in one topic.
void measure_create(const Options& options);
/// `connections` clients, each with one new connection after another, as far as its first answer.
void measure_connect(const Options& options);
/// Whether a user may read a topic, over and over, with rules for as many `resources`.
void measure_checks(const Options& options);

/// CPU seconds of the server, of us, and of the rest of the machine since it was made.
class CpuWatch {
 public:
  explicit CpuWatch(std::span<const pid_t> pids);
  double server() const;
  double own() const;
  double others() const;

 private:
  std::span<const pid_t> pids_;
  double server_;
  double own_;
  double busy_;
};

Cluster::Configs configs_of(const Options& options);
Cluster::Configs keys_and_values(const std::vector<std::string>& pairs);
std::string row_name(const Options& options, const char* measurement);

}  // namespace cairn::bench
