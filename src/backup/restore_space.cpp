// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <numeric>

#include <fmt/format.h>

#include <cairn/backup/restore_space.hpp>
#include <cairn/base/display.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/text.hpp>

namespace cairn::backup {
namespace {

constexpr std::int64_t mebibyte = 1 << 20;

std::string size_text(std::int64_t bytes) { return human_bytes(static_cast<double>(bytes)); }

/// Above the broker's reserve, and above the margin at which a full disk counts as healthy again.
std::int64_t room_of(const Volume& volume, const RestoreRequest& request) {
  const std::int64_t reserve = std::min(volume.total_bytes / 8, 32 * mebibyte);
  const std::int64_t margin =
      std::min(volume.total_bytes / 20, (request.skips_space_check ? 4 : 1024) * mebibyte);
  return std::max<std::int64_t>(volume.free_bytes - reserve - margin, 0);
}

std::int64_t segment_bytes_of(const PlannedTopic& topic, const TargetSpace& space) {
  return text::parse_integer(topic.setting("internal.segment.bytes"))
      .or_else([&] { return text::parse_integer(topic.setting("segment.bytes")); })
      .value_or(space.default_segment_bytes);
}

/// The most that a replica keeps on its disk once its closed segments are uploaded.
std::int64_t local_limit(const PlannedTopic& topic, const TargetSpace& space) {
  return topic.is_uploaded() ? segment_bytes_of(topic, space) : INT64_MAX;
}

/// What the replicas that are not imported yet need.
struct Demand {
  std::int64_t total = 0;
  std::map<BrokerId, std::int64_t> placed = {};  // of topics that exist
  std::int64_t least = 0, most = 0;              // of new topics, for any one broker
  std::int64_t largest = 0;                      // replica of a new topic
  std::int64_t cleaning = 0;                     // the cleaner copies one segment at a time
};

void add_new_topic(const PlannedTopic& topic, std::vector<std::int64_t> sizes, int brokers,
                   Demand& demand) {
  std::ranges::sort(sizes);
  const std::int64_t count = std::ssize(sizes), replicas = count * topic.replication_factor;
  const std::int64_t fewest = std::min(replicas / brokers, count);
  const std::int64_t most = std::min((replicas + brokers - 1) / brokers, count);
  demand.least += std::reduce(sizes.begin(), sizes.begin() + fewest);
  demand.most += std::reduce(sizes.end() - most, sizes.end());
  demand.total += std::reduce(sizes.begin(), sizes.end()) * topic.replication_factor;
  if (count > 0) demand.largest = std::max(demand.largest, sizes.back());
}

void add_begun_partition(const TopicPartition& partition, std::int64_t size,
                         const TargetSpace& space, Demand& demand) {
  for (const auto& [broker, volumes] : space.brokers) {
    for (const Volume& volume : volumes) {
      const auto replica = volume.replicas.find(partition);
      if (replica == volume.replicas.end()) continue;
      const std::int64_t rest = std::max<std::int64_t>(size - replica->second, 0);
      demand.placed[broker] += rest;
      demand.total += rest;
    }
  }
}

Demand demand_of(const RestorePlan& plan, const PartitionBytes& sizes, const TargetSpace& space,
                 int brokers) {
  Demand demand;
  for (const PlannedTopic& topic : plan.topics) {
    const std::int64_t limit = local_limit(topic, space);
    std::vector<std::int64_t> local;
    auto row = sizes.lower_bound({topic.target, PartitionIndex(0)});
    for (; row != sizes.end() && row->first.topic == topic.target; ++row) {
      local.push_back(std::min(row->second, limit));
      if (topic.setting("cleanup.policy").contains("compact")) {
        demand.cleaning =
            std::max(demand.cleaning, std::min(row->second, segment_bytes_of(topic, space)));
      }
      if (topic.exists) add_begun_partition(row->first, local.back(), space, demand);
    }
    if (!topic.exists) add_new_topic(topic, std::move(local), std::max(brokers, 1), demand);
  }
  return demand;
}

std::unexpected<Error> too_large(std::int64_t needed, std::string_view where, std::int64_t room) {
  return invalid(fmt::format(
      "the restore needs about {} {}, but only {} can be used there; free or add disk space, or "
      "restore less with --topic or --replication-factor. If the estimate is too high, add "
      "--skip-space-check",
      size_text(needed), where, size_text(room)));
}

void note_uploads(RestorePlan& plan) {
  std::vector<std::string> tiered;
  for (const PlannedTopic& topic : plan.topics) {
    if (topic.is_uploaded()) tiered.push_back(topic.target);
  }
  if (tiered.empty()) return;
  plan.notes.push_back(fmt::format(
      "{}: each replica needs disk space for one segment; the restore waits for uploads, and "
      "uploaded segments leave the disks regardless of local.retention.*",
      some_of(tiered)));
}

}  // namespace

std::int64_t restored_bytes(const Copy& copy, const CopyCoverage& coverage) {
  if (coverage.runs.empty()) return 0;
  std::vector<std::pair<Offset, Offset>> dropped;
  dropped.reserve(coverage.aborted.size() + copy.open_transactions.size());
  for (const AbortedTransaction& one : coverage.aborted)
    dropped.emplace_back(one.first, one.marker);
  for (const auto& [producer, first] : copy.open_transactions)
    dropped.emplace_back(first, copy.end);
  std::ranges::sort(dropped);
  double kept = 0;
  Offset next = std::max(copy.start, Offset(0));
  for (const auto& [from, to] : dropped) {
    if (const Offset end = std::min(from, copy.end); end > next)
      kept += static_cast<double>(end - next);
    next = std::max(next, to);
  }
  if (copy.end > next) kept += static_cast<double>(copy.end - next);
  const auto covered = static_cast<double>(coverage.runs.back().to - coverage.runs.front().from);
  return static_cast<std::int64_t>(static_cast<double>(coverage.bytes) *
                                   std::min(kept / std::max(covered, 1.0), 1.0));
}

Result<> plan_space(const RestoreRequest& request, RestorePlan& plan, const PartitionBytes& sizes,
                    const TargetSpace& space, int brokers) {
  note_uploads(plan);
  Demand demand = demand_of(plan, sizes, space, brokers);
  demand.total += demand.cleaning;
  if (request.skips_space_check || MUTANT("RST4")) return {};
  std::int64_t all_room = 0, largest_room = 0;
  std::vector<std::string> tight;
  for (const auto& [broker, volumes] : space.brokers) {
    std::int64_t room = 0;
    for (const Volume& volume : volumes) {
      room += room_of(volume, request);
      largest_room = std::max(largest_room, room_of(volume, request));
    }
    const bool has_replicas = demand.placed[broker] + demand.least > 0;
    const std::int64_t placed = demand.placed[broker] + (has_replicas ? demand.cleaning : 0);
    if (placed + demand.least > room)
      return too_large(placed + demand.least, fmt::format("on broker {}", broker), room);
    if (placed + demand.most > room) tight.push_back(fmt::format("broker {}", broker));
    all_room += room;
  }
  if (const int unknown = brokers - static_cast<int>(space.brokers.size()); unknown > 0) {
    plan.notes.push_back(fmt::format(
        "the free space of {} is unknown ({}), so the restore may fill a disk",
        counted(unknown, "broker"), space.why_unknown.empty() ? "fenced" : space.why_unknown));
  } else if (demand.total > all_room) {
    return too_large(demand.total, "on all brokers together", all_room);
  } else if (demand.largest > largest_room) {
    return too_large(demand.largest, "on one disk for its largest partition", largest_room);
  }
  if (!tight.empty()) {
    plan.notes.push_back(fmt::format(
        "the restore stops early if the largest partitions are placed on {}, for lack of space",
        some_of(tight)));
  }
  return {};
}

ImportAllowance import_allowance(const RestoreRequest& request, const RestorePlan& plan,
                                 const TargetSpace& space) {
  // The journal and the replicas of other brokers may be on the same file system.
  constexpr std::int64_t copies_on_a_volume = 4;
  std::map<std::string_view, std::int64_t> limits;
  for (const PlannedTopic& topic : plan.topics) limits[topic.target] = local_limit(topic, space);
  ImportAllowance least{.bytes = 256 * mebibyte};
  for (const auto& [broker, volumes] : space.brokers) {
    for (const Volume& volume : volumes) {
      if (volume.replicas.empty() || MUTANT("RST5")) continue;
      std::int64_t uploads = 0;
      for (const auto& [partition, size] : volume.replicas) {
        const auto limit = limits.find(partition.topic);
        if (limit != limits.end() && size > limit->second) uploads += size - limit->second;
      }
      const std::int64_t bytes =
          std::max<std::int64_t>(room_of(volume, request) - uploads, 0) / copies_on_a_volume;
      if (bytes < least.bytes) least = {bytes, broker, volume.free_bytes, uploads};
    }
  }
  return least;
}

}  // namespace cairn::backup
