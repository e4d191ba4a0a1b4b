// SPDX-License-Identifier: Apache-2.0
#include "format.hpp"

#include <algorithm>

#include <fmt/chrono.h>

#include <cairn/base/format.hpp>
#include <cairn/base/text.hpp>

#include "core/output.hpp"

namespace cairn::cli {

namespace {

std::string_view text_of(const record::OptionalBytes& bytes) {
  return bytes ? as_text(*bytes) : std::string_view{};
}

std::int64_t length_of(const record::OptionalBytes& bytes) {
  return bytes ? static_cast<std::int64_t>(bytes->size()) : -1;
}

/// Reads the escape that begins at text[at] (a backslash) and moves `at` behind it.
Result<char> read_escape(std::string_view text, std::size_t& at) {
  if (at + 1 >= text.size()) {
    return fail(ErrorCode::invalid_config,
                "trailing backslash: write \\\\ for a literal backslash");
  }
  const char kind = text[at + 1];
  at += 2;
  switch (kind) {
    case 'n':
      return '\n';
    case 't':
      return '\t';
    case 'r':
      return '\r';
    case '0':
      return '\0';
    case '\\':
      return '\\';
    case 'x': {
      const auto value = text::number<unsigned>(text.substr(at, 2), 16);
      if (!value || at + 2 > text.size()) {
        return fail(ErrorCode::invalid_config, "\\x needs two hex digits");
      }
      at += 2;
      return static_cast<char>(*value);
    }
    default:
      return fail(ErrorCode::invalid_config, "unknown escape: use \\n \\t \\r \\\\ \\0 \\xHH");
  }
}

/// Any number can be a record's timestamp; one that is no date is printed as it is.
std::string readable_time(std::int64_t ms) {
  constexpr std::int64_t in_10000 = 253'402'300'800'000;
  if (ms < 0 || ms >= in_10000) return fmt::to_string(ms);
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z",
                     fmt::gmtime(static_cast<std::time_t>(ms / 1000)), ms % 1000);
}

/// rpk's letters for the value, its length and the timestamp.
char own_letter(char letter) {
  const std::size_t at = std::string_view("vVd").find(letter);
  return at == std::string_view::npos ? letter : "sST"[at];
}

}  // namespace

Result<RecordFormat> RecordFormat::parse(std::string_view text, std::string& why) {
  RecordFormat format;
  std::string literal;
  for (std::size_t at = 0; at < text.size();) {
    if (text[at] == '\\') {
      auto escaped = read_escape(text, at);
      if (!escaped) {
        why = escaped.error().why;
        return std::unexpected(escaped.error());
      }
      literal += *escaped;
      continue;
    }
    if (text[at] != '%') {
      literal += text[at++];
      continue;
    }
    if (at + 1 == text.size()) {
      why = "trailing %: write %% for a percent sign";
      return fail(ErrorCode::invalid_config, "incomplete field in the format");
    }
    const char what = own_letter(text[at + 1]);
    if (what != text[at + 1] && text.substr(at + 2).starts_with('{')) {
      why = "rpk's modifiers in braces are not supported: use %D for a date, or --value-form";
      return fail(ErrorCode::invalid_config, "unknown field in the format");
    }
    at += 2;
    if (what == '%') {
      literal += '%';
      continue;
    }
    if (!std::string_view("tpokKsSTDRh").contains(what)) {
      why = fmt::format("unknown field %{} in the format: use %t %p %o %k %K %s %S %R %T %D %h %%",
                        what);
      return fail(ErrorCode::invalid_config, "unknown field in the format");
    }
    format.pieces_.push_back({0, std::exchange(literal, "")});
    format.pieces_.push_back({what, ""});
  }
  format.pieces_.push_back({0, literal});
  return format;
}

void RecordFormat::append(std::string& to, const TopicPartition& partition,
                          const record::RecordView& record) const {
  for (const auto& piece : pieces_) {
    switch (piece.what) {
      case 0:
        to += piece.literal;
        break;
      case 't':
        to += partition.topic;
        break;
      case 'p':
        cairn::append(to, partition.partition.value());
        break;
      case 'o':
        cairn::append(to, record.offset.value());
        break;
      case 'k':
        to += text_of(record.key);
        break;
      case 's':
        to += text_of(record.value);
        break;
      case 'K':
        cairn::append(to, length_of(record.key));
        break;
      case 'S':
        cairn::append(to, length_of(record.value));
        break;
      case 'T':
        cairn::append(to, record.timestamp);
        break;
      case 'D':
        to += readable_time(record.timestamp);
        break;
      case 'R': {
        std::byte bytes[4];
        store_big_endian(bytes, static_cast<std::int32_t>(length_of(record.value)));
        to += as_text(bytes);
        break;
      }
      case 'h': {
        bool first = true;
        for (const record::Header header : record.headers) {
          if (!std::exchange(first, false)) to += ',';
          to += header.key;
          to += '=';
          to += header.value ? as_text(*header.value) : std::string_view("NULL");
        }
        break;
      }
      default:
        break;
    }
  }
}

bool RecordFormat::has_field(char letter) const {
  return std::ranges::count(pieces_, letter, &Piece::what) > 0;
}

Result<std::string> unescape(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size();) {
    if (text[at] == '\\') {
      TRY(const char escaped, read_escape(text, at));
      out += escaped;
    } else {
      out += text[at++];
    }
  }
  return out;
}

Json begin_json(const TopicPartition& partition, const record::RecordView& record) {
  Json json;
  json.begin_object();
  json.field("topic", partition.topic);
  json.field("partition", partition.partition.value());
  json.field("offset", record.offset.value());
  json.field("timestamp", record.timestamp);
  json.key("headers").begin_array();
  for (const record::Header header : record.headers) {
    json.begin_object()
        .bytes("key", as_bytes(header.key))
        .bytes("value", header.value)
        .end_object();
  }
  json.end_array();
  return json;
}

void append_json(std::string& to, const TopicPartition& partition,
                 const record::RecordView& record) {
  Json json = begin_json(partition, record);
  json.bytes("key", record.key).bytes("value", record.value).end_object();
  to += json.text();
  to += '\n';
}

}  // namespace cairn::cli
