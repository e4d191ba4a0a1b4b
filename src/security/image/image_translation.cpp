// SPDX-License-Identifier: Apache-2.0
#include "image_translation.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <cairn/base/text_encoding.hpp>
#include <cairn/config/server_config.hpp>

#include "letter_case.hpp"

namespace cairn::security {
namespace {

std::string listener_name_of(std::string_view entry) {
  std::string name(entry.substr(0, entry.find(':')));
  std::ranges::transform(name, name.begin(), [](char letter) {
    return letter >= 'a' && letter <= 'z' ? static_cast<char>(letter - 'a' + 'A') : letter;
  });
  return name;
}

}  // namespace

std::string_view variable_in(const Environment& environment, std::string_view name) {
  const auto found = std::ranges::find(environment, name, &Environment::value_type::first);
  return found == environment.end() ? std::string_view() : std::string_view(found->second);
}

std::string certificates_folder(const Environment& environment) {
  const std::string_view given = variable_in(environment, "CAIRN_CERTIFICATES");
  return std::string(given.empty() ? "/etc/cairn/certificates" : given);
}

std::string ImageListener::key(std::string_view rest) const {
  return fmt::format("listener.name.{}.{}", ascii_lower(name), rest);
}

std::string ImageTranslation::variable(std::string_view name) {
  const std::string by_file = fmt::format("{}_FILE", name);
  const std::string path(variable_in(container.environment, by_file));
  return path.empty() ? std::string(variable_in(container.environment, name))
                      : text_of(path, by_file);
}

std::string ImageTranslation::text_of(const std::string& path, std::string_view named_by) {
  const auto file = container.files.find(path);
  auto text = file == container.files.end() ? invalid("the file is missing or not readable")
                                            : decode_text(file->second);
  if (!text) {
    problems.push_back(
        fmt::format("{}: cannot read {}: {}", named_by, path, text.error().message()));
    return {};
  }
  text->erase(text->find_last_not_of("\r\n") + 1);
  return *std::move(text);
}

std::string ImageTranslation::value(std::string_view key) const {
  const config::Setting* setting = settings.find(key);
  return setting == nullptr ? "" : setting->value;
}

std::vector<ImageListener> ImageTranslation::listeners() const {
  const auto names_in = [this](std::string_view key, std::string_view otherwise) {
    const std::string given = value(key);
    std::vector<std::string> names = config::split_list(given.empty() ? otherwise : given);
    std::ranges::transform(names, names.begin(), listener_name_of);
    return names;
  };
  std::map<std::string, std::string> protocols;
  for (const std::string& entry : config::split_list(value("listener.security.protocol.map"))) {
    std::string_view protocol = std::string_view(entry).substr(entry.find(':') + 1);
    protocol.remove_prefix(std::min(protocol.find_first_not_of(' '), protocol.size()));
    protocols[listener_name_of(entry)] = listener_name_of(protocol);
  }
  std::vector<std::string> names = names_in("listeners", "PLAINTEXT");
  const std::vector<std::string> controllers = names_in("controller.listener.names", "CONTROLLER");
  for (const std::string& name : controllers) {
    if (std::ranges::count(names, name) == 0) names.push_back(name);
  }
  const std::string by_protocol = value("security.inter.broker.protocol");
  const std::vector<std::string> of_brokers = names_in("inter.broker.listener.name", by_protocol);
  std::vector<ImageListener> found;
  for (const std::string& name : names) {
    const bool for_controllers = std::ranges::count(controllers, name) > 0;
    const std::string unmapped = for_controllers && !name.contains("SSL") ? "PLAINTEXT" : name;
    found.push_back({.name = name,
                     .protocol = protocols.contains(name) ? protocols[name] : unmapped,
                     .for_controllers = for_controllers});
  }
  // Without a name, brokers use PLAINTEXT if it is there, else the first listener for clients.
  auto chosen = std::ranges::find(found, of_brokers.empty() ? "PLAINTEXT" : of_brokers.front(),
                                  &ImageListener::name);
  if (chosen == found.end() && of_brokers.empty()) {
    chosen = std::ranges::find(found, false, &ImageListener::for_controllers);
  }
  if (chosen != found.end()) chosen->for_brokers = true;
  return found;
}

void ImageTranslation::force(std::string key, std::string value, std::string_view where) {
  const config::Setting* before = settings.find(key);
  if (before != nullptr && before->origin == config::Origin::environment) settings.remove(key);
  settings.add(
      {{std::move(key), std::move(value), config::Origin::environment, std::string(where)}},
      problems);
}

bool ImageTranslation::set(std::string key, std::string value, std::string_view where) {
  const config::Setting* before = settings.find(key);
  if (before != nullptr && before->origin >= config::Origin::environment) return false;
  force(std::move(key), std::move(value), where);
  return true;
}

void ImageTranslation::set_default(std::string key, std::string value, std::string_view where) {
  settings.add({{std::move(key), std::move(value), config::Origin::derived, std::string(where)}},
               problems);
}

}  // namespace cairn::security
