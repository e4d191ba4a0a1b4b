// SPDX-License-Identifier: Apache-2.0
// Findings about offline and under-replicated partitions, and about moves. Partitions with the same
// cause share one finding.
#include <algorithm>

#include <fmt/ranges.h>

#include <cairn/diagnosis/partition_verdict.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

using client::PartitionMetadata;

bool is_among(const std::vector<BrokerId>& brokers, BrokerId id) {
  return std::ranges::count(brokers, id) > 0;
}

std::string unclean_election(const TopicPartition& id) {
  return fmt::format("cairn cluster elect unclean --topic {} --partition {}", shell_word(id.topic),
                     id.partition);
}

/// Indexes the replicas of the reports, so that the rules stay linear in the number of partitions.
class ReplicaIndex {
 public:
  explicit ReplicaIndex(const Facts* facts) {
    if (facts == nullptr) return;
    for (const auto& [id, broker] : facts->brokers) {
      for (const auto& replica : broker.report.replicas)
        replicas_[{replica.partition, id}] = &replica;
      for (const auto& one : broker.report.candidates) candidates_[one.partition].push_back(one);
    }
  }

  const status::Replica* find(const TopicPartition& partition, BrokerId id) const {
    const auto found = replicas_.find({partition, id});
    return found == replicas_.end() ? nullptr : found->second;
  }
  std::span<const status::Candidate> candidates(const TopicPartition& partition) const {
    const auto found = candidates_.find(partition);
    if (found == candidates_.end()) return {};
    return found->second;
  }

 private:
  std::map<std::pair<TopicPartition, BrokerId>, const status::Replica*> replicas_;
  std::map<TopicPartition, std::vector<status::Candidate>> candidates_;
};

class PartitionRules {
 public:
  explicit PartitionRules(Examination& exam)
      : exam_(exam),
        facts_(exam.facts),
        replicas_(&facts_),
        earlier_replicas_(facts_.earlier.get()),
        fetch_failures_(exam.events(EventKind::replication, std::chrono::seconds(10))) {}

  void run() {
    for (const client::TopicMetadata& topic : facts_.status.topics) {
      for (const PartitionMetadata& partition : topic.partitions) {
        const bool is_whole =
            partition.leader != no_broker && partition.isr.size() == partition.replicas.size();
        if (is_whole) continue;
        const TopicPartition id{topic.name, partition.index};
        if (exam_.covers(id)) examine(id, partition);
      }
    }
    for (auto& [key, bundle] : bundles_) finish(bundle);
  }

 private:
  /// What is wrong with one replica. The evidence is that of the bundle's first partition.
  struct Reason {
    Code code = Code::under_replicated;
    std::string cause = {};
    std::string evidence = {};
    std::string next_command = "cairn cluster health --wait 300";
    std::vector<LaterStep> later = {};
    bool has_own_finding = false;  // that of the disk or the log, which names the partitions
  };
  struct Bundle {
    Reason reason;
    std::vector<BrokerId> brokers;
    std::vector<TopicPartition> partitions;
  };

  void examine(const TopicPartition& id, const PartitionMetadata& partition) {
    const PartitionVerdict verdict = verdict_of(facts_.status, exam_.storage, id.topic, partition);
    if (verdict.condition == Condition::offline) return examine_offline(id, partition);
    const std::vector<BrokerId>& missing = verdict.missing;
    const bool rejects = verdict.condition == Condition::under_min_isr;
    std::vector<std::string> causes;
    for (const BrokerId follower : missing) {
      Reason reason = why_out_of_sync(id, partition, follower);
      causes.push_back(reason.cause);
      if (!rejects && !reason.has_own_finding) note(id, {follower}, std::move(reason));
    }
    if (rejects && !missing.empty()) {
      const bool is_unreachable_value =
          std::cmp_greater(verdict.min_isr, partition.replicas.size());
      note(id, missing,
           {.code = Code::below_min_isr,
            .cause =
                fmt::format("the ISR is smaller than min.insync.replicas={}{}: {}", verdict.min_isr,
                            is_unreachable_value ? ", which exceeds the replication factor" : "",
                            fmt::join(causes, "; ")),
            .evidence =
                fmt::format("{} has the replicas {} and the ISR {}", id,
                            fmt::join(partition.replicas, ","), fmt::join(partition.isr, ","))});
    }
    const auto move = facts_.status.moves.find(id);
    if (move == facts_.status.moves.end()) return;
    for (const BrokerId target : move->second.adding) {
      if (!is_among(partition.isr, target)) examine_move(id, partition, target);
    }
  }

  void examine_offline(const TopicPartition& id, const PartitionMetadata& partition) {
    OfflineCause cause = offline_cause(facts_.status.cluster, partition, replicas_.candidates(id));
    Reason reason{
        .code = Code::partition_offline,
        .cause = std::move(cause.text),
        .evidence = fmt::format("{} has a replication factor of {}, on {}", id,
                                partition.replicas.size(), name_all("broker", partition.replicas))};
    if (cause.kind == OfflineCause::Kind::awaits_second_replica) {
      reason.evidence += fmt::format(
          "; to end the wait without that replica, run `{}`, which loses any acknowledged records "
          "that the running replicas lack",
          unclean_election(id));
    } else if (cause.kind == OfflineCause::Kind::disk_replaced) {
      reason.code = Code::replica_disk_replaced;
      reason.next_command = command_on("cairn topic describe", id.topic);
      reason.later = {{"elect a running replica, which may lose records", unclean_election(id)}};
    }
    note(id, partition.replicas, std::move(reason));
  }

  /// The disk or the log of the follower, or the stalled disk of its leader.
  std::optional<Reason> storage_reason(const TopicPartition& id, BrokerId leader,
                                       BrokerId follower) const {
    const auto reason = [](BrokerId broker, std::string_view what) {
      return Reason{.cause = fmt::format("broker {} {}", broker, what), .has_own_finding = true};
    };
    const status::Directory* const disk = exam_.disk_fault(follower, id);
    const log::DiskState state = disk == nullptr ? log::DiskState::healthy : disk->state;
    if (state == log::DiskState::stalled) return reason(follower, "has a stalled disk");
    if (exam_.is_fenced(follower)) return std::nullopt;
    if (state == log::DiskState::slow) return reason(follower, "has a slow disk");
    if (state != log::DiskState::healthy) return std::nullopt;
    const status::Directory* const leader_disk = exam_.disk_fault(leader, id);
    if (leader_disk != nullptr && leader_disk->state == log::DiskState::stalled)
      return reason(leader, "leads, and has a stalled disk");
    const status::DamagedReplica* const damage = exam_.storage.damage(follower, id);
    if (damage == nullptr || !damage->is_ahead_of_metadata) return std::nullopt;
    return reason(follower, "has a log that is newer than the metadata");
  }

  Reason why_out_of_sync(const TopicPartition& id, const PartitionMetadata& partition,
                         BrokerId follower) const {
    if (auto found = storage_reason(id, partition.leader, follower)) return *std::move(found);
    const status::Report& report = exam_.report(follower);
    const auto reason = [&](Code code, std::string_view what, std::string evidence = {}) {
      return Reason{.code = code,
                    .cause = fmt::format("broker {} {}", follower, what),
                    .evidence = std::move(evidence)};
    };
    if (exam_.is_fenced(follower))
      return reason(
          Code::follower_fenced,
          "is fenced: it has stopped, is starting, or cannot reach the active controller");
    if (report.node() != nullptr && report.node()->recovering_logs > 0) {
      return reason(Code::follower_recovering, "is recovering its logs after an unclean shutdown",
                    counted(report.node()->recovering_logs, "log") + " to recover");
    }
    if (is_among(partition.offline, follower))
      return reason(Code::follower_directory_failed, "has lost the log directory of the replica");
    if (const auto full = full_directory(follower))
      return reason(Code::follower_disk_full, "has a full disk", *full + " is full");
    for (const ReportedEvent* failure : fetch_failures_) {
      if (failure->code != event_code::fetch_failed) continue;
      if (failure->reported_by != follower || failure->broker != partition.leader) continue;
      // A few fetches fail whenever a leader changes.
      if (failure->last - failure->first < std::chrono::seconds(2)) continue;
      if (!failure->topic.empty() && failure->topic != id.topic) continue;
      return reason(
          Code::follower_fetch_failing,
          fmt::format("cannot fetch from broker {}: {}", partition.leader, failure->detail),
          as_evidence(*failure));
    }
    if (const auto limit = throttle(id, partition.leader, follower)) {
      Reason throttled =
          reason(Code::follower_throttled, fmt::format("replicates under a throttle of {}/s",
                                                       human_bytes(static_cast<double>(*limit))));
      throttled.next_command = "cairn cluster reassign --unthrottle";
      return throttled;
    }
    const auto now = behind(replicas_, id, partition.leader, follower);
    const auto before = behind(earlier_replicas_, id, partition.leader, follower);
    if (now && before && *now > *before) {
      return reason(Code::follower_slow, "replicates more slowly than the producers write",
                    fmt::format("its replica of {} is {} behind, and loses {:.0f} per second", id,
                                counted(*now, "record"), facts_.rate(*now - *before)));
    }
    const std::string evidence =
        now ? fmt::format("its replica of {} is {} behind", id, counted(*now, "record")) : "";
    if (now && before && *now < *before)
      return reason(Code::under_replicated, "is catching up", evidence);
    return {
        .cause = fmt::format(
            "unknown: broker {} is running, and reports no reason for being out of sync", follower),
        .evidence = evidence};
  }

  void examine_move(const TopicPartition& id, const PartitionMetadata& partition, BrokerId target) {
    Reason reason{.next_command =
                      fmt::format("cairn cluster reassign --cancel --topic {} --partition {}",
                                  shell_word(id.topic), id.partition)};
    const auto limit = throttle(id, partition.leader, target);
    if (exam_.is_fenced(target)) {
      reason.code = Code::move_target_fenced;
      reason.cause = fmt::format("the target, broker {}, is fenced", target);
    } else if (const auto full = full_directory(target)) {
      reason.code = Code::move_target_full;
      reason.cause = fmt::format("the target, broker {}, has a full disk", target);
      reason.evidence = *full + " is full";
    } else if (limit && inflow(id) > static_cast<double>(*limit)) {
      reason.code = Code::move_throttled;
      reason.cause = fmt::format("the throttle of {}/s is below the rate at which producers write",
                                 human_bytes(static_cast<double>(*limit)));
      reason.evidence = fmt::format("{} grows by {}/s", id, human_bytes(inflow(id)));
      reason.next_command = "cairn cluster reassign --unthrottle";
    } else {
      return;
    }
    note(id, {target}, std::move(reason));
  }

  /// Bytes per second; 0 if unknown.
  double inflow(const TopicPartition& id) const {
    const LogFacts* const before = facts_.earlier ? facts_.earlier->log(id) : nullptr;
    return before == nullptr || before->size < 0 ? 0
                                                 : facts_.rate(facts_.log(id)->size - before->size);
  }

  std::optional<std::string> full_directory(BrokerId id) const {
    const BrokerFacts* const broker = facts_.broker(id);
    const status::Directory* const full = exam_.storage.find(id, log::DiskState::full);
    if (full != nullptr && full->holds_partitions)
      return full->path.empty() ? "the " + directory_name(*full) : full->path;
    if (broker == nullptr) return std::nullopt;
    for (const DirectoryFacts& directory : broker->directories) {
      if (broker->is_full(directory.path) || directory.usable_bytes == 0) return directory.path;
    }
    return std::nullopt;
  }

  std::optional<std::int64_t> throttle(const TopicPartition& id, BrokerId leader,
                                       BrokerId follower) const {
    std::vector<BrokerId> throttling;
    for (const BrokerId broker : {leader, follower}) {
      const status::Replica* const replica = replicas_.find(id, broker);
      if (replica != nullptr && replica->is_throttled) throttling.push_back(broker);
    }
    return throttle_of(facts_, throttling);
  }

  static std::optional<std::int64_t> behind(const ReplicaIndex& replicas, const TopicPartition& id,
                                            BrokerId leader, BrokerId follower) {
    const status::Replica* const ahead = replicas.find(id, leader);
    const status::Replica* const own = replicas.find(id, follower);
    if (ahead == nullptr || own == nullptr) return std::nullopt;
    return std::max<std::int64_t>(ahead->log_end - own->log_end, 0);
  }

  void note(const TopicPartition& id, std::vector<BrokerId> brokers, Reason reason) {
    Bundle& bundle = bundles_[{reason.code, reason.cause}];
    if (bundle.partitions.empty()) bundle = {std::move(reason), std::move(brokers), {}};
    bundle.partitions.push_back(id);
  }

  static std::string symptom(const Bundle& bundle) {
    const std::string names = partition_names(bundle.partitions);
    const bool is_one = bundle.partitions.size() == 1;
    const Code code = bundle.reason.code;
    if (code == Code::below_min_isr)
      return names + (is_one ? " rejects" : " reject") + " acks=all writes";
    if (code >= Code::move_target_fenced) return "the reassignment of " + names + " cannot finish";
    return names + (is_one ? " is " : " are ") +
           (severity_of(code) == Severity::critical ? "offline" : "under-replicated");
  }

  /// The latest time at which one of the bundle's brokers left the first partition's ISR.
  std::optional<WallTime> since(const Bundle& bundle) const {
    const TopicPartition& first = bundle.partitions.front();
    for (const ReportedEvent& event : facts_.events) {
      const bool is_loss = event.code == event_code::follower_lagged ||
                           event.code == event_code::follower_unavailable ||
                           event.code == event_code::follower_disk_unhealthy ||
                           event.code == event_code::leader_lost;
      const bool fits = event.topic.empty() ||
                        (event.topic == first.topic &&
                         (event.partition < 0 || event.partition == first.partition.value()));
      if (is_loss && fits && is_among(bundle.brokers, event.broker)) return event.last;
    }
    return std::nullopt;
  }

  void finish(Bundle& bundle) {
    put_user_topics_first(bundle.partitions);
    const TopicPartition& first = bundle.partitions.front();
    Finding finding{.code = bundle.reason.code,
                    .subject = bundle.partitions.size() == 1
                                   ? partition_subject(first)
                                   : broker_subject(bundle.brokers.front()),
                    .summary = symptom(bundle),
                    .cause = bundle.reason.cause,
                    .since = since(bundle),
                    .next_command = bundle.reason.next_command,
                    .later = bundle.reason.later};
    if (!bundle.reason.evidence.empty()) finding.evidence = {bundle.reason.evidence};
    for (const BrokerId id : bundle.brokers) finding.related.push_back(broker_subject(id));
    // covers() has selected the partitions of the question's topic or group.
    const Subject& subject = exam_.question.subject;
    const bool stops_group =
        subject.kind == Subject::Kind::group && severity_of(finding.code) == Severity::critical;
    if (!subject.topic().empty() || stops_group) finding.related.push_back(subject);
    exam_.add(std::move(finding));
  }

  Examination& exam_;
  const Facts& facts_;
  ReplicaIndex replicas_, earlier_replicas_;
  std::vector<const ReportedEvent*> fetch_failures_;
  std::map<std::pair<Code, std::string>, Bundle> bundles_;
};

}  // namespace

void examine_partitions(Examination& exam) {
  PartitionRules(exam).run();
  examine_failing_followers(exam);
}

}  // namespace cairn::diagnosis
