// SPDX-License-Identifier: Apache-2.0
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

#include <poll.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cairn/base/log.hpp>
#include <cairn/runtime/asio.hpp>

#include "spawn.hpp"

namespace cairn::runtime::asio {

namespace {

std::string content_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

/// Words that each end with a zero byte.
std::vector<std::string> split_zeros(const std::string& text) {
  std::vector<std::string> out;
  std::size_t begin = 0;
  while (begin < text.size()) {
    const std::size_t end = std::min(text.find('\0', begin), text.size());
    out.push_back(text.substr(begin, end - begin));
    begin = end + 1;
  }
  return out;
}

/// Ticks since boot at which it started: field 22 of /proc/PID/stat. The name, the second, may hold
/// anything, so fields are counted behind its bracket.
std::uint64_t start_of(const std::string& stat) {
  constexpr int fields_between = 19;
  const std::size_t bracket = stat.rfind(')');
  if (bracket == std::string::npos) return 0;
  std::istringstream fields(stat.substr(bracket + 1));
  std::string field;
  for (int i = 0; i <= fields_between && fields >> field; i++) {
  }
  std::uint64_t started = 0;
  std::istringstream(field) >> started;
  return started;
}

/// The state is the first field behind the name.
bool is_stopped(const std::string& stat) {
  const std::size_t bracket = stat.rfind(')');
  return bracket != std::string::npos && stat.substr(bracket + 1).starts_with(" T");
}

/// The system lets go of whoever starts a program a moment before the new one shows its arguments;
/// looked at in between it would pass for another. One that has ended shows none any more.
void await_arguments(ProcessId id) {
  const std::string folder = "/proc/" + std::to_string(id);
  std::error_code ended;
  for (int i = 0; i < 100000 && !ended && content_of(folder + "/cmdline").empty(); ++i) {
    ::sched_yield();
    static_cast<void>(std::filesystem::read_symlink(folder + "/exe", ended));
  }
}

/// The headers of older systems lack these calls, which have one number on all architectures.
constexpr long pidfd_send_signal_call = 424, pidfd_open_call = 434;

int open_process(ProcessId id) { return static_cast<int>(::syscall(pidfd_open_call, id, 0)); }

int number_of(Signal signal) {
  switch (signal) {
    case Signal::terminate:
      return SIGTERM;
    case Signal::kill:
      return SIGKILL;
    case Signal::pause:
      return SIGSTOP;
    case Signal::resume:
      return SIGCONT;
  }
  return 0;
}

/// Before Linux 5.3, only /proc shows that the last thread of a process has ended.
void poll_for_end(ProcessId id, int most_ms) {
  const std::string folder = "/proc/" + std::to_string(id);
  for (int waited = 0; waited < most_ms; ++waited) {
    const std::string status = content_of(folder + "/status");
    if (status.empty() || (status.contains("\nState:\tZ") && status.contains("\nThreads:\t1\n")))
      return;
    ::poll(nullptr, 0, 1);
  }
}

/// One that ends loses its program first, its files and ports only then.
void await_end(ProcessId id) {
  constexpr int patience_ms = 1000;
  const int descriptor = open_process(id);
  if (descriptor < 0) {
    poll_for_end(id, patience_ms);
    return;
  }
  pollfd end{.fd = descriptor, .events = POLLIN, .revents = 0};
  ::poll(&end, 1, patience_ms);
  ::close(descriptor);
}

}  // namespace

Result<ProcessId> Processes::launch(Launch launch) {
  const auto [id, error] = spawn(launch);
  if (error != 0) {
    logging::warn("cannot start {}: {}", launch.program, std::strerror(error));
    return fail(ErrorCode::unknown_server_error,
                error == ENOENT ? "the program was not found" : "the program cannot be started");
  }
  await_arguments(id);
  return ProcessId(id);
}

std::optional<RunningProcess> Processes::look(ProcessId id) {
  if (id <= 0) return std::nullopt;
  static_cast<void>(::waitpid(id, nullptr, WNOHANG));  // one of ours that ended would stay listed
  const std::string folder = "/proc/" + std::to_string(id);
  std::error_code error;
  const auto program = std::filesystem::read_symlink(folder + "/exe", error);
  if (error) {  // none, a zombie, one that ends, or another user's
    if (error == std::errc::no_such_file_or_directory) await_end(id);
    return std::nullopt;
  }
  RunningProcess out;
  out.id = id;
  const std::string stat = content_of(folder + "/stat");
  out.started = start_of(stat);
  out.is_paused = is_stopped(stat);
  out.program = program.string();
  out.arguments = split_zeros(content_of(folder + "/cmdline"));
  return out;
}

Result<> Processes::signal(const RunningProcess& process, Signal signal) {
  // Through a descriptor, so that the number cannot become another process's in between. Linux
  // before 5.3 and some containers have no such descriptors.
  const int descriptor = open_process(process.id);
  const auto now = look(process.id);
  long sent = 0;
  if (now && now->started == process.started) {
    sent = descriptor < 0
               ? ::kill(process.id, number_of(signal))
               : ::syscall(pidfd_send_signal_call, descriptor, number_of(signal), nullptr, 0);
  }
  const bool gone = sent < 0 && errno == ESRCH;
  if (descriptor >= 0) ::close(descriptor);
  if (sent < 0 && !gone) {
    return fail(ErrorCode::unknown_server_error, "not permitted to signal the process");
  }
  return {};
}

std::string Processes::own_folder() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self/exe", error).parent_path().string();
}

std::string Processes::absolute(std::string path) {
  std::error_code error;
  const auto out = std::filesystem::absolute(path, error).lexically_normal();
  return error ? path : out.string();
}

std::string Processes::canonical(std::string path) {
  std::error_code error;
  const auto out = std::filesystem::canonical(path, error);
  return error ? path : out.string();
}

bool Processes::owns(std::string path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0 && status.st_uid == ::geteuid();
}

}  // namespace cairn::runtime::asio
