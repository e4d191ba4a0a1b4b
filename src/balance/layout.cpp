// SPDX-License-Identifier: Apache-2.0
#include "layout.hpp"

#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>

namespace cairn::balance {
namespace {

/// No directory is filled to within this many points of the level at which it sheds.
constexpr int disk_margin_percent = 5;

/// Logs that take a tenth of the space left by other files are not what fills a disk, and moving
/// them would not help. But no replica works where those files leave only the reserve.
std::int64_t allowance_of(const Directory& directory, int percent) {
  if (directory.total_bytes <= 0) return INT64_MAX;
  const std::int64_t reserve = std::min<std::int64_t>(32 << 20, directory.total_bytes / 8);
  if (directory.total_bytes - directory.other_bytes <= reserve) return -1;
  return std::max(directory.total_bytes / 100 * percent - directory.other_bytes,
                  (directory.total_bytes - directory.other_bytes) / 10);
}

/// A directory's journal and preallocated space appear only once it is written to. The margin has
/// room for those of one directory, so each further one on the volume needs its own.
std::int64_t without_working_space(std::int64_t allowance, std::int64_t total_bytes,
                                   std::int64_t directories) {
  constexpr std::int64_t default_journal_bytes = std::int64_t{1} << 30;
  if (total_bytes <= 0 || allowance <= 0 || MUTANT("W7")) return allowance;
  const std::int64_t each =
      std::min(total_bytes / 100 * disk_margin_percent, default_journal_bytes);
  return std::max(allowance - (directories - 1) * each, allowance / 2);
}

bool is_active(const Broker& broker) { return broker.state <= BrokerState::starting; }

/// Removes the replicas beyond `factor` that the cluster needs least.
void keep_best(const Layout& layout, Index topic, std::size_t factor, std::vector<Slot>& slots) {
  const auto need = [&](const Slot& slot) {
    const Node& node = layout.nodes[slot.node];
    const auto peers = std::ranges::count_if(slots, [&](const Slot& other) {
      const Node& peer = layout.nodes[other.node];
      return peer.rack == node.rack && !peer.broker.is_drained;
    });
    return std::tuple(!node.broker.is_drained, -peers, -layout.topic_replicas(topic, slot.node),
                      &slot == &slots.front());
  };
  while (slots.size() > factor) slots.erase(std::ranges::min_element(slots, {}, need));
}

}  // namespace

bool is_full(const Directory& directory, int max_disk_percent) {
  return directory.log_bytes > allowance_of(directory, max_disk_percent);
}

bool is_crowded(const Directory& directory, int max_disk_percent) {
  return is_full(directory, max_disk_percent - disk_margin_percent);
}

bool is_past_limit(const Directory& directory, int max_disk_percent) {
  return directory.total_bytes > 0 &&
         directory.other_bytes + directory.log_bytes >
             directory.total_bytes / 100 * (max_disk_percent - disk_margin_percent);
}

Layout::Layout(const Cluster& cluster, const Goals& goals) : cluster(cluster), goals(goals) {
  add_nodes();
  for (const Topic& topic : cluster.topics) add_topic(topic);
  topics_.push_back({static_cast<Index>(parts.size()), static_cast<Index>(slots.size())});
  for (Disk& disk : disks) {
    disk.peak = std::max(disk.bytes, disk.directory.log_bytes);
    disk.is_shedding = disk.directory.is_drained ||
                       disk.bytes > allowance_of(disk.directory, goals.max_disk_percent);
  }
  add_volumes();
  avoid_foreign_files();
}

/// Each directory reports the logs of the others on its file system as foreign files.
void Layout::add_volumes() {
  std::map<std::uint64_t, Index> known;
  std::vector<Directory> sums;  // other_bytes is all that is used
  for (Disk& disk : disks) {
    const Directory& directory = disk.directory;
    disk.volume = static_cast<Index>(volumes.size());
    if (directory.volume != 0 && !MUTANT("M5"))
      disk.volume = known.try_emplace(directory.volume, disk.volume).first->second;
    volumes.resize(std::max<std::size_t>(volumes.size(), disk.volume + 1));
    sums.resize(volumes.size());
    ++volumes[disk.volume].directories;
    volumes[disk.volume].peak += disk.peak;
    volumes[disk.volume].freeing_bytes += directory.freeing_bytes;
    Directory& sum = sums[disk.volume];
    sum.total_bytes = directory.total_bytes;
    sum.log_bytes += directory.log_bytes;
    sum.other_bytes = std::max(
        sum.other_bytes, directory.other_bytes + directory.freeing_bytes + directory.log_bytes);
  }
  for (std::size_t i = 0; i < volumes.size(); ++i) {
    sums[i].other_bytes = std::max<std::int64_t>(sums[i].other_bytes - sums[i].log_bytes, 0);
    volumes[i].allowance =
        without_working_space(allowance_of(sums[i], goals.max_disk_percent - disk_margin_percent),
                              sums[i].total_bytes, volumes[i].directories);
    sums[i].log_bytes = 0;
    volumes[i].is_filled_by_others = is_past_limit(sums[i], goals.max_disk_percent);
  }
}

/// Where other files fill every disk, as on a laptop, avoiding them would only prevent all moves.
void Layout::avoid_foreign_files() {
  const auto is_filled = [this](const Node& node) {
    return !node.disks().empty() && std::ranges::all_of(node.disks(), [this](Index disk) {
      return volumes[disks[disk].volume].is_filled_by_others;
    });
  };
  const auto has_room = [&](const Node& node) {
    return node.takes_more && !node.disks().empty() && !is_filled(node);
  };
  if (std::ranges::none_of(nodes, has_room)) return;
  for (const Index index : all_nodes()) {
    Node& node = nodes[index];
    if (!node.takes_more || !is_filled(node)) continue;
    node.takes_more = false;
    node.broker.is_last_resort = true;
    if (node.is_receiver) obstruct(Reason::replicas, Cause::no_room, index, nullptr);
  }
}

void Layout::add_nodes() {
  std::map<BrokerId, Broker> brokers;
  for (const Broker& broker : cluster.brokers) brokers.emplace(broker.id, broker);
  for (const Topic& topic : cluster.topics) {
    for (const Partition& partition : topic.partitions) {
      for (const Replica& replica : partition.replicas) {
        if (brokers.contains(replica.broker)) continue;
        brokers[replica.broker] = {
            .id = replica.broker, .state = BrokerState::down, .accepts = false};
      }
    }
  }
  std::map<std::string, Index> rack_numbers;
  for (auto& [id, broker] : brokers) {
    Node node{.broker = std::move(broker), .first_disk = static_cast<Index>(disks.size())};
    node.rack = rack_numbers.try_emplace(node.broker.rack, rack_numbers.size()).first->second;
    node.replicas = node.broker.other_replicas;
    node.leaders = node.broker.other_leaders;
    bool has_disk = node.broker.directories.empty();
    for (const Directory& directory : node.broker.directories) {
      disks.push_back(
          {directory, allowance_of(directory, goals.max_disk_percent - disk_margin_percent)});
      has_disk |= directory.accepts && !directory.is_drained;
    }
    const bool accepts = node.broker.accepts && has_disk && !node.broker.is_drained;
    node.takes_displaced = accepts && (is_active(node.broker) || node.broker.is_last_resort);
    node.takes_more = accepts && is_active(node.broker) && !node.broker.is_last_resort;
    node.is_receiver = goals.receivers.contains(id);
    nodes.push_back(std::move(node));
  }
  racks = static_cast<Index>(rack_numbers.size());
  std::set<bool> has_rack;
  for (const Node& node : nodes) {
    if (is_active(node.broker)) has_rack.insert(!node.broker.rack.empty());
  }
  lacks_some_racks = has_rack.size() > 1;
}

void Layout::add_topic(const Topic& topic) {
  TopicSpan span{static_cast<Index>(parts.size()), static_cast<Index>(slots.size())};
  std::size_t replicas = 0;
  for (const Partition& partition : topic.partitions) {
    replicas += goals.replication_factor.value_or(partition.replicas.size());
  }
  if (replicas * 8 >= nodes.size() || goals.replication_factor) {
    span.counts = static_cast<Index>(counts_.size());
    counts_.resize(counts_.size() + nodes.size());
  }
  topics_.push_back(span);
  for (const Partition& partition : topic.partitions) add_partition(partition);
}

void Layout::add_partition(const Partition& partition) {
  Part part{.source = &partition,
            .topic = static_cast<Index>(topics_.size() - 1),
            .first_origin = static_cast<Index>(origins_.size()),
            .origins = static_cast<Index>(partition.replicas.size()),
            .bytes = partition.bytes};
  part.first = part.leader = static_cast<Index>(slots.size());
  std::vector<Slot> own;
  for (const Replica& replica : partition.replicas) {
    const Index node = node_of(replica.broker);
    origins_.push_back(node);
    own.push_back({static_cast<Index>(parts.size()), node, original_disk(replica, node)});
  }
  // A partition that is held only counts: its topic is getting more partitions.
  if (goals.replication_factor && partition.hold == Hold::none) {
    keep_best(*this, part.topic, *goals.replication_factor, own);
    own.resize(*goals.replication_factor, {.part = static_cast<Index>(parts.size())});
  }
  part.size = static_cast<Index>(own.size());
  parts.push_back(part);
  slots.insert(slots.end(), own.begin(), own.end());
  for (const Index slot : part.slots()) count(slot, 1);
}

Index Layout::node_of(BrokerId id) const {
  const auto at =
      std::ranges::lower_bound(nodes, id, {}, [](const Node& one) { return one.broker.id; });
  return static_cast<Index>(at - nodes.begin());
}

TopicPartition Layout::name_of(const Part& part) const {
  return {cluster.topics[part.topic].name, part.source->index};
}

/// The finalizer of SplitMix64.
std::uint64_t Layout::shuffled(std::uint64_t value) const {
  value += goals.seed + 0x9e3779b97f4a7c15;
  value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
  value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
  return value ^ (value >> 31);
}

std::int64_t Layout::topic_replicas(Index topic, Index node) const {
  const Index counts = topics_[topic].counts;
  if (counts != nowhere) return counts_[counts + node].replicas;
  std::int64_t found = 0;
  for (const Index slot : slots_of(topic)) found += slots[slot].node == node ? 1 : 0;
  return found;
}

std::int64_t Layout::topic_leaders(Index topic, Index node) const {
  const Index counts = topics_[topic].counts;
  if (counts != nowhere) return counts_[counts + node].leaders;
  std::int64_t found = 0;
  for (const Index part : parts_of(topic)) {
    found += parts[part].size > 0 && slots[parts[part].leader].node == node ? 1 : 0;
  }
  return found;
}

bool Layout::hosts(const Part& part, Index node) const {
  for (const Index slot : part.slots()) {
    if (slots[slot].node == node) return true;
  }
  return false;
}

const Replica* Layout::original(const Part& part, Index node) const {
  const std::span<const Index> origins = origins_of(part);
  const auto position = static_cast<Index>(std::ranges::find(origins, node) - origins.begin());
  return position == part.origins ? nullptr : &part.source->replicas[position];
}

Index Layout::original_disk(const Replica& replica, Index node) const {
  if (replica.is_offline) return nowhere;
  if (replica.directory >= 0) return nodes[node].first_disk + static_cast<Index>(replica.directory);
  return nodes[node].broker.directories.size() == 1 ? nodes[node].first_disk : nowhere;
}

int Layout::rack_peers(Index slot, Index node) const {
  int peers = 0;
  for (const Index other : part_of(slot).slots()) {
    if (other == slot || slots[other].node == nowhere) continue;
    const Node& peer = nodes[slots[other].node];
    peers += peer.rack == nodes[node].rack && peer.broker.state != BrokerState::lost ? 1 : 0;
  }
  const bool is_unknown = lacks_some_racks && nodes[node].broker.rack.empty();
  return is_unknown && part_of(slot).size > 1 ? std::max(peers, 1) : peers;
}

bool Layout::fits(Index disk, std::int64_t bytes) const {
  const Disk& one = disks[disk];
  const Volume& volume = volumes[one.volume];
  return one.directory.accepts && !one.is_shedding && bytes <= volume.allowance - volume.peak;
}

Index Layout::disk_for(Index node, std::int64_t bytes) const {
  const auto use = [this](Index disk) {
    const Disk& one = disks[disk];
    return std::pair(
        volumes[one.volume].is_filled_by_others,
        static_cast<double>(one.bytes + 1) / static_cast<double>(one.directory.total_bytes + 1));
  };
  Index best = nowhere;
  for (const Index disk : nodes[node].disks()) {
    if (fits(disk, bytes) && (best == nowhere || use(disk) < use(best))) best = disk;
  }
  return best;
}

bool Layout::can_hold(Index slot, Index node) const {
  const Part& part = part_of(slot);
  if (hosts(part, node)) return false;
  const Broker& broker = nodes[node].broker;
  if (const Replica* replica = original(part, node)) {
    const Index disk = original_disk(*replica, node);
    return is_active(broker) && !broker.is_drained && !replica->is_offline &&
           (disk == nowhere || !disks[disk].is_shedding);
  }
  return nodes[node].takes_displaced &&
         (broker.directories.empty() || disk_for(node, part.bytes) != nowhere);
}

bool Layout::may_even_out(Index slot, Index node) const {
  const bool is_wanted =
      nodes[node].takes_more && (slots[slot].is_displaced || nodes[node].is_receiver);
  if (!is_wanted && !is_origin(part_of(slot), node)) return false;
  return can_hold(slot, node) && rack_peers(slot, node) <= rack_peers(slot, slots[slot].node);
}

void Layout::count(Index slot, int change) {
  const Index node = slots[slot].node;
  if (node == nowhere) return;
  const Part& part = part_of(slot);
  const int leads = part.leader == slot ? change : 0;
  nodes[node].replicas += change;
  nodes[node].leaders += leads;
  nodes[node].bytes += change * part.bytes;
  if (const Index counts = topics_[part.topic].counts; counts != nowhere) {
    counts_[counts + node].replicas += change;
    counts_[counts + node].leaders += leads;
  }
  count_on_disk(slot, change);
}

void Layout::count_on_disk(Index slot, int change) {
  const Slot& one = slots[slot];
  if (one.disk == nowhere) return;
  const Part& part = part_of(slot);
  disks[one.disk].bytes += change * part.bytes;
  const Replica* replica = original(part, one.node);
  if (replica == nullptr || original_disk(*replica, one.node) != one.disk) {
    disks[one.disk].peak += change * part.bytes;
    volumes[disks[one.disk].volume].peak += change * part.bytes;
  }
}

void Layout::move(Index slot, Index node, Reason reason) {
  count(slot, -1);
  const Part& part = part_of(slot);
  const Replica* replica = original(part, node);
  Slot& one = slots[slot];
  one.node = node;
  one.disk = replica != nullptr ? original_disk(*replica, node) : disk_for(node, part.bytes);
  one.reason = std::min(one.reason, reason);
  count(slot, 1);
}

void Layout::change_disk(Index slot, Index disk, Reason reason) {
  count_on_disk(slot, -1);
  slots[slot].disk = disk;
  slots[slot].reason = std::min(slots[slot].reason, reason);
  count_on_disk(slot, 1);
}

void Layout::set_leader(Index slot) {
  Part& part = parts[slots[slot].part];
  const Index before = part.leader;
  count(before, -1);
  count(slot, -1);
  part.leader = slot;
  count(before, 1);
  count(slot, 1);
}

void Layout::obstruct(Reason goal, Cause cause, Index node, const Part* part,
                      std::string directory) {
  const auto [at, is_new] = obstacles_.try_emplace({goal, cause, node});
  if (is_new) {
    at->second = {goal, cause, node == nowhere ? no_broker : nodes[node].broker.id,
                  std::move(directory)};
    if (node != nowhere) at->second.extended_settle = nodes[node].broker.extended_settle;
    if (part != nullptr) at->second.partition = name_of(*part);
    if (part != nullptr && cause <= Cause::too_few_racks && cause != Cause::no_room &&
        goal != Reason::racks)
      at->second.down_broker =
          down_candidate(*part, cause == Cause::too_few_racks ? node : nowhere);
  }
  if (part != nullptr) ++at->second.partitions;
}

BrokerId Layout::down_candidate(const Part& part, Index in_rack_of) const {
  for (const Index node : all_nodes()) {
    const Broker& broker = nodes[node].broker;
    if (is_active(broker) || broker.is_drained || hosts(part, node)) continue;
    if (in_rack_of == nowhere || nodes[node].rack == nodes[in_rack_of].rack) return broker.id;
  }
  return no_broker;
}

void Layout::check_invariants() const {
  std::vector<std::int64_t> replicas(nodes.size()), bytes(nodes.size());
  std::vector<Index> last_part(nodes.size(), nowhere);
  for (const Index index : all_slots()) {
    const Slot& slot = slots[index];
    if (slot.node == nowhere) continue;
    ASSERT(std::exchange(last_part[slot.node], slot.part) != slot.part || !is_copy(index),
           "no replica is copied to a broker that has one");
    ++replicas[slot.node];
    bytes[slot.node] += parts[slot.part].bytes;
  }
  for (const Index node : all_nodes()) {
    ASSERT(nodes[node].replicas == nodes[node].broker.other_replicas + replicas[node] &&
               nodes[node].bytes == bytes[node],
           "the loads match the slots");
  }
}

std::vector<BrokerLoad> Layout::loads() const {
  std::vector<BrokerLoad> all;
  for (const Node& node : nodes) {
    BrokerLoad load{node.broker.id, node.replicas, node.leaders, node.bytes};
    for (const Index disk : node.disks()) {
      const Directory& directory = disks[disk].directory;
      if (directory.total_bytes <= 0) continue;
      const double percent = 100 * static_cast<double>(directory.other_bytes + disks[disk].bytes) /
                             static_cast<double>(directory.total_bytes);
      load.disk_percent = std::max(load.disk_percent.value_or(0), percent);
    }
    all.push_back(load);
  }
  return all;
}

std::vector<Obstacle> Layout::obstacles() const {
  std::vector<Obstacle> all;
  for (const auto& [key, obstacle] : obstacles_) all.push_back(obstacle);
  return all;
}

}  // namespace cairn::balance
