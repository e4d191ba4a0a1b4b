// SPDX-License-Identifier: Apache-2.0
#include "json_record.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cairn/base/text.hpp>

#include "forms.hpp"

namespace cairn::cli {
namespace {

/// The text of each member of an object, by name.
using JsonMembers = std::map<std::string, std::string_view>;

/// The texts between the commas and colons of an object or array. A parser would round numbers and
/// reorder members. REQUIRES: `json` is a valid object or array without blanks around it.
std::vector<std::string_view> json_pieces(std::string_view json) {
  std::vector<std::string_view> pieces;
  std::size_t depth = 0, from = 1;
  bool is_in_string = false;
  for (std::size_t at = 1; at < json.size(); ++at) {
    const char c = json[at];
    if (c == '\\') ++at;
    if (c == '"') is_in_string = !is_in_string;
    if (is_in_string) continue;
    const bool closes = c == '}' || c == ']';
    if (depth == 0 && (c == ',' || c == ':' || closes)) {
      const std::string_view piece = text::trim(json.substr(from, at - from));
      if (!piece.empty()) pieces.push_back(piece);
      from = at + 1;
    } else if (closes) {
      --depth;
    } else if (c == '{' || c == '[') {
      ++depth;
    }
  }
  return pieces;
}

/// REQUIRES: `json` is a valid string.
std::string string_in(std::string_view json) {
  if (!json.contains('\\')) return std::string(json.substr(1, json.size() - 2));
  return nlohmann::json::parse(json).get<std::string>();
}

Result<JsonMembers> members_in(std::string_view json, std::string_view what) {
  if (!json.starts_with('{')) return invalid(fmt::format("{} is not a JSON object", what));
  const std::vector<std::string_view> pieces = json_pieces(json);
  JsonMembers members;
  for (std::size_t i = 0; i + 1 < pieces.size(); i += 2) {
    if (!members.emplace(string_in(pieces[i]), pieces[i + 1]).second)
      return invalid(fmt::format("{} has the field {:.60} twice", what, pieces[i]));
  }
  return members;
}

/// Removes the member. A missing one is null.
std::string_view take_member(JsonMembers& members, const std::string& name) {
  const auto member = members.extract(name);
  return member.empty() ? "null" : member.mapped();
}

std::string text_in(std::string_view json) {
  return json.starts_with('"') ? string_in(json) : std::string(json);
}

Result<JsonRecord::Content> take_content(JsonMembers& members, const std::string& name) {
  if (members.contains(name + "_schema_id") || members.contains(name + "_schema_guid")) {
    return invalid(fmt::format(
        "its {} was decoded with a schema; consume without --schema-registry to copy the bytes",
        name));
  }
  members.erase(name + "_error");
  const std::string_view plain = take_member(members, name);
  const std::string_view base64 = take_member(members, name + "_base64");
  const std::string_view form_name = take_member(members, name + "_form");
  if (plain != "null" && base64 != "null")
    return invalid(fmt::format("it has both {0} and {0}_base64", name));
  if (plain == "null" && base64 == "null") return std::nullopt;
  if (base64 == "null" && form_name == "null") return text_in(plain);
  const Form form = base64 != "null" ? Form::base64 : form_named(text_in(form_name));
  if (!is_converted(form))
    return invalid(fmt::format("{}_form {:.60} is unknown", name, form_name));
  const auto bytes = bytes_in_form(form, text_in(base64 != "null" ? base64 : plain));
  if (!bytes) return invalid(fmt::format("its {} {}", name, bytes.error().message()));
  return std::string(as_text(*bytes));
}

Result<> check_all_taken(const JsonMembers& members, std::string_view what) {
  if (members.empty()) return {};
  return invalid(fmt::format("{} has the unknown field \"{:.60}\"", what, members.begin()->first));
}

Result<std::vector<JsonRecord::Header>> headers_in(std::string_view json) {
  std::vector<JsonRecord::Header> headers;
  if (json == "null") return headers;
  if (!json.starts_with('['))
    return invalid(R"(its headers are not a list such as [{"key":"a","value":"b"}])");
  for (const std::string_view item : json_pieces(json)) {
    TRY(JsonMembers members, members_in(item, "a header"));
    TRY(JsonRecord::Content key, take_content(members, "key"));
    TRY(JsonRecord::Content value, take_content(members, "value"));
    TRY(check_all_taken(members, "a header"));
    if (!key) return invalid("a header has no key");
    headers.push_back({*std::move(key), std::move(value)});
  }
  return headers;
}

template <class Number>
Result<std::optional<Number>> take_integer(JsonMembers& members, const std::string& name) {
  const std::string_view json = take_member(members, name);
  const std::optional<Number> number = text::number<Number>(json);
  if (number || json == "null") return number;
  return invalid(fmt::format("its {} {:.60} is not an integer", name, json));
}

}  // namespace

Result<JsonRecord> JsonRecord::parse(std::string_view line) {
  constexpr std::string_view mark = "\xef\xbb\xbf";  // of a file that was appended to another
  line = text::trim(line.substr(line.starts_with(mark) ? mark.size() : 0));
  if (line.contains('\0') || !nlohmann::json::accept(line))  // the parser stops at a NUL
    return invalid("it is not JSON; each record must be on one line, as `jq -c` prints it");
  TRY(JsonMembers members, members_in(line, "it"));
  if (!members.contains("value") && !members.contains("value_base64")) {
    return invalid(
        "it has no field \"value\". --json reads what `cairn consume --json` prints; omit it to "
        "send each line as a value");
  }
  JsonRecord record;
  TRY(record.key, take_content(members, "key"));
  TRY(record.value, take_content(members, "value"));
  TRY(record.headers, headers_in(take_member(members, "headers")));
  TRY(record.timestamp, take_integer<std::int64_t>(members, "timestamp"));
  TRY(const auto partition, take_integer<std::int32_t>(members, "partition"));
  if (partition >= 0) record.partition = PartitionIndex(partition.value_or(0));
  members.erase("topic");
  members.erase("offset");
  TRY(check_all_taken(members, "it"));
  return record;
}

}  // namespace cairn::cli
