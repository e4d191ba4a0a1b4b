// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/backup/selection.hpp>
#include <cairn/backup/state.hpp>
#include <cairn/config/remote_storage.hpp>

namespace cairn::backup {

bool matches(std::string_view entry, std::string_view topic) {
  return entry.ends_with('*') ? topic.starts_with(entry.substr(0, entry.size() - 1))
                              : entry == topic;
}

bool Selection::contains(std::string_view topic) const {
  constexpr std::string_view internal[] = {offsets_topic, transactions_topic, shares_topic,
                                           config::remote_metadata_topic,
                                           internal_topics::metadata_topic};
  const auto names_it = [topic](std::string_view entry) { return matches(entry, topic); };
  return std::ranges::none_of(internal, names_it) && std::ranges::none_of(excluded, names_it) &&
         (included.empty() || std::ranges::any_of(included, names_it));
}

std::string Selection::words() const {
  if (excluded.empty()) return fmt::format("{}", fmt::join(included, ", "));
  const std::string chosen = fmt::format("{}", fmt::join(included, ", "));
  return fmt::format("{} except {}", chosen.empty() ? "all topics" : chosen,
                     fmt::join(excluded, ", "));
}

std::string some_of(const std::vector<std::string>& names) {
  const std::size_t shown = std::min<std::size_t>(names.size(), 8);
  const std::string first = fmt::format("{}", fmt::join(std::span(names).first(shown), ", "));
  return shown == names.size() ? first : fmt::format("{} and {} more", first, names.size() - shown);
}

}  // namespace cairn::backup
