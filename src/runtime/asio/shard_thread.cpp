// SPDX-License-Identifier: Apache-2.0
#include <filesystem>
#include <fstream>
#include <random>
#include <thread>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/signal_set.hpp>
#include <fcntl.h>
#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cairn/runtime/asio.hpp>

#include "clock.hpp"
#include "file.hpp"
#include "job.hpp"

namespace cairn::runtime::asio {

struct ShardThread::State {
  State(int index, std::uint64_t seed) : shard(index, context, clock_of(context), Random(seed)) {}

  Context context;
  Shard shard;
  boost::asio::executor_work_guard<Executor> work{context.get_executor()};
  std::thread thread;
};

ShardThread::ShardThread(int index, std::uint64_t seed, Loop)
    : state_(std::make_unique<State>(index, seed)) {}

ShardThread::~ShardThread() {
  stop();
  join();
  state_->context.destroy_tasks();
}

Context& ShardThread::context() { return state_->context; }
Shard& ShardThread::shard() { return state_->shard; }
void ShardThread::run() { state_->context.run(); }

void ShardThread::start(const std::string& thread_name) {
  state_->thread = start_required_thread([state = state_.get()] { state->context.run(); });
  pthread_setname_np(state_->thread.native_handle(), thread_name.substr(0, 15).c_str());
}

void ShardThread::stop() { state_->context.stop(); }

void ShardThread::join() {
  if (state_->thread.joinable()) state_->thread.join();
}

std::size_t prepare_process() {
  ::signal(SIGPIPE, SIG_IGN);
  // The lowest number that is free is the one that is closed. Using it fails, as it would have.
  for (const int number : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    const bool closed = ::fcntl(number, F_GETFD) < 0;
    if (closed) ::open("/dev/null", number == STDIN_FILENO ? O_WRONLY : O_RDONLY);
  }
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return limit.rlim_cur;
}

void return_unused_memory() { ::malloc_trim(0); }

std::uint64_t resident_memory() {
  std::uint64_t size = 0, resident = 0, of_files = 0;
  std::ifstream("/proc/self/statm") >> size >> resident >> of_files;
  return (resident - of_files) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

std::uint64_t allocated_memory() {
#if __GLIBC_PREREQ(2, 33)
  const struct mallinfo2 heap = ::mallinfo2();
  return heap.uordblks + heap.hblkhd;
#else  // These counts wrap at 4 GiB, which at worst makes the caller trim the heap in vain.
  const struct mallinfo heap = ::mallinfo();
  return std::uint64_t{static_cast<unsigned>(heap.uordblks)} + static_cast<unsigned>(heap.hblkhd);
#endif
}

std::string working_directory() {
  std::error_code ignored;
  return std::filesystem::current_path(ignored).string();
}

std::uint64_t random_seed() {
  std::random_device device;
  return (static_cast<std::uint64_t>(device()) << 32) | device();
}

struct StopSignals::State {
  explicit State(Context& context) : signals(context.get_executor(), SIGINT, SIGTERM) {
    struct sigaction hangup{};
    ::sigaction(SIGHUP, nullptr, &hangup);
    if (hangup.sa_handler != SIG_IGN) signals.add(SIGHUP);
  }

  boost::asio::basic_signal_set<Executor> signals;
};

StopSignals::StopSignals(Context& context) : state_(std::make_unique<State>(context)) {}
StopSignals::~StopSignals() = default;

void ignore_stop_signals() {
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) ::signal(signal, SIG_IGN);
}

Task<int> StopSignals::next() {
  if (co_await cancelled()) co_return 0;
  boost::system::error_code error;
  const int signal =
      co_await state_->signals.async_wait(boost::asio::redirect_error(use_task, error));
  if (error) co_return 0;
  note_stop();
  co_return signal;
}

namespace {

Task<> run_then_stop(ShardThread& shard, Task<> task) {
  co_await std::move(task);
  shard.stop();
}

}  // namespace

void run_until_done(const std::function<Task<>(Shard&)>& make, Loop) { run_until_done(make); }

void run_until_done(const std::function<Task<>(Shard&)>& make) {
  ShardThread thread(0, random_seed());
  thread.shard().tasks().spawn(run_then_stop(thread, make(thread.shard())));
  thread.run();
}

}  // namespace cairn::runtime::asio
