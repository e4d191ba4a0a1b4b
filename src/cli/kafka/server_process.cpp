// SPDX-License-Identifier: Apache-2.0
// kafka-server-start and kafka-server-stop. The first replaces this process with cairnd, or with
// -daemon starts cairnd in the background and writes a PID file. The second stops only the process
// in that file.
#include <fmt/format.h>

#include <cairn/base/text.hpp>

#include "clients.hpp"
#include "core/output.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using runtime::Task;

namespace {

constexpr const char* server_program = "cairnd";

/// kafka-server-start [-daemon] FILE [--override KEY=VALUE]...
struct ServerLine {
  bool daemon = false;
  std::vector<std::string> arguments;  // cairnd's
  std::string complaint;
};

ServerLine read_server_line(const std::vector<std::string>& words) {
  ServerLine line;
  for (std::size_t i = 0; i < words.size(); i++) {
    const std::string& word = words[i];
    const bool has_value = word == "--override" || word == "-name";
    if (has_value && i + 1 == words.size()) {
      line.complaint = fmt::format("Option {} requires an argument", word);
    } else if (word == "-daemon") {
      line.daemon = true;
    } else if (has_value) {
      i++;
      if (word == "--override") line.arguments.insert(line.arguments.end(), {word, words[i]});
    } else if (word.starts_with('-') && word != "-loggc") {
      line.complaint = fmt::format("{} is not a recognized option", word);
    } else if (!word.starts_with('-')) {
      line.arguments.insert(line.arguments.end(), {"--config", word});
    }
  }
  if (words.empty()) {
    line.complaint =
        "USAGE: kafka-server-start [-daemon] server.properties [--override property=value]*";
  }
  return line;
}

/// The directory for a daemon's output, as in Kafka's scripts.
std::string folder_of_logs(Machine& machine) {
  return machine.variable("LOG_DIR").value_or("logs");
}

Task<int> launch_server(Session& session, std::string folder, std::vector<std::string> arguments) {
  const auto made = co_await session.disk.create_directory(folder);
  if (!made) co_return complain(fmt::format("{}: {}", folder, made.error().why));
  runtime::Processes::Launch launch;
  launch.program = fmt::format("{}/{}", session.processes.own_folder(), server_program);
  launch.arguments = std::move(arguments);
  launch.working_directory = ".";  // the arguments and log.dirs may be relative
  launch.output = folder + "/kafkaServer.ready";
  launch.errors = folder + "/kafkaServer.out";
  const auto pid = session.processes.launch(std::move(launch));
  if (!pid) co_return complain(fmt::format("{}: {}", server_program, pid.error().why));
  Bytes text = to_bytes(fmt::format("{}\n", *pid));
  const auto noted =
      co_await runtime::replace_file(session.disk, folder + "/kafkaServer.pid", std::move(text));
  if (!noted) co_return complain(fmt::format("{}: {}", folder, noted.error().why));
  co_return 0;
}

int start_server(const std::vector<std::string>& words, Machine& machine) {
  ServerLine line = read_server_line(words);
  if (!line.complaint.empty()) return complain(line.complaint);
  if (!line.daemon) return complain(machine.become(server_program, line.arguments));
  return machine.run([&](Session& session) {
    return launch_server(session, folder_of_logs(machine), std::move(line.arguments));
  });
}

Task<int> end_server(Session& session, std::string folder) {
  const auto text = co_await runtime::read_file(session.disk, folder + "/kafkaServer.pid");
  const auto pid = text ? text::parse_integer(text::trim(as_text(*text))) : std::nullopt;
  const auto process =
      pid ? session.processes.look(static_cast<runtime::ProcessId>(*pid)) : std::nullopt;
  if (!process || !process->program.ends_with(server_program)) {
    co_return complain(
        fmt::format("No kafka server to stop: {}/kafkaServer.pid names none that runs", folder));
  }
  const auto signalled = session.processes.terminate(*process);
  co_return signalled ? 0 : complain(signalled.error().why);
}

int stop_server(const std::vector<std::string>&, Machine& machine) {
  return machine.run(
      [&](Session& session) { return end_server(session, folder_of_logs(machine)); });
}

}  // namespace

const Tool server_start_tool{.name = "kafka-server-start",
                             .what = "runs cairnd: [-daemon] FILE [--override KEY=VALUE]...",
                             .instead = "cairnd --config FILE",
                             .relay = start_server};

const Tool server_stop_tool{.name = "kafka-server-stop",
                            .what = "stops the server started by kafka-server-start -daemon",
                            .instead = "cairn local stop",
                            .relay = stop_server};

}  // namespace cairn::cli::kafka
