// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <deque>

#include <cairn/base/crc32c.hpp>

#include "append_file.hpp"
#include "echo.hpp"
#include "floor.hpp"

namespace cairn::bench {

void measure_produce_server(const FloorOptions& options) {
  const std::size_t size = options.size == 0 ? 129'000 : options.size;
  std::deque<AppendFile> files;
  while (files.size() < options.files) files.emplace_back(options.directory, Space::allocated);
  WarmMemory warm(options.warm_bytes);
  const Exchange exchange{.request_size = size,
                          .in_flight = options.in_flight,
                          .requests = std::max<std::uint64_t>(options.bytes / size, 1)};
  volatile std::uint32_t sum = 0;
  std::uint64_t appended = 0;  // requests
  double freeing = 0;
  warm.follow(0);
  const ExchangeResult result = run_exchange(exchange, [&](BytesView frames) {
    for (std::size_t at = 0; at < frames.size(); at += size) {
      sum = crc32c(frames.subspan(at, size));
      files[appended++ % files.size()].append(frames.subspan(at, size));
    }
    if (!warm.is_behind(appended * size)) return;
    const double pause = thread_cpu();
    warm.follow(appended * size);
    freeing += thread_cpu() - pause;
  });
  const double cpu = result.server_cpu - freeing;
  Row("ideal_produce_server")
      .count("bytes", static_cast<std::int64_t>(size))
      .count("in_flight", static_cast<std::int64_t>(exchange.in_flight))
      .number("server_cpu_s_per_gb", cpu / (static_cast<double>(exchange.requests * size) / 1e9))
      .number("server_us_per_request", cpu * 1e6 / static_cast<double>(exchange.requests))
      .latency(result.round_trips)
      .print();
}

}  // namespace cairn::bench
