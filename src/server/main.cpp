// SPDX-License-Identifier: Apache-2.0
// cairnd: makes the real seams, runs one Node on them until a signal comes.
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cairn/base/log.hpp>
#include <cairn/base/version.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/runtime/asio.hpp>
#include <cairn/runtime/process_output.hpp>
#include <cairn/server/node.hpp>
#include <cairn/setup/configuration.hpp>
#include <cairn/setup/private_tmp.hpp>

#include "command_line.hpp"
#include "trim_rule.hpp"

namespace cairn::server {
namespace {

constexpr Duration drain_patience = std::chrono::seconds(5);
constexpr std::int32_t most_default_data_shards = 8;  // cairn.data.shards may set more

setup::Environment process_environment() {
  setup::Environment variables;
  for (char** at = environ; *at != nullptr; ++at) {
    const std::string_view variable = *at;
    const std::size_t equals = variable.find('=');
    if (equals == std::string_view::npos) continue;
    variables.emplace_back(variable.substr(0, equals), variable.substr(equals + 1));
  }
  return variables;
}

void complain(std::string_view line) {
  runtime::asio::complain_in_background(fmt::format("cairnd: {}", line));
}

/// Kerberos and libcurl use the file and the proxy that Java was told of. REQUIRES: one thread.
void configure_libraries() {
  const auto properties = security::java_properties(process_environment());
  for (const auto& [name, value] : security::library_variables(properties)) {
    ::setenv(name.c_str(), value.c_str(), /*replace=*/0);
  }
}

/// A shard, and the seams on it.
struct Thread {
  Thread(int index, runtime::asio::Pool& pool)
      : shard(index, runtime::asio::random_seed()),
        disk(shard.context(), pool),
        network(shard.context()) {}

  runtime::asio::ShardThread shard;
  runtime::asio::Disk disk;
  runtime::asio::Network network;
};

/// The shard of tiered storage. It has disk threads of its own, which a mount may block.
struct RemoteThread {
  explicit RemoteThread(int index) : thread(index, pool) {}
  runtime::asio::Pool pool{2, 4};
  Thread thread;
  std::unique_ptr<runtime::HttpClient> http =
      runtime::asio::make_http_client(thread.shard.context());

  remote::RemoteSeams seams() {
    const setup::Environment variables = process_environment();
    return {.shard = thread.shard.shard(),
            .disk = thread.disk,
            .http = *http,
            .environment = {variables.begin(), variables.end()},
            .identify_file = runtime::asio::file_fingerprint};
  }
};

/// Linux applies a nice value to one thread, so this one yields the CPU to requests.
void start_in_background(Thread& thread, std::string name, int nice) {
  thread.shard.start(std::move(name));
  runtime::post(thread.shard.shard(), [nice] {
    ::setpriority(PRIO_PROCESS, static_cast<id_t>(::syscall(SYS_gettid)), nice);
  });
}

/// What the process runs on.
struct Machine {
  std::size_t descriptors = 0;
  runtime::asio::Pool pool;
  Thread data{0, pool};  // the main thread
  Thread control{1, pool};
  std::vector<std::unique_ptr<Thread>> more_data;
  std::unique_ptr<Thread> web;  // of a broker
  std::unique_ptr<runtime::HttpClient> web_http;
  std::unique_ptr<RemoteThread> remote;  // of a broker with remote storage

  /// Starts `count` data shards in all; 0 means one per processor, up to a limit. Of two
  /// processors, one is left to the controller, the flushes and the kernel.
  void start_data(std::int32_t count) {
    if (count == 0) {
      const auto processors = static_cast<std::int32_t>(runtime::asio::processors());
      count = processors <= 2 ? 1 : std::min(processors, most_default_data_shards);
    }
    for (std::int32_t i = 1; i < count; ++i) {
      more_data.push_back(std::make_unique<Thread>(i + 1, pool));
      more_data.back()->shard.start(fmt::format("data-{}", i));
    }
  }
  void start_broker_threads(const config::ServerConfig& config) {
    constexpr int console_nice = 10, remote_nice = 5;
    const int index = static_cast<int>(more_data.size()) + 2;
    web = std::make_unique<Thread>(index, pool);
    web_http = runtime::asio::make_http_client(web->shard.context());
    start_in_background(*web, "console", console_nice);
    if (!config::remote_storage_config(config)) return;
    remote = std::make_unique<RemoteThread>(index + 1);
    start_in_background(remote->thread, "remote", remote_nice);
  }
  void stop_data() {
    if (remote) remote->thread.shard.stop();
    if (remote) remote->thread.shard.join();
    if (web) web->shard.stop();
    if (web) web->shard.join();
    for (const auto& thread : more_data) thread->shard.stop();
    for (const auto& thread : more_data) thread->shard.join();
  }

  Seams seams() {
    std::vector<DataSeams> all{{data.shard.shard(), data.disk, data.network}};
    for (const auto& one : more_data) {
      all.push_back({one->shard.shard(), one->disk, one->network});
    }
    return {std::move(all),
            control.shard.shard(),
            control.disk,
            control.network,
            runtime::asio::machine_memory(),
            [this] { return runtime::asio::host_name(data.shard.context()); },
            runtime::asio::process_usage,
            descriptors,
            runtime::asio::return_unused_memory,
            web ? std::optional<DataSeams>({.shard = web->shard.shard(),
                                            .disk = web->disk,
                                            .network = web->network,
                                            .http = web_http.get()})
                : std::nullopt,
            remote ? std::optional(remote->seams()) : std::nullopt};
  }
};

/// What the configuration says of sockets. Kafka's own defaults (50, 100 KiB) would cost bursts of
/// connections and throughput, so they hold only where somebody wrote them down.
runtime::asio::SocketOptions socket_options(const config::ServerConfig& config) {
  runtime::asio::SocketOptions options;
  const config::SocketConfig& socket = config.socket;
  const auto set = [&](std::string_view key) { return config.settings.contains(key); };
  if (set("socket.send.buffer.bytes")) options.send_buffer = socket.send_buffer_bytes;
  if (set("socket.receive.buffer.bytes")) options.receive_buffer = socket.receive_buffer_bytes;
  if (set("socket.listen.backlog.size")) options.backlog = socket.listen_backlog_size;
  return options;
}

/// What has become of the node so far.
struct Course {
  bool started = false;
  bool refused = false;  // it could not start
  bool broken = false;   // it can no longer serve
  bool signalled = false;
  runtime::Event changed;

  bool over() const { return refused || (started && (broken || signalled)); }
};

runtime::Task<> watch_signals(runtime::Shard& shard, Node& node, Course& course) {
  runtime::asio::StopSignals signals(shard.context());
  const int signal = co_await signals.next();
  if (signal == 0) co_return;
  logging::info("stopping: signal {}", signal);
  course.signalled = true;
  node.interrupt();
  course.changed.set();
  // Whoever signals twice does not want to wait. The logs are made for that. But `timeout` sends
  // its signal twice at once, and means one.
  const Instant patient_until = shard.clock().now() + std::chrono::milliseconds(500);
  while (co_await signals.next() != 0) {
    if (shard.clock().now() > patient_until) std::_Exit(1);
  }
}

runtime::Task<> watch_failure(Node& node, Course& course) {
  if (!co_await node.failed().wait()) co_return;
  course.broken = true;
  course.changed.set();
}

runtime::Task<> start_node(Node& node, Course& course) {
  const auto result = co_await node.start();
  if (!result && !course.signalled) complain(result.error());
  (result ? course.started : course.refused) = true;
  course.changed.set();
}

/// What the replay of a large metadata log leaves, and then the opening of very many logs.
runtime::Task<> return_memory(Node& node) {
  runtime::asio::return_unused_memory();
  if (node.partitions() == nullptr) co_return;
  storage::LogDirectories& directories = node.partitions()->directories();
  if (directories.recovering_count() == 0 || !co_await directories.wait_recovered()) co_return;
  runtime::asio::return_unused_memory();
}

runtime::Task<> return_memory_after_bursts(runtime::Clock& clock) {
  TrimRule rule;
  while (co_await clock.sleep_for(TrimRule::interval)) {
    const std::uint64_t resident = runtime::asio::resident_memory();
    if (resident < TrimRule::smallest_gain) continue;
    if (!rule.is_due(resident, runtime::asio::allocated_memory())) continue;
    runtime::asio::return_unused_memory();
    rule.trimmed(runtime::asio::resident_memory(), runtime::asio::allocated_memory());
  }
}

/// What test harnesses for containers wait for in the log: Kafka's own words when it serves.
void tell_harnesses(BrokerId id, const CommandLine& line) {
  const std::string message = fmt::format(
      "startup message for Kafka tools: [KafkaServer id={}] started, Kafka Server started, "
      "Transitioning from RECOVERY to RUNNING",
      id);
  logging::info("{}", message);
  if (!line.image_variables) return;
  // Some harnesses read only a container's standard output.
  runtime::asio::print_in_background(message);
}

runtime::Task<int> run_node(Machine& machine, config::ServerConfig config,
                            const CommandLine& line) {
  const config::Problems lost = setup::find_data_in_private_tmp(config, runtime::asio::locate_file);
  for (const std::string& problem : lost) complain(problem);
  if (!lost.empty()) co_return 1;
  if (const std::string file = config::value_of(config, "cairn.audit.log").value_or("");
      !file.empty()) {
    if (const auto kept = runtime::asio::audit_to(file); !kept) {
      complain(fmt::format("cairn.audit.log {} cannot be written: {}", file, kept.error()));
      co_return 1;
    }
  }
  machine.data.network.configure(socket_options(config));
  machine.start_data(config.data_shards);
  const bool broker = config.broker_role;
  if (broker) machine.start_broker_threads(config);
  const BrokerId id = config.node_id;
  Node node(machine.seams(), std::move(config));
  Course course;
  runtime::TaskGroup tasks(machine.data.shard.context());
  tasks.spawn(watch_signals(machine.data.shard.shard(), node, course));
  tasks.spawn(watch_failure(node, course));
  tasks.spawn(start_node(node, course));
  while (!course.started && !course.over()) co_await course.changed.wait();
  if (course.started) {
    runtime::asio::print_in_background(node.ready_line());
    if (broker) tell_harnesses(id, line);
    if (!machine.more_data.empty()) {
      logging::info("data shards: {}", machine.more_data.size() + 1);
    }
    tasks.spawn(return_memory(node));
    tasks.spawn(return_memory_after_bursts(machine.data.shard.shard().clock()));
  }
  while (!course.over()) co_await course.changed.wait();
  co_await node.stop(drain_patience);
  tasks.cancel();
  co_await tasks.join();
  runtime::asio::ignore_stop_signals();  // a late one would end what has gone well
  co_return (course.refused && !course.signalled) || course.broken ? 1 : 0;
}

runtime::Task<> run(Machine& machine, CommandLine line, int& exit_code) {
  exit_code = 1;
  const bool print = line.print_config;
  setup::ConfigSources sources{line.config_file, line.overrides, line.image_variables,
                               runtime::asio::working_directory()};
  auto config = co_await setup::load_configuration(machine.data.disk, std::move(sources),
                                                   process_environment());
  if (!config) {
    for (const std::string& problem : config.error()) complain(problem);
  } else {
    for (const std::string& notice : config->notices()) logging::warn("{}", notice);
    if (print) {
      std::fputs(config::print_config(*config, config::PrintFormat::text).c_str(), stdout);
      exit_code = 0;
    } else {
      exit_code = co_await run_node(machine, *std::move(config), line);
    }
  }
  machine.data.shard.stop();
}

/// For the help, the version and --print-config.
int with_output(int exit_code) {
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return exit_code;
  std::fputs("cairnd: cannot write the output\n", stderr);
  runtime::asio::flush_logs();
  return 1;
}

}  // namespace
}  // namespace cairn::server

int main(int argc, char** argv) {
  using namespace cairn;
  int exit_code = 0;
  const auto line = server::parse_command_line(argc, argv, exit_code);
  if (!line) return server::with_output(exit_code);
  runtime::asio::report_crashes(fmt::format("cairnd {} (commit {})", version(), build_commit()));
  server::configure_libraries();
  runtime::asio::locate_bundled_libraries();
  const std::size_t descriptors = runtime::asio::prepare_process();
  for (const int number : {SIGUSR1, SIGUSR2}) std::signal(number, SIG_IGN);  // of log rotation
  runtime::asio::log_in_background(line->log_level);
  (void)runtime::asio::process_usage();  // the first look says when the process started
  server::Machine machine;
  machine.descriptors = descriptors;
  machine.control.shard.start("controller");
  machine.data.shard.shard().tasks().spawn(server::run(machine, *line, exit_code));
  machine.data.shard.run();
  machine.stop_data();
  machine.control.shard.stop();
  machine.control.shard.join();
  runtime::asio::flush_logs();
  return server::with_output(exit_code);
}
