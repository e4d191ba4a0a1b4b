// SPDX-License-Identifier: Apache-2.0
// Processes of this machine, as the real seam starts, sees and ends them.
#include <filesystem>
#include <fstream>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cairn/runtime/asio.hpp>

namespace cairn::runtime {
namespace processes_test {

/// A folder of its own for what processes write.
class Folder {
 public:
  Folder() {
    std::string name = "/tmp/cairn-processes-XXXXXX";
    path_ = ::mkdtemp(name.data());
  }
  ~Folder() { std::filesystem::remove_all(path_); }
  std::string file(const char* name) const { return path_ + "/" + name; }

 private:
  std::string path_;
};

Processes::Launch shell(const Folder& folder, const std::string& script) {
  Processes::Launch launch;
  launch.program = "/bin/sh";
  launch.arguments = {"-c", script, "a name"};
  launch.output = folder.file("out");
  launch.errors = folder.file("err");
  return launch;
}

std::string content(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

bool ends(asio::Processes& processes, ProcessId id) {
  for (int i = 0; i < 1000; i++) {
    if (!processes.look(id)) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return false;
}

TEST(Processes, are_seen_with_program_and_arguments_until_they_end) {
  const Folder folder;
  asio::Processes processes;
  const auto id = processes.launch(shell(folder, "while :; do sleep 0.05; done"));
  ASSERT_TRUE(id) << id.error().why;
  const auto seen = processes.look(*id);
  ASSERT_TRUE(seen);
  EXPECT_GT(seen->started, 0U);
  EXPECT_EQ(seen->program, std::filesystem::canonical("/bin/sh"));
  EXPECT_THAT(seen->arguments, ::testing::Contains("a name"));
  EXPECT_TRUE(processes.terminate(*seen));
  EXPECT_TRUE(ends(processes, *id));
  EXPECT_TRUE(processes.terminate(*seen));  // it is gone: that is what was wanted
}

/// What a process holds open it has until the system is through with its memory.
TEST(Processes, are_seen_until_nothing_of_them_is_left) {
  const Folder folder;
  ASSERT_EQ(::mkfifo(folder.file("fifo").c_str(), 0600), 0);
  asio::Processes processes;
  const auto id = processes.launch(
      shell(folder, "x=$(head -c 50000000 /dev/zero | tr '\\0' a); echo ready; read line < " +
                        folder.file("fifo")));
  ASSERT_TRUE(id);
  while (content(folder.file("out")).empty()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  ::kill(*id, SIGKILL);
  while (processes.look(*id)) {
  }
  const std::string stat = content("/proc/" + std::to_string(*id) + "/stat");
  EXPECT_TRUE(stat.empty() || stat.find(") Z ") != std::string::npos) << stat;
  processes.look(*id);  // it is ours: let it go
}

TEST(Processes, write_into_their_files_and_inherit_nothing_they_should_not) {
  const Folder folder;
  asio::Processes processes;
  ::setenv("CAIRN_TEST_SECRET", "x", 1);
  ::setenv("CAIRNTEST_PLAIN", "y", 1);
  auto launch = shell(
      folder, "echo $CAIRN_TEST_SECRET$CAIRNTEST_PLAIN; pwd; ls /proc/self/fd >&2; read line");
  launch.without = "CAIRN_TEST_";
  const auto id = processes.launch(std::move(launch));
  ASSERT_TRUE(id);
  ASSERT_TRUE(ends(processes, *id));
  EXPECT_EQ(content(folder.file("out")), "y\n/\n");
  EXPECT_EQ(content(folder.file("err")), "0\n1\n2\n3\n");  // 3: the folder that ls reads
}

TEST(Processes, record_their_id_and_are_paused_resumed_and_killed) {
  const Folder folder;
  asio::Processes processes;
  auto launch = shell(folder, "while :; do sleep 0.05; done");
  launch.pid_file = folder.file("pid");
  const auto id = processes.launch(std::move(launch));
  ASSERT_TRUE(id);
  EXPECT_EQ(content(folder.file("pid")), std::to_string(*id) + "\n");
  const auto look = [&] { return processes.look(*id).value_or(RunningProcess()); };
  for (const Signal signal : {Signal::pause, Signal::resume, Signal::pause}) {
    EXPECT_TRUE(processes.signal(look(), signal));
    for (int i = 0; i < 10'000 && look().is_paused != (signal == Signal::pause); ++i)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    EXPECT_EQ(look().is_paused, signal == Signal::pause);
  }
  EXPECT_TRUE(processes.signal(look(), Signal::kill));
  EXPECT_TRUE(ends(processes, *id));
}

/// The launcher has a process group of its own, which gets SIGTERM all the time.
TEST(Processes, are_not_hit_by_a_signal_to_the_group_that_starts_them) {
  const Folder folder;
  const auto launch_under_signals = [&] {
    ::setpgid(0, 0);
    ::signal(SIGTERM, [](int) {});
    std::thread([] {
      while (::kill(0, SIGTERM) == 0) std::this_thread::sleep_for(std::chrono::microseconds(20));
    }).detach();
    asio::Processes processes;
    for (int i = 0; i < 20; ++i) {
      const auto id = processes.launch(shell(folder, "echo ran"));
      if (!id || !ends(processes, *id) || content(folder.file("out")) != "ran\n") ::_exit(1);
    }
    ::_exit(0);
  };
  EXPECT_EXIT(launch_under_signals(), ::testing::ExitedWithCode(0), "");
}

TEST(Processes, of_another_start_are_not_signalled) {
  const Folder folder;
  asio::Processes processes;
  const auto id = processes.launch(shell(folder, "while :; do sleep 0.05; done"));
  ASSERT_TRUE(id);
  auto seen = *processes.look(*id);
  auto other = seen;
  other.started++;  // as if the number had come to another process
  EXPECT_TRUE(processes.terminate(other));
  std::this_thread::sleep_for(std::chrono::milliseconds(100));
  EXPECT_TRUE(processes.look(*id));
  EXPECT_TRUE(processes.terminate(seen));
  EXPECT_TRUE(ends(processes, *id));
}

TEST(Processes, know_the_one_path_of_what_several_lead_to) {
  const Folder folder;
  asio::Processes processes;
  const std::string real = processes.canonical(folder.file(""));
  std::filesystem::create_directory(folder.file("data"));
  std::filesystem::create_directory_symlink("data", folder.file("link"));
  for (const char* path : {"data", "data/", "data/.", "link", "link/../data"}) {
    EXPECT_EQ(processes.canonical(folder.file(path)), real + "/data") << path;
  }
  EXPECT_EQ(processes.canonical("."), std::filesystem::current_path());
  EXPECT_EQ(processes.canonical("no/such/file"), "no/such/file");
}

TEST(Processes, know_what_is_their_users) {
  const Folder folder;
  asio::Processes processes;
  EXPECT_TRUE(processes.owns(folder.file("")));
  EXPECT_FALSE(processes.owns("no/such/file"));
}

TEST(Processes, that_cannot_be_started_or_do_not_exist) {
  const Folder folder;
  asio::Processes processes;
  auto launch = shell(folder, "");
  launch.program = "/no/such/program";
  EXPECT_FALSE(processes.launch(std::move(launch)));
  EXPECT_FALSE(processes.look(0));
  EXPECT_FALSE(processes.look(999999999));
}

}  // namespace processes_test
}  // namespace cairn::runtime
