// SPDX-License-Identifier: Apache-2.0
// Whether the numbers of replicas or leaders are uneven enough to be worth any moves.
#include <algorithm>
#include <cmath>

#include "layout.hpp"

namespace cairn::balance {
namespace {

template <class Load>
bool is_beyond_tolerance(const Layout& layout, Load load) {
  double sum = 0, count = 0;
  for (const Index node : layout.all_nodes()) {
    if (!layout.nodes[node].takes_more) continue;
    sum += static_cast<double>(load(node));
    ++count;
  }
  return std::ranges::any_of(layout.all_nodes(), [&](Index node) {
    return layout.nodes[node].takes_more &&
           std::abs(static_cast<double>(load(node)) - sum / count) >=
               std::max(2.0, 0.05 * sum / count);
  });
}

}  // namespace

bool has_uneven_replicas(const Layout& layout) {
  if (is_beyond_tolerance(layout, [&](Index node) { return layout.nodes[node].replicas; }))
    return true;
  return std::ranges::any_of(layout.all_topics(), [&](Index topic) {
    const auto load = [&](Index node) { return layout.topic_replicas(topic, node); };
    const auto has_several = [&](Index slot) {
      return layout.slots[slot].node != nowhere && layout.is_movable(slot) &&
             load(layout.slots[slot].node) >= 2;
    };
    return std::ranges::any_of(layout.slots_of(topic), has_several) &&
           is_beyond_tolerance(layout, load);
  });
}

bool has_uneven_leaders(const Layout& layout) {
  return is_beyond_tolerance(layout, [&](Index node) { return layout.nodes[node].leaders; });
}

}  // namespace cairn::balance
