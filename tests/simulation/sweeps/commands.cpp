// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include <cstdio>
#include <ranges>

#include <sys/mman.h>
#include <unistd.h>

#include <cairn/runtime/asio.hpp>

#include "src/cli/core/cli.hpp"

namespace cairn::sweeps {
namespace {

class SimulatedPaths final : public runtime::asio::Processes {
 public:
  std::string absolute(std::string path) override { return path; }
  std::string canonical(std::string path) override { return path; }
  bool owns(std::string /*path*/) override { return true; }
};

class NoTerminal final : public cli::Input, public cli::Output {
 public:
  runtime::Task<Result<std::size_t>> read_some(MutableBytes /*into*/) override { co_return 0; }
  bool is_terminal() override { return false; }
  Result<> open(const std::string& /*path*/) override { return {}; }
  runtime::Task<Result<bool>> write(std::string_view text) override {
    fmt::print("{}", text);
    co_return true;
  }
  runtime::Task<bool> abandoned() override { co_return false; }
};

runtime::Task<> keep_exit_code(runtime::Task<int> command, std::optional<int>& code) {
  code = co_await std::move(command);
}

class SimulatedShell final : public cli::Machine {
 public:
  SimulatedShell(Testbed& testbed, std::string host) : testbed_(testbed), host_(std::move(host)) {}

  int run(const cli::Command& command) override {
    world::Process& process = testbed_.world().start(host_);
    SimulatedPaths paths;
    NoTerminal terminal;
    runtime::Latch stop;
    cli::Session session{
        process.shard(), process.network(), process.disk(), paths, terminal, terminal, stop};
    std::optional<int> code;
    process.shard().tasks().spawn(keep_exit_code(command(session), code));
    if (!testbed_.run_until([&code] { return code.has_value(); }, 3 * step_limit)) {
      testbed_.problems().emplace_back("a command does not end");
    }
    testbed_.world().kill(host_);
    return code.value_or(1);
  }
  std::optional<std::string> variable(const char* name) override {
    if (std::string_view(name) != "CAIRN_BOOTSTRAP") return std::nullopt;
    return to_string(testbed_.node().endpoint());
  }
  bool errors_go_to_terminal() override { return false; }
  void log_to_stderr(logging::Level /*lowest*/) override {}

 private:
  Testbed& testbed_;
  std::string host_;
};

/// What `action` prints to standard output and standard error.
std::string capture_output(const std::function<void()>& action) {
  std::fflush(nullptr);
  const int memory = ::memfd_create("output", 0);
  const int output = ::dup(STDOUT_FILENO), errors = ::dup(STDERR_FILENO);
  ::dup2(memory, STDOUT_FILENO);
  ::dup2(memory, STDERR_FILENO);
  action();
  std::fflush(nullptr);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(errors, STDERR_FILENO);
  std::string text(static_cast<std::size_t>(::lseek(memory, 0, SEEK_END)), '\0');
  const ssize_t got = ::pread(memory, text.data(), text.size(), 0);
  ASSERT(got == std::ssize(text), "the output can be read");
  for (const int descriptor : {memory, output, errors}) ::close(descriptor);
  return text;
}

std::string output_of(Testbed& testbed, const std::string& line) {
  std::vector<std::string> words;
  for (const auto word : std::views::split(line, ' ')) words.emplace_back(word.begin(), word.end());
  std::vector<const char*> arguments;
  for (const std::string& word : words) arguments.push_back(word.c_str());
  testbed.note(logging::Level::info, "$ " + line);
  SimulatedShell shell(testbed, line.starts_with("cairn log") ? testbed.node().host() : "operator");
  const auto run = [&] { cli::run(static_cast<int>(arguments.size()), arguments.data(), shell); };
  return capture_output(run);
}

}  // namespace

std::string find_remedy(const std::string& text) {
  std::optional<std::size_t> last;
  for (const char* command : {"cairn log repair", "cairn log rescue", "cairn tiering rebuild"}) {
    const std::size_t at = text.rfind(command);
    if (at != std::string::npos) last = std::max(last.value_or(0), at);
  }
  if (!last) return "";
  std::string line = text.substr(*last, text.find_first_of("`'\n.,;", *last) - *last);
  if (line.ends_with(" --help")) line.resize(line.rfind(' '));
  const bool lacks_path = line.starts_with("cairn log") && !line.contains('/');
  return lacks_path ? fmt::format("{} {}", line, data_directory) : line;
}

void run_command(Testbed& testbed, const std::string& line) {
  testbed.note(logging::Level::error, output_of(testbed, line));
}

std::string ask_doctor(Testbed& testbed) {
  std::string findings = output_of(testbed, "cairn doctor");
  testbed.note(logging::Level::info, findings);
  return findings;
}

}  // namespace cairn::sweeps
