// SPDX-License-Identifier: Apache-2.0
// Findings about the contents of logs: corruption and its repair, lost and truncated records, and
// logs that are newer than the metadata. The replicas of one broker with the same cause share a
// finding.
#include <algorithm>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

/// A repair or a loss is over at once, but an operator must still hear of it the next morning.
constexpr std::chrono::hours damage_remembered{24};

struct DamageText {
  const char* summary;  // {0} is the broker, and {1} the partitions
  const char* cause;
  const char* next_command = "cairn cluster health --wait 300";
};

constexpr DamageText being_repaired{
    "broker {0} has corrupt records in {1}",
    "the disk returned data that fails its checksum; Cairn does not serve those records, and is "
    "repairing them from another replica. Check the disk"};
constexpr DamageText repair_fails{
    "broker {0} cannot repair corrupt records in {1}",
    "the repair from the other replicas has failed, and Cairn keeps trying; start the brokers of "
    "those replicas, and check the free space; a rebuild also needs min.insync.replicas other "
    "in-sync replicas, so add one with `cairn cluster reassign` if there are too few"};
constexpr DamageText corrupt_alone{
    "broker {0} cannot repair corrupt records in {1}",
    "there is no other replica, so consumers stop at corrupt records and skip missing ones; stop "
    "the broker, and "
    "restore the partition from a backup, or remove the records with `cairn log repair`",
    "cairn log repair --help"};
constexpr DamageText was_repaired{
    "broker {0} has repaired corrupt records in {1}",
    "the disk returned data that failed its checksum, and Cairn copied the records from another "
    "replica; replace the disk if this recurs",
    "cairn cluster health"};
constexpr DamageText knows_of_loss{
    "broker {0} may lack flushed records of {1}",
    "the end of its log was corrupt or missing; the replica copies the records from the leader, "
    "and "
    "a more complete replica is preferred in an election. Keep the other replicas running"};
constexpr DamageText lost_alone{
    "broker {0} may have lost flushed records of {1}",
    "a part of its log was corrupt or missing, and there is no other replica; check the disk, and "
    "produce the records again",
    "cairn topic list"};
constexpr DamageText only_remote{
    "broker {0} has lost the records of {1} that were not uploaded",
    "it became the leader without the partition's local files, and continues behind the remote "
    "records; check the disk and its mount, and produce the later records again",
    "cairn topic list"};
constexpr DamageText was_truncated{
    "broker {0} has truncated committed records of {1}",
    "the leader lacked records that may have been acknowledged, after an unclean election or a "
    "loss on several disks; read the saved file with `cairn log dump`, and produce the records "
    "again",
    "cairn log dump --help"};
constexpr DamageText behind_log{
    "broker {0} does not serve {1}",
    "the leader epoch in the metadata is below that of the log; if the metadata log was restored "
    "from an older copy, stop the node and run `cairn log rescue` on its directories",
    "cairn log rescue --help"};
constexpr DamageText unopened{
    "broker {0} is the leader of {1}, but does not serve it",
    "the broker cannot open the log; its own log has the cause and the remedy. Restore a "
    "partition.metadata only if it has the topic ID that `cairn topic describe` shows: with that "
    "of an earlier topic, the broker deletes the partition",
    "cairn log verify --help"};

class DamageRules {
 public:
  explicit DamageRules(Examination& exam) : exam_(exam) {
    for (const ReportedEvent* event : exam.events(EventKind::replication, damage_remembered)) {
      if (event->code == event_code::fetch_failed || event->partition < 0) continue;
      const TopicPartition id{event->topic, PartitionIndex(event->partition)};
      latest_.try_emplace({event->reported_by, id, event->code}, event);
    }
  }

  void run() {
    for (const auto& [broker, replicas] : exam_.storage.damaged) {
      for (const auto& [id, replica] : replicas) examine_state(broker, replica);
    }
    for (const auto& [key, event] : latest_) examine_event(std::get<TopicPartition>(key), *event);
    for (auto& [key, bundle] : bundles_) finish(bundle);
  }

 private:
  struct Bundle {
    Finding finding;
    BrokerId broker = no_broker;
    const DamageText* text = nullptr;
    std::vector<TopicPartition> partitions;
  };

  const ReportedEvent* latest(BrokerId broker, const TopicPartition& id, const char* code) const {
    const auto found = latest_.find({broker, id, code});
    return found == latest_.end() ? nullptr : found->second;
  }

  bool is_only_replica(const TopicPartition& id) const {
    const client::PartitionMetadata* const partition = exam_.facts.partition(id);
    return partition != nullptr && partition->replicas.size() == 1;
  }

  void examine_state(BrokerId broker, const status::DamagedReplica& replica) {
    const TopicPartition& id = replica.partition;
    if (replica.is_ahead_of_metadata) {
      note(Code::epoch_behind_log, behind_log, broker, id,
           latest(broker, id, event_code::epoch_behind_log),
           fmt::format("the log of {} has a higher leader epoch than the metadata", id));
    }
    if (replica.is_unopened) note(Code::partition_offline, unopened, broker, id, nullptr, {});
    if (replica.loss != no_offset) {
      note(Code::replica_lost_records, is_only_replica(id) ? lost_alone : knows_of_loss, broker, id,
           latest(broker, id, event_code::records_lost),
           fmt::format("the high watermark of {} had reached {}", id, replica.loss));
    }
    if (replica.first_corrupt == no_offset) return;
    const ReportedEvent* const found = latest(broker, id, event_code::corruption_found);
    const ReportedEvent* const failed = latest(broker, id, event_code::repair_failed);
    const ReportedEvent* const repaired = latest(broker, id, event_code::replica_repaired);
    std::string where = fmt::format("{} is corrupt at offset {}", id, replica.first_corrupt);
    if (is_only_replica(id)) {
      note(Code::replica_unrepairable, corrupt_alone, broker, id, found, std::move(where));
    } else if (failed != nullptr && (repaired == nullptr || repaired->last < failed->last)) {
      note(Code::replica_unrepairable, repair_fails, broker, id, failed, std::move(where));
    } else {
      note(Code::replica_corrupt, being_repaired, broker, id, found, std::move(where));
    }
  }

  void examine_event(const TopicPartition& id, const ReportedEvent& event) {
    const BrokerId broker = event.reported_by;
    const status::DamagedReplica* const now = exam_.storage.damage(broker, id);
    if (event.code == event_code::committed_truncated) {
      note(Code::committed_truncated, was_truncated, broker, id, &event, {});
    } else if (event.code == event_code::resumed_from_remote) {
      note(Code::replica_lost_records, only_remote, broker, id, &event, {});
    } else if (event.code == event_code::replica_repaired) {
      if (now == nullptr || now->first_corrupt == no_offset)
        note(Code::replica_repaired, was_repaired, broker, id, &event, {});
    } else if (event.code == event_code::records_lost && is_only_replica(id)) {
      // A single replica leads at once, and then no longer reports its loss.
      const bool is_explained = latest(broker, id, event_code::resumed_from_remote) != nullptr;
      if ((now == nullptr || now->loss == no_offset) && !is_explained)
        note(Code::replica_lost_records, lost_alone, broker, id, &event, {});
    }
  }

  void note(Code code, const DamageText& text, BrokerId broker, const TopicPartition& id,
            const ReportedEvent* event, std::string state) {
    constexpr std::size_t most_with_evidence = 5;
    if (exam_.facts.partition(id) == nullptr || !exam_.covers(id)) return;
    Bundle& bundle = bundles_[{broker, text.cause}];
    bundle.finding.code = code;
    bundle.broker = broker;
    bundle.text = &text;
    bundle.partitions.push_back(id);
    std::optional<WallTime>& since = bundle.finding.since;
    if (event != nullptr) since = std::min(since.value_or(event->first), event->first);
    if (bundle.partitions.size() > most_with_evidence) return;
    if (!state.empty()) bundle.finding.evidence.push_back(std::move(state));
    if (event != nullptr) bundle.finding.evidence.push_back(as_evidence(*event));
  }

  void finish(Bundle& bundle) {
    put_user_topics_first(bundle.partitions);
    Finding& finding = bundle.finding;
    finding.subject = bundle.partitions.size() == 1 ? partition_subject(bundle.partitions.front())
                                                    : broker_subject(bundle.broker);
    finding.summary = fmt::format(fmt::runtime(bundle.text->summary), bundle.broker,
                                  partition_names(bundle.partitions));
    finding.cause = bundle.text->cause;
    finding.next_command = bundle.text->next_command;
    finding.related = {broker_subject(bundle.broker)};
    // covers() has selected the partitions of the question's topic or group.
    const Subject& subject = exam_.question.subject;
    const bool stops_group =
        subject.kind == Subject::Kind::group && severity_of(finding.code) == Severity::critical;
    if (!subject.topic().empty() || stops_group) finding.related.push_back(subject);
    exam_.add(std::move(finding));
  }

  Examination& exam_;
  std::map<std::tuple<BrokerId, TopicPartition, std::string>, const ReportedEvent*> latest_;
  std::map<std::pair<BrokerId, std::string_view>, Bundle> bundles_;
};

}  // namespace

void examine_damage(Examination& exam) { DamageRules(exam).run(); }

}  // namespace cairn::diagnosis
