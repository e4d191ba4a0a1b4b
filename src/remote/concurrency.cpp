// SPDX-License-Identifier: Apache-2.0
#include <cairn/remote/concurrency.hpp>

namespace cairn::remote {
namespace {

runtime::Task<> run_and_count(runtime::Task<> task, std::size_t& running, runtime::Latch& done) {
  co_await std::move(task);
  if (--running == 0) done.set();
}

}  // namespace

runtime::Task<> run_together(runtime::Context& context, std::vector<runtime::Task<>> tasks) {
  std::size_t running = tasks.size();
  if (running == 0) co_return;
  runtime::Latch done;
  runtime::TaskGroup group(context);
  for (runtime::Task<>& task : tasks) group.spawn(run_and_count(std::move(task), running, done));
  if (!co_await done.wait()) group.cancel();
  co_await group.join();
}

}  // namespace cairn::remote
