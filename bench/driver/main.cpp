// SPDX-License-Identifier: Apache-2.0
// cairn_bench MEASUREMENT [options]: loads a server that speaks Kafka's protocol, Cairn or Kafka,
// and prints one JSON line. `cairn_bench --help` names the measurements.
#include <CLI/CLI.hpp>

#include "common/measure.hpp"
#include "options.hpp"

namespace cairn::bench {

CpuWatch::CpuWatch(std::span<const pid_t> pids)
    : pids_(pids), server_(process_cpu(pids)), own_(own_cpu()) {}

double CpuWatch::server() const { return process_cpu(pids_) - server_; }
double CpuWatch::own() const { return own_cpu() - own_; }

Cluster::Configs configs_of(const Options& options) { return keys_and_values(options.configs); }

Cluster::Configs keys_and_values(const std::vector<std::string>& pairs) {
  Cluster::Configs configs;
  for (const std::string& config : pairs) {
    const auto equals = config.find('=');
    if (equals == std::string::npos) give_up("expected key=value, not " + config);
    configs[config.substr(0, equals)] = config.substr(equals + 1);
  }
  return configs;
}

namespace {

struct Measurement {
  const char* name;
  const char* help;
  void (*run)(const Options&);
};

constexpr Measurement measurements[] = {
    {"produce", "closed loop until --bytes of values are sent or --seconds have passed",
     measure_produce},
    {"fetch", "reads --topic repeatedly until --bytes arrived or --seconds have passed",
     measure_fetch},
    {"drain", "reads a partition of --topic per connection, once", measure_drain},
    {"latency", "open loop of --rate records a second, end to end", measure_latency},
    {"steady", "open loop of --rate batches of --batch-bytes a second, end to end", measure_steady},
    {"beside", "open loop alone, and beside --consumers that read --cold-topic from the disk",
     measure_beside},
    {"transactions",
     "one after another by each of --connections producers; before, the same records without",
     measure_transactions},
    {"connect", "new connections for --seconds, with the TLS and login of --property",
     measure_connect},
    {"checks", "of permissions, with rules for --resources; needs no server", measure_checks},
    {"plan", "of the balancer for --brokers and --partitions; needs no server", measure_plan},
};

void add_options(CLI::App& app, Options& options, std::string& codec) {
  app.add_option("--bootstrap", options.bootstrap, "host:port of the server");
  app.add_option("--tls", options.tls, "host:port with TLS, for the load of produce and fetch");
  app.add_option("--property", options.properties, "key=value of the client of connect");
  app.add_option("--pid", options.pids, "processes whose CPU time is measured");
  app.add_option("--topic", options.topic);
  app.add_flag("--keep-topic", options.keep_topic, "produce appends to the topic if it exists");
  app.add_option("--partitions", options.partitions);
  app.add_flag("--own-partition", options.own_partition, "each connection writes to one alone");
  app.add_option("--config", options.configs, "key=value of the topic");
  app.add_option("--replicas", options.replicas,
                 "of each partition, its leader first, which is --bootstrap");
  app.add_option("--connections", options.connections);
  app.add_option("--in-flight", options.in_flight, "requests a connection");
  app.add_option("--acks", options.acks, "0, 1 or -1");
  app.add_option("--batch-bytes", options.shape.batch_bytes);
  app.add_option("--record-bytes", options.shape.record_bytes);
  app.add_option("--codec", codec, "none, gzip, snappy, lz4, zstd");
  app.add_flag("--idempotent", options.idempotent);
  app.add_option("--bytes", options.bytes, "of values, in all");
  app.add_option("--seconds", options.seconds);
  app.add_option("--warm-up", options.warm_up_seconds, "seconds before measuring");
  app.add_option("--interval", options.interval_seconds, "seconds, each with a p99 of its own");
  app.add_option("--rate", options.rate);
  app.add_option("--consumers", options.consumers);
  app.add_option("--cold-topic", options.cold_topic);
  app.add_option("--records", options.records, "of a transaction");
  app.add_option("--transaction-ms", options.transaction_ms,
                 "as many records as go into this time");
  app.add_option("--resources", options.resources, "that have rules");
  app.add_option("--brokers", options.brokers, "for plan")->check(CLI::Range(5, 10'000));
  app.add_option("--directory", options.data_directory, "the server's log.dirs, for beside");
  app.add_option("--warm-bytes", options.warm_bytes,
                 "memory touched for each replica, and freed as the run writes");
}

}  // namespace
}  // namespace cairn::bench

int main(int count, char** words) {
  using namespace cairn::bench;
  CLI::App app("Loads a server that speaks Kafka's protocol and measures it.");
  Options options;
  std::string codec = "none";
  std::string chosen;
  std::vector<std::string> known;
  std::string help;
  for (const Measurement& each : measurements) {
    known.emplace_back(each.name);
    help += std::string(each.name) + ": " + each.help + "\n";
  }
  app.add_option("measurement", chosen, help)->required()->check(CLI::IsMember(known));
  add_options(app, options, codec);
  CLI11_PARSE(app, count, words);
  const auto parsed = cairn::record::parse_codec(codec);
  if (!parsed) give_up("unknown codec " + codec);
  options.shape.codec = *parsed;
  for (const Measurement& each : measurements) {
    if (chosen == each.name) each.run(options);
  }
}
