// SPDX-License-Identifier: Apache-2.0
// Registries check a schema with a lenient JSON parser, and some return the text as it was written.
#include <fmt/format.h>

#include <cairn/base/text.hpp>

#include "exact_json.hpp"

namespace cairn::schema {
namespace {

class StrictCopy {
 public:
  explicit StrictCopy(std::string_view text) : rest_(text) {}

  std::string run() {
    while (!rest_.empty() && !is_complete_) copy_token();
    return std::move(out_);
  }

 private:
  bool skip(std::string_view word) {
    const bool is_next = rest_.starts_with(word);
    if (is_next) rest_.remove_prefix(word.size());
    return is_next;
  }

  void skip_past(std::string_view end) {
    rest_.remove_prefix(std::min(rest_.find(end), rest_.size()));
    skip(end);
    out_ += ' ';
  }

  void copy_token() {
    if (skip("/*")) return skip_past("*/");
    if (skip("//") || skip("#")) return skip_past("\n");
    for (const std::string_view word : {"NaN", "Infinity", "-Infinity"}) {
      if (skip(word)) return static_cast<void>(out_ += fmt::format("\"{}\"", word));
    }
    const char c = rest_.front();
    rest_.remove_prefix(1);
    if (c == '"' || c == '\'') return copy_string(c);
    if (c == '{' || c == '[') ++depth_;
    if (c == '}' || c == ']') {
      const std::size_t last = out_.find_last_not_of(" \t\r\n");
      if (last != std::string::npos && out_[last] == ',') out_[last] = ' ';
      is_complete_ = --depth_ == 0;
    }
    out_ += c;
  }

  void copy_string(char quote) {
    out_ += '"';
    while (!rest_.empty() && !skip({&quote, 1})) copy_character();
    out_ += '"';
    is_complete_ = depth_ == 0;
  }

  /// The first code of the surrogate range that an escape at `at` lies in; 0 if there is none.
  unsigned surrogate_at(std::size_t at) const {
    if (rest_.size() < at + escape_size || rest_.substr(at, 2) != "\\u") return 0;
    const unsigned range = text::number<unsigned>(rest_.substr(at + 2, 4), 16).value_or(0) & 0xfc00;
    return range == high_surrogates || range == low_surrogates ? range : 0;
  }

  void copy_character() {
    const auto code = static_cast<unsigned char>(rest_.front());
    std::size_t size = code == '\\' ? 2 : 1;
    if (surrogate_at(0) != 0) {
      const bool is_pair =
          surrogate_at(0) == high_surrogates && surrogate_at(escape_size) == low_surrogates;
      size = is_pair ? 2 * escape_size : escape_size;
      out_ += is_pair ? rest_.substr(0, size) : "\\ufffd";
    } else if (code < ' ' || code == '"') {
      out_ += fmt::format("\\u{:04x}", code);
    } else {
      out_ += rest_.starts_with("\\'") ? "'" : rest_.substr(0, size);
    }
    rest_.remove_prefix(std::min(size, rest_.size()));
  }

  static constexpr std::size_t escape_size = 6;
  static constexpr unsigned high_surrogates = 0xd800, low_surrogates = 0xdc00;

  std::string_view rest_;
  std::string out_;
  int depth_ = 0;
  bool is_complete_ = false;
};

}  // namespace

std::string as_strict_json(std::string_view text) { return StrictCopy(text).run(); }

}  // namespace cairn::schema
