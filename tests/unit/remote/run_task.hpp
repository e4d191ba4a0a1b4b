// SPDX-License-Identifier: Apache-2.0
// Runs one task of a test to its end in the simulator. A task that does not end within the
// simulator's limit fails the test. The caller owns the world and the process.
#pragma once

#include <optional>

#include <gtest/gtest.h>

#include "simulation/world/world.hpp"

namespace cairn::remote {

template <class T>
runtime::Task<> keep_result(runtime::Task<Result<T>> task, std::optional<Result<T>>& result) {
  result = co_await std::move(task);
}

template <class T>
Result<T> run_task(world::World& simulation, world::Process& process,
                   runtime::Task<Result<T>> task) {
  std::optional<Result<T>> result;
  process.shard().tasks().spawn(keep_result(std::move(task), result));
  EXPECT_TRUE(simulation.run_until([&result] { return result.has_value(); }));
  return std::move(result).value_or(fail(ErrorCode::request_timed_out));
}

}  // namespace cairn::remote
