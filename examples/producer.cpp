// SPDX-License-Identifier: Apache-2.0
// Sends numbered records to a topic and says what became of them:
//   producer HOST:PORT TOPIC COUNT
#include <cstdlib>

#include <fmt/format.h>

#include <cairn/client/producer.hpp>
#include <cairn/runtime/asio.hpp>

using namespace cairn;

namespace {

runtime::Task<Result<>> send_all(client::Producer& producer, std::string topic, int count) {
  for (int i = 0; i < count; ++i) {
    const auto key = fmt::format("key {}", i % 100);
    const auto value = fmt::format("record {}", i);
    client::ProducerRecord record;
    record.topic = topic;
    record.key = as_bytes(key);
    record.value = as_bytes(value);
    // Waits for room, not for the broker. The Delivery it returns would tell where this record is.
    CO_TRY(co_await producer.send(record));
  }
  co_return Result<>{};
}

runtime::Task<> produce(runtime::Shard& shard, client::ClientOptions options, std::string topic,
                        int count, int& exit_code) {
  runtime::asio::Network network(shard.context());
  client::Producer producer(shard, network, std::move(options), {});
  auto done = co_await send_all(producer, std::move(topic), count);
  const auto closed = co_await producer.close(shard.clock().now() + std::chrono::minutes(1));
  if (done) done = closed;
  if (!done) fmt::print(stderr, "{}: {}\n", to_string(done.error().code), done.error().message());
  const auto& totals = producer.statistics();
  fmt::print("{} delivered, {} failed\n", totals.records, totals.failed);
  exit_code = done && totals.failed == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  const auto bootstrap = client::parse_bootstrap(argc == 4 ? argv[1] : "");
  if (!bootstrap) {
    fmt::print(stderr, "usage: producer HOST:PORT TOPIC COUNT\n");
    return 2;
  }
  runtime::asio::log_to_stderr(logging::Level::debug);  // says what it waits for
  client::ClientOptions options;
  options.bootstrap = *bootstrap;
  int exit_code = 1;
  runtime::asio::run_until_done([&](runtime::Shard& shard) {
    return produce(shard, options, argv[2], std::atoi(argv[3]), exit_code);
  });
  return exit_code;
}
