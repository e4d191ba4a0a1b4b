// SPDX-License-Identifier: Apache-2.0
#include "local_nodes.hpp"

#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text.hpp>

#include "security/certificate_files.hpp"

namespace cairn::cli {

using runtime::Task;

namespace {

constexpr std::size_t longest_command_line = 16384;

/// Whether a process is this node of this cluster. A program that was replaced since has "
/// (deleted)" behind its path.
bool is_node(runtime::Processes& processes, const runtime::RunningProcess& process,
             const LocalCluster& cluster, int id) {
  std::string_view name = process.program;
  if (name.ends_with(" (deleted)")) name.remove_suffix(std::string_view(" (deleted)").size());
  if (name.substr(name.rfind('/') + 1) != "cairnd") return false;
  // The open file still identifies the node if the directory was moved, or is named by a link.
  return std::ranges::count(process.arguments, cluster.config_file(id)) > 0 ||
         processes.canonical(fmt::format("/proc/{}/fd/1", process.id)) ==
             processes.canonical(cluster.ready_file(id));
}

runtime::ProcessId parse_pid(BytesView content) {
  return text::leading_number<runtime::ProcessId>(as_text(content)).value_or(0);
}

}  // namespace

Task<LocalNode> LocalNodes::look(int id) {
  LocalNode node;
  node.id = id;
  const auto pid = co_await runtime::read_file(session_.disk, cluster_.pid_file(id));
  if (!pid) co_return node;
  node.process = session_.processes.look(parse_pid(*pid));
  if (!node.process || !is_node(session_.processes, *node.process, cluster_, id)) {
    node.process.reset();
    co_return node;
  }
  const auto said = co_await runtime::read_file(session_.disk, cluster_.ready_file(id));
  node.serves = said && as_text(*said).starts_with("ready ");
  co_return node;
}

Task<std::vector<LocalNode>> LocalNodes::look_at_all() {
  std::vector<LocalNode> out;
  for (int id = 1; id <= cluster_.brokers; id++) {
    LocalNode node = co_await look(id);
    out.push_back(std::move(node));
  }
  co_return out;
}

Task<std::optional<runtime::ProcessId>> LocalNodes::process_of_other_user(int id) {
  const auto text = co_await runtime::read_file(session_.disk, cluster_.pid_file(id));
  const runtime::ProcessId pid = text ? parse_pid(*text) : 0;
  if (pid <= 0 || session_.processes.look(pid)) co_return std::nullopt;
  // The command line of any process is readable, but its file reports no size.
  const auto file =
      co_await session_.disk.open(fmt::format("/proc/{}/cmdline", pid), runtime::OpenMode::read);
  if (!file) co_return std::nullopt;
  Bytes arguments(longest_command_line);
  const auto read = co_await (*file)->read_at(0, arguments);
  if (!read || !as_text(arguments).contains(cluster_.config_file(id))) co_return std::nullopt;
  co_return pid;
}

Task<std::optional<std::string>> LocalNodes::other_directory(int id) {
  const auto text = co_await runtime::read_file(session_.disk, cluster_.config_file(id));
  const auto data = co_await session_.disk.stat(cluster_.folder(id) + "/data");
  if (!text || !data || !data->exists) co_return std::nullopt;
  const std::optional<std::string> named = LocalCluster::directory_in(as_text(*text), id);
  const bool differs = named && session_.processes.canonical(*named) !=
                                    session_.processes.canonical(cluster_.directory);
  co_return differs ? named : std::nullopt;
}

Task<std::optional<int>> LocalNodes::taken_port(int id) {
  for (const int port :
       {cluster_.broker_port(id), cluster_.controller_port(id), cluster_.metrics_port(id)}) {
    runtime::Endpoint endpoint{"127.0.0.1", static_cast<std::uint16_t>(port)};
    const auto listener = co_await session_.network.listen(std::move(endpoint));
    if (!listener) co_return port;
  }
  co_return std::nullopt;
}

Task<Result<>> LocalNodes::prepare(int id) {
  CO_TRY(co_await session_.disk.create_directory(cluster_.folder(id)));
  if (cluster_.tiered) {
    CO_TRY(co_await session_.disk.create_directory(cluster_.remote_folder()));
  }
  CO_TRY(const auto status, co_await session_.disk.stat(cluster_.config_file(id)));
  if (status.exists) co_return Result<>{};
  const std::string text = cluster_.configuration(id) + more_;
  if (cluster_.secure) {  // it holds a password
    co_return co_await write_secret_file(session_.disk, cluster_.config_file(id), text);
  }
  co_return co_await runtime::replace_file(session_.disk, cluster_.config_file(id), to_bytes(text));
}

Task<Result<runtime::ProcessId>> LocalNodes::start(int id, std::string program) {
  const auto log = co_await session_.disk.stat(cluster_.log_file(id));
  earlier_log_bytes_[id] = log && log->exists ? log->size : 0;
  static_cast<void>(co_await session_.disk.remove(cluster_.former_pid_file(id)));
  runtime::Processes::Launch launch;
  launch.program = std::move(program);
  launch.arguments = {"--config", cluster_.config_file(id)};
  for (const std::string& one : cluster_.overrides) launch.arguments.push_back("--override=" + one);
  launch.pid_file = cluster_.pid_file(id);
  launch.output = cluster_.ready_file(id);
  launch.errors = cluster_.log_file(id);
  launch.without = "KAFKA_";  // these would overrule the node's own file
  co_return session_.processes.launch(std::move(launch));
}

Task<bool> LocalNodes::await_end(int id, Instant deadline) {
  auto& clock = session_.shard.clock();
  while (true) {
    const LocalNode node = co_await look(id);
    if (!node.process) co_return true;
    if (clock.now() >= deadline) co_return false;
    if (!co_await clock.sleep_for(look_again)) co_return false;
  }
}

Task<bool> LocalNodes::await_paused(int id, bool is_paused, Instant deadline) {
  auto& clock = session_.shard.clock();
  while (true) {
    const LocalNode node = co_await look(id);
    if (!node.process || clock.now() >= deadline) co_return false;
    if (node.is_paused() == is_paused) co_return true;
    if (!co_await clock.sleep_for(look_again)) co_return false;
  }
}

Task<> LocalNodes::forget(int id) {
  // The file may be gone.
  static_cast<void>(
      co_await session_.disk.rename(cluster_.pid_file(id), cluster_.former_pid_file(id)));
}

Task<std::string> LocalNodes::log_tail(int id) {
  constexpr int lines = 8;
  const auto content = co_await runtime::read_file(session_.disk, cluster_.log_file(id));
  if (!content) co_return "";
  std::string_view text = as_text(*content);
  text.remove_prefix(std::min<std::size_t>(earlier_log_bytes_[id], text.size()));
  // The frames of a crash would hide its cause.
  if (const std::size_t crash = text.rfind(" crashed: signal="); crash != std::string_view::npos)
    text = text.substr(0, text.find('\n', crash));
  while (text.ends_with('\n')) text.remove_suffix(1);
  if (text.empty()) co_return "";
  std::size_t begin = text.size();
  for (int i = 0; i < lines && begin != std::string_view::npos && begin > 0; i++) {
    begin = text.rfind('\n', begin - 1);
  }
  co_return std::string(begin == std::string_view::npos ? text : text.substr(begin + 1));
}

}  // namespace cairn::cli
