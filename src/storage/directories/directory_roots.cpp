// SPDX-License-Identifier: Apache-2.0
#include "directory_roots.hpp"

#include <algorithm>
#include <map>

#include <fmt/ranges.h>

#include <cairn/base/required.hpp>

namespace cairn::storage {

namespace {

std::string cause(const DirectoryRoot& root) {
  return fmt::format("{} {}: {}", root.path(), required(root.fault()).what,
                     required(root.fault()).error.why);
}

}  // namespace

runtime::Task<StartResult<>> DirectoryRoots::lock() {
  for (const auto& root : roots_) {
    auto locked = co_await root->lock();
    if (!locked) co_return locked;
  }
  if (auto usable = judge_faults(); !usable) co_return usable;
  co_await read_previous_epoch();
  co_return check_identities();
}

/// An unusable directory goes offline, unless the node needs it, in which case the start fails.
StartResult<> DirectoryRoots::judge_faults() {
  std::vector<std::string> causes;
  for (const auto& root : of_logs()) {
    if (root->fault()) causes.push_back(cause(*root));
  }
  if (causes.size() == log_dirs_) {
    return cannot_start("log.dirs: no usable log directory: {}", fmt::join(causes, "; "));
  }
  for (const auto& root : roots_) {
    if (!root->fault()) continue;
    if (root->path() == metadata_path_) return cannot_start("metadata.log.dir: {}", cause(*root));
    root->go_offline();
  }
  return {};
}

runtime::Task<> DirectoryRoots::read_previous_epoch() {
  std::optional<BrokerEpoch> common;
  for (const auto& root : of_logs()) {
    if (!root->online()) continue;
    const auto marked = co_await root->read_clean_marker();
    const bool fits =
        root->meta() && marked && *marked && (!common || *common == required(*marked));
    if (!fits) co_return;
    common = required(*marked);
  }
  previous_broker_epoch_ = common.value_or(no_broker_epoch);
}

StartResult<> DirectoryRoots::check_identities() const {
  const DirectoryRoot* first = nullptr;
  std::map<DirectoryId, std::string> seen;
  for (const auto& root : roots_) {
    if (!root->meta()) continue;
    const MetaProperties& meta = required(root->meta());
    if (!first || required(first->meta()).cluster_id.empty()) first = root.get();
    const bool open = meta.cluster_id.empty();  // formatting was interrupted by a crash
    if ((!open && meta.cluster_id != required(first->meta()).cluster_id) ||
        meta.node_id != required(first->meta()).node_id) {
      return cannot_start(
          "{} belongs to node {} of cluster {}, but {} belongs to node {} of cluster {}",
          root->path(), meta.node_id, meta.cluster_id, first->path(),
          required(first->meta()).node_id, required(first->meta()).cluster_id);
    }
    if (!meta.directory_id) continue;
    const auto [other, fresh] = seen.emplace(*meta.directory_id, root->path());
    if (!fresh) {
      return cannot_start("{} and {} have the same directory.id: one is a copy of the other",
                          other->second, root->path());
    }
  }
  return {};
}

std::optional<MetaProperties> DirectoryRoots::found() const {
  std::optional<MetaProperties> found;
  for (const auto& root : roots_) {
    if (root->meta() && (!found || found->cluster_id.empty())) found = root->meta();
  }
  return found;
}

runtime::Task<StartResult<>> DirectoryRoots::format(std::string cluster_id, BrokerId node_id) {
  for (const auto& root : roots_) {
    if (!root->online()) continue;
    auto done = co_await root->format(cluster_id, node_id);
    if (!done) co_return done;
  }
  co_return StartResult<>();
}

void DirectoryRoots::unlock() {
  for (const auto& root : roots_) root->unlock();
}

}  // namespace cairn::storage
