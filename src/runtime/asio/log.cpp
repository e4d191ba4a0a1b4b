// SPDX-License-Identifier: Apache-2.0
#include "log.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>

#include <fcntl.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cairn/base/audit.hpp>
#include <cairn/runtime/asio.hpp>
#include <cairn/runtime/process_output.hpp>

#include "crash_report.hpp"
#include "line_queue.hpp"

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

constexpr const char* log_pattern = "%Y-%m-%dT%H:%M:%S.%eZ %^%l%$ %v";
constexpr std::size_t queued_log_bytes = std::size_t{1} << 20;
constexpr std::size_t queued_audit_bytes = std::size_t{16} << 20;

std::atomic<LineQueue*> log_queue = nullptr, audit_queue = nullptr, output_queue = nullptr;

/// spdlog's formatter keeps the last time, so it needs a lock, which must not be held in push().
class QueuedSink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  explicit QueuedSink(LineQueue& queue) : queue_(queue) {}

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    {
      const std::scoped_lock lock(formatting_);
      formatter_->format(message, line);
    }
    queue_.push({line.data(), line.size()});
  }
  void flush_() override {}

  LineQueue& queue_;
  std::mutex formatting_;
};

/// It is never destroyed, because a queue's thread may log while the process ends.
spdlog::logger* queued_logger(LineQueue& queue, const char* pattern) {
  auto* const logger = new spdlog::logger("cairn", std::make_shared<QueuedSink>(queue));
  logger->set_pattern(pattern, spdlog::pattern_time_type::utc);
  logger->set_level(spdlog::level::trace);
  return logger;
}

/// A FIFO without a reader can be opened only for reading too.
int open_audit_file(const std::string& file) {
  constexpr int flags = O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK;
  const int opened = ::open(file.c_str(), O_WRONLY | flags, 0640);
  return opened < 0 && errno == ENXIO ? ::open(file.c_str(), O_RDWR | flags, 0640) : opened;
}

/// As after a full disk.
bool ends_mid_line(const std::string& file) {
  struct stat status{};
  if (::stat(file.c_str(), &status) != 0 || status.st_size == 0) return false;
  const int descriptor = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
  char last = '\n';
  const bool is_read = ::pread(descriptor, &last, 1, status.st_size - 1) == 1;
  ::close(descriptor);
  return is_read && last != '\n';
}

/// Libraries print there, also just before they abort.
void queue_stderr_stream() {
  cookie_io_functions_t functions{};
  functions.write = [](void* /*cookie*/, const char* text, std::size_t size) {
    log_queue.load()->push({text, size});
    return static_cast<ssize_t>(size);
  };
  std::FILE* const stream = ::fopencookie(nullptr, "w", functions);
  if (stream != nullptr && std::setvbuf(stream, nullptr, _IOLBF, BUFSIZ) == 0) stderr = stream;
}

/// Follows a rotation by renaming. While no new file can be created, the old one stays in use
/// unless it was deleted.
int current_audit_file(const std::string& file, int& descriptor) {
  struct stat named{}, open{};
  if (::stat(file.c_str(), &named) == 0 && ::fstat(descriptor, &open) == 0 &&
      named.st_dev == open.st_dev && named.st_ino == open.st_ino)
    return descriptor;
  if (const int next = open_audit_file(file); next >= 0) ::close(std::exchange(descriptor, next));
  const bool is_deleted = ::fstat(descriptor, &open) == 0 && open.st_nlink == 0;
  return is_deleted && S_ISREG(open.st_mode) ? -1 : descriptor;
}

void report_dropped_entries(std::uint64_t entries) {
  audit::write("dropped", {{"count", static_cast<std::int64_t>(entries)}});
  logging::error("dropped audit log entries: count={} cause=the file was blocked or failed",
                 entries);
}

void report_audit_failure(int error) {
  logging::error("cannot write an audit log entry: {}",
                 error == EBADF ? "the file was deleted, and its folder permits no new one"
                                : std::strerror(error));
}

}  // namespace

void log_to_stderr(logging::Level lowest) {
  static const std::shared_ptr<spdlog::logger> logger = spdlog::stderr_logger_mt("cairn");
  logger->set_pattern(log_pattern, spdlog::pattern_time_type::utc);
  logger->set_level(spdlog::level::trace);  // logging::enabled() has decided
  logger->flush_on(spdlog::level::trace);
  logging::set_sink(&write_line, logger.get(), lowest);
}

void log_in_background(logging::Level lowest) {
  const auto report = [](std::uint64_t lines) {
    logging::error("dropped log lines: count={} cause=standard error was blocked or failed", lines);
  };
  log_to_stderr(lowest);  // for the failure to start the thread
  log_queue = &LineQueue::start({"log", queued_log_bytes, [] { return STDERR_FILENO; }, report});
  logging::set_sink(&write_line, queued_logger(*log_queue, log_pattern), lowest);
  queue_stderr_stream();
}

void print_in_background(std::string_view line) {
  if (output_queue == nullptr)
    output_queue = &LineQueue::start({"output", queued_log_bytes, [] { return STDOUT_FILENO; }});
  output_queue.load()->push(fmt::format("{}\n", line));
}

void complain_in_background(std::string_view line) {
  log_queue.load()->push(fmt::format("{}\n", line));
}

std::expected<void, std::string> audit_to(const std::string& file) {
  static spdlog::logger* logger = nullptr;
  std::function<int()> descriptor = [] { return STDOUT_FILENO; };
  if (file != "-") {
    int opened = open_audit_file(file);
    if (opened < 0) return std::unexpected(std::strerror(errno));
    descriptor = [file, opened]() mutable { return current_audit_file(file, opened); };
  }
  audit_queue =
      &LineQueue::start({"audit", queued_audit_bytes, std::move(descriptor), report_dropped_entries,
                         report_audit_failure, file != "-" && ends_mid_line(file)});
  if (file == "-") output_queue = audit_queue.load();
  logger = queued_logger(*audit_queue, R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ",%v})");
  audit::set_sink([](std::string_view members) { logger->info("{}", members); });
  return {};
}

std::uint64_t drain_logs(Duration timeout) {
  std::uint64_t left = 0;
  for (const LineQueue* queue : {audit_queue.load(), log_queue.load()}) {
    if (queue == nullptr) continue;
    queue->drain(timeout);
    left += queue->unfinished();
  }
  return left;
}

void flush_logs() {
  constexpr Duration timeout = std::chrono::seconds(1);
  if (output_queue != nullptr && output_queue != audit_queue) output_queue.load()->drain(timeout);
  if (LineQueue* const audit = audit_queue) {
    if (const std::uint64_t entries = audit->take_unreported()) report_dropped_entries(entries);
    audit->drain(timeout);
    if (audit->unfinished() > 0)
      logging::error("the audit log is blocked, and loses up to {} entries", audit->unfinished());
  }
  if (log_queue != nullptr) log_queue.load()->drain(timeout);
}

std::uint64_t dropped_log_lines() { return log_queue == nullptr ? 0 : log_queue.load()->dropped(); }

std::uint64_t dropped_audit_entries() {
  return audit_queue == nullptr ? 0 : audit_queue.load()->dropped();
}

}  // namespace cairn::runtime::asio
