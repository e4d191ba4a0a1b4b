// SPDX-License-Identifier: Apache-2.0
// cairn_floor [--directory DIR]: measures the latency of fdatasync on the disk that holds DIR, the
// lower bound of every durable acknowledgement, and prints one JSON line. With --seconds, it
// measures the limit of a pipelined producer instead (exchange.hpp).
#include <CLI/CLI.hpp>
#include <unistd.h>

#include "common/measure.hpp"
#include "common/socket.hpp"
#include "exchange.hpp"

namespace cairn::bench {
namespace {

constexpr off_t block_bytes = 4096;
constexpr off_t blocks = 500;

/// Writes the file from its start and flushes after each block. Returns the time of each flush.
Samples write_and_flush(const Descriptor& file) {
  const Bytes block(block_bytes, std::byte{'s'});
  Samples times;
  for (off_t i = 0; i < blocks; ++i) {
    if (pwrite(file.number(), block.data(), block.size(), i * block_bytes) != block_bytes) {
      give_up("write");
    }
    const std::int64_t began = now_ns();
    if (fdatasync(file.number()) != 0) give_up("fdatasync");
    times.add(now_ns() - began);
  }
  return times;
}

void measure_flush(const std::string& directory) {
  const Descriptor file = create_unnamed_file(directory);
  const Samples append = write_and_flush(file);
  const Samples overwrite = write_and_flush(file);
  Row("fdatasync")
      .number("append_p50_us", append.percentile_us(0.5))
      .number("append_p99_us", append.percentile_us(0.99))
      .number("overwrite_p50_us", overwrite.percentile_us(0.5))
      .number("overwrite_p99_us", overwrite.percentile_us(0.99))
      .print();
}

}  // namespace
}  // namespace cairn::bench

int main(int count, char** words) {
  CLI::App app("Measures the latency of fdatasync after a write of 4 KiB.");
  cairn::bench::ExchangeOptions options;
  app.add_option("--directory", options.directory, "where the files are written");
  app.add_option("--seconds", options.seconds, "instead, serve one producer for this time");
  app.add_option("--batch-bytes", options.batch_bytes, "of the producer")
      ->check(CLI::PositiveNumber);
  app.add_option("--in-flight", options.in_flight, "of the producer")->check(CLI::PositiveNumber);
  CLI11_PARSE(app, count, words);
  if (options.seconds > 0) {
    cairn::bench::measure_exchange(options);
  } else {
    cairn::bench::measure_flush(options.directory);
  }
}
