// SPDX-License-Identifier: Apache-2.0
#include "config_changes.hpp"

#include <fmt/format.h>

#include <cairn/base/text.hpp>

namespace cairn::cli::kafka {

namespace {

/// "k1=v1,k2=[v2,v3]": a comma within brackets belongs to the value.
Result<client::Configs> read_added(std::string_view text) {
  client::Configs changes;
  while (!text.empty()) {
    std::size_t end = 0;
    for (bool inside = false; end < text.size() && (inside || text[end] != ','); end++) {
      if (text[end] == '[') inside = true;
      if (text[end] == ']') inside = false;
    }
    const auto pair = text::trim(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (pair.empty()) continue;
    const auto equals = pair.find('=');
    if (equals == std::string_view::npos) {
      return invalid(
          "Invalid entity config: all configs to be added must be in the format \"key=val\" or  "
          "\"key=[val1,val2]\" to group values which contain commas.");
    }
    auto value = text::trim(pair.substr(equals + 1));
    if (value.starts_with('[') && value.ends_with(']')) value = value.substr(1, value.size() - 2);
    changes[std::string(text::trim(pair.substr(0, equals)))] = std::string(value);
  }
  return changes;
}

}  // namespace

runtime::Task<Result<client::Configs>> requested_changes(Session& session, Given given) {
  auto changes = read_added(given.text("add-config"));
  if (!changes) co_return changes;
  CO_TRY(const auto file, co_await load_properties(session, given.text("add-config-file"), {}));
  for (const auto& [key, value] : file) (*changes)[key] = value;
  for (const auto& key : split(given.text("delete-config"), ',')) (*changes)[key] = std::nullopt;
  co_return changes;
}

int configs_failed(const std::string& exception) {
  return complain(fmt::format("Error while executing config command\n{}", exception));
}

}  // namespace cairn::cli::kafka
