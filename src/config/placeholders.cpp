// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <optional>
#include <regex>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/base/text_encoding.hpp>
#include <cairn/config/option.hpp>
#include <cairn/config/placeholders.hpp>

namespace cairn::config {

namespace {

constexpr std::string_view providers_key = "config.providers";

using Text = Result<std::string>;

enum class Provider { environment, file, directory };

constexpr std::array<std::pair<std::string_view, Provider>, 3> provider_classes = {
    {{"org.apache.kafka.common.config.provider.EnvVarConfigProvider", Provider::environment},
     {"org.apache.kafka.common.config.provider.FileConfigProvider", Provider::file},
     {"org.apache.kafka.common.config.provider.DirectoryConfigProvider", Provider::directory}}};

/// ${provider:path:key} or ${provider:key}.
struct Reference {
  std::string_view whole, provider, path, key;
};

/// The first reference in `value`. Braces without a colon are not a reference.
std::optional<Reference> find_reference(std::string_view value) {
  for (auto begin = value.find("${"); begin != value.npos; begin = value.find("${", begin + 2)) {
    const auto end = value.find('}', begin);
    if (end == value.npos) return std::nullopt;
    const auto inner = value.substr(begin + 2, end - begin - 2);
    const auto colon = inner.find(':');
    if (colon == inner.npos) continue;
    const auto rest = inner.substr(colon + 1);
    const auto second = rest.find(':');
    return Reference{.whole = value.substr(begin, end + 1 - begin),
                     .provider = inner.substr(0, colon),
                     .path = second == rest.npos ? std::string_view{} : rest.substr(0, second),
                     .key = second == rest.npos ? rest : rest.substr(second + 1)};
  }
  return std::nullopt;
}

/// The parts of a path without "." and with each ".." undone.
std::vector<std::string_view> parts_of(std::string_view path) {
  std::vector<std::string_view> parts;
  for (const auto part : text::split(path, '/')) {
    if (part.empty() || part == ".") continue;
    if (part != "..") {
      parts.push_back(part);
    } else if (!parts.empty()) {
      parts.pop_back();
    }
  }
  return parts;
}

class Providers {
 public:
  explicit Providers(Overrides properties) : settings_(std::move(properties)) {}
  explicit Providers(const StaticConfig& settings) {
    for (const auto& [key, setting] : settings.providers()) settings_[key] = setting.value;
  }

  Result<Provider> find(std::string_view name) const {
    const auto names = split_list(value(std::string(providers_key)));
    if (std::ranges::find(names, name) == names.end()) {
      return invalid(fmt::format(
          "{0} does not list {1}; use a literal value, or set {0}={1} and {0}.{1}.class",
          providers_key, name));
    }
    const auto class_key = fmt::format("{}.{}.class", providers_key, name);
    const auto class_name = value(class_key);
    const auto known = std::ranges::find(provider_classes, std::string_view(class_name),
                                         &std::pair<std::string_view, Provider>::first);
    if (known != provider_classes.end()) return known->second;
    return invalid(class_name.empty()
                       ? fmt::format("{} is missing", class_key)
                       : fmt::format("{} is {}; the supported providers are EnvVarConfigProvider, "
                                     "FileConfigProvider and DirectoryConfigProvider",
                                     class_key, class_name));
  }

  /// The file that a reference leads to. allowed.paths is compared by name: links are followed.
  Text file_of(const Reference& reference, Provider provider) const {
    std::string path(reference.path);
    const auto key = param(reference.provider, "allowed.paths");
    const auto allowed = split_list(value(key));
    const auto holds = [parts = parts_of(path)](std::string_view directory) {
      const auto above = parts_of(directory);
      return std::ranges::mismatch(above, parts).in1 == above.end();
    };
    if (path.empty()) return invalid("the placeholder has no path");
    if (!allowed.empty() && (!path.starts_with('/') || std::ranges::none_of(allowed, holds))) {
      return invalid(fmt::format("{} does not allow {}", key, path));
    }
    if (provider == Provider::directory) path += "/" + std::string(reference.key);
    return path;
  }

  /// Whether allowlist.pattern allows a variable. As in Kafka, a match anywhere in the name counts.
  Result<> allow_variable(const Reference& reference) const {
    const auto key = param(reference.provider, "allowlist.pattern");
    const auto pattern = value(key);
    if (pattern.empty()) return {};
    try {  // std::regex reports a bad pattern by throwing
      if (std::regex_search(std::string(reference.key), std::regex(pattern))) return {};
      return invalid(fmt::format("{} does not allow this variable", key));
    } catch (const std::regex_error&) {
      return invalid(fmt::format("{} is not a valid regular expression", key));
    }
  }

 private:
  static std::string param(std::string_view provider, std::string_view name) {
    return fmt::format("{}.{}.param.{}", providers_key, provider, name);
  }

  std::string value(const std::string& key) const {
    const auto found = settings_.find(key);
    return found == settings_.end() ? "" : std::string(text::trim(found->second));
  }

  Overrides settings_;
};

/// Resolves references.
class Replacement {
 public:
  Replacement(const Providers& providers, const Surroundings& surroundings)
      : providers_(providers), surroundings_(surroundings) {}

  /// The value with all of its references replaced. Substituted text is not expanded again.
  Text apply(std::string_view value) const {
    std::string out;
    while (const auto reference = find_reference(value)) {
      const auto text = text_of(*reference);
      if (!text) return invalid(fmt::format("{}: {}", reference->whole, text.error().message()));
      const auto at = static_cast<std::size_t>(reference->whole.data() - value.data());
      out.append(value.substr(0, at)).append(*text);
      value.remove_prefix(at + reference->whole.size());
    }
    return out.append(value);
  }

 private:
  Text text_of(const Reference& reference) const {
    TRY(const auto provider, providers_.find(reference.provider));
    if (provider == Provider::environment) return variable(reference);
    const auto path = providers_.file_of(reference, provider);
    if (!path) return path;
    const auto file = surroundings_.files.find(*path);
    if (file == surroundings_.files.end()) return invalid("the file was not read");
    if (!file->second) return std::unexpected(file->second.error());
    auto text = decode_text(*file->second);
    if (!text) return text;
    if (provider == Provider::file) return property(*text, reference);
    // A trailing newline in a single-value file is not part of the value.
    if (text->ends_with('\n')) text->pop_back();
    if (text->ends_with('\r')) text->pop_back();
    return text;
  }

  Text variable(const Reference& reference) const {
    if (!reference.path.empty()) {
      return invalid(fmt::format(
          "an environment variable placeholder cannot have a path or a default: use ${{{}:{}}}",
          reference.provider, reference.path));
    }
    if (auto allowed = providers_.allow_variable(reference); !allowed) {
      return std::unexpected(allowed.error());
    }
    const auto found = std::ranges::find(surroundings_.environment, reference.key,
                                         &std::pair<std::string, std::string>::first);
    if (found != surroundings_.environment.end()) return found->second;
    return invalid(fmt::format("the environment variable {} is not set", reference.key));
  }

  static Text property(std::string_view text, const Reference& reference) {
    Problems problems;
    const auto settings = parse_properties(text, reference.path, problems);
    const auto last =
        std::ranges::find(settings.rbegin(), settings.rend(), reference.key, &Setting::key);
    if (last != settings.rend()) return last->value;
    return invalid(problems.empty() ? fmt::format("the file has no key {}", reference.key)
                                    : problems.front());
  }

  const Providers& providers_;
  const Surroundings& surroundings_;
};

bool is_word(std::string_view text) {
  const auto is_part = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           std::string_view("_-. ").contains(c);
  };
  return !text::trim(text).empty() && std::ranges::all_of(text, is_part);
}

/// $NAME: a shell would replace it, a file does not.
std::string_view find_variable(std::string_view value) {
  constexpr std::string_view letters =
      "_ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  for (auto at = value.find('$'); at != value.npos; at = value.find('$', at + 1)) {
    const auto end = std::min(value.find_first_not_of(letters, at + 1), value.size());
    const bool named = end > at + 1 && (value[at + 1] < '0' || value[at + 1] > '9');
    if (named) return value.substr(at, end - at);
  }
  return {};
}

void add_files(const Providers& providers, std::string_view value,
               std::vector<std::string>& files) {
  while (const auto reference = find_reference(value)) {
    value.remove_prefix(static_cast<std::size_t>(reference->whole.data() - value.data()) +
                        reference->whole.size());
    const auto provider = providers.find(reference->provider);
    if (!provider || *provider == Provider::environment) continue;
    if (auto file = providers.file_of(*reference, *provider)) files.push_back(*std::move(file));
  }
}

}  // namespace

bool is_provider_key(std::string_view key) {
  return key == providers_key ||
         (key.starts_with(providers_key) && key.substr(providers_key.size()).starts_with('.'));
}

std::vector<std::string> files_referred_to(const StaticConfig& settings) {
  std::vector<std::string> files;
  const Providers providers(settings);
  for (const auto& [key, setting] : settings.all()) add_files(providers, setting.value, files);
  return files;
}

std::vector<std::string> files_referred_to(const Overrides& properties) {
  std::vector<std::string> files;
  const Providers providers(properties);
  for (const auto& [key, value] : properties) add_files(providers, value, files);
  return files;
}

void replace_placeholders(Overrides& properties, const Surroundings& surroundings,
                          Problems& problems) {
  const Providers providers(properties);
  const Replacement replacement(providers, surroundings);
  for (auto& [key, value] : properties) {
    if (auto filled = replacement.apply(value)) {
      value = *std::move(filled);
    } else if (key.starts_with("ssl.") || key.starts_with("sasl.") ||
               key.starts_with("security.")) {
      problems.push_back(fmt::format("{}: {}", key, filled.error().message()));
    }
  }
}

void replace_placeholders(StaticConfig& settings, const Surroundings& surroundings,
                          Problems& problems) {
  const Providers providers(settings);
  const Replacement replacement(providers, surroundings);
  std::vector<std::string> unfilled;
  for (const auto& [key, setting] : settings.all()) {
    if (!find_reference(setting.value)) continue;
    if (auto value = replacement.apply(setting.value)) {
      settings.fill_in(key, *std::move(value));
    } else if (find(Scope::broker, key)->effect == Effect::honoured) {
      problems.push_back(fmt::format("{}: {}: {}", setting.where, key, value.error().message()));
      unfilled.push_back(key);
    }
  }
  for (const auto& key : unfilled) settings.remove(key);
}

std::string source_file(const StaticConfig& settings, std::string_view key) {
  const Setting* setting = settings.find(key);
  if (setting == nullptr) return {};
  const auto reference = find_reference(setting->as_written);
  if (!reference || reference->whole != text::trim(setting->as_written)) return {};
  const Providers providers(settings);
  if (providers.find(reference->provider) != Provider::directory) return {};
  return providers.file_of(*reference, Provider::directory).value_or("");
}

std::string_view find_placeholder(std::string_view value) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 6> brackets = {
      {{"${", "}"}, {"$(", ")"}, {"{{", "}}"}, {"@", "@"}, {"%", "%"}, {"<", ">"}}};
  for (const auto& [open, close] : brackets) {
    for (auto at = value.find(open); at != value.npos; at = value.find(open, at + 1)) {
      const auto inner = at + open.size();
      const auto end = value.find(close, inner);
      if (end == value.npos) break;
      if (open == "${" || is_word(value.substr(inner, end - inner))) {
        return value.substr(at, end + close.size() - at);
      }
    }
  }
  return find_variable(value);
}

}  // namespace cairn::config
