// SPDX-License-Identifier: Apache-2.0
// Works through a topic as one member of a share group, until SIGINT or SIGTERM:
//   share_consumer HOST:PORT TOPIC GROUP
// Start it several times: all members receive records, even if the topic has one partition.
#include <cstdio>

#include <fmt/format.h>

#include <cairn/client/share_consumer.hpp>
#include <cairn/runtime/asio.hpp>

using namespace cairn;

namespace {

/// Stands for the application's work. A record without a value cannot be processed.
client::Acknowledge process(const client::SharedRecords& among, const record::RecordView& record) {
  if (!record.value) return client::Acknowledge::reject;
  fmt::print("{} {} delivery {}: {}\n", among.partition, record.offset, among.delivery_count,
             as_text(*record.value));
  return client::Acknowledge::accept;
}

runtime::Task<> stop_on_signal(runtime::Shard& shard, client::ShareConsumer& consumer,
                               bool& stops) {
  runtime::asio::StopSignals signals(shard.context());
  const int signal = co_await signals.next();
  stops = signal != 0;
  consumer.wakeup();
}

runtime::Task<Result<>> work(client::ShareConsumer& consumer, const bool& stops) {
  while (!stops) {
    CO_TRY(const auto polled, co_await consumer.poll(std::chrono::seconds(1)));
    for (const client::SharedRecords& part : polled) {
      for (const record::RecordView& record : part.records) {
        CO_TRY(consumer.acknowledge(part.partition, record.offset, process(part, record)));
      }
    }
    // After a failure the records are delivered again, so the work can go on.
    if (const auto committed = co_await consumer.commit(); !committed) {
      fmt::print(stderr, "not acknowledged: {}\n", committed.error().message());
    }
  }
  co_return Result<>{};
}

runtime::Task<> consume(runtime::Shard& shard, client::ClientOptions options, std::string topic,
                        std::string group, Result<>& result) {
  runtime::asio::Network network(shard.context());
  client::ShareConsumer consumer(shard, network, std::move(options),
                                 {.group_id = std::move(group)});
  bool stops = false;
  runtime::TaskGroup signals(shard.context());
  signals.spawn(stop_on_signal(shard, consumer, stops));
  result = consumer.subscribe({std::move(topic)});
  if (result) result = co_await work(consumer, stops);
  const auto closed = co_await consumer.close();
  if (result) result = closed;
  signals.cancel();
  co_await signals.join();
}

}  // namespace

int main(int argc, char** argv) {
  const auto bootstrap = client::parse_bootstrap(argc == 4 ? argv[1] : "");
  if (!bootstrap) {
    fmt::print(stderr, "usage: share_consumer HOST:PORT TOPIC GROUP\n");
    return 2;
  }
  client::ClientOptions options;
  options.bootstrap = *bootstrap;
  std::setvbuf(stdout, nullptr, _IOLBF, BUFSIZ);  // a record is written before it is accepted
  Result<> result;
  runtime::asio::run_until_done(
      [&](runtime::Shard& shard) { return consume(shard, options, argv[2], argv[3], result); });
  if (!result) {
    fmt::print(stderr, "{}: {}\n", to_string(result.error().code), result.error().message());
  }
  return result ? 0 : 1;
}
