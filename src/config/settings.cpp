// SPDX-License-Identifier: Apache-2.0
// The command line, and the layering of all sources.
#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/base/text_encoding.hpp>
#include <cairn/config/advice.hpp>
#include <cairn/config/option.hpp>
#include <cairn/config/placeholders.hpp>
#include <cairn/config/settings.hpp>

namespace cairn::config {

namespace {

std::string shown(const Option& option, const Setting& setting) {
  if (option.sensitive()) return "[hidden]";
  // What a placeholder stands for may be a secret that got into the wrong key.
  return fmt::format("\"{}\"", setting.as_written.empty() ? setting.value : setting.as_written);
}

std::string bad_value(const Setting& setting, const Option& option, const ConfigError& error) {
  auto why = error.message;
  const auto colon = why.find(fmt::format(" for configuration {}: ", option.name));
  if (colon != why.npos) why = why.substr(why.find(": ", colon) + 2);
  auto line =
      fmt::format("{}: {} = {}: {}", setting.where, setting.key, shown(option, setting), why);
  const std::string advice = advice_on_value(option, setting.value);
  return advice.empty() ? line : line + "; " + advice;
}

/// Keys that old files still hold, and what has taken their place; empty: nothing.
constexpr std::array<std::pair<std::string_view, std::string_view>, 9> removed_keys = {
    {{"advertised.host.name", "advertised.listeners"},
     {"advertised.port", "advertised.listeners"},
     {"host.name", "listeners"},
     {"inter.broker.protocol.version", ""},
     {"log.message.format.version", ""},
     {"log.message.timestamp.difference.max.ms", "log.message.timestamp.before.max.ms"},
     {"port", "listeners"},
     {"zookeeper.connect", "controller.quorum.voters"},
     {"zookeeper.connection.timeout.ms", ""}}};

/// A line of a PEM key that lacks the backslash before it.
bool resembles_base64(std::string_view key) {
  constexpr std::size_t shortest = 40;
  return key.size() >= shortest && key.find_first_of("._") == std::string_view::npos;
}

std::string unknown_key(const Setting& setting) {
  if (resembles_base64(setting.key)) {
    return fmt::format(
        "{}: the line is not a setting; to continue a value, end the line before it with \\",
        setting.where);
  }
  auto line = fmt::format("{}: {} is not a configuration key", setting.where, setting.key);
  if (const auto* topic = find(Scope::topic, setting.key)) {
    const auto synonym = text::split(topic->synonyms, ';').front();
    return synonym.empty()
               ? line + " for nodes; it is a topic configuration"
               : fmt::format(
                     "{} for nodes; it is a topic configuration, whose default is set by {}", line,
                     synonym);
  }
  constexpr std::string_view prefix = "listener.name.";
  if (setting.key.starts_with(prefix)) {
    const auto dot = std::min(setting.key.find('.', prefix.size()), setting.key.size() - 1);
    if (const auto* option = find(Scope::broker, setting.key.substr(dot + 1))) {
      return fmt::format("{}: {}: {} cannot be set per listener; set it without the prefix",
                         setting.where, setting.key, option->name);
    }
  }
  for (const auto& [removed, instead] : removed_keys) {
    if (setting.key != removed) continue;
    return fmt::format("{}: {} has been removed from Kafka; {}", setting.where, removed,
                       instead.empty() ? "remove it" : fmt::format("use {}", instead));
  }
  const auto near = nearest(Scope::broker, setting.key);
  return near.empty() ? line + "; remove it" : fmt::format("{}; did you mean {}?", line, near);
}

/// Kafka ignores commas at the end of most lists.
void drop_trailing_commas(Setting& setting) {
  const auto* option = find(Scope::broker, setting.key);
  const bool is_map = setting.key == "listener.security.protocol.map" ||
                      setting.key == "max.connections.per.ip.overrides";
  if (option == nullptr || (option->type != Type::list && !is_map)) return;
  if (!text::trim(setting.value).ends_with(',')) return;
  setting.value.erase(setting.value.find_last_not_of(", \t\r\n") + 1);
}

/// Two variables name one key: each image would have looked at one of them.
bool is_contradicted(const Setting& before, const Setting& setting) {
  return before.origin == Origin::environment && setting.origin == Origin::environment &&
         text::trim(before.value) != text::trim(setting.value);
}

/// A value that is no text for a person, or none that is finished; empty if it is.
std::string why_not_text(const Option& option, const Setting& setting) {
  if (const auto at = find_not_utf8(setting.value); at != setting.value.npos) {
    return fmt::format("byte {} of the value, 0x{:02x}, is not UTF-8; save it as UTF-8", at + 1,
                       static_cast<std::uint8_t>(setting.value[at]));
  }
  // Patterns and passwords may hold anything, and what has no effect does no harm.
  if (option.sensitive() || option.effect == Effect::none) return {};
  const auto value = text::trim(setting.value);
  const bool quoted = value.size() > 1 && value.front() == value.back() &&
                      (value.front() == '"' || value.front() == '\'');
  if (quoted) return fmt::format("the quotes in {} would be part of the value; remove them", value);
  constexpr std::string_view no_break_space = "\xc2\xa0";
  if (value.starts_with(no_break_space) || value.ends_with(no_break_space)) {
    return "the value begins or ends with a no-break space; remove it";
  }
  const auto placeholder = find_placeholder(value);
  // The file's own path shows that a folder has this name.
  const bool is_in_own_path = setting.origin == Origin::file && setting.where.contains(placeholder);
  if (placeholder.empty() || is_in_own_path) return {};
  const bool is_nested_class = setting.key.contains(".class") &&
                               placeholder.data() != value.data() && !placeholder.contains('{');
  if (is_nested_class && placeholder.starts_with('$')) return {};
  return fmt::format("the placeholder {} was not replaced; replace it with the value", placeholder);
}

}  // namespace

std::string_view to_string(Origin origin) {
  switch (origin) {
    case Origin::default_value:
      return "default";
    case Origin::derived:
      return "derived";
    case Origin::file:
      return "file";
    case Origin::environment:
      return "environment";
    case Origin::command_line:
      return "command line";
  }
  return "default";
}

std::vector<Setting> parse_overrides(std::span<const std::string> arguments, Problems& problems) {
  std::vector<Setting> settings;
  for (const auto& argument : arguments) {
    const auto equals = argument.find('=');
    const auto key = text::trim(std::string_view(argument).substr(0, equals));
    if (equals == argument.npos || key.empty()) {
      problems.push_back(fmt::format(
          "--override {}: expected --override key=value, for example node.id=1", argument));
      continue;
    }
    settings.push_back({.key = std::string(key),
                        .value = argument.substr(equals + 1),
                        .origin = Origin::command_line,
                        .where = "--override"});
  }
  return settings;
}

void StaticConfig::add(std::vector<Setting> layer, Problems& problems) {
  for (auto& setting : layer) {
    const bool of_providers = is_provider_key(setting.key);
    if (!of_providers && cairn::config::find(Scope::broker, setting.key) == nullptr) {
      if (setting.may_be_unknown) {
        passed_over_[setting.key] = unknown_key(setting);
      } else {
        problems.push_back(unknown_key(setting));
      }
      continue;
    }
    drop_trailing_commas(setting);
    auto& settings = of_providers ? providers_ : settings_;
    auto [place, added] = settings.try_emplace(setting.key, setting);
    if (added || setting.origin < place->second.origin) continue;
    const Setting before = std::exchange(place->second, std::move(setting));
    if (is_contradicted(before, place->second)) {
      passed_over_[before.where] =
          fmt::format("{}: overridden by {}, which sets {} to a different value", before.where,
                      place->second.where, before.key);
    }
  }
}

Problems StaticConfig::check_values() const {
  Problems problems;
  for (const auto& [key, setting] : settings_) {
    const auto* option = cairn::config::find(Scope::broker, key);
    if (auto why = why_not_text(*option, setting); !why.empty()) {
      problems.push_back(fmt::format("{}: {}: {}", setting.where, key, why));
    } else if (const auto checked = check_value(*option, setting.value); !checked) {
      problems.push_back(bad_value(setting, *option, checked.error()));
    }
  }
  return problems;
}

void StaticConfig::fill_in(std::string_view key, std::string value) {
  Setting& setting = settings_.find(key)->second;
  setting.as_written = std::exchange(setting.value, std::move(value));
}

void StaticConfig::remove(std::string_view key) { settings_.erase(settings_.find(key)); }

const Setting* StaticConfig::find(std::string_view key) const {
  const auto found = settings_.find(key);
  return found == settings_.end() ? nullptr : &found->second;
}

}  // namespace cairn::config
