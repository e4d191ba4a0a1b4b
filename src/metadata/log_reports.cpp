// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/log/names.hpp>
#include <cairn/metadata/disk_conditions.hpp>
#include <cairn/metadata/handovers.hpp>
#include <cairn/metadata/log_reports.hpp>
#include <cairn/metadata/partitions.hpp>

#include "log_comparison.hpp"
#include "wire.hpp"

namespace cairn::metadata {
namespace {

/// Kafka's reserved directory IDs carry the evidence.
DirectoryId directory_for(LogEvidence evidence) {
  if (evidence == LogEvidence::loss) return lost_directory;
  return evidence == LogEvidence::unproven ? unassigned_directory : migrating_directory;
}

LogEvidence evidence_of(const DirectoryId& directory) {
  if (directory == lost_directory) return LogEvidence::loss;
  return directory == migrating_directory ? LogEvidence::proven : LogEvidence::unproven;
}

std::map<std::pair<TopicId, PartitionIndex>, LogReport> reports_in(
    const protocol::FetchRequest& request) {
  std::map<std::pair<TopicId, PartitionIndex>, LogReport> reports;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      const PartitionIndex index(partition.partition);
      reports[{topic.topic_id, index}] = {.topic = topic.topic_id,
                                          .partition = index,
                                          .leader_epoch = Epoch(partition.current_leader_epoch),
                                          .last_epoch = Epoch(partition.last_fetched_epoch),
                                          .log_end = Offset(partition.fetch_offset),
                                          .high_watermark = Offset(partition.high_watermark),
                                          .evidence = evidence_of(partition.replica_directory_id)};
    }
  }
  return reports;
}

PartitionChange change_among_active(const Image& image, const config::ServerConfig& server,
                                    const Topic& topic, PartitionIndex index) {
  const auto acceptable = [&image](BrokerId id) { return image.is_active(id); };
  return {topic.id, index, *topic.partition(index),
          partition_rules(image, server, topic, acceptable)};
}

/// The replica loses leadership if another is in sync, and leaves the ISR if enough others are.
/// The new leader epoch voids any proposal in flight that would add it again. A leader that alone
/// is in sync resigns, so that its log is compared with those of the ELR.
std::optional<Record> remove_damaged(const Image& image, const config::ServerConfig& server,
                                     const Topic& topic, PartitionIndex index, BrokerId replica) {
  const Partition& partition = *topic.partition(index);
  const std::vector<BrokerId> others = without(partition.isr, {replica});
  PartitionChange change = change_among_active(image, server, topic, index);
  if (others.empty()) {
    const auto is_active = [&image](BrokerId id) { return image.is_active(id); };
    if (std::ranges::any_of(partition.elr, is_active)) change.set_target_isr({});
  } else if (are_enough_in_sync(partition, others, effective_min_isr(image, topic, server))) {
    change.set_target_isr(others).set_new_leader_epoch();
  } else if (partition.leader == replica) {
    change.set_leader(others.front());
  }
  return change.build();
}

ReportedLog describe_log(const Image& image, const Partition& partition, BrokerId id,
                         LogReport log) {
  // The last known leader is eligible only for lack of others: it has lost what it did not flush.
  if (partition.isr.empty() && partition.elr.empty()) {
    if (contains(partition.last_known_elr, id)) log.evidence = LogEvidence::loss;
  }
  return {.broker = id,
          .log = log,
          .is_eligible = contains(eligible_replicas(partition), id),
          .is_active = image.is_active(id),
          .is_healthy = disk_condition(image, partition, id).state == log::DiskState::healthy};
}

/// Whether waiting cannot produce a better log: every eligible replica has started empty in a new
/// directory, and all the others have reported. A directory that is only offline may return.
bool has_all_remaining_logs(const Partition& partition, std::size_t reported) {
  const auto is_replaced = [&](BrokerId id) {
    return partition.directory_of(id) == lost_directory;
  };
  const auto replaced = std::ranges::count_if(partition.replicas, is_replaced);
  return std::ranges::all_of(eligible_replicas(partition), is_replaced) &&
         std::cmp_equal(reported, std::ssize(partition.replicas) - replaced);
}

}  // namespace

protocol::FetchRequest to_request(BrokerId from, BrokerEpoch epoch,
                                  std::span<const LogReport> reports) {
  protocol::FetchRequest request;
  request.replica_state = {.replica_id = from.value(), .replica_epoch = epoch.value()};
  request.max_bytes = 0;
  for (const LogReport& report : reports) {
    if (request.topics.empty() || request.topics.back().topic_id != report.topic) {
      request.topics.emplace_back().topic_id = report.topic;
    }
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition = report.partition.value();
    partition.current_leader_epoch = report.leader_epoch.value();
    partition.last_fetched_epoch = report.last_epoch.value();
    partition.fetch_offset = report.log_end.value();
    partition.high_watermark = report.high_watermark.value();
    partition.replica_directory_id = directory_for(report.evidence);
  }
  return request;
}

bool has_log_reports(const protocol::FetchRequest& request) {
  return request.max_bytes == 0 && request.replica_state.replica_epoch >= 0 &&
         !request.topics.empty() && request.topics.front().topic_id != log::metadata_topic_id;
}

const std::vector<BrokerId>& eligible_replicas(const Partition& partition) {
  if (!partition.isr.empty()) return partition.isr;
  return partition.elr.empty() ? partition.last_known_elr : partition.elr;
}

bool are_enough_in_sync(const Partition& partition, const std::vector<BrokerId>& members,
                        std::int32_t min_isr) {
  const std::vector<BrokerId> leaving =
      awaits_removal_of_leader(partition) ? partition.removing_replicas : std::vector<BrokerId>();
  const std::size_t factor = partition.replicas.size() - leaving.size();
  return without(members, leaving).size() >=
         std::min(static_cast<std::size_t>(std::max(min_isr, 1)), factor);
}

Decision<protocol::FetchResponse> LogReports::decide(const Image& image,
                                                     const Heartbeats& heartbeats,
                                                     const BrokerContext& context,
                                                     const protocol::FetchRequest& request) {
  Decision<protocol::FetchResponse> decision;
  const BrokerId from(request.replica_state.replica_id);
  const Broker* broker = image.broker(from);
  if (broker == nullptr || broker->epoch.value() != request.replica_state.replica_epoch) {
    decision.response.error_code = ErrorCode::stale_broker_epoch;
    return decision;
  }
  for (const auto& [key, report] : reports_in(request)) {
    const Partition* partition = image.partition(report.topic, report.partition);
    if (partition == nullptr || partition->leader_epoch != report.leader_epoch ||
        !partition->has_replica(from)) {
      continue;
    }
    std::optional<Record> record;
    if (partition->leader == no_broker) {
      store(from, broker->epoch, report, context.now);
      record = elect_one(image, heartbeats, context, key);
    } else if (report.evidence == LogEvidence::loss) {
      record =
          remove_damaged(image, context.server, *image.topic(report.topic), report.partition, from);
    }
    if (record) decision.records.push_back(*std::move(record));
  }
  return decision;
}

std::vector<Record> LogReports::elect(const Image& image, const Heartbeats& heartbeats,
                                      const BrokerContext& context) {
  std::vector<Record> records;
  for (auto next = partitions_.begin(); next != partitions_.end();) {
    const Key key = (next++)->first;  // elect_one() may erase the entry
    if (auto record = elect_one(image, heartbeats, context, key)) {
      records.push_back(*std::move(record));
    }
  }
  return records;
}

BrokerId LogReports::most_complete(const Image& image, const TopicId& topic,
                                   PartitionIndex index) const {
  const Partition* partition = image.partition(topic, index);
  const auto found = partitions_.find({topic, index});
  if (partition == nullptr || found == partitions_.end() ||
      found->second.leader_epoch != partition->leader_epoch) {
    return no_broker;
  }
  std::vector<ReportedLog> logs;
  for (const auto& [id, stored] : found->second.by_broker) {
    const bool is_current = image.is_active(id) && image.broker(id)->epoch == stored.broker_epoch;
    if (is_current && image.broker(id)->has_directory(partition->directory_of(id))) {
      logs.push_back(describe_log(image, *partition, id, stored.log));
    }
  }
  const ReportedLog* best = most_complete_of(logs);
  return best == nullptr ? no_broker : best->broker;
}

void LogReports::store(BrokerId from, BrokerEpoch epoch, const LogReport& report, Instant now) {
  Reports& reports = partitions_[{report.topic, report.partition}];
  if (reports.leader_epoch != report.leader_epoch) reports = {.leader_epoch = report.leader_epoch};
  const auto before = reports.by_broker.find(from);
  // Replicas that start together should be compared, however long another one has been waiting.
  if (before == reports.by_broker.end() || before->second.broker_epoch != epoch) {
    reports.since = now;
  }
  reports.by_broker[from] = {.broker_epoch = epoch, .log = report};
}

std::optional<Record> LogReports::elect_one(const Image& image, const Heartbeats& heartbeats,
                                            const BrokerContext& context, const Key& key) {
  const Reports& reports = partitions_.at(key);
  const Partition* partition = image.partition(key.first, key.second);
  if (partition == nullptr || partition->leader_epoch != reports.leader_epoch) {
    partitions_.erase(key);
    return std::nullopt;
  }
  const bool may_wait = context.now < reports.since + longest_wait;
  const Topic& topic = *image.topic(key.first);
  LogComparison comparison{
      .logs = {},
      .eligible = eligible_replicas(*partition).size(),
      .allows_unclean = unclean_election_enabled(image, topic, context.server)};
  std::vector<ReportedLog> logs;
  for (const BrokerId id : partition->replicas) {
    const Broker* broker = image.broker(id);
    if (broker == nullptr) continue;
    const bool is_eligible = contains(eligible_replicas(*partition), id);
    if (!broker->has_directory(partition->directory_of(id))) {
      if (is_eligible) ++comparison.offline;
      continue;
    }
    const bool is_running =
        heartbeats.lives(id, broker->epoch, context.now) && (broker->active() || may_wait);
    const auto stored = reports.by_broker.find(id);
    if (is_running && stored != reports.by_broker.end() &&
        stored->second.broker_epoch == broker->epoch) {
      logs.push_back(describe_log(image, *partition, id, stored->second.log));
      continue;
    }
    if (is_running && may_wait && reports_disks(image, id)) comparison.awaits_reports = true;
    // Its log may still be loading, and it would lose records to a leader that is out of sync.
    if (is_eligible && broker->active()) comparison.allows_unclean = false;
  }
  comparison.logs = logs;
  if (has_all_remaining_logs(*partition, logs.size())) comparison.allows_unclean = true;
  const std::optional<ChosenLeader> chosen = choose_leader(comparison);
  if (!chosen) return std::nullopt;
  partitions_.erase(key);
  PartitionChange change = change_among_active(image, context.server, topic, key.second);
  if (chosen->is_unclean) change.set_election(Election::unclean);
  return change.set_leader(chosen->broker).build();
}

}  // namespace cairn::metadata
