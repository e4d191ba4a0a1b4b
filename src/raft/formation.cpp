// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/raft/formation.hpp>

namespace cairn::raft {
namespace {

std::vector<BrokerId> ids_of(const std::vector<ReplicaKey>& voters) {
  std::vector<BrokerId> ids;
  for (const ReplicaKey& key : voters) ids.push_back(key.id);
  std::ranges::sort(ids);
  return ids;
}

bool contains(const std::vector<BrokerId>& ids, BrokerId id) {
  return std::ranges::find(ids, id) != ids.end();
}

std::string name_of(BrokerId id) {
  return id < BrokerId(0) ? std::string("a bootstrap server") : fmt::format("controller {}", id);
}

/// One that starts looks like one that has lost it.
std::string no_metadata_yet(const std::string& cluster_id) {
  return fmt::format(
      "no reachable controller has the metadata of cluster {} yet (unless one is still starting, "
      "the metadata is lost: restore __cluster_metadata-0 from a backup of that cluster)",
      cluster_id);
}

/// Somebody is formatted: this node belongs there, whatever it was before.
FormationStep join(const FormationView& view, const std::string& cluster_id) {
  if (!view.controller) return JoinCluster{cluster_id, {}};
  for (const auto& [id, report] : view.reports) {
    if (!report || report->cluster_id != cluster_id || report->voters.empty()) continue;
    const auto& voters = report->voters;
    const bool knows_directories =
        std::ranges::none_of(voters, [](const ReplicaKey& key) { return key.directory.is_zero(); });
    if (knows_directories) return JoinCluster{cluster_id, voters};
    // By its id alone it would vote again as the one whose disk this was.
    if (!contains(ids_of(voters), view.self.id)) return JoinCluster{cluster_id, {}};
    return WaitForOthers{fmt::format(
        "cluster {} does not record voter directory IDs (kraft.version 0), so it cannot tell "
        "whether the empty disk of voter {} is new or has lost data. Restore its "
        "__cluster_metadata-0 and meta.properties. Alternatively, only while all other voters are "
        "running and in sync, write cluster.id={} to meta.properties in its metadata directory and "
        "restart it: it then votes with an empty log, as after kafka-storage format",
        cluster_id, view.self.id, cluster_id)};
  }
  return WaitForOthers{no_metadata_yet(cluster_id)};
}

FormationStep form(const FormationView& view) {
  std::vector<BrokerId> configured = view.configured;
  std::ranges::sort(configured);
  std::vector<std::string> missing, others, misnamed;
  FormCluster cluster;
  for (const BrokerId id : configured) {
    if (id == view.self.id) {
      cluster.voters.push_back(view.self);
      continue;
    }
    const auto at = view.reports.find(id);
    if (at == view.reports.end() || !at->second) {
      missing.push_back(name_of(id));
      continue;
    }
    const auto& voters = at->second->voters;
    const auto own = std::ranges::find(voters, id, &ReplicaKey::id);
    if (ids_of(voters) != configured) {
      others.push_back(name_of(id));
      continue;
    }
    if (own->directory.is_zero()) {  // it told the directory of another id as its own
      misnamed.push_back(name_of(id));
      continue;
    }
    cluster.voters.push_back(*own);
  }
  if (!missing.empty()) {
    return WaitForOthers{fmt::format("cannot reach {}", fmt::join(missing, ", "))};
  }
  if (!others.empty()) {
    return WaitForOthers{
        fmt::format("controller.quorum.voters lists {} on this node, but differs on {}",
                    fmt::join(configured, ", "), fmt::join(others, ", "))};
  }
  if (!misnamed.empty()) {
    return WaitForOthers{fmt::format("the node at the address of {} has a different node.id",
                                     fmt::join(misnamed, ", "))};
  }
  if (view.self.id != configured.front()) {
    return WaitForOthers{
        fmt::format("waiting for controller {} to form the cluster", configured.front())};
  }
  return cluster;
}

/// Nobody else can be meant: there is no list of voters, and all addresses lead back here. A name
/// that stands for several nodes in turn would do so now and then, too.
bool hears_itself_alone(const FormationView& view) {
  return view.bootstraps_itself && view.configured.empty() && !view.reports.empty() &&
         std::ranges::all_of(view.reports, [&](const auto& entry) {
           return entry.second && entry.second->voters == std::vector{view.self};
         });
}

/// Whether the node is among them, if they are named.
bool knows(const std::vector<ReplicaKey>& voters, const ReplicaKey& self) {
  return voters.empty() || std::ranges::any_of(voters, [&](const ReplicaKey& voter) {
           return voter.id == self.id &&
                  (voter.directory.is_zero() || voter.directory == self.directory);
         });
}

/// Its own majority would elect it at once, whatever became of the others that are configured.
ReturnStep return_alone(const ReturnView& view) {
  std::vector<std::string> missing;
  std::size_t heard = 1;
  for (const BrokerId id : view.configured) {
    if (id == view.self.id) continue;
    const auto at = view.reports.find(id);
    if (at == view.reports.end() || !at->second) {
      missing.push_back(name_of(id));
      continue;
    }
    ++heard;
    const std::string& cluster_id = at->second->cluster_id;
    if (cluster_id == view.cluster_id && !knows(at->second->voters, view.self)) {
      return RefuseToStart{
          fmt::format("{} and this node are in separate quorums of cluster {} (was the metadata "
                      "rescued on both?). Only one can continue. Empty __cluster_metadata-0 on the "
                      "node that should follow the other; on this node it is in {}",
                      name_of(id), cluster_id, view.directory)};
    }
    if (cluster_id.empty() || cluster_id == view.cluster_id) continue;
    return RefuseToStart{fmt::format(
        "{} belongs to cluster {}, but directory {} belongs to cluster {}, in which this node is "
        "the only voter: configure the correct directory, or empty this one to join {}",
        name_of(id), cluster_id, view.directory, view.cluster_id, cluster_id)};
  }
  if (heard > view.configured.size() / 2) return TakePart{};
  return WaitForOthers{
      fmt::format("controller.quorum.voters lists {}, but in {} this node is the only voter: a "
                  "majority must confirm that they belong to no other cluster; cannot reach {}",
                  fmt::join(view.configured, ", "), view.directory, fmt::join(missing, ", "))};
}

std::string directories_of(const std::vector<ReplicaKey>& voters) {
  std::vector<std::string> names;
  for (const ReplicaKey& key : voters) {
    names.push_back(fmt::format("{} ({})", key.id, key.directory.text()));
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

/// Voters change one at a time: a quorum without any that this node knows is one that began anew.
ReturnStep return_as_observer(const ReturnView& view) {
  std::vector<ReplicaKey> known;
  for (const Voter& voter : view.voters.voters()) known.push_back(voter.key);
  const auto has_no_directory = [](const ReplicaKey& key) { return key.directory.is_zero(); };
  if (known.empty() || std::ranges::any_of(known, has_no_directory)) return TakePart{};
  std::optional<RefuseToStart> elsewhere, began_anew;
  std::size_t strangers = 0;
  bool starts = false;
  for (const auto& [id, report] : view.reports) {
    if (!report || report->cluster_id.empty()) continue;
    if (report->cluster_id != view.cluster_id) {
      ++strangers;
      elsewhere = RefuseToStart{fmt::format(
          "{} belongs to cluster {}, but directory {} belongs to cluster {}: restore the "
          "controllers' metadata if it was lost, or empty this directory to join {}",
          name_of(id), report->cluster_id, view.directory, view.cluster_id, report->cluster_id)};
      continue;
    }
    const auto& voters = report->voters;
    starts = starts || voters.empty();
    if (voters.empty()) continue;
    if (std::ranges::any_of(voters, [&](const ReplicaKey& key) {
          return has_no_directory(key) || std::ranges::find(known, key) != known.end();
        })) {
      return TakePart{};
    }
    began_anew = RefuseToStart{fmt::format(
        "the controllers of cluster {} have lost their metadata and formed a new quorum: the "
        "voters were {} and are now {}. This node keeps its data in {}. Restore the controllers' "
        "metadata from __cluster_metadata-0 in that directory, or delete that copy if their disks "
        "were replaced one at a time while this node was down",
        view.cluster_id, directories_of(known), directories_of(voters), view.directory)};
  }
  if (starts) return WaitForOthers{no_metadata_yet(view.cluster_id)};
  if (began_anew) return *std::move(began_anew);
  // One that serves another cluster now says nothing of those that do not answer yet.
  if (elsewhere && 2 * strangers >= view.reports.size()) return *std::move(elsewhere);
  return WaitForOthers{fmt::format("no controller of cluster {} is responding{}{}", view.cluster_id,
                                   elsewhere ? "; " : "", elsewhere ? elsewhere->why : "")};
}

}  // namespace

ReturnStep decide_return(const ReturnView& view) {
  if (view.voters.is_only(view.self)) return return_alone(view);
  if (view.voters.contains(view.self)) return TakePart{};
  return return_as_observer(view);
}

FormationStep decide_formation(const FormationView& view) {
  std::map<std::string, BrokerId> clusters;
  for (const auto& [id, report] : view.reports) {
    if (report && !report->cluster_id.empty()) clusters.emplace(report->cluster_id, id);
  }
  if (clusters.size() > 1) {
    const auto& first = *clusters.begin();
    const auto& last = *clusters.rbegin();
    return RefuseToStart{
        fmt::format("the configured controllers belong to different clusters: {} to {}, {} to {}",
                    name_of(first.second), first.first, name_of(last.second), last.first)};
  }
  if (!clusters.empty()) return join(view, clusters.begin()->first);
  if (!view.controller) return WaitForOthers{"no reachable controller belongs to a cluster yet"};
  if (hears_itself_alone(view)) return FormCluster{{view.self}};
  if (!contains(view.configured, view.self.id)) {
    return WaitForOthers{
        "no reachable controller belongs to a cluster yet (to form one, controller.quorum.voters "
        "must list all controllers, or all bootstrap servers must be this node)"};
  }
  return form(view);
}

}  // namespace cairn::raft
