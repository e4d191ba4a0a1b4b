// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <limits>
#include <set>
#include <tuple>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/share/state.hpp>

namespace cairn::share {

std::string coordinator_key(const ShareKey& key) {
  return fmt::format("{}:{}:{}", key.group, key.topic.text(), key.partition);
}

/// A group ID may contain colons.
bool is_coordinator_key(std::string_view text) {
  const std::size_t second = text.rfind(':');
  if (second == std::string_view::npos || second == 0) return false;
  const std::size_t first = text.rfind(':', second - 1);
  if (first == std::string_view::npos || first == 0) return false;
  return text::number<std::int32_t>(text.substr(second + 1)).has_value() &&
         Uuid::parse(text.substr(first + 1, second - first - 1)).has_value();
}

std::vector<StateBatch> merge_batches(const std::vector<StateBatch>& batches, Offset start) {
  using Priority = std::pair<std::int16_t, DeliveryState>;
  constexpr Offset highest(std::numeric_limits<std::int64_t>::max() - 1);
  std::vector<std::tuple<Offset, bool, Priority>> edges;  // where a batch begins (true) or ends
  for (const StateBatch& batch : batches) {
    const Offset first = std::max({batch.first, start, Offset(0)});
    const Offset last = std::min(batch.last, highest);
    if (first > last) continue;
    edges.emplace_back(first, true, Priority(batch.delivery_count, batch.state));
    edges.emplace_back(last + 1, false, Priority(batch.delivery_count, batch.state));
  }
  std::ranges::sort(edges);
  std::vector<StateBatch> merged;
  std::multiset<Priority> open;
  Offset from;
  for (const auto& [offset, begins, priority] : edges) {
    if (!open.empty() && from < offset) {
      const auto [count, state] = *open.rbegin();
      const bool continues = !merged.empty() && merged.back().last + 1 == from &&
                             merged.back().state == state && merged.back().delivery_count == count;
      if (!continues) merged.push_back({from, from, state, count});
      merged.back().last = offset - 1;
    }
    from = offset;
    begins ? open.insert(priority) : open.erase(open.find(priority));
  }
  return merged;
}

}  // namespace cairn::share
