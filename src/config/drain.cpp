// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/config/drain.hpp>

namespace cairn::config {

std::optional<Drain> Drain::parse(std::string_view element) {
  const std::int32_t id = text::take_number<std::int32_t>(element).value_or(-1);
  if (id < 0 || !(element.empty() || element.starts_with(":/"))) return std::nullopt;
  return Drain{BrokerId(id), std::string(element.substr(element.empty() ? 0 : 1))};
}

std::string Drain::text() const {
  return directory.empty() ? fmt::format("{}", broker) : fmt::format("{}:{}", broker, directory);
}

}  // namespace cairn::config
