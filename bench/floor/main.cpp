// SPDX-License-Identifier: Apache-2.0
// cairn_floor [FLOOR...]: prints a JSON line for each floor; all if none is named. Run it on an
// otherwise idle machine.
#include <algorithm>

#include <CLI/CLI.hpp>

#include "floor.hpp"

int main(int count, char** words) {
  using namespace cairn::bench;
  CLI::App app("Measures what this machine can do, to compare Cairn with.");
  FloorOptions options;
  std::vector<std::string> names;
  app.add_option("floors", names,
                 "network, fetch, disk, memory, produce, paced, cluster, flushed, "
                 "flushed-by-thread, flushed-by-io-uring; none: all");
  app.add_option("--directory", options.directory, "where files are written");
  app.add_option("--bytes", options.bytes, "bytes moved by each bulk measurement");
  app.add_option("--warm-bytes", options.warm_bytes, "memory touched before disk work");
  app.add_option("--seconds", options.seconds, "of each paced measurement");
  app.add_option("--size", options.size, "produce and fetch with this many bytes at a time only");
  app.add_option("--files", options.files, "of produce")->check(CLI::PositiveNumber);
  app.add_option("--in-flight", options.in_flight, "of produce")->check(CLI::PositiveNumber);
  CLI11_PARSE(app, count, words);
  const auto wanted = [&](const char* name) {
    return names.empty() || std::ranges::find(names, name) != names.end();
  };
  if (wanted("memory")) measure_memory(options);
  if (wanted("network")) measure_network(options);
  if (wanted("network") || wanted("fetch")) measure_file_out(options);
  if (wanted("disk")) measure_disk(options);
  if (wanted("produce")) measure_produce_server(options);
  if (wanted("paced")) measure_paced_server(options);
  if (wanted("cluster")) measure_paced_cluster(options);
  if (wanted("flushed")) measure_paced_flushes(options, Flush::in_place);
  if (wanted("flushed-by-thread")) measure_paced_flushes(options, Flush::by_thread);
  if (wanted("flushed-by-io-uring")) measure_paced_flushes(options, Flush::by_io_uring);
}
