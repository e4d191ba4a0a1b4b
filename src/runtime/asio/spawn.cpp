// SPDX-License-Identifier: Apache-2.0
#include "spawn.hpp"

#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <filesystem>

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cairn/base/text.hpp>

namespace cairn::runtime::asio {
namespace {

constexpr int create_for_writing = O_WRONLY | O_CREAT;
constexpr mode_t readable_by_all = 0644;

/// The child of a process with threads must not allocate, so the constructor prepares everything.
class Child {
 public:
  explicit Child(Processes::Launch& launch) : launch_(launch), arguments_{launch.program.data()} {
    for (std::string& argument : launch.arguments) arguments_.push_back(argument.data());
    arguments_.push_back(nullptr);
    for (char** at = environ; *at != nullptr; ++at) {
      if (launch.without.empty() || !std::string_view(*at).starts_with(launch.without))
        variables_.push_back(*at);
    }
    variables_.push_back(nullptr);
    std::error_code unreadable;
    for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd", unreadable)) {
      const int number = text::number<int>(entry.path().filename().native()).value_or(0);
      if (number > STDERR_FILENO) inherited_.push_back(number);
    }
  }

  /// Returns only if it fails, with errno set.
  void execute() {
    ::setsid();
    for (const int number : inherited_) ::fcntl(number, F_SETFD, FD_CLOEXEC);
    if (!write_pid() || !redirect(STDIN_FILENO, "/dev/null", O_RDONLY) ||
        !redirect(STDOUT_FILENO, launch_.output.c_str(), create_for_writing | O_TRUNC) ||
        !redirect(STDERR_FILENO, launch_.errors.c_str(), create_for_writing | O_APPEND) ||
        ::chdir(launch_.working_directory.c_str()) != 0)
      return;
    for (int number = 1; number < NSIG; ++number) {
      ::signal(number, SIG_IGN);  // discards a signal that was sent to the parent's process group
      ::signal(number, SIG_DFL);
    }
    sigset_t none;
    sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    ::execve(launch_.program.c_str(), arguments_.data(), variables_.data());
  }

 private:
  static bool redirect(int stream, const char* path, int flags) {
    const int file = ::open(path, flags, readable_by_all);
    return file == stream || (file >= 0 && ::dup2(file, stream) == stream && ::close(file) == 0);
  }

  bool write_pid() const {
    if (launch_.pid_file.empty()) return true;
    std::array<char, 16> line{};
    char* const end = std::to_chars(line.data(), &line.back(), ::getpid()).ptr;
    *end = '\n';
    const int file =
        ::open(launch_.pid_file.c_str(), create_for_writing | O_TRUNC | O_CLOEXEC, readable_by_all);
    return file >= 0 &&
           ::write(file, line.data(), static_cast<std::size_t>(end + 1 - line.data())) > 0;
  }

  const Processes::Launch& launch_;
  std::vector<char*> arguments_, variables_;
  std::vector<int> inherited_;
};

}  // namespace

Spawned spawn(Processes::Launch& launch) {
  Child child(launch);
  std::array<int, 2> failure{};  // a pipe that the exec closes
  if (::pipe2(failure.data(), O_CLOEXEC) != 0) return {.error = errno};
  sigset_t all, before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);  // the child must not run this process's handlers
  Spawned spawned{.id = ::fork()};
  if (spawned.id == 0) {
    child.execute();
    const int error = errno;
    ::_exit(::write(failure[1], &error, sizeof error) < 0 ? 126 : 127);
  }
  if (spawned.id < 0) spawned.error = errno;
  ::close(failure[1]);
  if (::read(failure[0], &spawned.error, sizeof spawned.error) > 0)
    ::waitpid(spawned.id, nullptr, 0);
  ::close(failure[0]);
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return spawned;
}

}  // namespace cairn::runtime::asio
