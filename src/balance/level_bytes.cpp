// SPDX-License-Identifier: Apache-2.0
// Evens out bytes against capacity, between brokers and between the directories of each. Brokers
// exchange replicas, so that the counts stay as even as they are. An exchange that redirects or
// undoes a planned move copies less, and is preferred.
#include <algorithm>
#include <cmath>

#include "layout.hpp"

namespace cairn::balance {
namespace {

/// Of the mean. A pair of nodes within the first is even; a node beyond the second starts a plan.
constexpr double even_difference = 0.05, tolerated_deviation = 0.1;

/// The bytes and the capacity of a broker or a directory.
struct Usage {
  double bytes = 0, capacity = 1;

  double share() const { return bytes / capacity; }
};

/// The bytes that would give both the same share; zero if that is not worth a move.
double surplus_of(Usage from, Usage to, double mean_share) {
  const double surplus =
      (from.bytes * to.capacity - to.bytes * from.capacity) / (from.capacity + to.capacity);
  const bool is_worthwhile = from.share() - to.share() > even_difference * mean_share &&
                             2 * surplus > static_cast<double>(least_byte_difference);
  return is_worthwhile ? surplus : 0;
}

bool deviates(Usage usage, double mean_share) {
  const double expected = mean_share * usage.capacity;
  return std::abs(usage.bytes - expected) >
         std::max(tolerated_deviation * expected, static_cast<double>(least_byte_difference));
}

/// The nodes that take part. Their capacities count only if all are known.
class Capacities {
 public:
  explicit Capacities(const Layout& layout) : layout_(layout), capacities_(layout.nodes.size()) {
    for (const Index node : layout.all_nodes()) {
      if (!layout.nodes[node].takes_more) continue;
      nodes_.push_back(node);
      for (const Directory& directory : layout.nodes[node].broker.directories) {
        if (!directory.is_drained) capacities_[node] += static_cast<double>(directory.total_bytes);
      }
    }
    if (std::ranges::any_of(nodes_, [this](Index node) { return capacities_[node] <= 0; })) {
      std::ranges::fill(capacities_, 1);
    }
    Usage all{.capacity = 0};
    for (const Index node : nodes_)
      all = {all.bytes + of(node).bytes, all.capacity + of(node).capacity};
    mean_share_ = nodes_.empty() ? 0 : all.share();
  }

  const std::vector<Index>& nodes() const { return nodes_; }
  double mean_share() const { return mean_share_; }
  Usage of(Index node) const {
    return {static_cast<double>(layout_.nodes[node].bytes), capacities_[node]};
  }

 private:
  const Layout& layout_;
  std::vector<double> capacities_;
  std::vector<Index> nodes_;
  double mean_share_ = 0;
};

class ByteLevels {
 public:
  explicit ByteLevels(Layout& layout)
      : layout_(layout), capacities_(layout), slots_(layout.nodes.size()) {
    if (capacities_.mean_share() <= 0) return;
    for (const Index slot : layout.all_slots()) {
      const Index node = layout.slots[slot].node;
      if (node != nowhere && layout.is_movable(slot)) slots_[node].push_back(slot);
    }
  }

  bool run() {
    bool changed = false;
    for (int sweeps = 0; sweeps < most_sweeps && sweep(); ++sweeps) changed = true;
    return changed;
  }

 private:
  static constexpr int most_sweeps = 64, most_failed_targets = 8, most_windows = 4;
  static constexpr std::size_t window_size = 40, most_scanned = 512;
  /// What a copied byte costs that brings the nodes no closer, against one that does.
  static constexpr double waste_weight = 0.25;

  /// A slot that may go to the other node; nowhere stands for no slot in return.
  struct Offer {
    Index slot = nowhere, topic = nowhere;
    double bytes = 0;
    double cost = 0;  // the change in the bytes that the plan copies
    bool keeps_topic_even = false;
  };

  bool sweep() {
    std::vector<Index> order = capacities_.nodes();
    std::ranges::sort(order, {},
                      [this](Index node) { return std::pair(capacities_.of(node).share(), node); });
    bool changed = false;
    for (const Index from : order | std::views::reverse) {
      // Two nodes that are no receivers can only trade the replicas that they give up.
      changed |= relieve(from, order, true) || relieve(from, order, false);
    }
    return changed;
  }

  bool relieve(Index from, const std::vector<Index>& emptiest_first, bool with_receiver) {
    int failures = 0;
    for (const Index to : emptiest_first) {
      if (to == from || slots_[from].empty() || failures == most_failed_targets) break;
      const bool has_receiver = layout_.nodes[from].is_receiver || layout_.nodes[to].is_receiver;
      if (has_receiver != with_receiver || surplus(from, to) <= 0) continue;
      if (exchange_some(from, to)) return true;
      ++failures;
    }
    return false;
  }

  double surplus(Index from, Index to) const {
    return surplus_of(capacities_.of(from), capacities_.of(to), capacities_.mean_share());
  }

  /// Stops halfway, because other nodes may be better partners by then.
  bool exchange_some(Index from, Index to) {
    const double first = surplus(from, to);
    bool changed = false;
    for (int failures = 0; failures < most_windows && surplus(from, to) > first / 2;) {
      const bool done = exchange(from, to);
      changed |= done;
      const bool saw_all = std::max(slots_[from].size(), slots_[to].size()) <= window_size;
      if (!done) failures += saw_all ? most_windows : 1;
    }
    return changed;
  }

  /// Both nodes' windows begin at the same slot, so that they cover the same topics.
  std::vector<Offer> offers(Index from, Index to, Index start) const {
    const std::vector<Index>& all = slots_[from];
    const auto first = static_cast<std::size_t>(std::ranges::lower_bound(all, start) - all.begin());
    std::vector<Offer> found;
    for (std::size_t i = 0; i < std::min(all.size(), most_scanned) && found.size() < window_size;
         ++i) {
      const Index slot = all[(first + i) % all.size()];
      if (!layout_.may_even_out(slot, to)) continue;
      const Part& part = layout_.part_of(slot);
      const auto bytes = static_cast<double>(part.bytes);
      const double cost =
          (layout_.is_origin(part, to) ? 0 : bytes) - (layout_.is_copy(slot) ? bytes : 0);
      found.push_back(
          {slot, part.topic, bytes, cost,
           layout_.topic_replicas(part.topic, to) < layout_.topic_replicas(part.topic, from)});
    }
    return found;
  }

  bool exchange(Index from, Index to) {
    const auto start = static_cast<Index>(layout_.shuffled(++windows_) % layout_.slots.size());
    const std::vector<Offer> giving = offers(from, to, start);
    if (giving.empty()) return false;
    std::vector<Offer> taking = offers(to, from, start);
    if (layout_.nodes[from].replicas > layout_.nodes[to].replicas)
      taking.push_back({.keeps_topic_even = true});
    const double wanted = surplus(from, to);
    const Node& source = layout_.nodes[from];
    const double least_gain = std::min(
        wanted / 10, static_cast<double>(source.bytes) / static_cast<double>(4 * source.replicas));
    std::pair<Offer, Offer> best;
    double best_score = 0;
    for (const Offer& give : giving) {
      for (const Offer& take : taking) {
        if (give.topic != take.topic && !(give.keeps_topic_even && take.keeps_topic_even)) continue;
        const double net = give.bytes - take.bytes, gain = std::min(net, 2 * wanted - net);
        const double score = gain - waste_weight * (give.cost + take.cost - gain);
        if (gain < least_gain || score <= best_score) continue;
        best = {give, take};
        best_score = score;
      }
    }
    if (best_score <= 0) return false;
    move(best.first.slot, to);
    if (best.second.slot != nowhere) move(best.second.slot, from);
    return true;
  }

  void move(Index slot, Index to) {
    std::vector<Index>& source = slots_[layout_.slots[slot].node];
    source.erase(std::ranges::lower_bound(source, slot));
    slots_[to].insert(std::ranges::lower_bound(slots_[to], slot), slot);
    layout_.move(slot, to, Reason::bytes);
  }

  Layout& layout_;
  Capacities capacities_;
  std::vector<std::vector<Index>> slots_;  // the movable ones of each node, sorted
  std::uint64_t windows_ = 0;
};

/// Evens out the directories of one broker. `slots` may change their directory.
void level_disks(Layout& layout, const Node& node, std::vector<Index> slots) {
  const bool knows_sizes = std::ranges::all_of(node.broker.directories, &Directory::total_bytes);
  const auto usage = [&](Index disk) {
    const Disk& one = layout.disks[disk];
    return Usage{static_cast<double>(one.bytes),
                 knows_sizes ? static_cast<double>(one.directory.total_bytes) : 1};
  };
  std::vector<Index> disks;
  Usage all{.capacity = 0};
  for (const Index disk : node.disks()) {
    if (!layout.disks[disk].directory.accepts || layout.disks[disk].directory.is_drained) continue;
    disks.push_back(disk);
    all = {all.bytes + usage(disk).bytes, all.capacity + usage(disk).capacity};
  }
  if (std::ranges::none_of(disks, [&](Index disk) { return deviates(usage(disk), all.share()); }))
    return;
  // Replicas that are yet to be copied change their directory at no cost, so they come first.
  std::ranges::sort(slots, std::greater(), [&](Index slot) {
    return std::tuple(layout.is_copy(slot), layout.part_of(slot).bytes, slot);
  });
  for (const Index slot : slots) {
    const Index from = layout.slots[slot].disk;
    const std::int64_t bytes = layout.part_of(slot).bytes;
    const Index to = layout.disk_for(layout.slots[slot].node, bytes);
    if (to == nowhere || std::ranges::find(disks, from) == disks.end()) continue;
    const bool is_above_mean = usage(from).share() > all.share();
    if (is_above_mean &&
        static_cast<double>(bytes) <= 1.5 * surplus_of(usage(from), usage(to), all.share())) {
      layout.change_disk(slot, to, Reason::bytes);
    }
  }
}

}  // namespace

bool level_bytes(Layout& layout) { return ByteLevels(layout).run(); }

bool has_uneven_bytes(const Layout& layout) {
  const Capacities capacities(layout);
  return std::ranges::any_of(capacities.nodes(), [&](Index node) {
    return deviates(capacities.of(node), capacities.mean_share());
  });
}

void level_directories(Layout& layout) {
  std::map<Index, std::vector<Index>> by_node;
  for (const Index slot : layout.all_slots()) {
    const Slot& one = layout.slots[slot];
    if (one.disk == nowhere) continue;
    const Broker& broker = layout.nodes[one.node].broker;
    const Part& part = layout.part_of(slot);
    if (broker.directories.size() < 2 || part.bytes == 0) continue;
    const Replica* replica = layout.original(part, one.node);
    const bool may_move =
        replica == nullptr || (layout.goals.directories.contains(broker.id) &&
                               part.source->hold == Hold::none && !replica->is_changing_directory);
    if (may_move) by_node[one.node].push_back(slot);
  }
  for (auto& [node, slots] : by_node) level_disks(layout, layout.nodes[node], std::move(slots));
}

}  // namespace cairn::balance
