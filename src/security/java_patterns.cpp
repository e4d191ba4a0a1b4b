// SPDX-License-Identifier: Apache-2.0
#include "java_patterns.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <pcre2.h>

#include <cairn/base/text.hpp>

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

bool is_ascii(char c) { return static_cast<unsigned char>(c) < 0x80; }

/// Rewrites a pattern of Java for PCRE2, token by token.
class Translation {
 public:
  explicit Translation(std::string_view java) : rest_(java) {}

  Result<std::string> run() {
    while (!rest_.empty() && error_.empty()) {
      const bool follows_quantifier = std::exchange(at_quantifier_end_, false);
      if (rest_.starts_with('\\')) {
        escape();
      } else if (!is_ascii(rest_.front())) {
        wide_character();
      } else if (in_class_) {
        member();
      } else if (rest_.starts_with('[')) {
        in_class_ = true;
        copy(rest_.starts_with("[^") ? 2 : 1);
        if (rest_.starts_with(']')) copy(1);
      } else if (rest_.starts_with('(')) {
        open_group();
      } else if (rest_.starts_with('{') && follows_quantifier) {
        error_ = "a quantifier follows another one; put the first in a group";
      } else {
        if (rest_.starts_with(')') && scopes_.size() > 1) scopes_.pop_back();
        at_quantifier_end_ = std::string_view("*+?}").contains(rest_.front());
        copy(1);
      }
    }
    if (!error_.empty()) return invalid(error_);
    return std::move(out_);
  }

  /// The strictest of all parts of the pattern.
  CaseFolding folding() const { return folding_; }

 private:
  struct Flags {
    bool ignores_case = false;  // i
    bool unicode_case = false;  // u
  };

  /// Without the flag u Java ignores the case of ASCII letters only; PCRE2 ignores that of all.
  bool folds_ascii_only() const {
    return scopes_.back().ignores_case && !scopes_.back().unicode_case;
  }

  void require_unicode_case() {
    if (folds_ascii_only()) error_ = "with non-ASCII characters, use (?iu) instead of (?i)";
  }

  void copy(std::size_t size) { replace(size, rest_.substr(0, size)); }

  void replace(std::size_t size, std::string_view by) {
    out_ += by;
    rest_.remove_prefix(std::min(size, rest_.size()));
  }

  void wide_character() {
    std::size_t size = 1;
    while (size < rest_.size() && (rest_[size] & 0xc0) == 0x80) ++size;
    if (in_class_) require_unicode_case();
    if (!folds_ascii_only()) return copy(size);
    replace(size, fmt::format("(?-i:{})", rest_.substr(0, size)));
  }

  void escape() {
    const char letter = rest_.size() > 1 ? rest_[1] : '\\';
    if (!is_ascii(letter)) return rest_.remove_prefix(1);
    if (letter == 'Q') return quotation();
    if (letter == 'u' || letter == 'x' || letter == '0') return character_code();
    const bool is_long_reference = is_digit(letter) && rest_.size() > 2 && is_digit(rest_[2]);
    if (std::string_view("cgoKN").contains(letter) || is_long_reference ||
        rest_.starts_with("\\b{")) {
      error_ = fmt::format("the escape at {} is not supported", rest_);
      return;
    }
    letter == 'p' || letter == 'P' ? property() : copy(2);
    // After a predefined class Java takes a hyphen literally; PCRE2 rejects it as a range.
    const bool is_class = std::string_view("dDhHpPsSwW").contains(letter);
    if (in_class_ && is_class && rest_.starts_with('-')) out_ += '\\';
  }

  void quotation() {
    const std::string_view quoted = rest_.substr(0, rest_.find("\\E"));
    if (!std::ranges::all_of(quoted, is_ascii)) require_unicode_case();
    copy(quoted.size());
  }

  /// \uHHHH, \xHH, \x{H...}, and \0 with an octal number up to 377.
  void character_code() {
    const bool is_octal = rest_[1] == '0', has_braces = rest_.starts_with("\\x{");
    std::string_view digits = rest_.substr(2, rest_[1] == 'u' ? 4 : 2);
    bool is_complete = digits.size() == (rest_[1] == 'u' ? 4u : 2u);
    if (has_braces) {
      digits = rest_.substr(3, rest_.find('}') - 3);
      is_complete = rest_.contains('}');
    } else if (is_octal) {
      digits = rest_.substr(2, digits < "4" ? 3 : 2);
      digits = digits.substr(0, digits.find_first_not_of("01234567"));
      is_complete = true;
    }
    const auto read = text::number<std::uint32_t>(digits, is_octal ? 8 : 16);
    const std::uint32_t code = read.value_or(0);
    if (code >= 0x80) require_unicode_case();
    if (!is_complete || !read) {
      error_ = fmt::format("the escape at {} is missing digits", rest_);
    }
    replace(digits.size() + (has_braces ? 4 : 2), fmt::format("\\x{{{:x}}}", code));
  }

  void property() {
    const auto close = rest_.find('}');
    if (!rest_.substr(2).starts_with('{') || close == rest_.npos) return copy(3);
    const std::string_view name = rest_.substr(3, close - 3);
    if (scopes_.back().ignores_case && (name == "Lu" || name == "Ll" || name == "Lt")) {
      return replace(close + 1, fmt::format("\\{}{{L&}}", rest_[1]));
    }
    for (const auto& [java, posix] : ascii_classes) {
      if (name != java) continue;
      const std::string named = fmt::format("[:{}{}:]", rest_[1] == 'P' ? "^" : "", posix);
      return replace(close + 1, in_class_ ? named : "[" + named + "]");
    }
    copy(close + 1);
  }

  void member() {
    if (const auto end = rest_.find(":]"); rest_.starts_with("[:") && end != rest_.npos) {
      return copy(end + 2);
    }
    if (rest_.starts_with('[') || rest_.starts_with("&&")) {
      error_ = "nested character classes and && are not supported";
    }
    in_class_ = !rest_.starts_with(']');
    copy(1);
  }

  void open_group() {
    scopes_.push_back(scopes_.back());
    for (const std::string_view start : {"(?=", "(?!", "(?>", "(?<", "(?P<"}) {
      if (rest_.starts_with(start)) return copy(start.size());
    }
    if (!rest_.starts_with("(?") && !rest_.starts_with("(*")) return copy(1);
    const auto end = rest_.find_first_not_of("imsu-", 2);
    if (rest_[1] == '*' || end == rest_.npos || (rest_[end] != ')' && rest_[end] != ':')) {
      error_ = fmt::format(
          "the group at {} is not supported; the supported flags are i, m, s and u", rest_);
      return;
    }
    if (rest_[end] == ')') scopes_.pop_back();  // the flags hold for the enclosing group
    copy(2);
    bool on = true;
    for (const char flag : rest_.substr(0, end - 2)) {
      if (flag == '-') on = false;
      if (flag == 'i') scopes_.back().ignores_case = on;
      if (flag == 'u') scopes_.back().unicode_case = on;
      replace(1, flag == 'u' ? "" : rest_.substr(0, 1));
    }
    copy(1);
    if (folds_ascii_only()) folding_ = CaseFolding::ascii_only;
  }

  std::string_view rest_;
  std::string out_;
  std::string error_;
  std::vector<Flags> scopes_{Flags{}};  // of the pattern, then of each open group
  CaseFolding folding_ = CaseFolding::as_in_pcre2;
  bool in_class_ = false;
  bool at_quantifier_end_ = false;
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
  /// has loses digits until one fits. False: it refers to a group that does not exist.
  bool append_replacement(std::string& to, std::string_view rest, MissingGroup missing) const {
    const bool keeps_numbers =
        missing == MissingGroup::is_literal && pcre2_get_ovector_count(groups_.get()) > 1;
    while (!rest.empty()) {
      if (rest.front() == '\\' && rest.size() > 1) {
        rest.remove_prefix(1);
      } else if (const auto number = take_reference(rest)) {
        to += group(*number);
        continue;
      } else if (rest.front() == '$' && rest.size() > 1) {
        if (rest[1] == '{' || (is_digit(rest[1]) && !keeps_numbers)) return false;
      }
      to += rest.front();
      rest.remove_prefix(1);
    }
    return true;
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

Result<std::shared_ptr<const JavaPattern>> JavaPattern::compile(std::string_view text) {
  const auto unusable = [text](std::string_view why) {
    return invalid(fmt::format("the pattern {} cannot be used: {}", text, why));
  };
  Translation translation(text);
  const auto translated = translation.run();
  if (!translated) return unusable(translated.error().message());
  const std::unique_ptr<pcre2_compile_context, FreeBy<pcre2_compile_context_free>> context(
      pcre2_compile_context_create(nullptr));
  pcre2_set_newline(context.get(), PCRE2_NEWLINE_ANY);  // what "." does not match in Java
  int error = 0;
  PCRE2_SIZE at = 0;
  pcre2_code* code =
      pcre2_compile(reinterpret_cast<PCRE2_SPTR>(translated->data()), translated->size(),
                    PCRE2_UTF | PCRE2_NEVER_BACKSLASH_C, &error, &at, context.get());
  if (code != nullptr) return std::make_shared<const JavaPattern>(code, translation.folding());
  std::array<PCRE2_UCHAR, 256> message{};
  pcre2_get_error_message(error, message.data(), message.size());
  return unusable(reinterpret_cast<const char*>(message.data()));
}

JavaPattern::~JavaPattern() { pcre2_code_free(code_); }

/// PCRE2 takes VT and FF for line ends, and the Kelvin sign and the long s for cases of k and s.
bool JavaPattern::differs_from_java_on(std::string_view text) const {
  if (text.find_first_of("\v\f") != text.npos) return true;
  return folding_ == CaseFolding::ascii_only &&
         (text.contains("\u212a") || text.contains("\u017f"));
}

std::optional<bool> JavaPattern::matches(std::string_view text) const {
  if (differs_from_java_on(text)) return std::nullopt;
  return Matcher(code_, text).find(0, PCRE2_ANCHORED | PCRE2_ENDANCHORED);
}

/// An empty match right behind another match counts too.
std::optional<std::string> JavaPattern::replace(std::string_view text, std::string_view replacement,
                                                Matches which, MissingGroup missing) const {
  if (differs_from_java_on(text)) return std::nullopt;
  Matcher matcher(code_, text);
  std::string result;
  std::size_t copied = 0;
  for (std::size_t from = 0; from <= text.size();) {
    const auto found = matcher.find(from, 0);
    if (!found) return std::nullopt;
    if (!*found || matcher.begin() < copied) break;
    result += text.substr(copied, matcher.begin() - copied);
    if (!matcher.append_replacement(result, replacement, missing)) return std::nullopt;
    from = copied = matcher.end();
    if (which == Matches::first) break;
    if (matcher.begin() != matcher.end()) continue;
    for (++from; from < text.size() && (text[from] & 0xc0) == 0x80;) ++from;
  }
  return result.append(text.substr(copied));
}

}  // namespace cairn::security
