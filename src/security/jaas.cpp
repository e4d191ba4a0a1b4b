// SPDX-License-Identifier: Apache-2.0
#include <optional>

#include <fmt/format.h>

#include <cairn/base/text_encoding.hpp>
#include <cairn/security/jaas.hpp>

#include "letter_case.hpp"

namespace cairn::security {
namespace {

constexpr std::string_view blanks = " \t\r\n\f";

/// A word, a quoted text or one of the characters = ; { }.
struct Token {
  enum class Kind { word, quoted, symbol, end };
  Kind kind = Kind::end;
  std::string text;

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
    if (is_symbol(rest_[at]) || blanks.contains(rest_[at])) return true;
    const std::string_view next = rest_.substr(at, 2);
    return next == "/*" || (next == "//" && !rest_.substr(0, at).contains(':'));
  }

  void skip_blanks_and_comments() {
    for (;;) {
      const auto first = rest_.find_first_not_of(blanks);
      rest_ = first == rest_.npos ? std::string_view{} : rest_.substr(first);
      std::string_view end;
      if (rest_.starts_with("//")) {
        end = "\n";
      } else if (rest_.starts_with("/*")) {
        end = "*/";
      } else {
        return;
      }
      const auto at = rest_.find(end, 2);
      rest_ = at == rest_.npos ? std::string_view{} : rest_.substr(at + end.size());
    }
  }

  void advance() {
    skip_blanks_and_comments();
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
      trouble_ = "a quotation mark is missing at the end of a value";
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
  if (!module.is_text()) return complaint(tokens, "it must begin with the name of a login module");
  entry.module = module.text;
  if (const Token flag = tokens.take(); !is_flag(flag.text)) {
    return complaint(tokens, fmt::format("'required' must follow {}", entry.module));
  }
  while (!tokens.peek().is(';')) {
    const Token name = tokens.take();
    if (!name.is_text()) {
      return complaint(tokens, "it must end with a semicolon");
    }
    const bool has_value = tokens.take().is('=') && tokens.peek().is_text();
    if (!has_value) {
      return complaint(tokens,
                       fmt::format("{} has no value; write {}=\"...\"", name.text, name.text));
    }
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
  if (!decoded) return std::unexpected(decoded.error());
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
        if (!expanded) {
          return std::unexpected(
              fmt::format("section {}: {}: {}", section, name, expanded.error()));
        }
        value = *std::move(expanded);
      }
    }
  }
  return sections;
}

}  // namespace cairn::security
