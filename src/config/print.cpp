// SPDX-License-Identifier: Apache-2.0
// --print-config: every key of a node, its value, and where that came from.
#include <fmt/format.h>

#include <cairn/base/json.hpp>

#include "values.hpp"

namespace cairn::config {

namespace {

struct Line {
  std::string key;
  std::optional<std::string> value;
  Origin origin = Origin::default_value;
  std::string where;
  bool honoured = true;
};

/// Users attach the output to reports.
void hide_user_of_url(std::string& value) {
  const std::size_t scheme = value.find("://");
  if (scheme == std::string::npos) return;
  const std::size_t first = scheme + 3;
  const std::size_t at = value.substr(0, value.find('/', first)).rfind('@');
  if (at != std::string::npos && at > first) value.replace(first, at - first, "[hidden]");
}

Line line_of(const ServerConfig& server, const Option& option, std::string_view key) {
  Line line{.key = std::string(key), .value = {}, .where = {}, .honoured = {}};
  line.honoured = option.effect == Effect::honoured;
  line.value = Values(server).find(key);
  if (const auto* setting = server.settings.find(key)) {
    line.origin = setting->origin;
    line.where = setting->where;
  }
  if (option.sensitive() && line.value) line.value = "[hidden]";
  if (key.ends_with(".url") && line.value) hide_user_of_url(*line.value);
  return line;
}

std::vector<Line> lines_of(const ServerConfig& server) {
  std::vector<Line> lines;
  for (const auto& option : options(Scope::broker)) {
    lines.push_back(line_of(server, option, option.name));
  }
  for (const auto& [key, setting] : server.settings.all()) {  // behind listener.name.
    const auto* option = find(Scope::broker, key);
    if (option->name != key) lines.push_back(line_of(server, *option, key));
  }
  return lines;
}

std::string source_of(const Line& line) {
  if (line.where.empty()) return std::string(to_string(line.origin));
  return fmt::format("{} {}", to_string(line.origin), line.where);
}

std::string print_text(const std::vector<Line>& lines) {
  std::string out;
  for (const auto& line : lines) {
    out += fmt::format("{} = {}  # {}{}\n", line.key, line.value.value_or("null"), source_of(line),
                       line.honoured ? "" : ", no effect");
  }
  return out;
}

std::string print_json(const std::vector<Line>& lines) {
  std::string out = "[";
  for (const auto& line : lines) {
    out += out.size() > 1 ? ",\n " : "\n ";
    Json json;
    json.begin_object().field("key", line.key).key("value");
    line.value ? json.value(*line.value) : json.null();
    json.field("origin", to_string(line.origin)).field("where", line.where);
    out += json.field("effect", line.honoured).end_object().text();
  }
  return out + "\n]\n";
}

}  // namespace

std::string print_config(const ServerConfig& server, PrintFormat format) {
  const auto lines = lines_of(server);
  return format == PrintFormat::json ? print_json(lines) : print_text(lines);
}

}  // namespace cairn::config
