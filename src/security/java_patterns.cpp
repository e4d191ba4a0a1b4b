// SPDX-License-Identifier: Apache-2.0
#include "java_patterns.hpp"

#include <array>

#include <fmt/format.h>
#include <pcre2.h>

#include "openssl.hpp"

namespace cairn::security {
namespace {

constexpr std::uint32_t most_match_steps = 200'000;  // a few milliseconds
constexpr std::uint32_t most_match_kib = 4096;

bool is_digit(char c) { return c >= '0' && c <= '9'; }

/// Java's ASCII classes, and their names in POSIX.
constexpr std::pair<std::string_view, std::string_view> ascii_classes[] = {
    {"Lower", "lower"}, {"Upper", "upper"},   {"ASCII", "ascii"}, {"Alpha", "alpha"},
    {"Digit", "digit"}, {"Alnum", "alnum"},   {"Punct", "punct"}, {"Graph", "graph"},
    {"Print", "print"}, {"XDigit", "xdigit"}, {"Blank", "blank"}, {"Cntrl", "cntrl"},
    {"Space", "space"}};

/// Rewrites a pattern of Java for PCRE2, token by token.
class Translation {
 public:
  explicit Translation(std::string_view java) : rest_(java) {}

  std::expected<std::string, std::string> run() {
    while (!rest_.empty()) {
      if (rest_.starts_with('\\')) {
        escape();
      } else if (in_class_) {
        if (!member()) return std::unexpected("nested character classes and && are not supported");
      } else if (rest_.starts_with('[')) {
        in_class_ = true;
        copy(rest_.starts_with("[^") ? 2 : 1);
        if (rest_.starts_with(']')) copy(1);
      } else if (rest_.starts_with("(?")) {
        if (!flags()) return std::unexpected("the flags U and d are not supported");
      } else {
        copy(1);
      }
    }
    return std::move(out_);
  }

 private:
  void copy(std::size_t size) {
    size = std::min(size, rest_.size());
    out_ += rest_.substr(0, size);
    rest_.remove_prefix(size);
  }

  void escape() {
    constexpr std::size_t unicode_size = 6;
    if (rest_.starts_with("\\Q")) return copy(std::min(rest_.find("\\E"), rest_.size()));
    if (rest_.starts_with("\\u") && rest_.size() >= unicode_size) {
      out_ += fmt::format("\\x{{{}}}", rest_.substr(2, 4));
      return rest_.remove_prefix(unicode_size);
    }
    const bool negated = rest_.starts_with("\\P{");
    for (const auto& [java, posix] : ascii_classes) {
      if (!rest_.starts_with(fmt::format("\\{}{{{}}}", negated ? 'P' : 'p', java))) continue;
      const std::string named = fmt::format("[:{}{}:]", negated ? "^" : "", posix);
      out_ += in_class_ ? named : "[" + named + "]";
      return rest_.remove_prefix(rest_.find('}') + 1);
    }
    copy(2);
  }

  bool member() {
    if (const auto end = rest_.find(":]"); rest_.starts_with("[:") && end != rest_.npos) {
      return copy(end + 2), true;
    }
    if (rest_.starts_with('[') || rest_.starts_with("&&")) return false;
    in_class_ = !rest_.starts_with(']');
    return copy(1), true;
  }

  /// PCRE2 folds the case of all letters, so Java's u has nothing to add. Its U means "ungreedy".
  bool flags() {
    copy(2);
    const auto end = rest_.find_first_not_of("idmsuxU-");
    if (end == rest_.npos || (rest_[end] != ')' && rest_[end] != ':')) return true;
    for (const char flag : rest_.substr(0, end)) {
      if (flag == 'U' || flag == 'd') return false;
      if (flag != 'u') out_ += flag;
    }
    rest_.remove_prefix(end);
    return true;
  }

  std::string_view rest_;
  std::string out_;
  bool in_class_ = false;
};

/// The matches of one pattern in one text.
class Matcher {
 public:
  Matcher(const pcre2_code* code, std::string_view text)
      : code_(code),
        text_(text),
        groups_(pcre2_match_data_create_from_pattern(code, nullptr)),
        limits_(pcre2_match_context_create(nullptr)) {
    pcre2_set_match_limit(limits_.get(), most_match_steps);
    pcre2_set_heap_limit(limits_.get(), most_match_kib);
  }

  std::optional<bool> find(std::size_t from, std::uint32_t options) {
    const int found = pcre2_match(code_, reinterpret_cast<PCRE2_SPTR>(text_.data()), text_.size(),
                                  from, options, groups_.get(), limits_.get());
    if (found < 0 && found != PCRE2_ERROR_NOMATCH) return std::nullopt;
    return found >= 0;
  }
  std::size_t begin() const { return pcre2_get_ovector_pointer(groups_.get())[0]; }
  std::size_t end() const { return pcre2_get_ovector_pointer(groups_.get())[1]; }

  /// $1 and ${name} are groups, and a backslash escapes the next character. A number that no group
  /// has loses digits until one fits.
  void append_replacement(std::string& to, std::string_view rest) const {
    while (!rest.empty()) {
      if (rest.front() == '\\' && rest.size() > 1) {
        rest.remove_prefix(1);
      } else if (const auto number = take_reference(rest)) {
        to += group(*number);
        continue;
      }
      to += rest.front();
      rest.remove_prefix(1);
    }
  }

 private:
  std::string_view group(std::size_t number) const {
    const PCRE2_SIZE* bounds = pcre2_get_ovector_pointer(groups_.get()) + 2 * number;
    return bounds[0] == PCRE2_UNSET ? "" : text_.substr(bounds[0], bounds[1] - bounds[0]);
  }

  std::optional<std::size_t> take_reference(std::string_view& rest) const {
    if (const auto close = rest.find('}'); rest.starts_with("${") && close != rest.npos) {
      const std::string name(rest.substr(2, close - 2));
      const int number =
          pcre2_substring_number_from_name(code_, reinterpret_cast<PCRE2_SPTR>(name.c_str()));
      if (number < 0) return std::nullopt;
      rest.remove_prefix(close + 1);
      return number;
    }
    std::optional<std::size_t> number;
    std::size_t at = 1;
    for (; rest.front() == '$' && at < rest.size() && is_digit(rest[at]); ++at) {
      const std::size_t longer = number.value_or(0) * 10 + static_cast<std::size_t>(rest[at] - '0');
      if (longer >= pcre2_get_ovector_count(groups_.get())) break;
      number = longer;
    }
    if (number) rest.remove_prefix(at);
    return number;
  }

  const pcre2_code* code_;
  std::string_view text_;
  std::unique_ptr<pcre2_match_data, FreeBy<pcre2_match_data_free>> groups_;
  std::unique_ptr<pcre2_match_context, FreeBy<pcre2_match_context_free>> limits_;
};

}  // namespace

std::expected<std::shared_ptr<const JavaPattern>, std::string> JavaPattern::compile(
    std::string_view text) {
  const auto unusable = [text](std::string_view why) {
    return std::unexpected(fmt::format("the pattern {} cannot be used: {}", text, why));
  };
  const auto translated = Translation(text).run();
  if (!translated) return unusable(translated.error());
  const std::unique_ptr<pcre2_compile_context, FreeBy<pcre2_compile_context_free>> context(
      pcre2_compile_context_create(nullptr));
  pcre2_set_newline(context.get(), PCRE2_NEWLINE_ANY);  // what "." does not match in Java
  int error = 0;
  PCRE2_SIZE at = 0;
  pcre2_code* code =
      pcre2_compile(reinterpret_cast<PCRE2_SPTR>(translated->data()), translated->size(),
                    PCRE2_UTF | PCRE2_NEVER_BACKSLASH_C, &error, &at, context.get());
  if (code != nullptr) return std::make_shared<const JavaPattern>(code);
  std::array<PCRE2_UCHAR, 256> message{};
  pcre2_get_error_message(error, message.data(), message.size());
  return unusable(reinterpret_cast<const char*>(message.data()));
}

JavaPattern::~JavaPattern() { pcre2_code_free(code_); }

std::optional<bool> JavaPattern::matches(std::string_view text) const {
  return Matcher(code_, text).find(0, PCRE2_ANCHORED | PCRE2_ENDANCHORED);
}

/// An empty match right behind another match counts too.
std::optional<std::string> JavaPattern::replace(std::string_view text, std::string_view replacement,
                                                Matches which) const {
  Matcher matcher(code_, text);
  std::string result;
  std::size_t copied = 0;
  for (std::size_t from = 0; from <= text.size();) {
    const auto found = matcher.find(from, 0);
    if (!found) return std::nullopt;
    if (!*found || matcher.begin() < copied) break;
    result += text.substr(copied, matcher.begin() - copied);
    matcher.append_replacement(result, replacement);
    from = copied = matcher.end();
    if (which == Matches::first) break;
    if (matcher.begin() != matcher.end()) continue;
    for (++from; from < text.size() && (text[from] & 0xc0) == 0x80;) ++from;
  }
  return result.append(text.substr(copied));
}

}  // namespace cairn::security
