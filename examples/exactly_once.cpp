// SPDX-License-Identifier: Apache-2.0
// Copies a topic to another in capitals, each record exactly once, until SIGINT or SIGTERM:
//   exactly_once HOST:PORT FROM TO GROUP [ID]
// Kill it whenever you like and start it again. Several may run side by side if each has an ID of
// its own, and keeps that when it is started again.
#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include <cairn/client/processor.hpp>
#include <cairn/runtime/asio.hpp>

using namespace cairn;

namespace {

class Capitals : public client::Handler {
 public:
  Capitals(client::Producer& producer, std::string to) : producer_(producer), to_(std::move(to)) {}

  /// The records sent here and the consumed offsets are committed atomically. Any other side
  /// effect, such as printing a line, may be repeated.
  runtime::Task<Result<>> process(const client::PolledRecords& records) override {
    for (const auto& record : records.records) {
      std::string text(as_text(record.value.value_or(BytesView{})));
      std::ranges::transform(text, text.begin(), [](unsigned char c) { return std::toupper(c); });
      client::ProducerRecord out;
      out.topic = to_;
      out.partition = records.partition.partition;  // equal partition counts preserve the order
      out.key = record.key;
      out.value = as_bytes(text);
      CO_TRY(co_await producer_.send(out));
    }
    co_return Result<>{};
  }

 private:
  client::Producer& producer_;
  std::string to_;
};

struct Arguments {
  std::string from, to, group, id;
};

runtime::Task<> stop_on_signal(runtime::Shard& shard, client::Processor& processor) {
  runtime::asio::StopSignals signals(shard.context());
  if (co_await signals.next() != 0) processor.stop();
}

runtime::Task<> copy(runtime::Shard& shard, client::ClientOptions client_options,
                     Arguments arguments, Result<>& result) {
  runtime::asio::Network network(shard.context());
  client::ConsumerOptions reading;
  reading.group_id = arguments.group;
  reading.auto_commit = false;  // the processor commits, with the transaction
  reading.isolation = client::Isolation::read_committed;
  reading.offset_reset = client::OffsetReset::earliest;
  reading.group_instance_id = arguments.id;           // a restart keeps the same partitions
  reading.session_timeout = std::chrono::seconds(6);  // until a failed member is replaced
  client::Consumer consumer(shard, network, client_options, reading);

  client::ProducerOptions writing;
  writing.transactional_id = arguments.id;
  client::Producer producer(shard, network, client_options, writing);

  Capitals capitals(producer, arguments.to);
  client::ProcessorOptions processing;
  processing.guarantee = client::Guarantee::exactly_once;
  processing.producer = &producer;
  processing.commit_interval = std::chrono::milliseconds(100);  // adds this latency for readers
  client::Processor processor(shard, consumer, capitals, processing);

  runtime::TaskGroup signals(shard.context());
  signals.spawn(stop_on_signal(shard, processor));
  result = processor.subscribe({arguments.from});
  if (result) result = co_await processor.run();
  const auto closed = co_await producer.close(shard.clock().now() + std::chrono::seconds(10));
  if (result) result = closed;
  signals.cancel();
  co_await signals.join();
}

}  // namespace

int main(int argc, char** argv) {
  const auto bootstrap = client::parse_bootstrap(argc == 5 || argc == 6 ? argv[1] : "");
  if (!bootstrap) {
    fmt::print(stderr, "usage: exactly_once HOST:PORT FROM TO GROUP [ID]\n");
    return 2;
  }
  client::ClientOptions options;
  options.bootstrap = *bootstrap;
  const Arguments arguments{argv[2], argv[3], argv[4], argc == 6 ? argv[5] : argv[4]};
  runtime::asio::log_to_stderr(logging::Level::debug);  // shows what the client is waiting for
  Result<> result;
  runtime::asio::run_until_done(
      [&](runtime::Shard& shard) { return copy(shard, options, arguments, result); });
  if (!result)
    fmt::print(stderr, "{}: {}\n", to_string(result.error().code), result.error().message());
  return result ? 0 : 1;
}
