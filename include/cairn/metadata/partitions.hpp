// SPDX-License-Identifier: Apache-2.0
// Who leads and who is in sync: elections, ISR and ELR rules (KIP-966). PartitionChange turns a
// wish (target ISR, an election) into one PartitionChange record or none; all other decisions about
// partitions go through it. Invariants of what it emits: leader ∈ ISR or none, ISR ∩ ELR = ∅, both
// ⊆ replicas, |ISR| >= min ISR ⇒ ELR = ∅, and who leads without an unclean election has all that is
// committed.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <span>

#include <cairn/metadata/decision.hpp>
#include <cairn/metadata/handovers.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/metadata/log_reports.hpp>
#include <cairn/metadata/topics.hpp>
#include <cairn/protocol/messages/alter_partition.hpp>
#include <cairn/protocol/messages/elect_leaders.hpp>

namespace cairn::metadata {

enum class Election {
  keep_or_any,  // the present leader if it may stay, else any that may lead
  preferred,    // the first replica if it may lead
  unclean,      // any live replica if no clean one is left: may lose records
};

class PartitionChange {
 public:
  struct Rules {
    std::int16_t metadata_version = 0;
    std::int32_t min_isr = 1;
    bool elr = false;
    /// Whether a broker may lead: alive, not shutting down.
    std::function<bool(BrokerId)> acceptable;
    /// Whether the broker has the directory that its replica lies in; none: all have.
    std::function<bool(BrokerId, const DirectoryId&)> has_directory = {};
    /// Where a replica that is being added will lie, as far as is known; none: unassigned.
    std::function<DirectoryId(BrokerId)> directory_of_new = {};
    /// Whether the broker reports its logs. It then leads a partition that has no leader only
    /// through set_leader() (log_reports.hpp). Empty: no broker does.
    std::function<bool(BrokerId)> reports_logs = {};
    /// Whether the replica's disk is healthy; such replicas are elected first. Empty: all are.
    std::function<bool(const Partition&, BrokerId)> is_healthy = {};
    /// Whether a reassignment removes this leader only with a handover. Empty: none.
    std::function<bool(BrokerId)> hands_over = {};
  };

  PartitionChange(const TopicId& topic, PartitionIndex index, const Partition& partition,
                  Rules rules);

  PartitionChange& set_target_isr(std::vector<BrokerId> isr);
  PartitionChange& set_target_replicas(std::vector<BrokerId> replicas, std::vector<BrokerId> adding,
                                       std::vector<BrokerId> removing);
  PartitionChange& set_recovery_state(LeaderRecoveryState state);
  PartitionChange& set_unclean_shutdown(BrokerId replica);
  PartitionChange& set_directory(BrokerId replica, const DirectoryId& directory);
  PartitionChange& set_election(Election election);
  /// Elects this replica if it may lead, or if it is available and the election is unclean.
  PartitionChange& set_leader(BrokerId replica);
  /// Raises the leader epoch even if the leader stays.
  PartitionChange& set_new_leader_epoch();
  /// The leader has stopped appending, and the ISR has its whole log.
  PartitionChange& set_handed_over();

  /// The record, or nothing if nothing would change.
  std::optional<Record> build();

 private:
  struct Elected {
    BrokerId leader;
    bool unclean;
  };
  void complete_reassignment();
  bool awaits_handover() const;
  void take_out_absent();
  bool below_min_isr() const;
  void update_elr();
  Elected elect() const;
  bool available(BrokerId id) const;
  bool awaits_report(BrokerId id) const;
  bool is_healthy(BrokerId id) const;
  bool may_lead(BrokerId id) const;
  bool lost(BrokerId id) const;
  bool may_elect_last_known() const;
  void elect_into(protocol::PartitionChangeRecord& record);
  void bump_leader_epoch(protocol::PartitionChangeRecord& record) const;
  void note_elr(protocol::PartitionChangeRecord& record);
  void note_replicas(protocol::PartitionChangeRecord& record) const;

  TopicId topic_;
  PartitionIndex index_;
  const Partition& partition_;
  Rules rules_;
  Election election_ = Election::keep_or_any;
  BrokerId unclean_shutdown_ = no_broker;
  BrokerId chosen_ = no_broker;
  bool new_leader_epoch_ = false, is_handed_over_ = false;
  std::vector<BrokerId> isr_, replicas_, adding_, removing_, elr_, last_known_elr_;
  std::vector<DirectoryId> directories_;  // parallel to the replicas of before
  LeaderRecoveryState recovery_;
};

/// For a partition of the topic as it is in this image, which the rules refer to.
PartitionChange::Rules partition_rules(const Image& image, const config::ServerConfig& server,
                                       const Topic& topic,
                                       std::function<bool(BrokerId)> acceptable);

/// min.insync.replicas as it is set for a topic; it may be more than the replicas there are.
std::int32_t effective_min_isr(const Image& image, const Topic& topic,
                               const config::ServerConfig& server);
bool unclean_election_enabled(const Image& image, const Topic& topic,
                              const config::ServerConfig& server);

enum class Stop {
  clean,
  unclean,   // without its clean mark: leaves the ELRs too, where it may lack what it counted
  for_good,  // leaves them all
};
/// Takes a broker out of every ISR it is in, and elects where it led. `lives` says of the others
/// who is known to live; without it all who are active are taken to. Where nobody is left to lead
/// and replicas count only what they have flushed, all members leave together: nothing is committed
/// without a leader, so each of them stays eligible (L5, L9).
/// `stopped` is the registration of the process that left, if the image already has its successor.
std::vector<Record> leave_partitions(const Image& image, const config::ServerConfig& server,
                                     BrokerId id, Stop stop,
                                     const std::function<bool(BrokerId)>& lives = {},
                                     const Broker* stopped = nullptr);
/// The same where the replica lies in one of these directories, which have failed (KIP-858).
std::vector<Record> leave_directories(const Image& image, const config::ServerConfig& server,
                                      BrokerId id, std::span<const DirectoryId> failed);
/// Elects where there is no leader and the broker, about to be active, may lead.
std::vector<Record> return_to_partitions(const Image& image, const config::ServerConfig& server,
                                         BrokerId id,
                                         const std::function<bool(BrokerId)>& lives = {});
/// Whether it leads any partition.
bool leads_any(const Image& image, BrokerId id);

Decision<protocol::AlterPartitionResponse> alter_partition(
    const Image& image, const config::ServerConfig& server,
    const protocol::AlterPartitionRequest& request, std::int16_t version);

/// What the repeated decisions of one request have in common.
struct ElectionProgress {
  std::set<PartitionId> begun = {};
  bool is_waiting = false;  // for a handover, whose result is REQUEST_TIMED_OUT so far
};
/// An unclean election takes the most complete log of those in `reports`. A preferred one only
/// orders the handover, if the leader is capable of that; the caller repeats it for the result.
Decision<protocol::ElectLeadersResponse> elect_leaders(const Image& image,
                                                       const config::ServerConfig& server,
                                                       const protocol::ElectLeadersRequest& request,
                                                       const LogReports& reports = {},
                                                       ElectionProgress* progress = nullptr);

/// A partition of a new topic, or a new partition of one that exists.
Record new_partition(const Image& image, const TopicId& topic, PartitionIndex index,
                     const std::vector<BrokerId>& replicas);

}  // namespace cairn::metadata
