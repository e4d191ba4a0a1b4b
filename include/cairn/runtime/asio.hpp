// SPDX-License-Identifier: Apache-2.0
// The real seams, on Linux and Boost.Asio. Only main programs, tests and benches include this.
//
//   asio::Pool pool;                        // threads for slow file operations: dies last
//   asio::ShardThread data(0, seed);        // context, clock and shard; run() or start() it
//   asio::Disk disk(data.context(), pool);  // one a shard: operations resume on it
//   asio::Network network(data.context());
//
// Who only links the client needs no more than run_until_done() and a Network (examples/). Beside
// threads of one's own, start() a ShardThread and hand it work by runtime::post(), which may
// spawn() in its shard().tasks().
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <cairn/base/log.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/runtime/processes.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/runtime/use_task.hpp>

namespace cairn::runtime::asio {

/// Threads for reads that miss the page cache, flushes and appends to a file that is being flushed:
/// so many for flushes at a time, so many for reads of those far behind, and one more.
class Pool {
 public:
  explicit Pool(int flushes = 8, int bulk_reads = 2);
  ~Pool();  // waits for what runs

  class State;
  State& state() { return *state_; }

 private:
  std::unique_ptr<State> state_;
};

std::unique_ptr<Clock> make_clock(Context& context);

struct Placement;

/// A Disk whose operations resume on `context`. They wait for a file descriptor while the process
/// has none left. Once StopSignals has told of a stop, they do so no longer than `patience` and
/// fail with is_no_descriptor.
class Disk : public runtime::Disk {
 public:
  Disk(Context& context, Pool& pool, Duration patience = std::chrono::seconds(30));
  ~Disk() override;

  Task<Result<std::unique_ptr<File>>> open(std::string path, OpenMode mode) override;
  Task<Result<std::vector<DirectoryEntry>>> list(std::string directory) override;
  Task<Result<>> rename(std::string from, std::string to) override;
  Task<Result<>> rename_if_absent(std::string from, std::string to, std::string lock_path) override;
  Task<Result<>> remove(std::string path) override;
  Task<Result<>> remove_all(std::string path) override;
  Task<Result<>> create_directory(std::string path) override;
  Task<Result<>> sync_directory(std::string path) override;
  Task<Result<FileStatus>> stat(std::string path) override;
  Task<Result<>> set_modified(std::string path, WallTime time) override;
  Task<Result<std::unique_ptr<DirectoryLock>>> lock(std::string path) override;
  Task<Result<Space>> free_space(std::string path) override;
  Task<> compute_for(Work work, std::function<void()> function) override;
  Task<> prefetch(std::vector<std::string> paths, bool (*wanted)(std::string_view)) override;
  std::unique_ptr<runtime::Disk> isolate(const Isolation& isolation) override;

 private:
  Context& context_;
  Clock& clock_;
  Pool& pool_;
  Duration patience_;
  std::shared_ptr<const Placement> placement_;  // shared with its files
};

/// Of listeners, and of the connections they accept.
struct SocketOptions {
  static constexpr int of_system = -1;  // tuned by the kernel as a connection goes on

  int send_buffer = of_system;     // bytes
  int receive_buffer = of_system;  // bytes
  int backlog = 1024;              // connections that wait to be accepted
};

/// The addresses of a host, on a thread that may wait for them.
using LookUp = std::function<std::vector<std::string>(const std::string& host)>;
class Lookups;

class Network : public runtime::Network {
 public:
  explicit Network(Context& context);
  Network(Context& context, LookUp look_up);
  ~Network() override;

  /// For listeners to come.
  void configure(SocketOptions options) { options_ = options; }

  Task<Result<std::unique_ptr<Listener>>> bind(Endpoint at) override;
  Task<Result<std::unique_ptr<Stream>>> connect(Endpoint to) override;
  std::unique_ptr<Stream> receive(std::unique_ptr<DetachedSocket> connection) override;
  Task<std::vector<std::string>> addresses(std::string host) override;

 private:
  Context& context_;
  SocketOptions options_;
  std::unique_ptr<Lookups> lookups_;
  /// By host: with which of its addresses the next connection begins.
  std::map<std::string, std::size_t> next_address_;
};

class Processes : public runtime::Processes {
 public:
  Result<ProcessId> launch(Launch launch) override;
  std::optional<RunningProcess> look(ProcessId id) override;
  Result<> terminate(const RunningProcess& process) override {
    return signal(process, Signal::terminate);
  }
  Result<> signal(const RunningProcess& process, Signal signal) override;
  std::string own_folder() override;
  std::string absolute(std::string path) override;
  std::string canonical(std::string path) override;
  bool owns(std::string path) override;
};

/// Has no effect: Asio runs every Context. Kept for released programs.
enum class Loop : unsigned char { asio, own };

/// A context, its clock, its shard and, once started, its thread.
class ShardThread {
 public:
  ShardThread(int index, std::uint64_t seed, Loop loop = Loop::asio);
  ~ShardThread();  // stop() and join

  Context& context();
  Shard& shard();

  /// Runs on the calling thread until stop().
  void run();
  /// Runs on a thread of its own.
  void start(const std::string& thread_name);
  /// Any thread. Lets run() return after the present turn; tasks left are destroyed with the
  /// object.
  void stop();
  void join();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

/// What a program asks of its process: as many descriptors as the system allows (returned), no
/// death by a pipe that nobody reads, and that what it opens does not pass for a standard stream
/// that was closed.
std::size_t prepare_process();
/// In the portable archive, tells the bundled OpenSSL and libcurl where the machine's CA
/// certificates are. Elsewhere it does nothing. REQUIRES: one thread.
void locate_bundled_libraries();

/// Gives pages that were freed back to the system. It briefly stalls all threads that allocate.
void return_unused_memory();
/// The resident anonymous memory of the process, in bytes.
std::uint64_t resident_memory();
/// The bytes that are allocated on the heap. It walks the allocator's free lists.
std::uint64_t allocated_memory();

/// Empty if it cannot be determined.
std::string working_directory();

/// A seed from the machine.
std::uint64_t random_seed();
/// Bytes this process may use: the machine's, or its control group's if that is less; 0 if unknown.
std::uint64_t machine_memory();
/// Processors that this process may keep busy, by its affinity and its control group; at least 1.
std::size_t processors();
/// The full name of the machine, or of its container; empty if its own name leads nowhere.
Task<std::string> host_name(Context& context);
/// Of this process, now.
ProcessUsage process_usage();

/// SIGTERM, SIGINT, and SIGHUP unless it was ignored before (nohup). They do not end the process
/// while this lives.
class StopSignals {
 public:
  explicit StopSignals(Context& context);
  ~StopSignals();

  /// Waits for one; its number, 0 when cancelled. Once at a time.
  Task<int> next();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

/// From now on none of them ends the process, which is about to.
void ignore_stop_signals();

/// Runs one task to its end on a context of its own, on this thread: tests and small programs.
/// `make` gets the shard.
void run_until_done(const std::function<Task<>(Shard&)>& make);
void run_until_done(const std::function<Task<>(Shard&)>& make, Loop loop);

/// Sends log lines to standard error, through spdlog. "[time] [level] line".
void log_to_stderr(logging::Level lowest);
/// Adds the lines of the audit log to a file, or to standard output for "-". Else why it cannot.
/// A thread writes them: see flush_logs() in process_output.hpp.
std::expected<void, std::string> audit_to(const std::string& file);

}  // namespace cairn::runtime::asio
