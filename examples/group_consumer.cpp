// SPDX-License-Identifier: Apache-2.0
// Prints what a group gets of a topic, partitions side by side, until SIGINT or SIGTERM:
//   group_consumer HOST:PORT TOPIC GROUP [at-most-once]
#include <cstdio>

#include <fmt/format.h>

#include <cairn/client/processor.hpp>
#include <cairn/runtime/asio.hpp>

using namespace cairn;

namespace {

class Printer : public client::Handler {
 public:
  explicit Printer(runtime::Clock& clock) : clock_(clock) {}

  runtime::Task<Result<>> process(const client::PolledRecords& records) override {
    for (const auto& record : records.records) {
      fmt::print("{} {} {}\n", records.partition, record.offset,
                 as_text(record.value.value_or(BytesView{})));
      // Stands for work that takes its time: the other partitions go on meanwhile.
      co_await clock_.sleep_for(std::chrono::milliseconds(1));
    }
    co_return Result<>{};
  }

 private:
  runtime::Clock& clock_;
};

runtime::Task<> stop_on_signal(runtime::Shard& shard, client::Processor& processor) {
  runtime::asio::StopSignals signals(shard.context());
  if (co_await signals.next() != 0) processor.stop();
}

runtime::Task<> consume(runtime::Shard& shard, client::ClientOptions client_options,
                        client::ProcessorOptions processor_options, std::string topic,
                        std::string group, Result<>& result) {
  runtime::asio::Network network(shard.context());
  client::ConsumerOptions options;
  options.group_id = group;
  options.auto_commit = false;  // the processor commits
  options.offset_reset = client::OffsetReset::earliest;
  options.session_timeout = std::chrono::seconds(6);  // then others get what a dead member had
  client::Consumer consumer(shard, network, std::move(client_options), options);
  Printer printer(shard.clock());
  client::Processor processor(shard, consumer, printer, processor_options);
  runtime::TaskGroup signals(shard.context());
  signals.spawn(stop_on_signal(shard, processor));
  result = processor.subscribe({topic});
  if (result) result = co_await processor.run();
  signals.cancel();
  co_await signals.join();
}

}  // namespace

int main(int argc, char** argv) {
  client::ClientOptions options;
  const auto bootstrap = client::parse_bootstrap(argc >= 4 ? argv[1] : "");
  if (!bootstrap) {
    fmt::print(stderr, "usage: group_consumer HOST:PORT TOPIC GROUP [at-most-once]\n");
    return 2;
  }
  options.bootstrap = *bootstrap;
  client::ProcessorOptions processing{.commit_interval = std::chrono::seconds(1)};
  if (argc > 4) processing.guarantee = client::Guarantee::at_most_once;
  std::setvbuf(stdout, nullptr, _IOLBF, BUFSIZ);        // what counts as processed has been written
  runtime::asio::log_to_stderr(logging::Level::debug);  // says what it waits for
  Result<> result;
  runtime::asio::run_until_done([&](runtime::Shard& shard) {
    return consume(shard, options, processing, argv[2], argv[3], result);
  });
  if (!result)
    fmt::print(stderr, "{}: {}\n", to_string(result.error().code), result.error().message());
  return result ? 0 : 1;
}
