// SPDX-License-Identifier: Apache-2.0
#include "command_line.hpp"

#include <cstdio>
#include <map>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <cairn/base/version.hpp>
#include <cairn/setup/help.hpp>

namespace cairn::server {

std::optional<CommandLine> parse_command_line(int argc, const char* const* argv, int& exit_code) {
  CommandLine line;
  const std::map<std::string, logging::Level> levels{
      {"trace", logging::Level::trace},  {"debug", logging::Level::debug},
      {"info", logging::Level::info},    {"warn", logging::Level::warn},
      {"warning", logging::Level::warn}, {"error", logging::Level::error}};
  CLI::App app(
      "A server compatible with Apache Kafka. Without arguments, runs a single node on "
      "127.0.0.1:9092 and stores its data in the user's data directory.",
      "cairnd");
  setup::set_help_layout(app);
  app.set_version_flag(
      "--version", fmt::format("cairnd {} (protocol of Apache Kafka 4.4.0, commit {})", version(),
                               build_commit()));
  app.add_option("--config,config", line.config_file,
                 "Configuration file: YAML with Kafka's keys, or a *.properties file")
      ->type_name("FILE");
  app.add_option("--override", line.overrides, "Set a configuration key; may be repeated")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  app.add_flag("--print-config", line.print_config,
               "Print every configuration key with its value and source, then exit");
  app.add_flag("--image-variables", line.image_variables,
               "Also read the security variables and files of Kafka's container images");
  const auto set_level = [&](const std::string& word) {
    const auto level = levels.find(CLI::ignore_case(word));
    if (level == levels.end()) {
      throw CLI::ValidationError(
          "--log-level", word + " is not a log level; use trace, debug, info, warning or error");
    }
    line.log_level = level->second;
  };
  app.add_option_function<std::string>("--log-level", set_level,
                                       "Minimum level to log: trace, debug, info, warning or error")
      ->type_name("LEVEL");
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& asked) {  // --help, --version
    exit_code = app.exit(asked);
    return std::nullopt;
  } catch (const CLI::ParseError& error) {
    exit_code = 1;
    std::fprintf(stderr, "cairnd: %s; see cairnd --help\n", error.what());
    return std::nullopt;
  }
  return line;
}

}  // namespace cairn::server
