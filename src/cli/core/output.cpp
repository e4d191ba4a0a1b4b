// SPDX-License-Identifier: Apache-2.0
#include "output.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <iterator>

#include <fmt/chrono.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cairn/base/format.hpp>

namespace cairn::cli {

namespace {

/// The errno of the first failed write to standard output. A FILE keeps only an error flag.
int first_output_error = 0;

/// Another process may have made the pipe non-blocking. Only an unbuffered stream loses nothing
/// then.
bool write_output(std::string_view text) {
  while (true) {
    text.remove_prefix(std::fwrite(text.data(), 1, text.size(), stdout));
    if (text.empty()) return std::fflush(stdout) == 0;
    if (errno != EAGAIN && errno != EINTR) return false;
    std::clearerr(stdout);
    pollfd output{.fd = STDOUT_FILENO, .events = POLLOUT, .revents = 0};
    ::poll(&output, 1, -1);
  }
}

}  // namespace

Table::Table(std::vector<std::string> columns) : columns_(std::move(columns)) {
  for (auto& column : columns_) {
    right_.push_back(column.starts_with('>'));
    if (right_.back()) column.erase(0, 1);
  }
}

void Table::add(std::vector<std::string> row) {
  row.resize(columns_.size());
  rows_.push_back(std::move(row));
}

std::string Table::text() const {
  std::vector<std::size_t> widths;
  for (const auto& column : columns_) widths.push_back(column.size());
  std::vector<std::vector<std::string>> rows = rows_;
  for (auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); i++) {
      row[i] = printable(row[i]);  // clients choose many of these names
      widths[i] = std::max(widths[i], row[i].size());
    }
  }
  std::string out;
  const auto add_line = [&](const std::vector<std::string>& row) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); i++) {
      if (i > 0) line += "  ";
      line += right_[i] ? fmt::format("{:>{}}", row[i], widths[i])
                        : fmt::format("{:<{}}", row[i], widths[i]);
    }
    line.erase(line.find_last_not_of(' ') + 1);
    out += line + '\n';
  };
  add_line(columns_);
  for (const auto& row : rows) add_line(row);
  return out;
}

std::string Table::json() const {
  Json json;
  json.begin_array();
  for (const auto& row : rows_) {
    json.begin_object();
    for (std::size_t i = 0; i < row.size(); i++) {
      std::string name = columns_[i];
      for (char& c : name) {
        c = c == ' ' ? '_' : static_cast<char>(c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c);
      }
      const bool number = right_[i] && !row[i].empty() &&
                          row[i].find_first_not_of("0123456789-") == std::string::npos &&
                          row[i] != "-";
      json.key(name);
      number ? json.raw(row[i]) : json.value(row[i]);
    }
    json.end_object();
  }
  return std::move(json.end_array().text());
}

std::string number_or_dash(std::optional<std::int64_t> number) {
  return number ? fmt::to_string(*number) : "-";
}

void write_number_or_null(Json& json, std::string_view name, std::optional<std::int64_t> number) {
  number ? json.field(name, *number) : json.key(name).null();
}

void warn_of_unknown_figures(const std::vector<std::string>& reasons) {
  for (const std::string& reason : reasons)
    fmt::print(stderr, "cairn: warning: cannot read {}\n", printable(reason));
}

void Printer::line(std::string_view text) {
  buffer_ += text;
  buffer_ += '\n';
}

bool Printer::settle() {
  constexpr std::size_t large = 64 * 1024;
  return buffer_.size() < large ? !broken_ : flush();
}

bool Printer::flush() {
  if (!buffer_.empty() && !broken_) {
    broken_ = !write_output(buffer_);
    if (broken_ && first_output_error == 0) first_output_error = errno;
  }
  buffer_.clear();
  return !broken_;
}

int output_error() {
  const bool has_failed = std::fflush(stdout) != 0 || std::ferror(stdout) != 0;
  if (has_failed && first_output_error == 0) first_output_error = errno != 0 ? errno : EIO;
  return first_output_error;
}

namespace {

/// Truncates the text to the terminal width, so that it does not wrap.
std::string_view one_line_of(std::string_view text) {
  winsize size{};
  if (::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col < 2) return text;
  std::size_t cut = std::min(text.size(), size.ws_col - std::size_t{1});
  const auto is_amid_character = [&] {
    return (static_cast<unsigned char>(text[cut]) & 0xc0) == 0x80;
  };
  while (cut > 0 && cut < text.size() && is_amid_character()) --cut;
  return text.substr(0, cut);
}

}  // namespace

void Progress::show(Instant now, std::string_view text) {
  if (!on_) return;
  next_ = now + std::chrono::milliseconds(100);
  shown_ = true;
  fmt::print(stderr, "\r\x1b[K{}", one_line_of(text));
  std::fflush(stderr);
}

void Progress::clear() {
  if (std::exchange(shown_, false)) fmt::print(stderr, "\r\x1b[K");
}

}  // namespace cairn::cli
