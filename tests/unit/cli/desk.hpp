// SPDX-License-Identifier: Apache-2.0
// Where commands run in a test: in simulated time, against a fake cluster, with a reader of their
// output that may be slow, gone or a full disk. Owner: the test.
#pragma once

#include "src/cli/core/program.hpp"
#include "unit/client/consuming.hpp"

namespace cairn::cli::testing {

using namespace client::testing;
using protocol::ApiKey;

struct TestOutput : Output {
  explicit TestOutput(runtime::Clock& time) : clock(time) {}

  Task<Result<bool>> write(std::string_view more) override {
    if (pause > Duration::zero() && !co_await clock.sleep_for(pause)) co_return false;
    if (failure) co_return fail(ErrorCode::unknown_server_error, failure);
    text += more;
    co_return true;
  }
  Task<bool> abandoned() override { return unread.wait(); }

  runtime::Clock& clock;
  std::string text;
  Duration pause{};               // before the reader takes anything
  const char* failure = nullptr;  // of all writing
  runtime::Latch unread;
};

struct TestInput : Input {
  Task<Result<std::size_t>> read_some(MutableBytes into) override {
    if (failure) co_return fail(ErrorCode::unknown_server_error, failure);
    const std::size_t size = std::min(text.size(), into.size());
    std::ranges::copy(as_bytes(text).first(size), into.begin());
    text.erase(0, size);
    if (when_read) when_read();
    co_return size;
  }
  bool is_terminal() override { return false; }
  Result<> open(const std::string& path) override {
    opened = path;
    return {};
  }

  std::string text;
  std::string opened;
  const char* failure = nullptr;  // of all reading
  std::function<void()> when_read;
};

struct NoProcesses : runtime::Processes {
  Result<runtime::ProcessId> launch(Launch) override { return 0; }
  std::optional<runtime::RunningProcess> look(runtime::ProcessId) override { return std::nullopt; }
  Result<> terminate(const runtime::RunningProcess&) override { return {}; }
  std::string own_folder() override { return ""; }
  std::string absolute(std::string path) override { return path; }
  std::string canonical(std::string path) override { return path == "." ? here : path; }
  bool owns(std::string) override { return true; }

  std::string here;  // where commands are run
};

struct NoMachine : Machine {
  int run(const Command&) override { return 1; }
  std::optional<std::string> variable(const char*) override { return std::nullopt; }
  bool errors_go_to_terminal() override { return false; }
  void log_to_stderr(logging::Level) override {}
};

/// A stage on which commands run.
struct Desk {
  Desk(runtime::testing::Seams& seams, std::int32_t partitions)
      : stage(seams.shard, partitions),
        output(seams.shard.clock()),
        session{seams.shard, stage.cluster, seams.disk, processes, input, output, stop} {
    program.globals.bootstrap = "memory:9092";
    declare(app, program);
  }

  /// What a command prints at its end goes to standard output, and not to `output`.
  Task<int> run(std::string line) {
    app.parse(line);
    ::testing::internal::CaptureStderr();
    const int code = co_await program.chosen(session);
    errors = ::testing::internal::GetCapturedStderr();
    co_return code;
  }

  /// What the cluster says of its topic while there is none.
  static Reply no_topic(std::int16_t version) {
    protocol::MetadataResponse response;
    auto& broker = response.brokers.emplace_back();
    broker.node_id = 1;
    broker.host = "memory";
    broker.port = FakeCluster::port;
    auto& topic = response.topics.emplace_back();
    topic.name = FakeCluster::topic;
    topic.error_code = ErrorCode::unknown_topic_or_partition;
    return answer(response, version);
  }
  void hide_topic(const bool& exists) {
    stage.cluster.script = [&exists](const Asked& asked) -> std::optional<Reply> {
      const bool hides = asked.key == ApiKey::metadata && !exists;
      return hides ? std::optional(no_topic(asked.version)) : std::nullopt;
    };
  }

  Stage stage;
  TestOutput output;
  TestInput input;
  NoProcesses processes;
  runtime::Latch stop;
  Session session;
  NoMachine machine;
  Program program{machine};
  CLI::App app;
  std::string errors;
};

inline void at_desk(std::int32_t partitions, Task<> (*body)(Desk&)) {
  struct Run {
    static Task<> all(runtime::testing::Seams& seams, std::int32_t count, Task<> (*test)(Desk&)) {
      Desk desk(seams, count);
      co_await test(desk);
      co_await desk.stage.stop();
    }
  };
  runtime::testing::SimulatedBackend::run(
      [&](runtime::testing::Seams& seams) { return Run::all(seams, partitions, body); });
}

}  // namespace cairn::cli::testing
