// SPDX-License-Identifier: Apache-2.0
#include "stray_probe.hpp"

#include <map>

#include <fmt/format.h>

#include <cairn/log/names.hpp>
#include <cairn/record/batch.hpp>

namespace cairn::simulation {
namespace {

/// The end offset of each epoch that has batches in the directories of this name.
std::map<Epoch, Offset> stored_epoch_ends(world::SimMachine& machine, std::string_view directory) {
  std::map<Epoch, Offset> ends;
  for (const std::string& path : machine.files_below("/")) {
    if (!path.ends_with(".log") || !path.contains(fmt::format("/{}/", directory))) continue;
    const Bytes segment = machine.content(path).value_or(Bytes());
    record::BatchIterator batches(segment);
    while (const auto batch = batches.next()) {
      Offset& end = ends.try_emplace(batch->leader_epoch(), 0).first->second;
      end = std::max(end, batch->next_offset());
    }
  }
  return ends;
}

bool is_needless_stray(QuorumCluster& cluster, int node, const std::string& directory) {
  const auto name = log::parse_directory_name(directory);
  const metadata::Topic* topic =
      name ? cluster.newest_image()->topic(name->partition.topic) : nullptr;
  const auto own = stored_epoch_ends(cluster.node(node).machine(), directory);
  if (!name || topic == nullptr || own.empty()) return true;
  const BrokerId leader = topic->partition(name->partition.partition)->leader;
  const auto of_leader = stored_epoch_ends(cluster.node(leader.value()).machine(),
                                           log::directory_name(name->partition));
  const auto& [epoch, end] = *own.rbegin();
  return of_leader.contains(epoch) && of_leader.at(epoch) >= end;
}

}  // namespace

std::string find_needless_stray(QuorumCluster& cluster, int node) {
  for (const std::string& path : cluster.node(node).machine().files_below("/")) {
    if (!path.contains("-stray/") || !path.ends_with("/partition.metadata")) continue;
    std::string parent = runtime::parent_directory(path);
    if (is_needless_stray(cluster, node, parent.substr(parent.rfind('/') + 1))) return parent;
  }
  return "";
}

}  // namespace cairn::simulation
