// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include <cairn/base/text_encoding.hpp>
#include <cairn/security/jaas.hpp>

#include "letter_case.hpp"

namespace cairn::security {
namespace {

/// As in Java's StreamTokenizer, control characters are whitespace too.
bool is_jaas_space(char c) { return static_cast<unsigned char>(c) <= ' '; }

/// A word, a quoted text or one of the characters = ; { }.
struct Token {
  enum class Kind { word, quoted, symbol, end };
  Kind kind = Kind::end;
  std::string text;
  bool begins_line = false;

  bool is(char symbol) const { return kind == Kind::symbol && text.front() == symbol; }
  bool is_text() const { return kind == Kind::word || kind == Kind::quoted; }
};

class Tokens {
 public:
  explicit Tokens(std::string_view text) : rest_(text) { advance(); }

  const Token& peek() const { return next_; }
  Token take() {
    Token taken = std::move(next_);
    advance();
    return taken;
  }
  const std::string& trouble() const { return trouble_; }

 private:
  static bool is_symbol(char c) { return c == '=' || c == ';' || c == '{' || c == '}'; }

  /// The slashes of an unquoted URL begin no comment.
  bool ends_word(std::size_t at) const {
    if (is_symbol(rest_[at]) || is_jaas_space(rest_[at])) return true;
    const std::string_view next = rest_.substr(at, 2);
    return next == "/*" || (next == "//" && !rest_.substr(0, at).contains(':'));
  }

  void skip_blanks_and_comments() {
    for (;;) {
      while (!rest_.empty() && is_jaas_space(rest_.front())) rest_.remove_prefix(1);
      if (rest_.starts_with("//")) {
        rest_.remove_prefix(std::min(rest_.find_first_of("\r\n"), rest_.size()));
      } else if (rest_.starts_with("/*")) {
        const auto at = rest_.find("*/", 2);
        rest_.remove_prefix(at == rest_.npos ? rest_.size() : at + 2);
      } else {
        return;
      }
    }
  }

  void advance() {
    const std::string_view before = rest_;
    skip_blanks_and_comments();
    const std::string_view skipped = before.substr(0, before.size() - rest_.size());
    next_ = Token{};
    if (rest_.empty()) return;
    const char first = rest_.front();
    if (is_symbol(first)) {
      next_ = {Token::Kind::symbol, std::string(1, first)};
      rest_.remove_prefix(1);
    } else if (first == '"' || first == '\'') {
      read_quoted(first);
    } else {
      std::size_t size = 0;
      while (size < rest_.size() && !ends_word(size)) ++size;
      next_ = {Token::Kind::word, std::string(rest_.substr(0, size))};
      rest_.remove_prefix(size);
    }
    next_.begins_line = skipped.find_first_of("\r\n") != skipped.npos;
  }

  void read_quoted(char quote) {
    next_.kind = Token::Kind::quoted;
    std::size_t at = 1;
    for (; at < rest_.size() && rest_[at] != quote; ++at) {
      if (rest_[at] == '\\' && at + 1 < rest_.size()) {
        at = read_escape(at + 1);
      } else {
        next_.text += rest_[at];
      }
    }
    if (at >= rest_.size()) {
      trouble_ = "a value has no closing quotation mark";
      next_ = Token{};
      rest_ = {};
      return;
    }
    rest_.remove_prefix(at + 1);
  }

  /// As Java's StreamTokenizer: C's letters, and octal numbers up to 377. Returns where it ends.
  std::size_t read_escape(std::size_t at) {
    constexpr std::string_view letters = "abfnrtv", meanings = "\a\b\f\n\r\t\v";
    const std::string_view digits = rest_.substr(at, rest_[at] <= '3' ? 3 : 2);
    const std::size_t size = std::min(digits.find_first_not_of("01234567"), digits.size());
    if (size == 0) {
      const auto letter = letters.find(rest_[at]);
      next_.text += letter == letters.npos ? rest_[at] : meanings[letter];
      return at;
    }
    std::uint32_t code = 0;
    for (const char digit : digits.substr(0, size)) code = code * 8 + (digit - '0');
    append_utf8(next_.text, code);
    return at + size - 1;
  }

  std::string_view rest_;
  Token next_;
  std::string trouble_;
};

bool is_flag(std::string_view word) {
  const std::string flag = ascii_lower(word);
  return flag == "required" || flag == "requisite" || flag == "sufficient" || flag == "optional";
}

/// Java ignores the rest of a line from a slash outside quotes. After a plain word that can leave a
/// valid entry, unless the semicolon is on that line too.
bool is_cut_short_in_java(const Token& value) {
  const std::size_t slash = value.text.find('/');
  return value.kind == Token::Kind::word && slash != value.text.npos && slash > 0 &&
         value.text.find(':') > slash;
}

/// An escaped brace keeps config providers from taking "${...}" for a placeholder.
std::string in_quotes(std::string_view value) {
  std::string text = "\"";
  for (const char c : value) {
    if (c == '"' || c == '\\' || c == '{') text += '\\';
    text += c;
  }
  return text + '"';
}

std::unexpected<std::string> complaint(const Tokens& tokens, std::string_view why) {
  return std::unexpected(tokens.trouble().empty() ? std::string(why) : tokens.trouble());
}

/// MODULE FLAG name=value ... ;
std::expected<JaasEntry, std::string> read_entry(Tokens& tokens) {
  JaasEntry entry;
  const Token module = tokens.take();
  if (!module.is_text() || module.text.empty()) {
    return complaint(tokens, "an entry must begin with the name of a login module");
  }
  entry.module = module.text;
  if (const Token flag = tokens.take(); !is_flag(flag.text)) {
    return complaint(tokens, fmt::format("'required' must follow {}", entry.module));
  }
  std::string cut_short;  // the name of such an option
  for (;;) {
    if (!cut_short.empty() && tokens.peek().begins_line) {
      return complaint(tokens, fmt::format("the value of {} has a slash; quote it", cut_short));
    }
    if (tokens.peek().is(';')) break;
    const Token name = tokens.take();
    if (!name.is_text()) {
      return complaint(tokens, "an entry must end with a semicolon");
    }
    if (name.kind == Token::Kind::word && (name.text[0] == '#' || name.text[0] == '/')) {
      return complaint(tokens, "a comment must begin with // or /*");
    }
    if (name.kind == Token::Kind::word && name.text[0] == ',') {
      return complaint(tokens, "options are separated by spaces, not commas");
    }
    const bool has_value = tokens.take().is('=') && tokens.peek().is_text();
    if (!has_value && !entry.options.empty()) {  // the word may be the rest of a password
      return complaint(
          tokens, "an option has no value; quote each value, and write \\\" for a quote in it");
    }
    if (!has_value) {
      return complaint(tokens,
                       fmt::format("{} has no value; use {}=\"...\"", name.text, name.text));
    }
    if (is_cut_short_in_java(tokens.peek())) cut_short = name.text;
    entry.options[name.text] = tokens.take().text;
  }
  tokens.take();
  return entry;
}

}  // namespace

std::string_view JaasEntry::option(std::string_view name) const {
  const auto found = options.find(name);
  return found == options.end() ? std::string_view{} : found->second;
}

std::expected<std::vector<JaasEntry>, std::string> parse_jaas(std::string_view text) {
  Tokens tokens(text);
  std::vector<JaasEntry> entries;
  do {
    auto entry = read_entry(tokens);
    if (!entry) return std::unexpected(entry.error());
    entries.push_back(*std::move(entry));
  } while (tokens.peek().kind != Token::Kind::end);
  if (!tokens.trouble().empty()) return std::unexpected(tokens.trouble());
  return entries;
}

std::string to_text(const std::vector<JaasEntry>& entries) {
  std::string text;
  for (const JaasEntry& entry : entries) {
    text += in_quotes(entry.module) + " required";
    for (const auto& [name, value] : entry.options) {
      text += fmt::format(" {}={}", in_quotes(name), in_quotes(value));
    }
    text += "; ";
  }
  return text;
}

std::expected<JaasFile, std::string> parse_jaas_file(std::string_view text) {
  const auto decoded = decode_text(text);
  if (!decoded) return std::unexpected(decoded.error().message());
  Tokens tokens(*decoded);
  JaasFile sections;
  while (tokens.peek().kind != Token::Kind::end) {
    const Token name = tokens.take();
    if (!name.is_text() || !tokens.take().is('{')) {
      return complaint(tokens, "a section must begin with its name and '{', such as KafkaServer {");
    }
    std::vector<JaasEntry>& entries = sections[name.text];
    while (!tokens.peek().is('}')) {
      auto entry = read_entry(tokens);
      if (!entry) return std::unexpected(fmt::format("section {}: {}", name.text, entry.error()));
      entries.push_back(*std::move(entry));
    }
    tokens.take();
    if (tokens.peek().is(';')) tokens.take();
  }
  if (!tokens.trouble().empty()) return std::unexpected(tokens.trouble());
  return sections;
}

std::expected<JaasFile, std::string> parse_jaas_file(std::string_view text,
                                                     const JavaProperties& properties) {
  auto sections = parse_jaas_file(text);
  if (!sections) return sections;
  for (auto& [section, entries] : *sections) {
    for (JaasEntry& entry : entries) {
      for (auto& [name, value] : entry.options) {
        auto expanded = expand_properties(value, properties);
        if (expanded && expanded->empty() && !value.empty()) {
          expanded = invalid("the system property is empty; set its value in KAFKA_OPTS");
        }
        if (!expanded) {
          return std::unexpected(
              fmt::format("section {}: {}: {}", section, name, expanded.error().message()));
        }
        value = *std::move(expanded);
      }
    }
  }
  return sections;
}

}  // namespace cairn::security
