// SPDX-License-Identifier: Apache-2.0
#include "protobuf_text.hpp"

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

namespace cairn::schema {
namespace {

/// The library's parser recurses without a limit. It takes any token for a default, even a brace.
bool is_shallow(const std::string& text) {
  FirstError ignored;
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokenizer(&input, &ignored);
  int depth = 0;
  while (depth <= deepest_definition && tokenizer.Next()) {
    if (tokenizer.current().text == "{") ++depth;
    if (tokenizer.current().text == "}" && tokenizer.previous().text != "=" && depth > 0) --depth;
  }
  return depth <= deepest_definition;
}

/// Writes tokens again in a form that every version of the parser accepts, on their own lines.
class ParserInput {
 public:
  void add(const pb::io::Tokenizer::Token& token) {
    for (; line_ < token.line; ++line_) text_ += '\n';
    const bool is_name = token.type == pb::io::Tokenizer::TYPE_IDENTIFIER;
    if (is_first(0, "reserved") || token.text == ";") lists_names_ = token.text != ";";
    lists_names_ = lists_names_ && (is_name || token.text == ",");
    if (is_edition_ && (is_first(0, "export") || is_first(0, "local")) &&
        (token.text == "message" || token.text == "enum")) {
      text_.erase(statement_begin_, first_word_.size());
    }
    const std::string written = rewritten(token, is_name);
    if (words_++ == 0)
      std::tie(first_word_, statement_begin_) = std::pair(token.text, text_.size());
    if (token.text == ";" || token.text == "{" || token.text == "}") words_ = 0;
    text_ += written + ' ';
  }

  const std::string& text() const { return text_; }
  bool is_edition() const { return is_edition_; }

 private:
  /// Whether the statement began with `word`, and has had `others` tokens since.
  bool is_first(int others, std::string_view word) const {
    return words_ == others + 1 && first_word_ == word;
  }

  std::string rewritten(const pb::io::Tokenizer::Token& token, bool is_name) {
    if (token.text == "edition" && text_.find_first_not_of('\n') == std::string::npos) {
      is_edition_ = true;
      return "syntax";
    }
    if (is_edition_ && is_first(1, "edition") && !std::exchange(has_syntax_, true))
      return "'proto3'";  // which needs no labels either
    if (lists_names_ && is_name) return "'" + token.text + "'";
    if (is_first(0, "import") && token.text == "option") return "";
    if (is_first(0, "option") && token.text == "map_entry") return std::string(written_map_entry);
    // The parser rejects this option in an enum without aliases.
    if (is_first(0, "option") && token.text == "allow_alias") return "written_allow_alias";
    return token.text;
  }

  std::string text_, first_word_;
  std::size_t statement_begin_ = 0;
  int line_ = 0, words_ = 0;
  bool is_edition_ = false, has_syntax_ = false, lists_names_ = false;
};

Result<ParserInput> parser_input(std::string_view text) {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  if (text.starts_with(byte_order_mark)) text.remove_prefix(byte_order_mark.size());
  FirstError errors;
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokenizer(&input, &errors);
  ParserInput rewritten;
  while (tokenizer.Next()) rewritten.add(tokenizer.current());
  if (errors.has_error()) return errors.error();
  return rewritten;
}

}  // namespace

Result<> parse_proto_text(std::string_view text, pb::FileDescriptorProto& file) {
  TRY(const ParserInput rewritten, parser_input(text));
  if (!is_shallow(rewritten.text())) return invalid("its definitions are nested too deeply");
  FirstError errors;
  pb::io::ArrayInputStream input(rewritten.text().data(),
                                 static_cast<int>(rewritten.text().size()));
  pb::io::Tokenizer tokenizer(&input, &errors);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&errors);
  if (!parser.Parse(&tokenizer, &file)) return errors.error();
  if (rewritten.is_edition()) file.set_syntax("editions");
  return {};
}

}  // namespace cairn::schema
