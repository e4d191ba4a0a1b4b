// SPDX-License-Identifier: Apache-2.0
// The `cairn` program: gives the command line the real machine.
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/write.hpp>
#include <fcntl.h>
#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <cairn/base/log.hpp>
#include <cairn/runtime/asio.hpp>
#include <cairn/security/java_properties.hpp>

#include "core/cli.hpp"

namespace {

using namespace cairn;
using runtime::Task;

/// Standard input or output without blocking the client. A pipe or terminal is opened anew, so that
/// its being non-blocking is not seen by whoever else has it.
class StandardStream {
 public:
  using Descriptor = boost::asio::posix::basic_stream_descriptor<runtime::Executor>;

  StandardStream(runtime::Context& context, int number) : context_(context), number_(number) {}
  StandardStream(const StandardStream&) = delete;
  StandardStream& operator=(const StandardStream&) = delete;
  ~StandardStream() {
    if (shared_flags_ >= 0) ::fcntl(number_, F_SETFL, shared_flags_);
  }

  Descriptor& descriptor() {
    if (!descriptor_) open();
    return *descriptor_;
  }
  void cancel() {
    boost::system::error_code ignored;
    if (descriptor_) descriptor_->cancel(ignored);
  }

 private:
  void open() {
    const bool is_file = ::lseek(number_, 0, SEEK_CUR) >= 0;  // which goes on where it stands
    const char* path = number_ == STDIN_FILENO ? "/proc/self/fd/0" : "/proc/self/fd/1";
    const int mode = number_ == STDIN_FILENO ? O_RDONLY : O_WRONLY;
    int own = is_file ? -1 : ::open(path, mode | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (own < 0) {
      own = ::dup(number_);
      shared_flags_ = ::fcntl(number_, F_GETFL);
    }
    descriptor_.emplace(context_.get_executor());
    boost::system::error_code ignored;  // a closed one fails when it is used
    descriptor_->assign(own, ignored);
  }

  runtime::Context& context_;
  int number_;
  int shared_flags_ = -1;  // as others left them, if they see what we do
  std::optional<Descriptor> descriptor_;
};

// Asio begins an operation of a task that was cancelled before as if it had not been: hence the
// looks at cancelled().

/// Set in the signal handler itself, before the command learns of the signal.
std::atomic<int> stop_signal = 0;
std::array<void (*)(int), NSIG> asio_handlers;

/// REQUIRES: StopSignals exist.
void record_stop_signals() {
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction action{};
    ::sigaction(number, nullptr, &action);
    if (action.sa_handler == SIG_IGN) continue;
    asio_handlers.at(number) = action.sa_handler;
    action.sa_handler = [](int received) {
      stop_signal = received;
      asio_handlers[received](received);
    };
    ::sigaction(number, &action, nullptr);
  }
}

class StandardInput : public cli::Input {
 public:
  StandardInput(runtime::Context& context, runtime::Latch& stop)
      : stream_(context, STDIN_FILENO), stop_(stop) {}
  StandardInput(const StandardInput&) = delete;
  StandardInput& operator=(const StandardInput&) = delete;
  ~StandardInput() override { show_typing(); }

  Task<Result<std::size_t>> read_some(MutableBytes into) override {
    if (stopped_ || co_await runtime::cancelled()) co_return cannot_be_read();
    boost::system::error_code error;
    const std::size_t count = co_await stream_.descriptor().async_read_some(
        boost::asio::buffer(into.data(), into.size()),
        boost::asio::redirect_error(runtime::use_task, error));
    if (error == boost::asio::error::eof) {
      if (stop_signal == 0) co_return std::size_t{0};
      co_await stop_.wait();  // the same signal may have ended the writer of the pipe
      co_return cannot_be_read();
    }
    if (error) co_return fail(ErrorCode::unknown_server_error, std::strerror(error.value()));
    co_return count;
  }
  bool is_terminal() override { return ::isatty(STDIN_FILENO) != 0; }
  void hide_typing() override {
    termios mode{};
    if (shown_mode_ || ::tcgetattr(STDIN_FILENO, &mode) != 0) return;
    shown_mode_ = mode;
    mode.c_lflag = (mode.c_lflag & ~tcflag_t{ECHO}) | ECHONL;
    ::tcsetattr(STDIN_FILENO, TCSANOW, &mode);
  }
  /// Returns once somebody writes to the pipe, as a shell's redirection does.
  Result<> open(const std::string& path) override {
    const int opened = ::open(path.c_str(), O_RDONLY | O_NOCTTY | O_CLOEXEC);
    if (opened < 0) return fail(ErrorCode::unknown_server_error, std::strerror(errno));
    ::dup2(opened, STDIN_FILENO);
    ::close(opened);
    return {};
  }
  void stop() {
    stopped_ = true;
    stream_.cancel();
    show_typing();  // the process may end without destructors
  }

 private:
  void show_typing() {
    if (shown_mode_) ::tcsetattr(STDIN_FILENO, TCSANOW, &*shown_mode_);
  }
  static std::unexpected<Error> cannot_be_read() {
    return fail(ErrorCode::unknown_server_error, "reading was interrupted");
  }

  StandardStream stream_;
  runtime::Latch& stop_;
  bool stopped_ = false;
  std::optional<termios> shown_mode_;
};

class StandardOutput : public cli::Output {
 public:
  explicit StandardOutput(runtime::Context& context) : stream_(context, STDOUT_FILENO) {}

  Task<Result<bool>> write(std::string_view text) override {
    if (co_await runtime::cancelled()) co_return false;
    boost::system::error_code error;
    co_await boost::asio::async_write(stream_.descriptor(), boost::asio::buffer(text),
                                      boost::asio::redirect_error(runtime::use_task, error));
    if (error == boost::asio::error::broken_pipe) co_return false;
    if (error == boost::asio::error::operation_aborted) co_return false;
    if (error) co_return fail(ErrorCode::unknown_server_error, std::strerror(error.value()));
    co_return true;
  }
  Task<bool> abandoned() override {
    if (co_await runtime::cancelled()) co_return false;
    boost::system::error_code error;
    co_await stream_.descriptor().async_wait(StandardStream::Descriptor::wait_error,
                                             boost::asio::redirect_error(runtime::use_task, error));
    co_return !error;  // files have no such thing
  }

 private:
  StandardStream stream_;
};

// Once asked to end, a command has so long to do it by itself, and so long before it is ended.
constexpr auto time_to_finish = std::chrono::milliseconds(600);
constexpr auto time_to_end = std::chrono::milliseconds(950);
constexpr std::string_view interruption = "cairn: interrupted; the command may be incomplete\n";
// `timeout` sends two signals: they count as one.
constexpr auto at_once = std::chrono::milliseconds(100);

/// Runs on a thread of its own: that of the command may be held up by whoever reads its output.
Task<> watch_for_stop(runtime::Shard& watcher, std::unique_ptr<runtime::asio::StopSignals> signals,
                      cli::Session& session, runtime::Latch& insistence) {
  if (co_await signals->next() == 0) co_return;
  runtime::post(session.shard, [&session] { session.stop.set(); });
  if (session.takes_its_time) {
    co_await watcher.clock().sleep_for(at_once);
    runtime::asio::StopSignals later(watcher.context());  // knows none of those that came before
    if (co_await later.next() == 0) co_return;
    runtime::post(session.shard, [&insistence] { insistence.set(); });
  }
  co_await watcher.clock().sleep_for(time_to_end);
  pollfd errors{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
  if (::poll(&errors, 1, 0) == 1)
    std::ignore = ::write(STDERR_FILENO, interruption.data(), interruption.size());
  std::_Exit(1);
}

/// At first a command ends in good order: what was read is sent, a group is left. Then nothing that
/// it waits for keeps it.
Task<> end_after_stop(cli::Session& session, runtime::Latch& insistence, StandardInput& input,
                      runtime::TaskGroup& running) {
  if (!co_await session.stop.wait()) co_return;
  input.stop();
  if (session.takes_its_time) {
    if (!co_await insistence.wait()) co_return;
  } else if (!co_await session.shard.clock().sleep_for(time_to_finish)) {
    co_return;
  }
  running.cancel();
}

Task<> note_exit_code(const cli::Command& command, cli::Session& session, int& exit_code) {
  exit_code = co_await command(session);
  if (exit_code != 0 || stop_signal == 0 || session.judges_signals) co_return;
  fmt::print(stderr, "{}", interruption);
  exit_code = 1;
}

Task<> run_command(const cli::Command& command, cli::Session& session, runtime::Latch& insistence,
                   StandardInput& input, int& exit_code, runtime::asio::ShardThread& thread) {
  runtime::TaskGroup running(session.shard.context());
  runtime::TaskGroup watching(session.shard.context());
  watching.spawn(end_after_stop(session, insistence, input, running));
  running.spawn(note_exit_code(command, session, exit_code));
  co_await running.join();
  watching.cancel();
  co_await watching.join();
  thread.stop();
}

security::Environment environment_of_process() {
  security::Environment environment;
  for (char** at = environ; *at != nullptr; ++at) {
    const std::string_view variable = *at;
    const auto equals = std::min(variable.find('='), variable.size() - 1);
    environment.emplace_back(variable.substr(0, equals), variable.substr(equals + 1));
  }
  return environment;
}

class RealMachine : public cli::Machine {
 public:
  int run(const cli::Command& command) override {
    const security::Environment environment = environment_of_process();
    // Kerberos and libcurl use what KAFKA_OPTS would tell Java; set before there are threads.
    for (const auto& [name, value] :
         security::library_variables(security::java_properties(environment))) {
      ::setenv(name.c_str(), value.c_str(), /*replace=*/0);
    }
    runtime::asio::Pool pool(1, 1);
    runtime::asio::ShardThread thread(0, runtime::asio::random_seed());
    runtime::asio::Network network(thread.context());
    runtime::asio::Disk disk(thread.context(), pool);
    runtime::asio::Processes processes;
    runtime::Latch stop;
    StandardInput input(thread.context(), stop);
    StandardOutput output(thread.context());
    runtime::Latch insistence;  // set when it is asked a second time
    cli::Session session{thread.shard(), network, disk, processes, input, output, stop};
    session.environment = environment;
    const auto http = runtime::asio::make_http_client(thread.context());
    session.http = http.get();
    runtime::asio::ShardThread watcher(1, 0);
    // The handlers are installed here, because the command can begin before that thread runs.
    auto signals = std::make_unique<runtime::asio::StopSignals>(watcher.context());
    record_stop_signals();
    watcher.shard().tasks().spawn(
        watch_for_stop(watcher.shard(), std::move(signals), session, insistence));
    watcher.start("signals");
    int exit_code = 1;
    thread.shard().tasks().spawn(
        run_command(command, session, insistence, input, exit_code, thread));
    thread.run();
    return exit_code;
  }
  std::optional<std::string> variable(const char* name) override {
    const char* value = std::getenv(name);
    return value && *value ? std::optional<std::string>(value) : std::nullopt;
  }
  std::string become(const std::string& program,
                     const std::vector<std::string>& arguments) override {
    const std::string beside = runtime::asio::Processes().own_folder() + "/" + program;
    const std::string& path = ::access(beside.c_str(), X_OK) == 0 ? beside : program;
    std::vector<char*> words = {const_cast<char*>(path.c_str())};
    for (const auto& argument : arguments) words.push_back(const_cast<char*>(argument.c_str()));
    words.push_back(nullptr);
    ::execvp(path.c_str(), words.data());
    return path + ": " + std::strerror(errno);
  }
  int received_signal() override { return stop_signal; }
  bool errors_go_to_terminal() override { return ::isatty(STDERR_FILENO) != 0; }
  void log_to_stderr(logging::Level lowest) override { runtime::asio::log_to_stderr(lowest); }
};

/// fmt::print throws if it cannot write. A message that is lost to a closed pipe or a full disk
/// must not abort the command, so this stream reports every write as complete.
void ignore_failures_of_stderr() {
  cookie_io_functions_t functions{};
  functions.write = [](void* /*cookie*/, const char* text, std::size_t size) {
    for (std::size_t done = 0; done < size;) {
      const ssize_t written = ::write(STDERR_FILENO, text + done, size - done);
      if (written < 0 && errno == EINTR) continue;
      if (written <= 0) break;
      done += static_cast<std::size_t>(written);
    }
    return static_cast<ssize_t>(size);
  };
  std::FILE* const stream = ::fopencookie(nullptr, "w", functions);
  if (stream != nullptr && std::setvbuf(stream, nullptr, _IONBF, 0) == 0) stderr = stream;
}

}  // namespace

int main(int argc, char** argv) {
  runtime::asio::prepare_process();
  ignore_failures_of_stderr();
  std::setvbuf(stdout, nullptr, _IONBF, 0);  // Printer has the buffer
  runtime::asio::locate_bundled_libraries();
  RealMachine machine;
  return cli::run(argc, argv, machine);
}
