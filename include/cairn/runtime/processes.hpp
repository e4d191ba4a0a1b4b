// SPDX-License-Identifier: Apache-2.0
// The seam to other processes of this machine: those that a command starts to outlive it, looks at
// and asks to end. A number alone names no process for long: whoever keeps one looks first whether
// it is still the process that was meant. Calls are short and do not wait.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <cairn/base/result.hpp>

namespace cairn::runtime {

using ProcessId = std::int32_t;

struct RunningProcess {
  ProcessId id = 0;
  std::uint64_t started = 0;  // tells two processes of one number apart
  std::string program;        // the path of what it runs
  std::vector<std::string> arguments;
  bool is_paused = false;
};

enum class Signal : std::uint8_t { terminate, kill, pause, resume };

/// What this process has used since it started.
struct ProcessUsage {
  double cpu_seconds = 0;
  double cpu_seconds_here = 0;  // of these, by the thread that asks
  double started = 0;           // seconds since 1970
  double resident_bytes = 0;
  double open_files = 0;
  double dropped_log_lines = 0, dropped_audit_entries = 0;
};

class Processes {
 public:
  virtual ~Processes() = default;

  struct Launch {
    std::string program;  // a path
    std::vector<std::string> arguments;
    std::string output;   // a file that standard output goes to, made anew
    std::string errors;   // a file that standard error is added to
    std::string without;  // variables whose names begin so are not passed on; empty: all are
    /// The process writes its ID here itself, so that it is recorded even if the caller is killed.
    std::string pid_file = {};
    std::string working_directory = "/";
  };
  /// Starts a process in a session of its own, with no input and nothing else of ours open.
  virtual Result<ProcessId> launch(Launch launch) = 0;
  /// Nothing if there is none, or it has ended.
  virtual std::optional<RunningProcess> look(ProcessId id) = 0;
  /// SIGTERM, to just this process; succeeds if it has ended meanwhile.
  virtual Result<> terminate(const RunningProcess& process) = 0;
  /// The same for any signal. The default serves implementations that were written without it.
  virtual Result<> signal(const RunningProcess& process, Signal signal) {
    if (signal == Signal::terminate) return terminate(process);
    return fail(ErrorCode::unknown_server_error, "the signal is not supported");
  }

  /// The folder of the program that runs.
  virtual std::string own_folder() = 0;
  /// The path made absolute by the working directory.
  virtual std::string absolute(std::string path) = 0;
  /// The one absolute path of what is there: through symbolic links, without a '/' at its end.
  virtual std::string canonical(std::string path) = 0;
  /// Whether what is there belongs to the user that this process runs as.
  virtual bool owns(std::string path) = 0;
};

}  // namespace cairn::runtime
