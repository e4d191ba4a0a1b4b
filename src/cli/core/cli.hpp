// SPDX-License-Identifier: Apache-2.0
// The `cairn` program without its main function: parses a command line, runs one command over the
// client library, returns the exit code (0 done, 1 it failed, 2 the command line is wrong). The
// outside world comes in as a Machine, so that tests can bring their own. Owner: main.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <cairn/base/log.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/http_client.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/runtime/processes.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::cli {

/// Standard input.
class Input {
 public:
  virtual ~Input() = default;
  /// At least one byte, 0 at the end. Fails at once when the command is asked to end.
  virtual runtime::Task<Result<std::size_t>> read_some(MutableBytes into) = 0;
  virtual bool is_terminal() = 0;
  /// A terminal no longer shows what is typed, until the command ends.
  virtual void hide_typing() {}
  /// What is at `path` takes its place: a pipe or a device, which only this can read. Before
  /// anything is read.
  virtual Result<> open(const std::string& path) = 0;
};

/// Standard output for what never ends or may wait for its reader: the client's other tasks go on
/// meanwhile. (Printer is for all else.)
class Output {
 public:
  virtual ~Output() = default;
  /// All of it. False once nobody reads it any more, or the command is being stopped.
  virtual runtime::Task<Result<bool>> write(std::string_view text) = 0;
  /// Returns true once nobody reads it any more, false if that cannot be known.
  virtual runtime::Task<bool> abandoned() = 0;
};

/// What a command runs with.
struct Session {
  runtime::Shard& shard;
  runtime::Network& network;
  runtime::Disk& disk;
  runtime::Processes& processes;
  Input& input;
  Output& output;
  /// Set when the user or the system asks the command to end (by a signal). It then has a
  /// moment to end in good order; after that its task is cancelled, so that nothing it awaits keeps
  /// it.
  runtime::Latch& stop;
  /// Set by a command that has taken what nobody else has: only if it is asked twice is it
  /// cancelled.
  std::atomic<bool> takes_its_time = false;
  /// The variables that this process was given.
  std::vector<std::pair<std::string, std::string>> environment = {};
  runtime::HttpClient* http = nullptr;  // null where a command cannot use HTTP
  /// Set by a command that knows whether a signal has cut its job short. Others then always fail.
  bool judges_signals = false;
};

using Command = std::function<runtime::Task<int>(Session&)>;

class Machine {
 public:
  virtual ~Machine() = default;
  /// Runs a command to its end.
  virtual int run(const Command& command) = 0;
  virtual std::optional<std::string> variable(const char* name) = 0;
  /// Goes on as another program, of this one's folder or else of the search path; returns why not.
  virtual std::string become(const std::string& /*program*/,
                             const std::vector<std::string>& /*arguments*/) {
    return "running other programs is not supported in this environment";
  }
  /// The signal that asked the command to end; 0 if none did.
  virtual int received_signal() { return 0; }
  virtual bool errors_go_to_terminal() = 0;
  /// Log lines of this level and above go to standard error from now on.
  virtual void log_to_stderr(logging::Level lowest) = 0;
};

int run(int argc, const char* const* argv, Machine& machine);

}  // namespace cairn::cli
