// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <charconv>

#include <fmt/format.h>
#include <re2/re2.h>

#include <cairn/base/text_encoding.hpp>
#include <cairn/schema/record_filter.hpp>
#include <cairn/schema/schema.hpp>

namespace cairn::schema {
namespace {

bool has_json_escapes(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t\r\n\xef\xbb\xbf");
  return first != text.npos && std::string_view("{[\"").contains(text[first]) &&
         text.contains('\\');
}

/// Removes an escape of the form \uXXXX from the start of the text.
std::optional<std::uint32_t> take_code_unit(std::string_view& text) {
  constexpr std::size_t size = 6;
  std::uint32_t unit = 0;
  if (!text.starts_with("\\u") || text.size() < size) return std::nullopt;
  const char* const end = text.data() + size;
  if (std::from_chars(text.data() + 2, end, unit, 16).ptr != end) return std::nullopt;
  text.remove_prefix(size);
  return unit;
}

/// Libraries differ in the characters that they escape.
std::string without_json_escapes(std::string_view text) {
  constexpr std::string_view letters = "\"\\/bfnrt", meanings = "\"\\/\b\f\n\r\t";
  std::string plain;
  while (!text.empty()) {
    if (auto point = take_code_unit(text)) {
      if (*point >> 10 == 0x36)  // the first half of a surrogate pair
        point = 0x10000 + ((*point & 0x3ff) << 10) + (take_code_unit(text).value_or(0) & 0x3ff);
      append_utf8(plain, *point);
      continue;
    }
    const std::size_t letter =
        text.size() > 1 && text[0] == '\\' ? letters.find(text[1]) : text.npos;
    plain += letter == text.npos ? text[0] : meanings[letter];
    text.remove_prefix(letter == text.npos ? 1 : 2);
  }
  return plain;
}

}  // namespace

Result<RecordFilter> RecordFilter::make(std::string text, Syntax syntax, Part part,
                                        std::string field) {
  constexpr std::size_t longest_text = 1'000;
  if (text.size() + field.size() > longest_text)
    return invalid(fmt::format("search is longer than {} bytes", longest_text));
  RecordFilter filter;
  filter.part_ = part;
  filter.field_ = std::move(field);
  if (text.empty() && filter.field_.empty()) return filter;
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(1 << 20);
  options.set_literal(syntax == Syntax::substring);
  // Records are bytes, and in this encoding each byte is a character.
  if (syntax == Syntax::substring) options.set_encoding(re2::RE2::Options::EncodingLatin1);
  filter.expression_ = std::make_shared<const re2::RE2>(text, options);
  if (!filter.expression_->ok())
    return invalid("search is not a valid RE2 expression: " + filter.expression_->error());
  // Matching costs time in proportion to the program's size times the record's.
  constexpr int largest_program = 2'000;
  if (filter.expression_->ProgramSize() > largest_program)
    return invalid("search is too complex: use smaller repetition counts");
  constexpr std::size_t most_steps = std::size_t{64} << 20;  // about a third of a second
  if (syntax == Syntax::regex)
    filter.longest_searched_ =
        most_steps / static_cast<std::size_t>(std::max(filter.expression_->ProgramSize(), 1));
  return filter;
}

bool RecordFilter::is_in(std::string_view text) const {
  const auto has_match = [this](std::string_view in) {
    return expression_->Match({in.data(), in.size()}, 0, std::min(in.size(), longest_searched_),
                              re2::RE2::UNANCHORED, nullptr, 0);
  };
  if (has_match(text)) return true;
  if (!has_json_escapes(text)) return false;
  const std::string plain = without_json_escapes(text);
  // A string may hold another document, whose escapes are then doubled.
  return has_match(plain) || (plain.contains('\\') && has_match(without_json_escapes(plain)));
}

bool RecordFilter::reads_whole(const SearchedRecord& shown) const {
  if (longest_searched_ == SIZE_MAX) return true;
  const auto fits = [this](record::OptionalBytes bytes, std::optional<std::string_view> decoded) {
    const std::size_t decoded_size = decoded.value_or("").size();
    return std::max(bytes.value_or(BytesView()).size(), decoded_size) <= longest_searched_;
  };
  for (const record::Header header : shown.record.headers) {
    if (!fits(header.value, std::nullopt)) return false;
  }
  return fits(shown.record.key, shown.key) && fits(shown.record.value, shown.value);
}

bool RecordFilter::is_in(record::OptionalBytes bytes,
                         std::optional<std::string_view> decoded) const {
  if (!bytes) return false;
  if (field_.empty()) return is_in(as_text(*bytes)) || (decoded && is_in(*decoded));
  const Result<bool> found = any_in_field(decoded.value_or(as_text(*bytes)), field_,
                                          [this](std::string_view value) { return is_in(value); });
  if (!found && on_invalid_json_) on_invalid_json_(found.error());
  return found.value_or(false);
}

bool RecordFilter::matches(const SearchedRecord& shown) const {
  if (matches_all()) return true;
  const record::RecordView& record = shown.record;
  const auto covers = [this](Part part) { return part_ == Part::all || part_ == part; };
  if ((covers(Part::key) && is_in(record.key, shown.key)) ||
      (covers(Part::value) && is_in(record.value, shown.value)))
    return true;
  if (!covers(Part::headers)) return false;
  for (const record::Header header : record.headers) {
    const bool is_in_value = is_in(as_text(header.value.value_or(BytesView())));
    if (field_.empty() ? is_in_value || is_in(header.key) : is_in_value && header.key == field_)
      return true;
  }
  return false;
}

}  // namespace cairn::schema
