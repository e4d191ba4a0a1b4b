// SPDX-License-Identifier: Apache-2.0
// What commands print: tables for people, JSON for programs, progress for terminals. Standard
// output is written in large pieces; flush() before waiting. Owner: the command that prints.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include <cairn/base/display.hpp>
#include <cairn/base/json.hpp>
#include <cairn/base/time.hpp>
#include <cairn/record/record.hpp>

namespace cairn::cli {

/// Columns as wide as their content; numbers right-aligned where asked.
class Table {
 public:
  /// A name that begins with '>' is right-aligned.
  explicit Table(std::vector<std::string> columns);
  void add(std::vector<std::string> row);
  bool empty() const { return rows_.empty(); }
  std::string text() const;
  /// An array of objects with the columns' names in lower case; all values are strings, but those
  /// of right-aligned columns that are numbers.
  std::string json() const;

 private:
  std::vector<std::string> columns_;
  std::vector<bool> right_;
  std::vector<std::vector<std::string>> rows_;
};

std::string number_or_dash(std::optional<std::int64_t> number);
void write_number_or_null(Json& json, std::string_view name, std::optional<std::int64_t> number);
/// Explains the dashes and nulls of a listing, on standard error.
void warn_of_unknown_figures(const std::vector<std::string>& reasons);

/// Standard output, buffered. False once it cannot be written: see output_error().
class Printer {
 public:
  Printer() = default;
  explicit Printer(std::string text) : buffer_(std::move(text)) {}
  ~Printer() { flush(); }
  std::string& buffer() { return buffer_; }
  void line(std::string_view text);
  /// Writes out if the buffer is large.
  bool settle();
  bool flush();

 private:
  std::string buffer_;
  bool broken_ = false;
};

/// A line or so on standard output.
template <class... T>
void say(fmt::format_string<T...> text, T&&... values) {
  const Printer out(fmt::format(text, std::forward<T>(values)...));
}

/// Why this process could not write its standard output, as errno; 0 if it could.
int output_error();

/// One line on standard error that is written over, at most ten times a second; nothing if that is
/// no terminal.
class Progress {
 public:
  explicit Progress(bool on_terminal) : on_(on_terminal) {}
  ~Progress() { clear(); }
  bool is_on() const { return on_; }
  bool due(Instant now) const { return on_ && now >= next_; }
  void show(Instant now, std::string_view text);
  void clear();

 private:
  bool on_;
  bool shown_ = false;
  Instant next_{};
};

}  // namespace cairn::cli
