// SPDX-License-Identifier: Apache-2.0
// cairn_floor [--directory DIR]: measures the latency of fdatasync on the disk that holds DIR, the
// lower bound of every durable acknowledgement, and prints one JSON line.
#include <cstdlib>

#include <CLI/CLI.hpp>
#include <unistd.h>

#include "common/measure.hpp"
#include "common/socket.hpp"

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
  std::string path = directory + "/.cairn-floor-XXXXXX";
  const Descriptor file(mkstemp(path.data()));
  if (!file.is_open()) give_up("create a file in " + directory);
  unlink(path.c_str());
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
  std::string directory = "/tmp";
  app.add_option("--directory", directory, "where the file is written");
  CLI11_PARSE(app, count, words);
  cairn::bench::measure_flush(directory);
}
