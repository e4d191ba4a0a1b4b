// SPDX-License-Identifier: Apache-2.0
// A node is stopped, or its disk fails, at each disk call between its start and its shutdown.
#include <gtest/gtest.h>

#include "stage.hpp"

namespace cairn::controller::interrupted_start_test {

using runtime::Task;
using testing::Stage;

struct Progress {
  bool has_created = false, has_ended = false;
};

Task<Result<>> start_create_and_leave(Controller& controller, Progress& progress) {
  CO_TRY(co_await controller.start());
  LocalBroker broker;
  broker.endpoints = {{"PLAINTEXT", "127.0.0.1", 9092, 0}};
  broker.log_dirs = {Uuid{1, 1234}};
  CO_TRY(co_await controller.register_local(std::move(broker)));
  CO_TRY(co_await controller.unfence_local());
  protocol::CreateTopicsRequest request = Stage::creation("new", 1);
  const auto response = co_await controller.create_topics(std::move(request));
  progress.has_created = response.topics.at(0).error_code == ErrorCode::none;
  co_return co_await controller.leave_local();
}

Task<> live(Controller& controller, Progress& progress) {
  (void)co_await start_create_and_leave(controller, progress);
  progress.has_ended = true;
}

enum class Interruption : std::uint8_t { disk_error, full_disk, cancellation, abandonment };

/// Returns whether the node made that many calls.
bool interrupt_at(int number, Interruption kind) {
  Progress progress;
  int calls = 0;
  Stage stage(static_cast<std::uint64_t>(number) + 1);
  stage.serve();
  EXPECT_EQ(stage.create("old"), ErrorCode::none);
  stage.kill();
  auto& intercepts = stage.world().machine("node").faults().intercepts;
  intercepts = [&](std::string_view operation, const std::string&) {
    const int call = calls++;
    if (kind == Interruption::disk_error && call == number) return world::CallFault::io_error;
    const bool is_full = kind == Interruption::full_disk && call >= number && operation == "write";
    return is_full ? world::CallFault::no_space : world::CallFault::none;
  };
  Controller& controller = stage.controller();
  {
    runtime::Canceller canceller;
    controller.shard().tasks().spawn(live(controller, progress), canceller);
    stage.world().run_until([&] { return progress.has_ended || calls > number; });
    if (kind == Interruption::cancellation) canceller.cancel();
    if (kind == Interruption::abandonment) controller.give_up_starting();
    if (kind == Interruption::full_disk) {
      stage.world().run_for(std::chrono::seconds(1));
      canceller.cancel();
    }
    EXPECT_TRUE(stage.world().run_until([&] { return progress.has_ended; })) << "it hangs";
  }
  const bool is_reached = calls > number;
  stage.run(controller.stop());
  intercepts = nullptr;
  stage.crash();
  stage.serve();
  EXPECT_NE(stage.image().topic("old"), nullptr);
  EXPECT_TRUE(!progress.has_created || stage.image().topic("new") != nullptr);
  EXPECT_TRUE(is_reached || progress.has_created);
  return is_reached;
}

TEST(InterruptedStart, ends_and_loses_no_acknowledged_topic) {
  using enum Interruption;
  for (const Interruption kind : {disk_error, full_disk, cancellation, abandonment}) {
    for (int number = 0; !HasFailure(); ++number) {
      SCOPED_TRACE(fmt::format("interruption {} at call {}", std::to_underlying(kind), number));
      if (!interrupt_at(number, kind)) break;
    }
  }
}

TEST(InterruptedStart, has_no_broker_that_must_leave_and_no_quorum_to_ask) {
  Stage stage;
  EXPECT_EQ(stage.run(stage.controller().why_leaderless()),
            "no leader: this node has not found its quorum yet");
  EXPECT_TRUE(stage.run(stage.controller().leave_local()));
}

TEST(NewCluster, is_refused_only_beside_a_live_partition) {
  const std::string deleted = "t-0.0123456789abcdef0123456789abcdef-delete";
  for (const std::string& name : {std::string("notes"), deleted, std::string("t-0")}) {
    Stage stage;
    ASSERT_TRUE(stage.run(stage.disk().create_directory("/data/" + name)));
    EXPECT_EQ(stage.run(stage.controller().start()).has_value(), name != "t-0") << name;
  }
}

}  // namespace cairn::controller::interrupted_start_test
