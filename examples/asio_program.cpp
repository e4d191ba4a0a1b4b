// SPDX-License-Identifier: Apache-2.0
// Uses the client inside an ordinary Asio program. Sends a record on each tick of a timer, until
// COUNT records are sent or SIGINT arrives:
//   asio_program HOST:PORT TOPIC COUNT
#include <csignal>
#include <cstdlib>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>

#include <cairn/client/producer.hpp>
#include <cairn/runtime/asio.hpp>

using namespace cairn;
using namespace std::chrono_literals;
namespace asio = boost::asio;
using namespace asio::experimental::awaitable_operators;

namespace {

asio::awaitable<Result<>> send_ticks(client::Producer& producer, std::string topic, int count) {
  asio::steady_timer timer(co_await asio::this_coro::executor);
  for (int i = 0; i < count; ++i) {
    timer.expires_after(10ms);
    co_await timer.async_wait(asio::use_awaitable);  // Asio's operation: throws when cancelled
    const auto value = fmt::format("tick {}", i);
    client::ProducerRecord record;
    record.topic = topic;
    record.value = as_bytes(value);
    CO_TRY(co_await producer.send(record));  // Cairn's operation: returns a Result
  }
  co_return Result<>{};
}

asio::awaitable<int> run(client::Producer& producer, std::string topic, int count) {
  asio::signal_set signals(co_await asio::this_coro::executor, SIGINT);
  const auto first =
      co_await (send_ticks(producer, topic, count) || signals.async_wait(asio::use_awaitable));
  // Only the losing side of || is cancelled, so close() can still deliver what is buffered.
  Result<> done = co_await producer.close(producer.cluster().now() + 30s);
  if (first.index() == 0 && !std::get<0>(first)) done = std::get<0>(first);
  if (!done) fmt::print(stderr, "{}: {}\n", to_string(done.error().code), done.error().message());
  const auto& totals = producer.statistics();
  fmt::print("{} delivered, {} failed\n", totals.records, totals.failed);
  co_return done&& totals.failed == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  const auto bootstrap = client::parse_bootstrap(argc == 4 ? argv[1] : "");
  if (!bootstrap) {
    fmt::print(stderr, "usage: asio_program HOST:PORT TOPIC COUNT\n");
    return 2;
  }
  client::ClientOptions options;
  options.bootstrap = *bootstrap;

  runtime::Context context;  // in place of asio::io_context
  const auto clock = runtime::asio::make_clock(context);
  runtime::Shard shard(0, context, *clock, Random(runtime::asio::random_seed()));
  runtime::asio::Network network(context);
  client::Producer producer(shard, network, options, {});

  int exit_code = 1;
  asio::co_spawn(context, run(producer, argv[2], std::atoi(argv[3])),
                 [&](std::exception_ptr thrown, int code) {
                   if (thrown) std::rethrow_exception(thrown);
                   exit_code = code;
                   context.stop();
                 });
  context.run();
  return exit_code;
}
