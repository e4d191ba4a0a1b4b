// SPDX-License-Identifier: Apache-2.0
// Lines (or whatever a delimiter separates) of a file or of standard input, read in large pieces.
// Owner: the command that reads.
#pragma once

#include <memory>
#include <optional>

#include <cairn/base/text_encoding.hpp>

#include "core/cli.hpp"

namespace cairn::cli {

/// What of the input is its text.
enum class Reading {
  /// What an editor saved: lines without a byte-order mark before the first and, where a line feed
  /// ends them, without the carriage return before that. UTF-16 becomes UTF-8. Where no line feed
  /// ends any line, a carriage return does.
  text,
  raw,  // every byte
};

class LineSource {
 public:
  /// A line longer than `limit` comes as one that is longer, but is not whole: its rest is not
  /// kept. Without a delimiter, the whole input is one line.
  LineSource(Session& session, std::string delimiter, std::size_t limit,
             Reading reading = Reading::text)
      : session_(session),
        delimiter_(std::move(delimiter)),
        limit_(limit),
        drops_returns_(reading == Reading::text && delimiter_ == "\n"),
        has_begun_(reading == Reading::raw) {}

  /// An empty path or "-" is standard input.
  runtime::Task<Result<>> open(std::string path);
  /// The next line without waiting: nothing if more must be read first (see fill()). The view lives
  /// until fill() is called.
  std::optional<std::string_view> next();
  /// Reads on. False at the end, when next() gives what is left: nothing, a line or several.
  runtime::Task<Result<bool>> fill();
  bool is_whole(std::string_view line) const { return line.size() <= limit_; }
  std::uint64_t bytes_read() const { return bytes_read_; }
  /// Of the file; 0 if that is not known.
  std::uint64_t total_bytes() const { return total_bytes_; }

 private:
  Result<> begin();
  void decode_from(std::size_t at);
  bool has_returns_alone() const;
  std::string_view without_return(std::string_view line) const;

  Session& session_;
  std::string delimiter_;
  std::size_t limit_;
  bool drops_returns_;          // those before line feeds
  bool has_begun_;              // the encoding is known
  bool has_found_any_ = false;  // delimiter
  bool has_cut_any_ = false;    // line
  std::optional<Utf16Decoder> decoder_;
  std::unique_ptr<runtime::File> file_;
  std::string buffer_;
  std::size_t at_ = 0;        // where the next line begins
  std::size_t searched_ = 0;  // no delimiter begins before this
  bool ended_ = false;
  std::uint64_t bytes_read_ = 0;
  std::uint64_t total_bytes_ = 0;
};

}  // namespace cairn::cli
