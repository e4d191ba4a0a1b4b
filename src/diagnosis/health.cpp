// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/mutant.hpp>
#include <cairn/diagnosis/health.hpp>
#include <cairn/diagnosis/partition_verdict.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {

namespace {

using Kind = Problem::Kind;

constexpr std::int64_t max_voter_lag_ms = 5000;

bool contains(const std::vector<BrokerId>& brokers, BrokerId id) {
  return std::ranges::find(brokers, id) != brokers.end();
}

std::string joined(const std::vector<BrokerId>& brokers) {
  return fmt::format("{}", fmt::join(brokers, ","));
}

Problem on_node(Kind kind, std::string subject, std::string what, BrokerId node) {
  Problem problem;
  problem.kind = kind;
  problem.subject = std::move(subject);
  problem.what = std::move(what);
  problem.node = node;
  return problem;
}

/// A voter lags if it has not been caught up for a while. Lag is measured in time, because at any
/// instant some voters are a record behind.
void judge_quorum(const Result<client::QuorumDescription>& quorum, std::vector<Problem>& problems) {
  if (code_of(quorum) == ErrorCode::unsupported_version) return;  // the cluster uses ZooKeeper
  if (!quorum || quorum->leader == no_broker) {
    const bool explained = quorum && !quorum->why_leaderless.empty();
    problems.push_back(
        on_node(Kind::no_quorum_leader, "",
                explained ? quorum->why_leaderless
                          : fmt::format("the controller quorum has no reachable leader: {}",
                                        quorum ? "no leader is known" : quorum.error().message()),
                no_broker));
    return;
  }
  if (auto lost = describe_lost_majority(*quorum); !lost.empty()) {
    problems.push_back(on_node(Kind::no_quorum_leader, "", std::move(lost), no_broker));
  }
  for (const BrokerId id : voteless_controllers(*quorum)) {
    problems.push_back(on_node(Kind::voteless_controller, fmt::format("controller {}", id),
                               meaning_of_no_vote(*quorum), id));
  }
  const auto leader = std::ranges::find(quorum->voters, quorum->leader, &client::QuorumReplica::id);
  if (leader == quorum->voters.end()) return;  // it is resigning; there is no time to compare with
  for (const auto& voter : quorum->voters) {
    if (voter.id == leader->id || voter.log_end >= leader->log_end) continue;
    const bool never = voter.last_caught_up == no_timestamp;
    const std::int64_t behind_ms = leader->last_caught_up - voter.last_caught_up;
    if (never ? voter.log_end >= Offset(0) : behind_ms < max_voter_lag_ms) continue;
    const std::string since = never ? "has not fetched since the quorum leader was elected"
                                    : fmt::format("is {:.0f} s behind the quorum leader",
                                                  static_cast<double>(behind_ms) / 1000);
    problems.push_back(
        on_node(Kind::lagging_voter, fmt::format("voter {}", voter.id), since, voter.id));
  }
}

void judge_storage(const StorageStatus& storage, std::vector<Problem>& problems) {
  for (const status::Directory& directory : storage.directories) {
    if (directory.state == log::DiskState::healthy) continue;
    const std::string what =
        fmt::format("has a {} {}", to_string(directory.state), directory_name(directory));
    problems.push_back(on_node(Kind::unhealthy_disk, fmt::format("broker {}", directory.broker),
                               with_detail(what, describe_fault(directory)), directory.broker));
    problems.back().directory = directory;
  }
  for (const auto& [broker, replicas] : storage.damaged) {
    std::vector<TopicPartition> corrupt, ahead;
    for (const auto& [id, replica] : replicas) {
      if (replica.first_corrupt != no_offset) corrupt.push_back(id);
      if (replica.is_ahead_of_metadata) ahead.push_back(id);
    }
    const auto add = [&](Kind kind, std::vector<TopicPartition>& partitions, const char* text) {
      if (partitions.empty()) return;
      put_user_topics_first(partitions);
      problems.push_back(on_node(kind, fmt::format("broker {}", broker),
                                 fmt::format(fmt::runtime(text), partition_names(partitions)),
                                 broker));
      problems.back().replicas = partitions;
    };
    add(Kind::corrupt_replica, corrupt, "has corrupt records in {}");
    add(Kind::epoch_behind_log, ahead,
        "does not serve {}: the metadata is older than the log; see 'cairn log rescue'");
  }
}

/// The rest of a sentence about the broker; empty if it can use its store.
std::string why_store_is_unusable(const StoreStatus& status) {
  const status::RemoteStore& store = status.store;
  if (!store.other_owner.empty()) {
    return fmt::format(
        "uploads nothing and keeps all local segments: another copy of this cluster ({}) owns {}; "
        "if that copy has stopped for good, or was moved here, run `cairn tiering claim`",
        store.other_owner, store.url);
  }
  if (!store.error.empty())
    return fmt::format("cannot use remote storage {}: {}", store.url, store.error);
  if (status.awaits_owner)
    return fmt::format("has not confirmed yet that this cluster owns {}", store.url);
  if (status.unlisted.empty() && status.stuck.empty()) return {};
  if (status.unlisted.empty()) {
    return fmt::format("keeps failing to use remote storage for {}; `cairn doctor` has the cause",
                       partition_names(status.stuck));
  }
  return fmt::format(
      "cannot read or delete the remote records of {}: __remote_log_metadata does not list them; "
      "run `cairn tiering rebuild`",
      partition_names(status.unlisted));
}

void judge_stores(const StorageStatus& storage, std::vector<Problem>& problems) {
  for (const auto& [id, store] : storage.stores) {
    std::string why = why_store_is_unusable(store);
    if (why.empty() || MUTANT("W2")) continue;
    problems.push_back(
        on_node(Kind::remote_storage, fmt::format("broker {}", id), std::move(why), id));
  }
}

/// A delay of retention needs action only if a disk is full before it ends.
void judge_retention(const StorageStatus& storage, std::vector<Problem>& problems) {
  constexpr std::chrono::hours time_for_operator(24);
  const auto add = [&](BrokerId id, std::chrono::milliseconds delay, const std::string& cause) {
    const status::Directory* const directory = storage.full_within(id, delay);
    if (directory == nullptr || MUTANT("W3")) return;
    problems.push_back(
        on_node(Kind::retention_delayed, fmt::format("broker {}", id),
                fmt::format("will fill its {} in about {}, while {}", directory_name(*directory),
                            human_duration(std::chrono::seconds(directory->seconds_left)), cause),
                id));
    problems.back().directory = *directory;
  };
  for (const auto& [id, step] : storage.ignored_steps) {
    add(id, std::chrono::milliseconds(step.left_ms),
        fmt::format("{} {}; {}", step.is_step() ? "retention" : "retention is delayed: it",
                    describe_ignored_step(step), remedy_of_ignored_step(step)));
  }
  for (const auto& [id, store] : storage.stores) {
    if (store.failing.empty()) continue;
    add(id, time_for_operator,
        fmt::format("remote storage fails for {}; `cairn doctor` has the cause",
                    partition_names(store.failing)));
  }
}

void judge_followers(const ClusterStatus& status, std::vector<Problem>& problems) {
  for (FailingFollower& follower : failing_followers(status, status.storage)) {
    problems.push_back(
        on_node(Kind::fetch_failing, fmt::format("broker {}", follower.id),
                fmt::format("is in the ISR of {}, but cannot fetch from broker {}: {}",
                            partition_names(follower.partitions), follower.fetch.leader,
                            follower.fetch.error),
                follower.id));
    problems.back().replicas = std::move(follower.partitions);
  }
}

void judge_unexamined(const ClusterStatus& status, std::vector<Problem>& problems) {
  if (MUTANT("W4")) return;
  for (const auto& [id, what] : status.unexamined) {
    problems.push_back(on_node(Kind::not_examined,
                               id == no_broker ? "the cluster" : fmt::format("broker {}", id),
                               "could not be checked for " + what, id));
  }
}

std::string why_offline(const ClusterStatus& status, const TopicPartition& id,
                        const client::PartitionMetadata& partition) {
  std::string why = "is offline: replicas " + joined(partition.replicas);
  if (!partition.isr.empty()) why += ", last known ISR " + joined(partition.isr);
  if (!partition.offline.empty()) {
    why += fmt::format("; offline replicas {} (broker or log directory unavailable)",
                       joined(partition.offline));
  }
  if (partition.offline.size() == partition.replicas.size()) return why;
  std::span<const status::Candidate> candidates;
  if (const auto found = status.candidates.find(id); found != status.candidates.end())
    candidates = found->second;
  const OfflineCause cause = offline_cause(status.cluster, partition, candidates);
  if (cause.kind == OfflineCause::Kind::unknown) return why + "; start the offline replicas";
  return why + "; " + cause.text;
}

/// An operator's own placement is a finding of `doctor`, and does not make the cluster unhealthy.
void judge_racks(const ClusterStatus& status, std::vector<Problem>& problems) {
  if (!status.awaits_share) return;
  for (RackRisk& risk : rack_risks(status, WholeInRack::risk)) {
    put_user_topics_first(risk.partitions);
    problems.push_back(on_node(
        Kind::rack_spread, "rack " + risk.rack,
        fmt::format("holds too many replicas of {}: its failure would stop their writes; `cairn "
                    "cluster balance` shows the moves that correct this",
                    partition_names(risk.partitions)),
        no_broker));
    problems.back().replicas = std::move(risk.partitions);
  }
}

void judge_partition(const ClusterStatus& status, const std::string& topic,
                     const client::PartitionMetadata& partition, std::vector<Problem>& problems) {
  const TopicPartition id{topic, partition.index};
  const PartitionVerdict verdict = verdict_of(status, status.storage, topic, partition);
  const std::vector<BrokerId>& missing = verdict.missing;
  std::vector<BrokerId> reachable = partition.isr;
  std::erase_if(reachable, [&status](BrokerId one) { return status.silent.contains(one); });
  Problem problem;
  problem.subject = fmt::format("{}", id);
  if (verdict.condition == Condition::offline) {
    problem.what = why_offline(status, id, partition);
  } else if (status.silent.contains(partition.leader)) {
    problem.what = fmt::format(
        "is offline: its leader, broker {}, cannot be reached, and there is no active controller "
        "to elect another",
        partition.leader);
  } else if (verdict.condition == Condition::under_min_isr) {
    problem.kind = Kind::under_min_isr;
    problem.what = fmt::format("rejects acks=all writes: ISR {}, min.insync.replicas {}",
                               joined(partition.isr), verdict.min_isr);
  } else if (reachable.size() < verdict.required) {
    problem.kind = Kind::under_min_isr;
    problem.what = fmt::format(
        "cannot acknowledge acks=all writes: ISR {}, reachable {}, min.insync.replicas {}",
        joined(partition.isr), joined(reachable), verdict.min_isr);
  } else if (verdict.condition == Condition::under_replicated) {
    problem.kind = Kind::under_replicated;
    problem.what = fmt::format("is under-replicated: ISR {}, out of sync {}", joined(partition.isr),
                               joined(missing));
  } else {
    return;
  }
  problem.partition = id;
  problem.metadata = partition;
  problem.missing = missing;
  problems.push_back(std::move(problem));
}

void judge_open(const OpenTransaction& open, std::vector<Problem>& problems) {
  if (!open.needs_operator()) return;
  Problem problem;
  problem.kind = Kind::stuck;
  problem.subject = fmt::format("{}", open.partition);
  problem.what = fmt::format(
      "blocks read_committed consumers at offset {}: {}; to end the transaction, run: {}",
      open.producer.open_since, describe_open(open), command_to_end(open));
  problem.partition = open.partition;
  problem.open = open;
  problems.push_back(std::move(problem));
}

}  // namespace

bool ClusterStatus::is_as_last_known() const {
  if (code_of(quorum) == ErrorCode::unsupported_version) return false;
  return !quorum || quorum->leader == no_broker || !describe_lost_majority(*quorum).empty();
}

std::vector<BrokerId> missing_replicas(const client::PartitionMetadata& partition,
                                       const client::Reassignment* move) {
  std::vector<BrokerId> out;
  for (const auto replica : partition.replicas) {
    if (contains(partition.isr, replica)) continue;
    if (move && contains(move->adding, replica)) continue;
    out.push_back(replica);
  }
  return out;
}

std::string name_all(const char* noun, const std::vector<BrokerId>& ids) {
  std::string out = fmt::format("{}{} ", noun, ids.size() == 1 ? "" : "s");
  for (std::size_t i = 0; i < ids.size(); i++) {
    if (i > 0) out += i + 1 == ids.size() ? " and " : ", ";
    out += fmt::to_string(ids[i].value());
  }
  return out;
}

std::string describe_lost_majority(const client::QuorumDescription& quorum) {
  constexpr std::int64_t max_fetch_age_ms = 1500;  // voters fetch every half second
  const auto leader = std::ranges::find(quorum.voters, quorum.leader, &client::QuorumReplica::id);
  if (leader == quorum.voters.end()) return {};
  std::vector<BrokerId> lost;
  std::int64_t longest_ms = 0;
  for (const auto& voter : quorum.voters) {
    const std::int64_t silent_ms = leader->last_fetch - voter.last_fetch;
    if (voter.last_fetch == no_timestamp || silent_ms < max_fetch_age_ms) continue;
    lost.push_back(voter.id);
    longest_ms = std::max(longest_ms, silent_ms);
  }
  const std::size_t majority = quorum.voters.size() / 2 + 1;
  if (quorum.voters.size() - lost.size() >= majority) return {};
  return fmt::format(
      "quorum leader {} has received no fetch from {} for {:.1f} s: the quorum needs {} of {} "
      "voters",
      quorum.leader, name_all("controller", lost), static_cast<double>(longest_ms) / 1000, majority,
      quorum.voters.size());
}

std::vector<BrokerId> voteless_controllers(const client::QuorumDescription& quorum) {
  std::vector<BrokerId> out;
  for (const auto& observer : quorum.observers) {
    // Another node may have used a voter's ID briefly; the real voter has fetched since.
    const bool votes = std::ranges::any_of(quorum.voters, [&](const auto& voter) {
      return voter.id == observer.id && voter.last_fetch > observer.last_fetch;
    });
    if (!votes && contains(quorum.controllers, observer.id) && !contains(out, observer.id)) {
      out.push_back(observer.id);
    }
  }
  return out;
}

std::string meaning_of_no_vote(const client::QuorumDescription& quorum) {
  std::vector<BrokerId> voters;
  for (const auto& voter : quorum.voters) voters.push_back(voter.id);
  if (voters.size() == 1) {
    return fmt::format(
        "is not a voter: controller {} is the only voter, so the quorum fails if it stops",
        voters.front());
  }
  return fmt::format(
      "is not a voter: the voters are {}, and the quorum needs {} of them; do not replace another "
      "node until this one is a voter, or stop it if it was removed on purpose",
      joined(voters), voters.size() / 2 + 1);
}

bool under_min_isr(const client::PartitionMetadata& partition, std::int32_t min_isr) {
  const auto wanted =
      std::min(static_cast<std::size_t>(std::max(min_isr, 1)), partition.replicas.size());
  return partition.isr.size() < wanted;
}

std::vector<Problem> judge(const ClusterStatus& status) {
  std::vector<Problem> problems;
  judge_quorum(status.quorum, problems);
  judge_storage(status.storage, problems);
  judge_stores(status.storage, problems);
  judge_retention(status.storage, problems);
  judge_followers(status, problems);
  judge_unexamined(status, problems);
  judge_racks(status, problems);
  for (const auto& broker : status.cluster.fenced) {
    problems.push_back(
        on_node(Kind::fenced_broker, fmt::format("broker {}", broker.id),
                fmt::format("is fenced and is not serving clients (registered at {})",
                            to_string(broker.endpoint)),
                broker.id));
  }
  for (const auto& [id, why] : status.silent) {
    problems.push_back(on_node(Kind::silent_broker, fmt::format("broker {}", id),
                               fmt::format("cannot be reached ({})", why), id));
  }
  for (const auto& [id, what] : status.security_problems) {
    problems.push_back(
        on_node(Kind::security, fmt::format("broker {}", id), "reports: " + what, id));
  }
  for (const auto& topic : status.topics) {
    if (topic.error != ErrorCode::none) {
      problems.push_back(on_node(Kind::unknown_topic, topic.name,
                                 fmt::format("cannot be described: {}", to_string(topic.error)),
                                 no_broker));
    }
    for (const auto& partition : topic.partitions) {
      judge_partition(status, topic.name, partition, problems);
    }
  }
  for (const auto& open : status.open) judge_open(open, problems);
  std::ranges::sort(problems, {}, [](const Problem& problem) {
    const bool is_internal = problem.subject.starts_with("__");  // users look for their own topics
    return std::tuple(problem.kind, problem.node, is_internal, problem.partition, problem.subject);
  });
  return problems;
}

}  // namespace cairn::diagnosis
