// SPDX-License-Identifier: Apache-2.0
// A configuration file, whatever its format.
#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/base/text_encoding.hpp>
#include <cairn/config/settings.hpp>

namespace cairn::config {

std::vector<Setting> parse_file(std::string_view bytes, std::string_view file_name,
                                Problems& problems) {
  const auto decoded = decode_text(bytes);
  if (!decoded) {
    problems.push_back(fmt::format("{}: {}", file_name, decoded.error().message()));
    return {};
  }
  const bool is_properties = text::lower(file_name).ends_with(".properties");
  const auto before = problems.size();
  auto settings = is_properties ? parse_properties(*decoded, file_name, problems)
                                : parse_yaml(*decoded, file_name, problems);
  if (settings.empty() && problems.size() == before) {
    // An empty configuration would start a standalone node, which is unlikely to be intended.
    problems.push_back(fmt::format(
        "{} contains no settings: add lines such as \"{}\", or start without a configuration file",
        file_name, is_properties ? "node.id=1" : "node.id: 1"));
  }
  return settings;
}

}  // namespace cairn::config
