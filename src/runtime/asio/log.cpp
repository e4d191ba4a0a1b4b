// SPDX-License-Identifier: Apache-2.0
#include <cerrno>
#include <cstring>

#include <fcntl.h>
#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <cairn/base/audit.hpp>
#include <cairn/runtime/asio.hpp>

namespace cairn::runtime::asio {
namespace {

spdlog::level::level_enum level_of(logging::Level level) {
  switch (level) {
    case logging::Level::trace:
      return spdlog::level::trace;
    case logging::Level::debug:
      return spdlog::level::debug;
    case logging::Level::info:
      return spdlog::level::info;
    case logging::Level::warn:
      return spdlog::level::warn;
    case logging::Level::error:
      return spdlog::level::err;
  }
  return spdlog::level::err;
}

void write_line(void* context, logging::Level level, std::string_view line) {
  static_cast<spdlog::logger*>(context)->log(level_of(level),
                                             spdlog::string_view_t(line.data(), line.size()));
}

}  // namespace

void log_to_stderr(logging::Level lowest) {
  static const std::shared_ptr<spdlog::logger> logger = spdlog::stderr_logger_mt("cairn");
  logger->set_pattern("%Y-%m-%dT%H:%M:%S.%eZ %^%l%$ %v", spdlog::pattern_time_type::utc);
  logger->set_level(spdlog::level::trace);  // logging::enabled() has decided
  logger->flush_on(spdlog::level::trace);
  logging::set_sink(&write_line, logger.get(), lowest);
}

std::expected<void, std::string> audit_to(const std::string& file) {
  static std::shared_ptr<spdlog::logger> logger;
  if (file == "-") {
    logger = spdlog::stdout_logger_mt("audit");
  } else {
    // Made here, for spdlog would let everybody read it, and throws where it cannot.
    const int made = ::open(file.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
    if (made < 0) return std::unexpected(std::strerror(errno));
    ::close(made);
    logger = spdlog::basic_logger_mt("audit", file);
  }
  logger->set_pattern(R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ",%v})", spdlog::pattern_time_type::utc);
  logger->flush_on(spdlog::level::trace);
  logger->set_error_handler(
      [](const std::string& why) { logging::error("cannot write an audit log entry: {}", why); });
  audit::set_sink([](std::string_view members) { logger->info("{}", members); });
  return {};
}

}  // namespace cairn::runtime::asio
