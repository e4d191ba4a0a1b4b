// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <set>

#include <cairn/base/clamp.hpp>
#include <cairn/diagnosis/storage_status.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

/// REQUIRES: the report has a store.
StoreStatus store_status_of(const status::Report& report) {
  StoreStatus found{.store = report.remote_stores.front()};
  // Release 0.3 has tiered storage without an owner.
  const bool has_owners = report.node() != nullptr && !report.node()->version.starts_with("0.3.");
  found.awaits_owner = has_owners && found.store.claim < 0;
  for (const status::TieredPartition& one : report.tiered_partitions) {
    if (!one.error.empty()) found.failing.push_back(one.partition);
    if (!one.error.empty() && one.failing_ms >= 60'000) found.stuck.push_back(one.partition);
    if (one.unlisted_from != no_offset) found.unlisted.push_back(one.partition);
  }
  put_user_topics_first(found.failing);
  put_user_topics_first(found.stuck);
  put_user_topics_first(found.unlisted);
  return found;
}

void add_failing_fetches(BrokerId follower, const status::Report& report, StorageStatus& storage) {
  constexpr std::int64_t shortest_ms = 2'000;  // a few fetches fail whenever a leader changes
  for (const status::FailingFetch& one : report.failing_fetches) {
    if (one.failing_ms < shortest_ms) continue;
    const TopicPartition partition = one.partition.topic.empty() ? TopicPartition() : one.partition;
    status::FailingFetch& longest = storage.failing_fetches[{follower, one.leader, partition}];
    if (one.failing_ms > longest.failing_ms) longest = one;
  }
}

}  // namespace

const status::Directory* StorageStatus::find(BrokerId broker, log::DiskState state) const {
  const auto found = std::ranges::find_if(
      directories, [&](const auto& one) { return one.broker == broker && one.state == state; });
  return found == directories.end() ? nullptr : &*found;
}

const status::Directory* StorageStatus::full_within(BrokerId broker,
                                                    std::chrono::milliseconds time) const {
  const status::Directory* first = nullptr;
  for (const status::Directory& one : directories) {
    if (one.broker != broker || !one.holds_partitions || one.seconds_left < 0) continue;
    if (one.seconds_left > time / std::chrono::seconds(1)) continue;
    if (first == nullptr || one.seconds_left < first->seconds_left) first = &one;
  }
  return first;
}

const status::DamagedReplica* StorageStatus::damage(BrokerId broker,
                                                    const TopicPartition& partition) const {
  const auto replicas = damaged.find(broker);
  if (replicas == damaged.end()) return nullptr;
  const auto found = replicas->second.find(partition);
  return found == replicas->second.end() ? nullptr : &found->second;
}

const status::FailingFetch* StorageStatus::fetch_failure(BrokerId follower, BrokerId leader,
                                                         const TopicPartition& partition) const {
  if (failing_fetches.empty()) return nullptr;
  auto found = failing_fetches.find({follower, leader, TopicPartition()});
  if (found == failing_fetches.end()) found = failing_fetches.find({follower, leader, partition});
  return found == failing_fetches.end() ? nullptr : &found->second;
}

StorageStatus merge_storage(const client::ClusterDescription& cluster,
                            const std::map<BrokerId, const status::Report*>& reports) {
  StorageStatus storage;
  std::set<std::pair<BrokerId, std::string>> seen;
  for (const auto& [id, report] : reports) {
    std::ranges::copy(report->directories, std::back_inserter(storage.directories));
    for (const status::DamagedReplica& replica : report->damaged_replicas)
      storage.damaged[id][replica.partition] = replica;
    add_failing_fetches(id, *report, storage);
    if (!report->remote_stores.empty()) storage.stores[id] = store_status_of(*report);
    if (const auto& steps = report->ignored_steps; !steps.empty())
      storage.ignored_steps[id] = std::ranges::max(steps, {}, &status::IgnoredStep::left_ms);
    for (const status::Directory& one : report->published_directories) {
      const auto own = reports.find(one.broker);
      if (own != reports.end() && !own->second->directories.empty()) continue;
      // The condition of a broker that has stopped is outdated, but a broker whose disk is stalled
      // or full may have withdrawn.
      const bool runs =
          std::ranges::count(cluster.brokers, one.broker, &client::BrokerNode::id) > 0;
      const bool may_withdraw =
          one.state == log::DiskState::stalled || one.state == log::DiskState::full;
      if (!runs && !may_withdraw) continue;
      if (seen.emplace(one.broker, one.id).second) storage.directories.push_back(one);
    }
  }
  std::ranges::sort(storage.directories, {}, [](const status::Directory& one) {
    return std::tie(one.broker, one.path, one.id);
  });
  return storage;
}

std::string directory_name(const status::Directory& directory) {
  if (directory.path.empty()) return "log directory with ID " + directory.id;
  return (directory.holds_partitions ? "log directory " : "metadata directory ") + directory.path;
}

std::string describe_space(const status::Directory& directory) {
  if (directory.total_bytes <= 0) return {};
  std::string text =
      fmt::format("{} of {} free", human_bytes(static_cast<double>(directory.free_bytes)),
                  human_bytes(static_cast<double>(directory.total_bytes)));
  if (directory.is_filling())
    text += ", full in about " + human_duration(std::chrono::seconds(directory.seconds_left));
  return text;
}

std::string describe_ignored_step(const status::IgnoredStep& step) {
  const auto text = [](std::int64_t ms) {
    constexpr std::chrono::milliseconds century = std::chrono::years(100);
    return human_duration(
        std::chrono::milliseconds(clamp_value<std::int64_t>(ms, 0, century.count())));
  };
  if (step.kind == "unconfirmed") {
    return fmt::format("waits up to {} more for another broker to confirm its clock",
                       text(step.left_ms));
  }
  if (!step.is_step()) {
    return fmt::format("has a clock that is {} {} those of other brokers", text(step.step_ms),
                       step.kind == "ahead" ? "ahead of" : "behind");
  }
  return fmt::format("ignores a {} step of its clock by {} for another {}",
                     step.kind.empty() ? "forward" : "backward", text(step.step_ms),
                     text(step.left_ms));
}

std::string_view remedy_of_ignored_step(const status::IgnoredStep& step) {
  if (step.is_step()) return "correct the clock, or restart the node if the clock is right";
  return step.kind == "unconfirmed" ? "start or reconnect another broker, or run `cairn cluster "
                                      "decommission ID` for each that will not return"
                                    : "synchronize the clocks of all brokers";
}

bool responds_again(const status::Directory& directory) {
  return directory.state == log::DiskState::stalled &&
         directory.flush_ms < static_cast<double>(log::suspect_latency.count());
}

std::string describe_fault(const status::Directory& directory) {
  if (directory.state == log::DiskState::full)
    return describe_space(directory) + (directory.lacks_inodes ? ", but no inodes" : "");
  if (responds_again(directory)) return "the disk responds again";
  if (directory.flush_ms < 1) return {};
  const std::string latency = milliseconds_text(directory.flush_ms);
  if (directory.state == log::DiskState::slow) return "flushes take " + latency;
  if (directory.state != log::DiskState::stalled) return {};
  return "an operation has been pending for at least " + latency;
}

}  // namespace cairn::diagnosis
