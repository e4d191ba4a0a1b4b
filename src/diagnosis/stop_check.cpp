// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <cairn/base/mutant.hpp>
#include <cairn/diagnosis/partition_verdict.hpp>
#include <cairn/diagnosis/stop_check.hpp>

namespace cairn::diagnosis {
namespace {

using Stopping = std::set<BrokerId>;

std::vector<BrokerId> still_running(std::vector<BrokerId> ids, const Stopping& stopping) {
  std::erase_if(ids, [&stopping](BrokerId id) { return stopping.contains(id); });
  return ids;
}

bool lists_broker(const std::vector<client::BrokerNode>& brokers, BrokerId id) {
  return std::ranges::count(brokers, id, &client::BrokerNode::id) > 0;
}

/// Metadata omits a running broker that lacks the command's listener, also as a partition's leader.
bool runs_without_listener(const StopFacts& facts, BrokerId id) {
  const client::ClusterDescription& cluster = facts.status.cluster;
  return !lists_broker(cluster.brokers, id) && !lists_broker(cluster.fenced, id) &&
         facts.status.quorum && facts.follows_metadata(id);
}

/// A broker stays in the ISR for seconds after it has failed, and on a faulty disk for as long as
/// no better replica exists.
bool can_take_writes(const StopFacts& facts, BrokerId id, const TopicPartition& partition) {
  const ClusterStatus& status = facts.status;
  if (status.silent.contains(id) || !lists_broker(status.cluster.brokers, id)) return false;
  if (!facts.follows_metadata(id)) return false;
  const status::DamagedReplica* const damage = status.storage.damage(id, partition);
  if (damage != nullptr && damage->first_corrupt != no_offset) return false;
  const auto writable = facts.writable.find(id);
  return (writable != facts.writable.end() && writable->second.contains(partition)) ||
         MUTANT("STOP2");
}

/// The remaining replicas that could not fetch after the stop, under the worst choice of a leader.
/// A follower stays in the ISR of an idle partition however long its fetches fail.
std::vector<BrokerId> unable_to_fetch(const StorageStatus& storage, const TopicPartition& id,
                                      BrokerId leader, const std::vector<BrokerId>& remaining) {
  const auto failing_from = [&](BrokerId source) {
    std::set<BrokerId> failing;
    for (const BrokerId one : remaining) {
      if (storage.fetch_failure(one, source, id) != nullptr) failing.insert(one);
    }
    return failing;
  };
  std::set<BrokerId> suspects = failing_from(leader);
  if (std::ranges::count(remaining, leader) > 0) return {suspects.begin(), suspects.end()};
  // A follower that fails where another succeeds may not reach the next leader either. If all fail,
  // writes fail already, and a restart of the leader may be the remedy.
  if (suspects.size() == remaining.size()) suspects.clear();
  std::set<BrokerId> worst;
  for (const BrokerId successor : remaining) {
    std::set<BrokerId> failing = failing_from(successor);
    failing.insert(suspects.begin(), suspects.end());
    failing.erase(successor);
    if (failing.size() > worst.size()) worst = std::move(failing);
  }
  return {worst.begin(), worst.end()};
}

/// The last known metadata may be old, so the broker's address must confirm that it is down.
bool was_down_before(const StopFacts& facts, BrokerId id) {
  const ClusterStatus& status = facts.status;
  if (MUTANT("STOP3") && status.silent.contains(id)) return true;
  return lists_broker(status.cluster.fenced, id) && facts.refusing.contains(id) && status.quorum &&
         !status.quorum->voters.empty() &&
         std::ranges::count(status.quorum->voters, id, &client::QuorumReplica::id) == 0;
}

std::optional<StopRisk> quorum_risk(const ClusterStatus& status,
                                    const client::QuorumDescription& quorum,
                                    const std::set<BrokerId>& fetching, const Stopping& stopping) {
  const auto votes = [&](BrokerId id) {
    return fetching.contains(id) && !(MUTANT("STOP1") && status.silent.contains(id));
  };
  if (std::ranges::none_of(stopping, votes)) return std::nullopt;
  std::vector<BrokerId> voters, working;
  for (const client::QuorumReplica& voter : quorum.voters) {
    voters.push_back(voter.id);
    // Such a node may be shutting down.
    const bool is_doubtful =
        status.silent.contains(voter.id) || lists_broker(status.cluster.fenced, voter.id);
    if (voter.id == quorum.leader || (votes(voter.id) && !is_doubtful)) working.push_back(voter.id);
  }
  StopRisk risk{.kind = StopRisk::Kind::quorum,
                .remaining = still_running(working, stopping),
                .required = voters.size() / 2 + 1};
  if (risk.remaining.size() >= risk.required) return std::nullopt;
  risk.is_unavoidable = risk.remaining == still_running(voters, stopping);
  return risk;
}

std::optional<StopRisk> partition_risk(const StopFacts& facts, const std::string& topic,
                                       const client::PartitionMetadata& partition,
                                       const Stopping& stopping) {
  const ClusterStatus& status = facts.status;
  const TopicPartition id{topic, partition.index};
  const auto stops = [&](BrokerId one) {
    return stopping.contains(one) && !(MUTANT("STOP1") && status.silent.contains(one));
  };
  const auto may_lead = [&facts](BrokerId one) { return runs_without_listener(facts, one); };
  if (std::ranges::none_of(partition.isr, stops)) return std::nullopt;
  if (partition.leader == no_broker && std::ranges::none_of(partition.isr, may_lead))
    return std::nullopt;
  const PartitionVerdict verdict = verdict_of(status, status.storage, topic, partition);
  StopRisk risk{.partition = id,
                .remaining = still_running(partition.isr, stopping),
                .required = verdict.required};
  std::erase_if(risk.remaining, [&](BrokerId one) { return !can_take_writes(facts, one, id); });
  if (!MUTANT("STOP7"))
    risk.not_fetching = unable_to_fetch(status.storage, id, partition.leader, risk.remaining);
  for (const BrokerId one : risk.not_fetching) std::erase(risk.remaining, one);
  if (risk.remaining.size() >= risk.required) return std::nullopt;
  if (!risk.remaining.empty()) risk.kind = StopRisk::Kind::under_min_isr;
  const std::size_t others = still_running(verdict.settled, stopping).size();
  // The balancer may be about to spread replicas that a repair has put into one rack.
  const bool may_spread = status.awaits_share && verdict.settled.size() > others + 1;
  risk.is_unavoidable = risk.remaining.size() >= others && !may_spread;
  return risk;
}

/// A move can end at any moment, so the replicas that it leaves must survive the stop as well.
std::optional<StopRisk> risk_after_move(const StopFacts& facts, const std::string& topic,
                                        const client::PartitionMetadata& present,
                                        const Stopping& stopping) {
  const ClusterStatus& status = facts.status;
  const auto move = status.moves.find({topic, present.index});
  if (move == status.moves.end()) return std::nullopt;
  client::PartitionMetadata partition = present;
  const auto may_join = [&](BrokerId id) {
    return lists_broker(status.cluster.brokers, id) || runs_without_listener(facts, id);
  };
  if (!std::ranges::all_of(move->second.adding, may_join)) return std::nullopt;
  for (const BrokerId id : move->second.removing) std::erase(partition.isr, id);
  for (const BrokerId id : move->second.adding) {
    if (std::ranges::count(partition.isr, id) == 0) partition.isr.push_back(id);
  }
  std::optional<StopRisk> risk = partition_risk(facts, topic, partition, stopping);
  if (!risk) return risk;
  std::vector<BrokerId> target = move->second.replicas;
  for (const BrokerId id : move->second.removing) std::erase(target, id);
  risk->is_unavoidable = risk->remaining.size() >= still_running(target, stopping).size();
  return risk;
}

std::string why_quorum_is_unknown(const StopFacts& facts) {
  const ClusterStatus& status = facts.status;
  if (code_of(status.quorum) == ErrorCode::unsupported_version) return {};
  if (!status.quorum)
    return fmt::format("the controller quorum is unknown: {}", status.quorum.error().message());
  if (status.is_as_last_known())
    return "the controller quorum has no leader, so no other replica could take over";
  if (!facts.followers)
    return fmt::format("the working voters are unknown: {}", facts.followers.error().message());
  // A leader that was replaced still responds for a moment, and sees the others as down.
  if (2 * facts.followers->voters.size() <= status.quorum->voters.size() && !MUTANT("STOP4"))
    return fmt::format("no majority of the voters follows quorum leader {}", status.quorum->leader);
  return {};
}

}  // namespace

bool StopFacts::follows_metadata(BrokerId id) const {
  if (code_of(status.quorum) == ErrorCode::unsupported_version) return true;
  return followers && followers->nodes.contains(id);
}

std::string why_state_is_unknown(const StopFacts& facts) {
  if (std::string why = why_quorum_is_unknown(facts); !why.empty()) return why;
  if (!facts.source || (!facts.follows_metadata(*facts.source) && !MUTANT("STOP5")))
    return "the state of the partitions is unknown: no reachable broker has current metadata";
  for (const client::TopicMetadata& topic : facts.status.topics) {
    if (topic.error != ErrorCode::none || !facts.status.min_isr.contains(topic.name))
      return fmt::format("the partitions or settings of topic {} are unknown", topic.name);
  }
  return {};
}

std::vector<StopRisk> stop_risks(const StopFacts& facts, const Stopping& stopping) {
  const ClusterStatus& status = facts.status;
  std::vector<StopRisk> risks;
  if (std::string why = why_state_is_unknown(facts); !why.empty()) {
    if (!std::ranges::all_of(stopping, [&](BrokerId id) { return was_down_before(facts, id); }))
      risks.push_back({.kind = StopRisk::Kind::unknown_state, .why_unknown = std::move(why)});
    return risks;
  }
  if (status.quorum) {
    if (auto risk = quorum_risk(status, *status.quorum, facts.followers->voters, stopping))
      risks.push_back(*std::move(risk));
  }
  for (const client::TopicMetadata& topic : status.topics) {
    for (const client::PartitionMetadata& partition : topic.partitions) {
      auto risk = partition_risk(facts, topic.name, partition, stopping);
      if (!risk) risk = risk_after_move(facts, topic.name, partition, stopping);
      if (risk) risks.push_back(*std::move(risk));
    }
  }
  std::ranges::sort(risks, {}, [](const StopRisk& one) {
    return std::tuple(one.is_unavoidable, one.kind, one.partition.topic.starts_with("__"),
                      one.partition);
  });
  return risks;
}

bool is_cluster_down(std::span<const Result<>> contacts) {
  const auto is_refused = [](const Result<>& contact) {
    return !contact && (has_cause(contact.error(), Cause::refused) || MUTANT("STOP6"));
  };
  return contacts.size() >= 2 && std::ranges::all_of(contacts, is_refused);
}

std::string_view to_string(StopRisk::Kind kind) {
  constexpr std::array names{"unknown_state", "quorum", "offline", "under_min_isr"};
  return names[std::to_underlying(kind)];
}

std::string describe(const StopRisk& risk) {
  const std::string left = risk.remaining.empty() ? "none" : name_all("node", risk.remaining);
  const char* const always = risk.is_unavoidable ? ", even with all other nodes working" : "";
  switch (risk.kind) {
    case StopRisk::Kind::unknown_state:
      return risk.why_unknown;
    case StopRisk::Kind::quorum:
      return fmt::format(
          "the controller quorum would stop: it needs {} of its voters, and keeps {}{}",
          risk.required, left, always);
    case StopRisk::Kind::offline:
      return fmt::format("{} would go offline: it keeps no replica that is in sync{}",
                         risk.partition, always);
    case StopRisk::Kind::under_min_isr:
      break;
  }
  const std::string failing =
      risk.not_fetching.empty()
          ? ""
          : fmt::format("; the replica fetches of {} fail", name_all("node", risk.not_fetching));
  return fmt::format(
      "{} would reject acks=all writes: it needs {} replicas in sync, and keeps {}{}{}",
      risk.partition, risk.required, left, always, failing);
}

}  // namespace cairn::diagnosis
