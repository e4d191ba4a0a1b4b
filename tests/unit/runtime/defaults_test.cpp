// SPDX-License-Identifier: Apache-2.0
// The defaults of the runtime interfaces, on which implementations outside Cairn rely. A default
// does the work by other calls or reports that it cannot; it never claims a success.
#include <cairn/runtime/processes.hpp>

#include "backends.hpp"

namespace cairn::runtime::defaults_test {
namespace {

/// Records its calls.
struct PlainFile : File {
  Task<Result<std::size_t>> read_at(std::uint64_t, MutableBytes) override { co_return 0; }
  Task<Result<>> write_at(std::uint64_t offset, std::span<const BytesView> parts) override {
    calls += fmt::format("write {} at {};", as_text(parts.front()), offset);
    co_return written;
  }
  Task<Result<>> sync() override {
    calls += "sync;";
    co_return synced;
  }
  Task<Result<>> truncate(std::uint64_t) override { co_return Result<>(); }
  Task<Result<std::uint64_t>> size() override { co_return 0; }
  Task<Result<>> allocate(std::uint64_t, std::uint64_t) override { co_return Result<>(); }

  std::string calls;
  Result<> written, synced;
};

Task<> write_durably(testing::Seams&) {
  PlainFile file;
  const Result<> whole = co_await file.write_durably(4096, as_bytes("a"));
  EXPECT_TRUE(whole);
  file.synced = fail(ErrorCode::kafka_storage_error);
  const Result<> unflushed = co_await file.write_durably(0, as_bytes("b"));
  EXPECT_FALSE(unflushed);
  file.written = fail(ErrorCode::kafka_storage_error, Cause::no_space);
  const Result<> unwritten = co_await file.write_durably(0, as_bytes("c"));
  EXPECT_TRUE(!unwritten && is_no_space(unwritten.error()));
  EXPECT_EQ(file.calls, "write a at 4096;sync;write b at 0;sync;write c at 0;");
}

Task<> use_shortcuts(testing::Seams&) {
  PlainFile file;
  EXPECT_FALSE(file.is_cached(0, 1));
  EXPECT_EQ(file.region(0, 1), nullptr);
  EXPECT_EQ(file.modified(), WallTime());
  const Result<> written_back = co_await file.write_back(0, 1);
  EXPECT_TRUE(written_back);
  EXPECT_EQ(file.calls, "");
}

struct ConnectingNetwork : Network {
  Task<Result<std::unique_ptr<Stream>>> connect(Endpoint) override {
    co_return fail(ErrorCode::network_exception, Cause::refused);
  }
};

struct AcceptingListener : Listener {
  Task<Result<std::unique_ptr<Stream>>> accept() override { co_return nullptr; }
  Endpoint local() const override { return {"own", 1}; }
  void close() override {}
};

struct BindingNetwork : ConnectingNetwork {
  Task<Result<std::unique_ptr<Listener>>> bind(Endpoint) override {
    co_return std::make_unique<AcceptingListener>();
  }
};

Task<> listen_and_resolve(testing::Seams&) {
  ConnectingNetwork connecting;
  const auto unbound = co_await connecting.listen(Endpoint());
  EXPECT_EQ(code_of(unbound), ErrorCode::network_exception);
  const auto addresses = co_await connecting.addresses("broker");
  EXPECT_EQ(addresses, std::vector<std::string>{"broker"});

  BindingNetwork binding;
  const auto listener = co_await binding.listen(Endpoint());
  EXPECT_EQ(listener.value()->local().host, "own");
  EXPECT_EQ(listener.value()->closer(), nullptr);
}

struct TerminatingProcesses : Processes {
  Result<ProcessId> launch(Launch) override { return 0; }
  std::optional<RunningProcess> look(ProcessId) override { return std::nullopt; }
  Result<> terminate(const RunningProcess&) override {
    ++terminated;
    return {};
  }
  std::string own_folder() override { return ""; }
  std::string absolute(std::string path) override { return path; }
  std::string canonical(std::string path) override { return path; }
  bool owns(std::string) override { return true; }

  int terminated = 0;
};

}  // namespace

TEST(Defaults, a_durable_write_succeeds_only_if_its_write_and_its_flush_do) {
  testing::SimulatedBackend::run(write_durably);
}

TEST(Defaults, a_file_offers_no_shortcuts) { testing::SimulatedBackend::run(use_shortcuts); }

TEST(Defaults, a_network_listens_only_if_it_can_bind) {
  testing::SimulatedBackend::run(listen_and_resolve);
}

TEST(Defaults, another_signal_is_rejected_instead_of_terminating_the_process) {
  TerminatingProcesses processes;
  EXPECT_FALSE(processes.signal({}, Signal::kill));
  EXPECT_EQ(processes.terminated, 0);
  EXPECT_TRUE(processes.signal({}, Signal::terminate));
  EXPECT_EQ(processes.terminated, 1);
}

}  // namespace cairn::runtime::defaults_test
