// SPDX-License-Identifier: Apache-2.0
// A program written against the client library of release ac03813, whose Task was an Asio
// awaitable. Without arguments it runs the checks that need no cluster.
#include <stdexcept>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/steady_timer.hpp>

#include "common.hpp"

namespace released {
namespace {

using runtime::Endpoint;

class OwnStream : public runtime::Stream {
 public:
  Task<Result<std::size_t>> read_some(MutableBytes) override { co_return 0; }
  Task<Result<>> wait_readable() override { co_return Result<>{}; }
  void interrupt_read() override {}
  Task<Result<>> write(std::span<const BytesView>) override { co_return Result<>{}; }
  std::uint64_t sent() const override { return 0; }
  void close() override {}
  Endpoint peer() const override { return {}; }
  Endpoint local() const override { return {}; }
};

class OwnListener : public runtime::Listener {
 public:
  Task<Result<std::unique_ptr<runtime::Stream>>> accept() override {
    co_return std::make_unique<OwnStream>();
  }
  Endpoint local() const override { return {"own", 1}; }
  void close() override {}
};

class OwnNetwork : public runtime::Network {
 public:
  Task<Result<std::unique_ptr<runtime::Listener>>> listen(Endpoint) override {
    co_return std::make_unique<OwnListener>();
  }
  Task<Result<std::unique_ptr<runtime::Stream>>> connect(Endpoint) override {
    co_return fail(ErrorCode::network_exception, runtime::refused_reason);
  }
};

Task<> check_own_network() {
  OwnNetwork own;
  runtime::Network& network = own;
  const auto listener = co_await network.listen({});
  expect(listener && (*listener)->local().host == "own");
  const auto stream = co_await network.connect({});
  expect(runtime::is_refused(stream.error()));
}

Task<> check_reasons(runtime::Shard& shard) {
  const auto error = [](const char* why) { return Error{ErrorCode::kafka_storage_error, why}; };
  expect(runtime::is_no_space(error(runtime::no_space_reason)));
  expect(runtime::is_no_descriptor(error(runtime::no_descriptor_reason)));
  expect(runtime::is_not_found(error(runtime::not_found_reason)));
  expect(runtime::is_already_there(error(runtime::exists_reason)));
  expect(runtime::is_locked(error(runtime::locked_reason)));
  expect(runtime::is_interrupted(error(runtime::interrupted_reason)));
  expect(!runtime::is_locked(error(runtime::exists_reason)));

  runtime::asio::Pool pool;
  runtime::asio::Disk disk(shard.context(), pool);
  const auto file = co_await disk.open("no such file", runtime::OpenMode::read);
  const char* const not_found = runtime::not_found_reason;
  expect(!file && file.error().why == not_found);
}

Task<> throws() {
  throw std::runtime_error("expected");
  co_return;
}

boost::asio::awaitable<int, runtime::Executor> awaits_a_task() { co_return co_await answer(); }

Task<int> awaits_asio(runtime::Context& context) {
  is<runtime::Executor>(co_await boost::asio::this_coro::executor);
  boost::asio::steady_timer timer(context, milliseconds(1));
  co_await timer.async_wait(runtime::use_task);
  Task<bool> is_cancelled = runtime::cancelled();
  expect(!co_await std::move(is_cancelled));
  try {
    co_await throws();
    co_return 0;
  } catch (const std::runtime_error&) {
  }
  co_return co_await awaits_a_task();
}

void check_co_spawn() {
  runtime::Context context;
  int result = 0;
  boost::asio::co_spawn(context, awaits_asio(context), [&](std::exception_ptr thrown, int value) {
    result = thrown ? -1 : value;
  });
  context.run();
  expect(result == 42);
}

Task<> check_all(runtime::Shard& shard) {
  co_await check_common(shard);
  co_await check_own_network();
  co_await check_reasons(shard);
}

Task<> call_all(runtime::Shard& shard) {
  runtime::asio::Network network(shard.context());
  co_await call_common(shard, network, {});
  Admin admin(shard, network, {});
  is<Result<BrokerId>>(co_await admin.cluster().find_group_coordinator("group", Instant::max()));

  is<Task<Result<Answered>> (Admin::*)(std::string, std::int32_t)>(&Admin::create_partitions);
  is<Gauge& (Metrics::*)(std::string_view, std::string_view, Labels)>(&Metrics::gauge);
  is<void (Metrics::*)(std::string_view, std::string_view, Labels, std::function<double()>)>(
      &Metrics::observe);
}

}  // namespace
}  // namespace released

int main(int argc, char**) {
  using namespace released;
  void (*const run)(const std::function<Task<>(runtime::Shard&)>&) = &runtime::asio::run_until_done;
  if (argc > 1) call_shard_thread();
  run(argc > 1 ? call_all : check_all);
  check_co_spawn();
}
