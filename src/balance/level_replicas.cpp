// SPDX-License-Identifier: Apache-2.0
// Evens out the numbers of replicas, first within each topic and then in total. Each pass examines
// a slot once, always from the most loaded node, so the work grows with the slots alone.
#include <algorithm>

#include "layout.hpp"

namespace cairn::balance {
namespace {

/// A pass that copies nothing comes first. The next fills only the emptiest nodes, so that no node
/// receives a replica and then has to give one up.
enum class Pass : std::uint8_t { without_copies, to_emptiest, to_any };

class ReplicaLevels {
 public:
  /// Without a topic, the totals are evened out.
  ReplicaLevels(Layout& layout, std::optional<Index> topic) : layout_(layout), topic_(topic) {}

  bool run(const std::vector<Index>& movable) {
    bool changed = false;
    for (const Pass pass : {Pass::without_copies, Pass::to_emptiest, Pass::to_any}) {
      begin(movable, pass);
      while (!sources_.empty() && std::get<0>(*sources_.rbegin()) >= lowest() + 2) {
        changed |= offer_next(std::get<2>(*sources_.rbegin()), pass);
      }
    }
    return changed;
  }

 private:
  using Rank = std::tuple<std::int64_t, std::int64_t, Index>;
  /// With more racks than this, nearly every node is in a rack that a slot may enter.
  static constexpr Index most_grouped_racks = 8;
  static constexpr int most_examined = 32;  // in each group

  std::int64_t load(Index node) const {
    return topic_ ? layout_.topic_replicas(*topic_, node) : layout_.nodes[node].replicas;
  }
  Rank rank(Index node) const { return {load(node), layout_.nodes[node].replicas, node}; }
  /// The nodes of a group are equally allowed or forbidden to a slot.
  std::set<Rank>& group_of(Index node) {
    const Node& one = layout_.nodes[node];
    return targets_[{layout_.racks <= most_grouped_racks ? one.rack : 0, one.is_receiver}];
  }
  std::int64_t lowest() const {
    std::int64_t least = INT32_MAX;
    for (const auto& [key, group] : targets_) least = std::min(least, std::get<0>(*group.begin()));
    return least;
  }

  void begin(const std::vector<Index>& movable, Pass pass) {
    offers_.assign(layout_.nodes.size(), {});
    sources_.clear();
    targets_.clear();
    for (const Index slot : movable) {
      const Part& part = layout_.part_of(slot);
      const bool may_be_free = layout_.is_copy(slot) || part.origins > part.size;
      if (pass != Pass::without_copies || may_be_free)
        offers_[layout_.slots[slot].node].push_back(slot);
    }
    for (const Index node : layout_.all_nodes()) enter(node);
  }
  void enter(Index node) {
    if (!offers_[node].empty()) sources_.insert(rank(node));
    if (layout_.nodes[node].takes_more) group_of(node).insert(rank(node));
  }
  void leave(Index node) {
    sources_.erase(rank(node));
    if (layout_.nodes[node].takes_more) group_of(node).erase(rank(node));
  }

  bool improves(Index slot, Index to) const {
    const Index from = layout_.slots[slot].node, topic = layout_.part_of(slot).topic;
    return load(to) + 2 <= load(from) && layout_.may_even_out(slot, to) &&
           (topic_ || layout_.topic_replicas(topic, to) < layout_.topic_replicas(topic, from));
  }

  Index target_in(const std::set<Rank>& group, Index slot, Pass pass) const {
    const Index from = layout_.slots[slot].node, first = std::get<2>(*group.begin());
    if (!layout_.nodes[first].is_receiver && !layout_.slots[slot].is_displaced) return nowhere;
    if (layout_.racks <= most_grouped_racks &&
        layout_.rack_peers(slot, first) > layout_.rack_peers(slot, from)) {
      return nowhere;
    }
    const std::int64_t most = pass == Pass::to_any ? load(from) - 2 : std::get<0>(*group.begin());
    int examined = 0;
    for (const auto& [level, total, node] : group) {
      if (level > most || ++examined > most_examined) break;
      if (improves(slot, node)) return node;
    }
    return nowhere;
  }

  Index target_of(Index slot, Pass pass) const {
    for (const Index node : layout_.origins_of(layout_.part_of(slot))) {
      if (layout_.nodes[node].takes_more && improves(slot, node)) return node;
    }
    Index best = nowhere;
    if (pass == Pass::without_copies && !layout_.is_copy(slot)) return best;
    for (const auto& [key, group] : targets_) {
      const Index node = target_in(group, slot, pass);
      if (node != nowhere && (best == nowhere || rank(node) < rank(best))) best = node;
    }
    return best;
  }

  bool offer_next(Index from, Pass pass) {
    const Index slot = offers_[from].back();
    offers_[from].pop_back();
    if (offers_[from].empty()) sources_.erase(rank(from));
    const Index to = target_of(slot, pass);
    if (to == nowhere) return false;
    leave(from);
    leave(to);
    layout_.move(slot, to, topic_ ? Reason::topic_replicas : Reason::replicas);
    enter(from);
    enter(to);
    return true;
  }

  Layout& layout_;
  std::optional<Index> topic_;
  std::vector<std::vector<Index>>
      offers_;  // the slots of each node that this pass has not examined
  std::set<Rank> sources_;
  std::map<std::pair<Index, bool>, std::set<Rank>> targets_;
};

/// In a random order, so that what moves is a fair sample of the sizes and the leaders.
template <class Slots>
std::vector<Index> movable_of(const Layout& layout, const Slots& slots) {
  std::vector<Index> movable;
  for (const Index slot : slots) {
    if (layout.slots[slot].node == nowhere || !layout.is_movable(slot)) continue;
    movable.push_back(slot);
    std::swap(movable.back(), movable[layout.shuffled(slot) % movable.size()]);
  }
  return movable;
}

/// Whether a node has a movable slot and two more than another node.
template <class Slots, class Load>
bool has_gap(const Layout& layout, const Slots& slots, Load load) {
  std::int64_t most = 0;
  for (const Index slot : slots) {
    const Index node = layout.slots[slot].node;
    if (node != nowhere && layout.is_movable(slot)) most = std::max(most, load(node));
  }
  return most >= 2 && std::ranges::any_of(layout.all_nodes(), [&](Index node) {
           return layout.nodes[node].takes_more && load(node) + 2 <= most;
         });
}

}  // namespace

bool level_topic_replicas(Layout& layout) {
  bool changed = false;
  for (const Index topic : layout.all_topics()) {
    const auto load = [&](Index node) { return layout.topic_replicas(topic, node); };
    if (!has_gap(layout, layout.slots_of(topic), load)) continue;
    changed |= ReplicaLevels(layout, topic).run(movable_of(layout, layout.slots_of(topic)));
  }
  return changed;
}

bool level_replicas(Layout& layout) {
  const auto load = [&](Index node) { return layout.nodes[node].replicas; };
  return has_gap(layout, layout.all_slots(), load) &&
         ReplicaLevels(layout, std::nullopt).run(movable_of(layout, layout.all_slots()));
}

}  // namespace cairn::balance
